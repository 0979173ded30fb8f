#include "service/queries/allowances.h"

#include <fmt/core.h>

#include "service/data/refusal.h"

namespace syncline::service {

QueryAllowances::Share QueryAllowances::take_live(const std::string& caller) {
  return take(caller, {.live = 1});
}

QueryAllowances::Share QueryAllowances::take_bytes(const std::string& caller, std::size_t bytes) {
  return take(caller, {.bytes = bytes});
}

QueryAllowances::Share QueryAllowances::take(const std::string& caller, Taken more) {
  constexpr int too_many_requests = 429;
  {
    const std::lock_guard lock(mutex_);
    const Taken before = by_caller_.contains(caller) ? by_caller_[caller] : Taken();
    if (before.live + more.live > live_of_caller_max)
      throw Refusal(too_many_requests, "limit",
                    fmt::format("a caller may have {} live queries: end one first", live_of_caller_max));
    if (before.bytes + more.bytes > bytes_of_caller_max)
      throw Refusal(too_many_requests, "limit",
                    "this caller's live and unread results take too much memory: ask for fewer rows");
    if (bytes_ + more.bytes > bytes_max)
      throw Refusal(Errc::limit, "live and unread results take too much memory: try again later");
    by_caller_[caller] = {before.live + more.live, before.bytes + more.bytes};
    bytes_ += more.bytes;
  }
  return {this, [this, caller, more](void*) {
            const std::lock_guard lock(mutex_);
            Taken& taken = by_caller_[caller];
            taken = {taken.live - more.live, taken.bytes - more.bytes};
            bytes_ -= more.bytes;
            if (taken.live == 0 && taken.bytes == 0) by_caller_.erase(caller);
          }};
}

std::size_t memory_of(const Rows& rows) {
  std::size_t bytes = rows.rows.size() * (sizeof(std::vector<Value>) + rows.columns.size() * sizeof(Value));
  for (const auto& row : rows.rows) {
    for (const Value& value : row) {
      if (const std::string* const text = value.text()) bytes += text->size();
      if (const Blob* const blob = value.blob()) bytes += blob->bytes.size();
    }
  }
  return bytes;
}

}  // namespace syncline::service

#include "service/events/listeners.h"

#include <algorithm>

namespace syncline::service {

void Listeners::join(const std::string& prefix, Need need) {
  const std::lock_guard lock(mutex_);
  const auto [at, is_new] = prefixes_.try_emplace(prefix);
  if (at->second.all++ == 0 && !is_new) --left_;
  if (need == Need::value) ++at->second.of_values;
  if (need == Need::edits) ++at->second.of_edits;
}

void Listeners::leave(const std::string& prefix, Need need, std::chrono::milliseconds until) {
  const std::lock_guard lock(mutex_);
  const auto at = prefixes_.find(prefix);
  at->second.until = until;
  if (need == Need::value) --at->second.of_values;
  if (need == Need::edits) --at->second.of_edits;
  if (--at->second.all > 0) return;
  if (left_ < left_max) {
    ++left_;
  } else {
    prefixes_.erase(at);
  }
}

void Listeners::expire(std::chrono::milliseconds now) {
  const std::lock_guard lock(mutex_);
  left_ -= std::erase_if(prefixes_,
                         [now](const auto& each) { return each.second.all == 0 && each.second.until < now; });
}

Listeners::Need Listeners::need_of(std::string_view key) const {
  const std::lock_guard lock(mutex_);
  Need need = Need::nothing;
  any_prefix_of(prefixes_, key, [&need](const Readers& readers) {
    need = std::max(need, readers.of_values > 0  ? Need::value
                          : readers.of_edits > 0 ? Need::edits
                          : readers.all > 0      ? Need::all_edits
                                                 : Need::little);
    return need == Need::value;
  });
  return need;
}

}  // namespace syncline::service

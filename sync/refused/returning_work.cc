#include "sync/refused/returning_work.h"

#include <algorithm>

#include "sync/rules/write_check.h"
#include "sync/state/keyspace_queries.h"

namespace syncline {
namespace {

// Insertions and additions add up instead of overwriting each other.
bool has_plain_value(const LoggedRow& row) {
  return row.totals().empty() && sequence::object_of_any_page(row.leaf).empty();
}

}  // namespace

ReturnTicket ReturnTicket::of(const OpenKeyspace& keyspace, const rules::WriteCheck& check,
                              const Changes& waiting, const Changes& aside) {
  bool has_breach = false;
  bool must_stay = false;
  for (const LogEntry& change : aside) {
    has_breach = has_breach || check.check(keyspace.reader().read(change).rows);
    // A seed may come again, and a restore doesn't check the bound of a counter.
    must_stay = must_stay || is_seed(keyspace, change);
    for_each_row(change, [&](const LoggedRow& row) {
      must_stay = must_stay || row.totals().ends_with(static_cast<char>(Type::bounded_counter));
    });
  }
  if (!has_breach || must_stay) return {};
  ReturnTicket ticket{check.role()};
  for (const LogEntry& change : waiting) ticket.after = std::max(ticket.after, change.hlc);
  return ticket;
}

LaterEdits::LaterEdits(std::string_view work, const KeyspaceState& keyspace, std::uint64_t after)
    : after_(after) {
  const auto unpacked = AsideWork::unpack(work, keyspace.actors());
  if (!unpacked) return;  // A restore fails, too.
  for_each_row(unpacked->changes(), [this](const LoggedRow& row) {
    if (!row.names_record()) leaves_[std::string(row.leaf)] = has_plain_value(row);
  });
}

bool LaterEdits::have_replaced(const KeyspaceState& keyspace) {
  const RecentLog& log = keyspace.log();
  for (read_end_ = std::max(read_end_, log.begin()); read_end_ < log.end() && !has_replaced_; ++read_end_) {
    const LogEntry change = log[read_end_];
    if (change.is_own() && change.hlc > after_)
      for_each_row(change, [this](const LoggedRow& row) { has_replaced_ = has_replaced_ || replaces(row); });
  }
  return has_replaced_;
}

bool LaterEdits::replaces(const LoggedRow& row) const {
  const auto has_leaf_under = [this](std::string_view path) {
    const auto next = leaves_.lower_bound(path);
    return next != leaves_.end() && next->first.starts_with(path);
  };
  const std::size_t key_size = rules::key_path_size(row.leaf);
  if (row.names_record() || !has_leaf_under(row.leaf.substr(0, key_size))) return false;
  if (!row.has_payload || (!row.totals().empty() && !row.is_addition())) return true;
  if (has_plain_value(row) && has_leaf_under(row.leaf)) return true;
  // The work may have replaced or erased a container, into which this row writes.
  for (std::size_t size = key_size; size < row.leaf.size(); ++size)
    if (const auto above = leaves_.find(row.leaf.substr(0, size)); above != leaves_.end() && above->second)
      return true;
  return false;
}

}  // namespace syncline

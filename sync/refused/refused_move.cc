#include "sync/refused/refused_move.h"

#include <algorithm>
#include <map>
#include <utility>

#include "sync/keyspace/taking_back.h"
#include "sync/names/derived_id.h"
#include "sync/rules/write_check.h"

namespace syncline {

Version left_beyond(const OpenKeyspace& keyspace, const LocalVersion& base) {
  Version left;
  for (IndexedDot last : keyspace.version().since(base)) {
    for (const IndexedDot& mark : keyspace.held.marks())
      if (mark.actor == last.actor) last = mark;
    if (!base.contains(last)) left.raise(keyspace.actors()[last.actor], last.counter);
  }
  return left;
}

RefusedMove::RefusedMove(OpenKeyspace& keyspace, LocalVersion hub, const Changes& waiting)
    : keyspace_(keyspace), hub_(std::move(hub)) {
  for (const LogEntry& change : waiting) waiting_.push_back(owned_.emplace_back(change).get());
}

Result<bool> RefusedMove::prepare(const rules::WriteCheck& check, const ActorPrefix& name, HubCopy& copy) {
  std::vector<bool> is_aside;
  for (const LogEntry& change : waiting_)
    is_aside.push_back(!keyspace_.held.has({change.actor, change.first}));
  // Later changes may have corrected the forbidden ones.
  triage_ = Triage::of(waiting_, is_aside);
  Result<void> made = make_rows(name);
  if (made && (!triage_.aside.empty() || check.check(rows_))) {
    for (std::size_t at = 0; at < waiting_.size(); ++at)
      if (check.check(keyspace_.reader().read(waiting_[at]).rows)) is_aside[at] = true;
    triage_ = Triage::of(waiting_, is_aside);
    made = make_rows(name);
  }
  return made ? read_leaves(copy) : tl::unexpected(made.error());
}

Result<void> RefusedMove::make_rows(const ActorPrefix& name) {
  const Changes& kept = triage_.kept;
  fresh_ = derived_actor(name, keyspace_.actors()[(kept.empty() ? waiting_ : kept).front().actor]);
  effect_.emplace(keyspace_, keyspace_.actors(), hub_);
  for_each_row(kept, [this](const LoggedRow& row) { effect_->add(row); });
  for (const auto& [leaf, dots] : triage_.owed) effect_->remove(leaf, dots);
  auto rows = effect_->rows(fresh_);
  if (!rows) return tl::unexpected(rows.error());
  rows_ = std::move(*rows);
  return {};
}

// A leaf needs the hub's value only if it has lost a dot that the new change doesn't remove again.
Result<bool> RefusedMove::read_leaves(HubCopy& copy) {
  Result<void> read = read_leaves_for(keyspace_, rows_, now_);
  for (const LogEntry& change : waiting_)
    if (read) read = read_leaves_for(keyspace_, keyspace_.reader().read(change).rows, now_);
  if (!read) return tl::unexpected(read.error());
  for (const auto& [leaf, value] : now_) {
    LeafValueWriter undone(undone_[leaf]);
    for_each_live_in(value, [&](const IndexedLive& live) {
      if (hub_.contains(live.dot)) undone.add(live);
    });
  }
  std::vector<IndexedRange> removed_again;
  for (const RowView& row : rows_)
    removed_again.insert(removed_again.end(), row.removed.begin(), row.removed.end());
  sort_and_join(removed_again);
  copy.advance(keyspace_, hub_);
  for_each_row(waiting_, [&](const LoggedRow& row) {
    for (const IndexedRange& range : row.removed) {
      cut_at(removed_again, RowName{range.first(), row.leaf, range.count},
             [&](const RowName& piece, bool is_gone) {
               if (is_gone || !hub_.contains(piece.dot)) return;
               if (const std::string* const value = copy.find(row.leaf))
                 undone_.find(row.leaf)->second = *value;
             });
    }
  });
  return !copy.is_wanted();
}

Dot RefusedMove::last_dot() const { return {fresh_, ChangeView{0, 1, 0, {}, rows_, true}.last()}; }

void RefusedMove::apply() {
  std::map<std::uint32_t, std::uint64_t> counters;
  std::vector<std::uint32_t> followed;
  for (const LogEntry& change : waiting_) {
    if (counters.try_emplace(change.actor, hub_[change.actor]).second) followed.push_back(change.actor);
    for (const IndexedDot& dot : keyspace_.reader().read(change).dependencies) followed.push_back(dot.actor);
  }
  const std::uint64_t hlc = (triage_.kept.empty() ? waiting_ : triage_.kept).back().hlc;
  const std::size_t first_event = keyspace_.feed().size();
  keyspace_.feed().begin(keyspace_.name(), fresh_, hlc, true);
  prepare_rewind(keyspace_);
  for (const auto& [leaf, undone] : undone_)
    if (const std::string& now = now_[leaf]; undone != now)
      keyspace_.write_leaf(
          leaf, keyspace_.in_memory() ? *keyspace_.leaves().find_for_write(leaf) : FoundLeaf{now, {}},
          undone);
  rewind_own_work(keyspace_, *keyspace_.log().find_number(waiting_.front().actor, waiting_.front().first),
                  counters, followed);
  keyspace_.writers.write_as(keyspace_.actors().intern(fresh_));
  write_first_change(keyspace_, keyspace_.self(), hlc, rows_, undone_);
  keyspace_.feed().unite_from(first_event);
  keyspace_.end_rewind();
}

}  // namespace syncline

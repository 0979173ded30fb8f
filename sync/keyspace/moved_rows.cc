#include "sync/keyspace/moved_rows.h"

#include <utility>

#include "sync/state/live_views.h"

namespace syncline {

MovedRows::MovedRows(const ActorTable& actors, Read read)
    : notes_([this, &actors, read = std::move(read)](std::string_view leaf) {
        const Result<std::string> value = read(leaf);
        if (!value) read_ = tl::unexpected(value.error());
        return sorted_views(keep(value.value_or("")), actors);
      }) {}

void MovedRows::add(std::string_view leaf, std::span<const IndexedRange> removed, const Puts& puts) {
  bool has_note = false;
  for (const auto& [dot, put] : puts) {
    if (notes_.take_note(leaf, {dot, put.stamp, put.bytes})) {
      has_note = true;
    } else {
      std::vector<RowView>& rows = dot.counter != 0 && notes_.see(leaf, dot) ? hidden_ : shown_;
      rows.push_back({leaf, std::exchange(removed, {}), true, put.stamp, put.bytes});
    }
  }
  if (removed.empty()) return;
  // A row that only removes would look like an erasure of the object.
  if (has_note) return static_cast<void>(removed_by_notes_.emplace(leaf, removed));
  shown_.push_back({leaf, removed, false, 0, {}});
}

void MovedRows::see_page(std::string_view leaf, const LiveDotView& live, bool moves) {
  sequences_.see(leaf, live, moves);
  if (!moves || sequence::type_of(sequence::object_of_any_page(leaf)) != Type::list) return;
  const bool is_same = !positions_.empty() && positions_.back().first == leaf;
  positions_.emplace_back(is_same ? positions_.back().first : keep(leaf), live.dot);
}

Result<std::vector<RowView>> MovedRows::rows(const ActorId& fresh) {
  for (const auto& [page, dot] : positions_) notes_.see(page, dot);
  if (!read_) return tl::unexpected(read_.error());
  const std::uint64_t first_shown = hidden_.size() + 1;
  std::vector<RowView> all = std::move(hidden_);
  for (const auto& [page, payload, count] : sequences_.writes(fresh, first_shown))
    all.push_back({keep(page), {}, !payload.bytes.empty(), payload.stamp, keep(payload.bytes), count});
  all.insert(all.end(), shown_.begin(), shown_.end());
  for (const auto& [leaf, note] : notes_.writes(first_shown))
    all.push_back({leaf, std::exchange(removed_by_notes_[leaf], {}), true, note.stamp, keep(note.bytes)});
  for (const auto& [leaf, removed] : removed_by_notes_)
    if (!removed.empty()) all.push_back({leaf, removed, false, 0, {}});
  return all;
}

Result<void> read_leaves_for(const KeyspaceState& keyspace, std::span<const RowView> rows,
                             LeafValues& values) {
  for (const RowView& row : rows) {
    const auto found = keyspace.leaves().find_for_write(row.leaf);
    if (!found) return tl::unexpected(found.error());
    values.emplace(row.leaf, found->value);
  }
  return {};
}

void write_first_change(OpenKeyspace& keyspace, std::uint32_t actor, std::uint64_t hlc,
                        std::span<const RowView> rows, const LeafValues& values) {
  if (rows.empty()) return;
  std::deque<FoundLeaf> known;
  std::vector<const FoundLeaf*> places;
  for (const RowView& row : rows)  // In memory, apply() finds the leaves itself.
    if (!keyspace.in_memory())
      places.push_back(&known.emplace_back(FoundLeaf{values.find(row.leaf)->second, {}}));
  const std::vector<IndexedDot> follows = keyspace.dependencies_of(actor);
  const auto applied =
      keyspace.changes.apply({actor, 1, hlc, follows, rows, need_runs(rows)}, Origin::here, places);
  SYNCLINE_ASSERT(applied.has_value());
}

}  // namespace syncline

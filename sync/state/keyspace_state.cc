#include "sync/state/keyspace_state.h"

#include <algorithm>

#include "crdt/moved_totals.h"
#include "sync/state/dot_ranges.h"
#include "sync/state/vacant_range.h"

namespace syncline {

// A row with the counter of its first dot.
struct NumberedRow {
  const RowView* row;
  std::uint64_t counter;
};

namespace {

// Calls fn(std::span<const NumberedRow>) with the rows of each leaf, in the order of the leaves.
template <class Fn>
void for_each_leaf_of(const ChangeView& change, const Fn& fn) {
  const bool is_sorted = !change.has_runs || change.rows.size() == 1;
  std::vector<NumberedRow> rows;
  std::uint64_t counter = change.first;
  for (const RowView& row : change.rows) {
    const NumberedRow numbered{&row, std::exchange(counter, counter + row.count)};
    is_sorted ? fn(std::span(&numbered, 1)) : rows.push_back(numbered);
  }
  if (is_sorted) return;
  const auto by_leaf = [](const NumberedRow& a, const NumberedRow& b) { return a.row->leaf < b.row->leaf; };
  std::stable_sort(rows.begin(), rows.end(), by_leaf);
  for (auto begin = rows.cbegin(), end = begin; begin != rows.cend(); begin = end) {
    while (end != rows.cend() && !by_leaf(*begin, *end)) ++end;
    fn(std::span(begin, end));
  }
}

// Appends the value of each leaf that the change writes. The leaves of a new object take one search together.
Result<void> read_leaves_of(const ChangeView& change, const LeafStore& leaves,
                            std::vector<std::string>& values) {
  values.reserve(change.rows.size());
  Result<FoundLeaf> found;
  VacantRange vacant;
  for_each_leaf_of(change, [&](std::span<const NumberedRow> rows) {
    if (!found) return;
    const RowView* const row = rows.front().row;
    const bool begins_object = rows.size() == 1 && row->removed.empty() && row != &change.rows.back() &&
                               std::next(row)->leaf.starts_with(row->leaf);
    if (begins_object && !vacant.contains(row->leaf) && leaves.is_vacant(row->leaf)) vacant.assign(row->leaf);
    found = vacant.contains(row->leaf) ? FoundLeaf() : leaves.find_for_write(row->leaf);
    if (found) values.emplace_back(found->value);
  });
  if (!found) return tl::unexpected(found.error());
  return {};
}

// Returns what the rows remove, sorted and joined.
std::span<const IndexedRange> all_removed(std::span<const NumberedRow> rows, KeyspaceWork& work) {
  work.removed.clear();
  for (const auto& [row, counter] : rows)
    work.removed.insert(work.removed.end(), row->removed.begin(), row->removed.end());
  sort_and_join(work.removed);
  return work.removed;
}

}  // namespace

KeyspaceState::KeyspaceState(std::string name, LeafSource* source, KeyspaceWork& work)
    : name_(std::move(name)), work_(work), leaves_(name_, actors_, source, work.losing) {}

void KeyspaceState::note_unrecorded() {
  if (!records_.note_unrecorded() || in_memory()) return;
  work_.unrecorded.push_back(this);
  note_change();  // The keyspace isn't in sync before it is on disk.
}

// ---- writing ----

void KeyspaceState::raise_version(std::uint32_t actor, std::uint64_t counter) {
  if (!version_.raise(actor, counter)) return;
  if (feed_.is_watched()) feed_.add_raised({actors_[actor], counter});
  note_unrecorded();
}

void KeyspaceState::put_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view value) {
  if (observer_ != nullptr) observer_->before_write(leaf, found.value);
  if (!work_.snapshots.empty()) work_.snapshots.note_write(*this, leaf, found.value);
  leaf_digests_.follow_write(leaf, found.value, value);
  feed_.add_leaf(leaf, found.value);
  if (work_.listener != nullptr) work_.listener->note_leaf(name_, leaf, LeafListener::View::newest);
  if (changed_documents_ != nullptr) changed_documents_->note(leaf, leaves_.count());
  work_.indexes.note_write(*this, leaf, found.value);
  leaves_.put(leaf, found, value);
  if (!in_memory()) note_unrecorded();
}

void KeyspaceState::write_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view merged) {
  const LeafHash hash(leaf);
  leaf_digests_.count(hash, leaf_digests_.difference(hash, found.value, merged));
  put_leaf(leaf, found, merged);
}

void KeyspaceState::apply_rows(std::uint32_t actor, std::span<const NumberedRow> rows, const LeafHash& leaf,
                               const FoundLeaf& found) {
  const RowView& first = *rows.front().row;
  const auto removed =
      rows.size() == 1 && first.removed.size() < 2 ? first.removed : all_removed(rows, work_);
  Digest change;
  if (removed.empty()) {
    work_.editor.copy(found.value);
  } else if (found.only.count == 1 && has_any_of(removed, found.only.dot)) {
    change -= leaf_digests_.hash_of(leaf, found.only);
    work_.editor.clear();
  } else {
    work_.editor.copy_without(found.value, removed,
                              [&](const IndexedLive& gone) { change -= leaf_digests_.hash_of(leaf, gone); });
  }
  for (const auto& [row, counter] : rows) {
    if (!row->has_payload) {
      erasures_.add({actor, counter, row->count});
      continue;
    }
    const IndexedLive live{{actor, counter}, {row->stamp, row->payload}, row->count};
    change += leaf_digests_.hash_of(leaf, live);
    work_.editor.add(live);
  }
  leaf_digests_.count(leaf, change);
  put_leaf(first.leaf, found, work_.value);
}

void KeyspaceState::handle_written() {
  if (!in_memory()) return;
  records_.remember_pair(digests());
  note_change();
  feed_.handle_all_persisted();
}

// ---- changes ----

Result<void> KeyspaceState::write_change(const ChangeView& change, Source source,
                                         std::span<const FoundLeaf* const> known) {
  SYNCLINE_ASSERT(known.empty() || known.size() == change.rows.size());
  std::vector<std::string> from_disk;  // One value for each leaf.
  if (known.empty() && !in_memory())
    if (auto read = read_leaves_of(change, leaves_, from_disk); !read) return read;
  begin_change(change, source.origin);
  auto next_from_disk = from_disk.begin();
  for_each_leaf_of(change, [&](std::span<const NumberedRow> rows) {
    const RowView& row = *rows.front().row;
    const auto number = static_cast<std::uint32_t>(&row - change.rows.data());
    if (number + 1 < known.size()) known[number + 1]->position.prefetch();
    const auto apply_to = [&](const FoundLeaf& leaf) {
      if (source.may_move && MovedTotals::concern(row.leaf)) append_before(work_.befores, number, leaf.value);
      // Only TakingBack gets here with a lost leaf. The repair of the leaf takes the rows from the log.
      if (!leaves_.lost().waits(row.leaf)) return apply_rows(change.actor, rows, row.leaf, leaf);
      forget_what_was_lost();
      erasures_.add({change.actor, change.first, change.last() - change.first + 1});
    };
    if (!known.empty()) return apply_to(*known[number]);
    apply_to(in_memory() ? leaves_.find_in_memory(row.leaf) : FoundLeaf{*next_from_disk++, {}});
  });
  log_change(change, source.origin);
  end_change(change, source.follows_all);
  return {};
}

[[gnu::flatten, gnu::hot]] void KeyspaceState::write_row(const ChangeView& change, Source source,
                                                         const FoundLeaf& leaf) {
  const NumberedRow row{&change.rows.front(), change.first};
  work_.last_leaf.turn_to(row.row->leaf);
  begin_change(change, source.origin);
  if (source.may_move && work_.last_leaf.has_totals()) append_before(work_.befores, 0, leaf.value);
  apply_rows(change.actor, {&row, 1}, work_.last_leaf.hash(), leaf);
  if (!work_.befores.empty() || !log_.append_usual(change, source.origin)) log_change(change, source.origin);
  end_change(change, source.follows_all);
}

[[gnu::noinline]] void KeyspaceState::log_change(const ChangeView& change, Origin origin) {
  log_.append(make_log_entry(change, origin, work_.entry, work_.befores));
  if (work_.entry.size() > KeyspaceWork::buffer_bytes_max) work_.free_buffers();
}

inline void KeyspaceState::begin_change(const ChangeView& change, Origin origin) {
  if (feed_.is_watched()) feed_.begin(name_, actors_[change.actor], change.hlc, origin == Origin::here);
  work_.befores.clear();
}

// Raises the version, after the rows of a change were applied and logged.
void KeyspaceState::end_change(const ChangeView& change, bool follows_all) {
  raise_version(change.actor, change.last());
  version_.follow(change, follows_all);
  handle_written();
}

// ---- single leaves ----

void KeyspaceState::begin_load(const Digest& sum) {
  if (Digest all = leaf_digests_.sum(); !needs_hashes()) leaf_digests_.set_sum(all += sum);
}

void KeyspaceState::load_leaf(std::string_view leaf, std::string_view value) {
  const FoundLeaf absent;  // Without a position, the table appends ascending keys and needn't search.
  needs_hashes() ? write_leaf(leaf, absent, value) : put_leaf(leaf, absent, value);
}

void KeyspaceState::end_merge(const LocalVersion& theirs, const std::vector<std::uint32_t>& their_frontier,
                              bool has_repaired,
                              const std::optional<std::vector<IndexedRange>>& their_erasures) {
  const LocalVersion before = version();
  their_erasures ? erasures_.add_between(before, theirs, *their_erasures)
                 : erasures_.add_between(before, theirs);
  for (const IndexedDot& entry : theirs.since(before)) raise_version(entry.actor, entry.counter);
  version_.merge_frontier(before, theirs, their_frontier);
  if (has_repaired) ++repairs_;
  ++merged_passes_;
  note_unrecorded();
  handle_written();
}

void KeyspaceState::begin_rewind(const std::map<std::uint32_t, std::uint64_t>& counters,
                                 const std::vector<std::uint32_t>& followed) {
  for (const auto& [actor, counter] : counters) {
    version_.lower(actor, counter);
    version_.remove_from_frontier(actor);
    feed_.add_lowered({actors_[actor], counter});
  }
  for (const std::uint32_t actor : followed)
    if (version()[actor] > 0) version_.add_to_frontier(actor);
  ++repairs_;
  note_unrecorded();
}

void KeyspaceState::end_rewind() {
  if (in_memory()) records_.forget_pairs();  // They belong to other states with the same versions.
  handle_written();
}

// ---- damage ----

Result<const RangeDigests*> KeyspaceState::persisted_ranges() {
  if (leaf_digests_.ranges() == nullptr) {
    const auto sound = leaf_digests_.build_ranges(persisted_digests().state);
    if (!sound) return tl::unexpected(sound.error());
    if (!*sound) note_change();
  }
  return leaf_digests_.ranges();
}

Result<LeafDigests::Scrubbed> KeyspaceState::scrub(std::size_t leaves_max) {
  const auto scrubbed = leaf_digests_.scrub(leaves_max);
  if (scrubbed && scrubbed->unsound) note_change();
  return scrubbed;
}

Result<void> KeyspaceState::begin_repair() {
  if (leaf_digests_.knows_missing()) return {};
  const auto count = leaf_digests_.recount();
  if (!count) return tl::unexpected(count.error());
  if (leaves_.lost().waiting() > 0) forget_what_was_lost();  // Or the digest would say: they were absent.
  leaves_.set_count(*count);
  note_unrecorded();
  return {};
}

void KeyspaceState::replace_lost(const LeafValues& values, const Digest& lost_sum, std::size_t lost_count) {
  leaf_digests_.forget_ranges();  // They include the lost leaves.
  leaf_digests_.restart_scrub();
  Digest sum = leaf_digests_.sum();
  leaf_digests_.set_sum(sum -= lost_sum);
  leaves_.set_count(leaves_.count() - lost_count);
  for (const auto& [leaf, value] : values) {
    write_leaf(leaf, leaves_.place_of_absent(leaf), value);
    leaves_.mend(leaf);
  }
  if (in_memory()) leaves_.handle_persisted_in_memory();
}

void KeyspaceState::end_replacing() {
  leaf_digests_.trust();
  leaves_.release();
  ++repairs_;
  ++merged_passes_;
  note_unrecorded();
  handle_written();
}

}  // namespace syncline

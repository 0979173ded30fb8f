#include "sync/state/keyspace_state.h"

#include <algorithm>

#include "crdt/moved_totals.h"
#include "sync/engine.h"
#include "sync/keyspace_work.h"
#include "sync/pass/pass_basis.h"
#include "sync/pass/sliced_merge.h"
#include "sync/seed_id.h"
#include "sync/state/dot_ranges.h"
#include "sync/vacant_range.h"

namespace syncline {

// A row with the counter of its first dot.
struct NumberedRow {
  const RowView* row;
  std::uint64_t counter;
};

namespace {

constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15;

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

KeyspaceState::KeyspaceState(std::string name_, const EngineOptions& options, LeafSource* source,
                             KeyspaceWork& work)
    : name(std::move(name_)),
      leaves(name, actors, source, work.losing),
      leaf_digests(actors, leaves),
      early(options.early_bytes_max, work.changes_waiting),
      deliveries(options.has_one_hub),
      work_(work),
      version_(actors) {}

KeyspaceState::~KeyspaceState() = default;

OpenIndexes& KeyspaceState::indexes() const { return work_.indexes; }

void KeyspaceState::note_change() { work_.changes.note(*this); }

void KeyspaceState::note_unrecorded() {
  if (!records_.note_unrecorded() || in_memory()) return;
  work_.unrecorded.push_back(this);
  note_change();  // The keyspace isn't in sync before it is on disk.
}

// ---- writing ----

void KeyspaceState::raise_version(std::uint32_t actor, std::uint64_t counter) {
  if (!version_.raise(actor, counter)) return;
  if (!lent.empty() && lent.is_foreign({actor, counter})) retire_lent();
  if (feed.is_watched()) feed.add_raised({actors[actor], counter});
  note_unrecorded();
}

void KeyspaceState::lower_version(std::uint32_t actor, std::uint64_t counter) {
  version_.lower(actor, counter);
  feed.add_lowered({actors[actor], counter});
  note_unrecorded();
}

void KeyspaceState::merge_version(const LocalVersion& theirs,
                                  const std::vector<std::uint32_t>& their_frontier) {
  const LocalVersion before = version();
  for (const IndexedDot& entry : theirs.since(before)) raise_version(entry.actor, entry.counter);
  version_.merge_frontier(before, theirs, their_frontier);
}

void KeyspaceState::put_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view value) {
  if (PassBasis* const basis = passes.slot.basis()) basis->touch(leaf, found.value);
  if (SlicedMerge* const merge = passes.slot.merge()) merge->touch(leaf, found.value);
  leaf_digests.follow_write(leaf, found.value, value);
  feed.add_leaf(leaf, found.value);
  if (work_.listener != nullptr) work_.listener->note_leaf(name, leaf, LeafListener::View::newest);
  work_.indexes.note_write(*this, leaf, found.value);
  leaves.put(leaf, found, value);
  if (!in_memory()) note_unrecorded();
}

void KeyspaceState::write_merged(std::string_view leaf, const FoundLeaf& found, std::string_view merged) {
  const LeafHash hash(leaf);
  leaf_digests.count(hash, leaf_digests.difference(hash, found.value, merged));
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
    change -= leaf_digests.hash_of(leaf, found.only);
    work_.editor.clear();
  } else {
    work_.editor.copy_without(found.value, removed,
                              [&](const IndexedLive& gone) { change -= leaf_digests.hash_of(leaf, gone); });
  }
  for (const auto& [row, counter] : rows) {
    if (!row->has_payload) continue;
    const IndexedLive live{{actor, counter}, {row->stamp, row->payload}, row->count};
    change += leaf_digests.hash_of(leaf, live);
    work_.editor.add(live);
  }
  leaf_digests.count(leaf, change);
  put_leaf(first.leaf, found, work_.value);
}

void KeyspaceState::handle_written() {
  if (!in_memory()) return;
  records_.remember_pair(digests());
  note_change();
  feed.handle_all_persisted();
}

// ---- changes ----

// The hash is equal on all replicas, because it takes ids of actors and not indices.
std::uint64_t KeyspaceState::content_hash(const ChangeView& change) const {
  std::uint64_t hash = 0;
  std::uint64_t counter = change.first;
  for (const RowView& row : change.rows) {
    hash *= golden_ratio;
    hash += row.has_payload ? hash_live(row.leaf, actors[change.actor], counter, row.stamp, row.payload).low
                            : hash_bytes(row.leaf, row.count - 1);
    for (const IndexedRange& range : row.removed)
      hash += hash_entry(actors[range.actor], range.counter).low * range.count;
    counter += row.count;
  }
  return hash;
}

ChangePrint KeyspaceState::print_of(const LogEntry& entry) const {
  // Two stores may write the same at different times, so the time is part of the print.
  const std::uint64_t hash = content_hash(work_.reader.read(entry)) ^ entry.hlc * golden_ratio;
  return {entry.last(), static_cast<std::uint32_t>(hash * 0xbf58476d1ce4e5b9 >> 32)};
}

Result<void> KeyspaceState::apply(const ChangeView& change, Origin origin,
                                  std::span<const FoundLeaf* const> known) {
  SYNCLINE_ASSERT(known.empty() || known.size() == change.rows.size());
  std::vector<std::string> from_disk;  // One value for each leaf.
  if (known.empty() && !in_memory())
    if (auto read = read_leaves_of(change, leaves, from_disk); !read) return read;
  const bool may_move = begin_change(change, origin);
  auto next_from_disk = from_disk.begin();
  for_each_leaf_of(change, [&](std::span<const NumberedRow> rows) {
    const RowView& row = *rows.front().row;
    const auto number = static_cast<std::uint32_t>(&row - change.rows.data());
    if (number + 1 < known.size()) known[number + 1]->position.prefetch();
    const auto apply_to = [&](const FoundLeaf& leaf) {
      if (may_move && MovedTotals::concern(row.leaf)) append_before(work_.befores, number, leaf.value);
      // Only take_back() gets here with a lost leaf. The repair of the leaf takes the rows from the log.
      leaves.lost().waits(row.leaf) ? forget_what_was_lost() : apply_rows(change.actor, rows, row.leaf, leaf);
    };
    if (!known.empty()) return apply_to(*known[number]);
    apply_to(in_memory() ? leaves.find_in_memory(row.leaf) : FoundLeaf{*next_from_disk++, {}});
  });
  log_change(change, origin);
  end_change(change, origin);
  return {};
}

[[gnu::flatten, gnu::hot]] void KeyspaceState::apply_one_row(const ChangeView& change, Origin origin,
                                                             const FoundLeaf& leaf) {
  const NumberedRow row{&change.rows.front(), change.first};
  work_.last_leaf.turn_to(row.row->leaf);
  if (begin_change(change, origin) && work_.last_leaf.has_totals())
    append_before(work_.befores, 0, leaf.value);
  apply_rows(change.actor, {&row, 1}, work_.last_leaf.hash(), leaf);
  if (!work_.befores.empty() || !log.append_usual(change, origin)) log_change(change, origin);
  end_change(change, origin);
}

// Returns whether the change may have to move to a fresh actor. take_back() then needs `work_.befores`.
inline bool KeyspaceState::begin_change(const ChangeView& change, Origin origin) {
  const bool own = origin == Origin::here;
  SYNCLINE_ASSERT(own || own_work.all_sent() || own_work.has_link());
  if (feed.is_watched()) feed.begin(name, actors[change.actor], change.hlc, own);
  work_.befores.clear();
  return own && own_work.may_move();
}

[[gnu::noinline]] void KeyspaceState::log_change(const ChangeView& change, Origin origin) {
  log.append(make_log_entry(change, origin, work_.entry, work_.befores));
  if (work_.entry.size() > KeyspaceWork::buffer_bytes_max) work_.free_buffers();
}

inline void KeyspaceState::note_own(const ChangeView& change) {
  if (change.hlc == 0 && change.actor != self() && has_seed_mark(actors[change.actor]))
    return own_work.note_seed(change.actor);
  own_work.note_change(change.actor, change.first, change.last(), !lent.empty());
  if (!lent.empty()) lent.note_change({change.actor, change.last()});
}

// Raises the version, after the rows of a change were applied and logged.
void KeyspaceState::end_change(const ChangeView& change, Origin origin) {
  const bool own = origin == Origin::here;
  const std::uint64_t last = change.last();
  if (own) note_own(change);
  if (prints.has_strangers()) prints.meet_strangers(actors, persisted_version());
  raise_version(change.actor, last);
  // Without dependencies, an own change may follow nothing else; see stands_alone() in engine_commit.cc. A
  // front's change follows only what the front had.
  version_.follow(change, own && !change.dependencies.empty() && !lent.has(change.actor));
  handle_written();
}

bool KeyspaceState::is_due(const ChangeView& change) const {
  return version()[change.actor] + 1 == change.first &&
         std::all_of(change.dependencies.begin(), change.dependencies.end(),
                     [this](const IndexedDot& dot) { return version().contains(dot); });
}

bool KeyspaceState::touches_lost(const ChangeView& change) const {
  const LostLeaves& lost = leaves.lost();
  return lost.waiting() > 0 && std::any_of(change.rows.begin(), change.rows.end(),
                                           [&](const RowView& row) { return lost.waits(row.leaf); });
}

Result<void> KeyspaceState::check_removed(const ChangeView& change) const {
  for (const RowView& row : change.rows)
    for (const IndexedRange& range : row.removed)
      if (!version().contains(range.last()))
        return failure(Errc::malformed, "a change removes what it doesn't depend on");
  return {};
}

// Returns whether the keyspace knows the actors of all dots that the change removes. If it doesn't, it never
// applied the change.
bool KeyspaceState::removes_only_known(const ChangeView& change) const {
  return std::all_of(change.rows.begin(), change.rows.end(), [this](const RowView& row) {
    return std::all_of(row.removed.begin(), row.removed.end(),
                       [this](const IndexedRange& range) { return range.actor < actors.size(); });
  });
}

Result<void> KeyspaceState::apply_from_peer(ChangeView change, const ActorId& actor, Origin origin) {
  const std::uint32_t known = actors.size();
  if (change.actor >= known) change.actor = actors.intern(actor);
  if (change.rows.size() == 1 && in_memory()) {
    apply_one_row(change, origin, leaves.find_in_memory(change.rows.front().leaf));
    return {};
  }
  auto applied = apply(change, origin);
  if (!applied) actors.truncate(known);
  return applied;
}

Result<Applied> KeyspaceState::apply_or_buffer(const ChangeView& change, std::span<const ActorId> strangers,
                                               Origin origin) {
  const std::uint64_t last = change.last();
  if (change.first <= version()[change.actor]) {
    const auto logged = log.find(change.actor, change.first);
    const bool other = logged && logged->whole &&
                       (logged->first != change.first || !removes_only_known(change) ||
                        content_hash(work_.reader.read(*logged)) != content_hash(change));
    return other || last > version()[change.actor] ? Applied::reused : Applied::duplicate;
  }
  if (touches_lost(change)) return Applied::dropped;
  const ActorId actor = change.actor < actors.size() ? actors[change.actor] : strangers.front();
  if (is_due(change)) {
    if (const auto checked = check_removed(change); !checked) return tl::unexpected(checked.error());
    const auto applied = apply_from_peer(change, actor, origin);
    if (!applied) return tl::unexpected(applied.error());
    return Applied::now;
  }
  if (early.contains(actor, change.first)) return Applied::duplicate;
  return early.add(actor, change, actors, strangers, origin) ? Applied::waits : Applied::dropped;
}

Result<std::size_t> KeyspaceState::drain_early() {
  std::size_t applied = 0;
  for (bool progress = true; progress;) {
    progress = false;
    for (auto it = early.begin(); it != early.end();) {
      // Only the first waiting change of each actor can be due.
      const ActorId actor = it->first.first;
      const auto done = take_early(it);
      if (!done) return tl::unexpected(done.error());
      applied += *done;
      progress = progress || *done > 0;
      it = early.after(actor);
    }
  }
  return applied;
}

// Applies an actor's waiting changes from `it` on as long as it is their turn. Drops changes that are known
// by now. Also drops changes that no correct peer makes, for the link that brought them may be closed. Leaves
// `it` at the first change that stays, of this actor or the next.
Result<std::size_t> KeyspaceState::take_early(EarlyChanges::Iterator& it) {
  const ActorId actor = it->first.first;
  std::size_t applied = 0;
  while (it != early.end() && it->first.first == actor) {
    const ChangeView change = early.read(it->second, actors, work_.reader);
    if (change.first > version()[change.actor]) {
      if (!is_due(change) || touches_lost(change)) return applied;
      if (check_removed(change)) {
        const auto done = apply_from_peer(change, actor, it->second.entry.get().origin);
        if (!done) return tl::unexpected(done.error());
        ++applied;
      }
    }
    it = early.erase(it);
  }
  return applied;
}

}  // namespace syncline

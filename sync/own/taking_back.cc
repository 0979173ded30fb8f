// Takes back changes of this store that no peer has, and writes them again under a fresh actor
// (sync/own/own_work.h).
//
// No other store's change can refer to the dots of these changes. So it is enough to delete these dots from
// their leaves. What the changes removed stays removed, because the new change removes it again.
//
// Some payloads contain ids of actors. Their leaves go back to the earlier value, which the log has kept.
//
// A leaf whose stored record is lost stays lost. The log says what the changes did to it. Later, a peer's
// copy and the new change repair it (sync/pass/mending.cc).
#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "absl/container/flat_hash_set.h"
#include "crdt/moved_totals.h"
#include "crdt/sequence/moved_sequences.h"
#include "fmt/core.h"
#include "sync/engine_impl.h"
#include "sync/state/dot_ranges.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {
namespace {

// Returns whether a leaf's value has a live dot that its value `before` lacked.
bool has_other_dots(std::string_view value, std::string_view before) {
  std::set<IndexedDot> known;
  for_each_live_in(before, [&](const IndexedLive& live) { known.insert(live.dot); });
  bool has_other = false;
  for_each_live_in(value,
                   [&](const IndexedLive& live) { has_other = has_other || !known.contains(live.dot); });
  return has_other;
}

}  // namespace

struct KeyspaceState::TakingBack {
  struct OldLeaf {
    std::vector<IndexedRange> removed;  // Other dots that the changes removed.
    std::optional<std::string> before;  // The earlier value, if payloads may contain ids of actors.
    std::string now;
    std::string undone;  // `now` without the changes. What they removed may be missing.
  };
  struct NewRow {
    std::vector<IndexedRange> removed;
    // Several if fronts wrote at the same time. They are sorted by actor, so that the same one wins a tie.
    std::map<Dot, Payload> puts;
    std::string known;  // What the leaf holds when the row is applied.
  };

  std::map<std::uint32_t, std::uint64_t> sent;  // For each actor, the counter that it goes back to.
  std::vector<std::uint32_t> followed;          // Actors that the changes depend on.
  std::map<std::string, OldLeaf, std::less<>> leaves;
  std::map<std::string, NewRow, std::less<>> rows;
  // The new dots of texts and lists, whose rows come first, and what their pages hold before.
  std::vector<sequence::MovedSequences::Write> inserted;
  std::map<std::string, std::string, std::less<>> pages;
  LeafValues lost;  // What the log knows of the leaves whose stored records are lost.
  std::size_t changes = 0;
  bool takes_all = false;  // All dots are own ones and move, even those that the log lacks.

  bool has(const IndexedDot& dot) const {
    const auto actor = sent.find(dot.actor);
    return actor != sent.end() && actor->second < dot.counter;
  }
};

// ---- comparing with a peer's changes ----

std::uint64_t KeyspaceState::unsent_begin() const {
  std::uint64_t number = log.begin();
  while (number < log.end() && !own_work.is_unsent(log[number])) ++number;
  return number;
}

std::uint32_t KeyspaceState::newest_own_print() const {
  std::uint64_t number = log.end();
  // Copies of this store make the same seeds.
  while (number > log.begin() && (!log[number - 1].is_own() || is_seed(log[number - 1]))) --number;
  return number > log.begin() ? print_of(log[number - 1]).hash : 0;
}

std::optional<std::uint64_t> KeyspaceState::find_conflict(const std::vector<Prints::Known>& theirs) const {
  std::uint64_t from = unsent_begin();
  bool conflict = false;
  for (std::uint64_t number = from; number < log.end(); ++number) {
    const LogEntry entry = log[number];
    const OwnWork::Unsent* const unsent =
        entry.is_own() ? own_work.find({entry.actor, entry.first}) : nullptr;
    const auto peer = std::find_if(theirs.begin(), theirs.end(), [&](const Prints::Known& known) {
      return known.actor == actors[entry.actor];
    });
    if (unsent == nullptr || peer == theirs.end() || peer->counter < entry.first) continue;
    const auto print = std::find_if(peer->prints.begin(), peer->prints.end(),
                                    [&](const ChangePrint& known) { return known.last >= entry.first; });
    const bool has_print = print != peer->prints.end() && print->last <= entry.last();
    // If the change went over an open link, nobody has its fingerprint.
    if (!has_print && entry.last() > unsent->last) {
      if (!conflict) from = number + 1;
      continue;
    }
    if (has_print && *print == print_of(entry)) {
      from = number + 1;  // The peer has this change, and all before it.
      conflict = false;
      continue;
    }
    conflict = conflict || has_print || peer->counter < entry.last() || !unsent->copied;
  }
  return conflict ? std::optional(from) : std::nullopt;
}

void KeyspaceState::handle_received(const LocalVersion& peer) {
  if (own_work.all_sent()) return;
  if (own_work.handle_received(peer, version())) note_unrecorded();
}

// Only the newest fingerprints of each actor are kept, so older changes needn't be hashed.
void KeyspaceState::add_own_prints() {
  if (own_work.all_sent()) return;
  std::map<std::uint32_t, std::deque<std::uint64_t>> newest;  // Numbers in the log, by actor.
  for (std::uint64_t number = unsent_begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    if (!own_work.is_unsent(entry)) continue;
    std::deque<std::uint64_t>& numbers = newest[entry.actor];
    numbers.push_back(number);
    if (numbers.size() > OfflinePrints::held_max) numbers.pop_front();
  }
  for (const auto& [actor, numbers] : newest)
    for (const std::uint64_t number : numbers)
      prints.add(actor, print_of(log[number]), persisted_version()[actor]);
}

void KeyspaceState::take_prints(std::vector<Prints::Known> theirs) {
  for (Prints::Known& known : theirs) prints.take(std::move(known), actors, persisted_version());
  prints.meet_strangers(actors, persisted_version());
}

std::vector<ChangePrint> KeyspaceState::persisted_prints(std::uint32_t actor, std::uint64_t counter) const {
  std::map<std::uint64_t, std::uint32_t> found;
  const std::uint64_t last = persisted_version()[actor];
  for (const ChangePrint& print : prints.of(actor))
    if (print.last > counter && print.last <= last) found.emplace(print.last, print.hash);
  for (std::uint64_t number = log.begin(); number < persisted_log_end(); ++number) {
    const LogEntry entry = log[number];
    if (entry.actor == actor && entry.whole && entry.first > counter)
      found.emplace(entry.last(), print_of(entry).hash);
  }
  // The oldest fingerprints show where the copies separated, and the newest show whether they did.
  const std::size_t left_out = found.size() - std::min(found.size(), Prints::prints_max);
  std::vector<ChangePrint> told;
  std::size_t number = 0;
  for (const auto& [each, hash] : found) {
    const bool is_old = number < Prints::prints_max - OfflinePrints::kept_max;
    if (is_old || number >= Prints::prints_max - OfflinePrints::kept_max + left_out)
      told.push_back({each, hash});
    ++number;
  }
  return told;
}

// ---- taking back ----

// If all changes of the keyspace are unsent, they began from nothing or from own seeds. So the leaves show
// their net effect.
Result<void> KeyspaceState::read_purged(TakingBack& taking, std::size_t bytes_max) const {
  std::vector<IndexedDot> written;
  std::vector<std::uint32_t> seeds;
  for (const IndexedDot& last : version().since({}))
    has_seeded(last.actor) ? seeds.push_back(last.actor) : written.push_back(last);
  const auto is_unsent = [&](const IndexedDot& last) { return own_work.find({last.actor, 1}) != nullptr; };
  const auto is_logged = [&](const IndexedDot& last) { return log.covers(last.actor, 1, last.counter); };
  if (bytes_max == 0 || leaves.lost().waiting() > 0 ||
      !std::all_of(written.begin(), written.end(), is_unsent) ||
      std::all_of(written.begin(), written.end(), is_logged))
    return {};
  std::size_t bytes = 0;
  const auto scanned = leaves.scan({}, [&](std::string_view leaf, std::string_view value) {
    taking.leaves[std::string(leaf)].before.emplace();
    bytes += leaf.size() + value.size();
    return bytes <= bytes_max;
  });
  taking.takes_all = bytes <= bytes_max;
  if (!taking.takes_all) taking.leaves.clear();
  for (const IndexedDot& last : written)
    if (taking.takes_all) taking.sent.emplace(last.actor, 0);
  if (!scanned || !taking.takes_all) return scanned;
  for (const std::uint32_t seed : seeds)
    if (auto read = read_removed_of_seed(taking, seed); !read) return read;
  return {};
}

// Notes that the changes depend on the seed, and that they removed each of its dots that isn't live.
Result<void> KeyspaceState::read_removed_of_seed(TakingBack& taking, std::uint32_t seed) const {
  taking.followed.push_back(seed);
  ChangeReader reader;
  std::uint64_t counter = 1;
  for (const RowView& row : reader.read(*log.find(seed, 1)).rows) {
    const IndexedLive written{{seed, counter}, {row.stamp, row.payload}, row.count};
    counter += row.count;
    if (!row.has_payload) continue;
    const auto found = leaves.find_for_write(row.leaf);
    if (!found) return tl::unexpected(found.error());
    std::vector<IndexedRange> live;
    for_each_run_in(found->value, [&](const IndexedLive& run) {
      if (run.dot.actor == seed) live.push_back({seed, run.dot.counter, run.count});
    });
    sort_and_join(live);
    cut_at(live, written, [&](const IndexedLive& piece, bool is_live) {
      if (!is_live)
        taking.leaves[std::string(row.leaf)].removed.push_back({seed, piece.dot.counter, piece.count});
    });
  }
  return {};
}

void KeyspaceState::read_unsent(TakingBack& taking, std::uint64_t from) const {
  ChangeReader reader;
  for (std::uint64_t number = from; number < log.end(); ++number) {
    const LogEntry entry = log[number];
    if (!own_work.is_unsent(entry)) continue;
    // Each change also follows the earlier ones of its actor.
    if (taking.sent.try_emplace(entry.actor, entry.first - 1).second) taking.followed.push_back(entry.actor);
    std::map<std::uint32_t, std::string_view> befores;
    entry.for_each_before([&](std::uint32_t row, std::string_view value) { befores.emplace(row, value); });
    const ChangeView change = reader.read(entry);
    ++taking.changes;
    for (const IndexedDot& dot : change.dependencies) taking.followed.push_back(dot.actor);
    for (std::uint32_t i = 0; i < change.rows.size(); ++i) {
      const RowView& row = change.rows[i];
      const auto [at, first] = taking.leaves.try_emplace(std::string(row.leaf));
      const auto before = befores.find(i);
      if (first && before != befores.end() && !taking.takes_all)
        at->second.before = std::string(before->second);
      for (IndexedRange range : row.removed) {
        if (taking.has(range.first()) || taking.takes_all) continue;
        if (taking.has(range.last())) range.count = taking.sent.at(range.actor) - range.counter + 1;
        at->second.removed.push_back(range);
      }
    }
  }
  // The effects of the other store's changes must go, too, because the version goes back to before them.
  for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    if (entry.is_own() || !taking.has({entry.actor, entry.last()})) continue;
    entry.for_each_name([&](const RowName& row) { taking.leaves.try_emplace(std::string(row.leaf)); });
  }
}

// Finds out which of the leaves are lost, and rebuilds from the log as much of them as it has.
Result<void> KeyspaceState::replay_lost(TakingBack& taking) const {
  std::set<std::string_view> objects;
  for (const auto& [key, leaf] : taking.leaves) {
    if (const auto found = leaves.find_for_write(key); !found && !leaves.lost().waits(key))
      return tl::unexpected(found.error());
    objects.insert(sequence::object_of_any_page(key));
  }
  objects.erase(std::string_view());
  for (const std::string_view object : objects) {
    const auto is_inside = [&](std::string_view leaf, std::string_view) { return leaf.starts_with(object); };
    if (const auto scanned = leaves.scan_sound(object, is_inside); !scanned) return scanned;
  }
  for (const std::string& key : leaves.lost().list()) taking.lost[key];
  ChangeReader reader;
  for (std::uint64_t number = log.begin(); number < log.end() && !taking.lost.empty(); ++number) {
    const LogEntry entry = log[number];
    add_lost_leaves(entry, leaves.lost(), taking.lost);
    if (!entry.whole) continue;
    const ChangeView change = reader.read(entry);
    entry.for_each_before([&](std::uint32_t row, std::string_view value) {
      if (const auto leaf = taking.lost.find(change.rows[row].leaf); leaf != taking.lost.end())
        leaf->second = value;
    });
    replay(entry, taking.lost);
  }
  return {};
}

Result<std::string> KeyspaceState::read_leaf(const TakingBack& taking, std::string_view key) const {
  if (const auto lost = taking.lost.find(key); lost != taking.lost.end()) return lost->second;
  const auto found = leaves.find_for_write(key);
  if (!found) return tl::unexpected(found.error());
  return std::string(found->value);
}

// Reads everything that is needed. Computes the net effect of the changes as rows of the fresh actor.
Result<void> KeyspaceState::read_leaves(TakingBack& taking, const ActorId& fresh) const {
  std::map<ActorId, std::uint64_t> former;
  for (const auto& [actor, sent] : taking.sent) former.emplace(actors[actor], sent);
  MovedTotals totals(std::move(former));
  for (auto& [key, leaf] : taking.leaves) {
    auto found = read_leaf(taking, key);
    if (!found) return tl::unexpected(found.error());
    leaf.now = std::move(*found);
    TakingBack::NewRow row{.removed = leaf.removed};
    const bool is_page = !sequence::object_of_any_page(key).empty();
    LeafValueWriter undone(leaf.undone);
    for_each_live_in(leaf.now, [&](const IndexedLive& live) {
      if (!taking.has(live.dot)) return undone.add(live);
      if (is_page) return;  // read_sequences() moves the dot.
      const auto entry = log.find(live.dot.actor, live.dot.counter);
      // If the other store wrote the dot, it will come again.
      if (!taking.takes_all && (!entry || !entry->is_own())) return;
      row.puts[{actors[live.dot.actor], live.dot.counter}] = {live.payload.stamp,
                                                              std::string(live.payload.bytes)};
    });
    if (leaf.before && totals.see(key, sorted_views(*leaf.before, actors), sorted_views(leaf.now, actors))) {
      // If something new is left, a peer's change has replaced the old value.
      if (!has_other_dots(leaf.undone, *leaf.before)) leaf.undone = *leaf.before;
      continue;
    }
    row.known = leaf.undone;
    if (!row.puts.empty() || !row.removed.empty()) taking.rows.emplace(key, std::move(row));
  }
  for (MovedTotals::Write& write : totals.writes(fresh)) {
    TakingBack::NewRow row;
    row.puts[{fresh, 0}].bytes = std::move(write.payload);
    if (const auto touched = taking.leaves.find(write.leaf); touched != taking.leaves.end()) {
      row.known = touched->second.undone;
    } else {
      auto found = read_leaf(taking, write.leaf);
      if (!found) return tl::unexpected(found.error());
      row.known = std::move(*found);
    }
    for_each_live_in(row.known, [&](const IndexedLive& live) {
      row.removed.push_back({live.dot.actor, live.dot.counter});
    });
    taking.rows.insert_or_assign(std::move(write.leaf), std::move(row));
  }
  return {};
}

// Computes the new dots of texts and lists. Call it after read_leaves().
Result<void> KeyspaceState::read_sequences(TakingBack& taking, const ActorId& fresh) const {
  std::set<std::string_view> objects;
  for (const auto& [key, leaf] : taking.leaves)
    if (leaf.undone != leaf.now) objects.insert(sequence::object_of_any_page(key));
  objects.erase(std::string_view());
  sequence::MovedSequences moved;
  for (const std::string_view object : objects) {
    const auto see = [&](std::string_view leaf, std::string_view value) {
      if (sequence::object_of_any_page(leaf) != object) return leaf.starts_with(object);
      const auto touched = taking.leaves.find(leaf);
      taking.pages.emplace(leaf, touched != taking.leaves.end() ? touched->second.undone : value);
      for_each_live_in(value, [&](const IndexedLive& live) {
        const bool is_taken = taking.has(live.dot);
        if (!is_taken || taking.takes_all ||
            log.find(live.dot.actor, live.dot.counter).value_or(LogEntry()).is_own())
          moved.see(leaf, view_of(live, actors), is_taken);
      });
      return true;
    };
    if (const auto scanned = leaves.scan_sound(object, see); !scanned) return scanned;
    for (const auto& [leaf, value] : taking.lost) see(leaf, value);
  }
  taking.inserted = std::move(moved).writes(fresh);
  return {};
}

// Takes the changes back. Can't fail.
void KeyspaceState::undo_unsent(TakingBack& taking, std::uint64_t from) {
  end_inbound();
  if (passes.slot.parked() != nullptr) stage_for_record({}, true);
  early.clear();
  passes.copies.reset();
  for (const auto& [key, leaf] : taking.leaves) {
    if (taking.lost.contains(key)) {
      forget_what_was_lost();
    } else if (leaf.undone != leaf.now) {
      write_merged(key, in_memory() ? *leaves.find_for_write(key) : FoundLeaf{leaf.now, {}}, leaf.undone);
    }
  }
  for (const auto& [actor, sent] : taking.sent) {
    lower_version(actor, sent);
    prints.forget_above(actor, sent);
    version_.remove_from_frontier(actor);
  }
  for (const std::uint32_t actor : taking.followed)
    if (version()[actor] > 0) version_.add_to_frontier(actor);
  cut_taken_back(taking, from);
  own_work.set_unsent({});
  end_sessions();
  stability.clear();
  ++passes.repairs;
  note_unrecorded();
}

// Removes the changes from the log. Keeps those that came from others in the meantime.
void KeyspaceState::cut_taken_back(const TakingBack& taking, std::uint64_t from) {
  std::deque<OwnedLogEntry> entries;
  for (std::uint64_t number = from; number < log.end(); ++number) entries.emplace_back(log[number]);
  log.truncate(from);
  for (const OwnedLogEntry& owned : entries)
    if (const LogEntry entry = owned.get(); !taking.has({entry.actor, entry.first})) log.append(entry);
  if (!in_memory()) records_.take_back_log(from, std::move(entries));
}

Result<std::size_t> KeyspaceState::take_back(std::uint64_t from, const ActorId& fresh, std::uint64_t hlc,
                                             std::size_t purged_bytes_max) {
  TakingBack taking;
  if (const auto read = read_purged(taking, purged_bytes_max); !read) return tl::unexpected(read.error());
  read_unsent(taking, from);
  if (const auto read = replay_lost(taking); !read) return tl::unexpected(read.error());
  if (const auto read = read_leaves(taking, fresh); !read) return tl::unexpected(read.error());
  if (const auto read = read_sequences(taking, fresh); !read) return tl::unexpected(read.error());
  const std::size_t first_event = feed.size();
  feed.begin(name, fresh, hlc, true);
  undo_unsent(taking, from);
  write_as(actors.intern(fresh));
  std::vector<RowView> rows;
  std::deque<FoundLeaf> known;
  for (const auto& [page, payload, count] : taking.inserted) {
    rows.push_back({page, {}, !payload.bytes.empty(), payload.stamp, payload.bytes, count});
    known.push_back({taking.pages[page], {}});
  }
  for (const auto& [key, row] : taking.rows) {
    std::span<const IndexedRange> removed = row.removed;
    if (row.puts.empty()) rows.push_back({key, removed, false, 0, {}});
    for (const auto& [dot, put] : row.puts)
      rows.push_back({key, std::exchange(removed, {}), true, put.stamp, put.bytes});
    known.resize(rows.size(), {row.known, {}});
  }
  if (!rows.empty()) {
    std::vector<const FoundLeaf*> places;
    for (const FoundLeaf& leaf : known) places.push_back(&leaf);
    // In memory, apply() finds the leaves itself, and can't fail.
    if (in_memory()) places.clear();
    const std::vector<IndexedDot> follows = dependencies();
    const auto applied =
        apply({self(), version()[self()] + 1, hlc, follows, rows, need_runs(rows)}, Origin::here, places);
    SYNCLINE_ASSERT(applied.has_value());
  }
  feed.unite_from(first_event);
  if (in_memory()) records_.forget_pairs();  // They belong to other states with the same versions.
  handle_written();
  return taking.changes;
}

// ---- engine ----

void Engine::Impl::begin_sessions_anew() {
  ++generation;
  for (const auto& keyspace : keyspaces.all()) {
    keyspace->end_sessions();
    keyspace->end_inbound();
  }
}

Result<bool> Engine::Impl::compare_own_work(KeyspaceState& keyspace, const std::vector<Prints::Known>& theirs,
                                            Time now) {
  if (keyspace.log.expects_older())
    return failure(Errc::storage,
                   "can't compare changes with the peer, because the recent log can't be read");
  const auto conflict = keyspace.find_conflict(theirs);
  if (!conflict) return true;
  // The other store may be a copy of our memory, and would draw the same ids.
  ids.diverge(keyspace.newest_own_print());
  const ActorId fresh = ids.draw_writer(work.writes_as);
  const auto moved = keyspace.take_back(*conflict, fresh, clock.next_present(now.wall));
  if (!moved) return tl::unexpected(moved.error());
  metrics.changes_moved += *moved;
  work.sent_rounds.clear();
  notice(Notice::Kind::amnesia, keyspace,
         fmt::format("another store wrote under our actor, and a peer has its changes: moved {} changes that "
                     "no peer had to a fresh actor, {}",
                     *moved, to_string(fresh)));
  if (!keyspace.in_memory()) ++moves;
  begin_sessions_anew();
  queue_events(keyspace);
  return false;
}

bool Engine::is_moving() const { return impl_->moves > 0; }

}  // namespace syncline

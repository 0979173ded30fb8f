// No other store's change can refer to the dots of unsent changes. So it is enough to delete these dots from
// their leaves. What the changes removed stays removed, because the new change removes it again.
//
// Some payloads contain ids of actors. Their leaves go back to the earlier value, which the log has kept.
//
// A leaf whose stored record is lost stays lost. The log says what the changes did to it. Later, a peer's
// copy and the new change repair it (sync/pass/mending.cc).
#include "sync/keyspace/taking_back.h"

#include <algorithm>
#include <set>

#include "sync/state/dot_ranges.h"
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

void prepare_rewind(OpenKeyspace& keyspace) {
  keyspace.passes.end();
  if (keyspace.passes.slot().parked() != nullptr) keyspace.passes.clear_stored();
  keyspace.changes.drop_early();
}

void rewind_own_work(OpenKeyspace& keyspace, std::uint64_t from,
                     const std::map<std::uint32_t, std::uint64_t>& counters,
                     const std::vector<std::uint32_t>& followed) {
  keyspace.begin_rewind(counters, followed);
  keyspace.drop_from_log(
      from, [&](const LogEntry& entry) { return entry.first > keyspace.version()[entry.actor]; });
  for (const auto& [actor, sent] : counters) keyspace.prints.kept().forget_above(actor, sent);
  keyspace.own_work.set_unsent({});
  keyspace.held.release({}, keyspace.version());
  keyspace.end_sessions();
  keyspace.stability.clear();
}

void leave_to_pass(OpenKeyspace& keyspace, std::uint32_t actor, std::size_t bytes_max) {
  const auto number = keyspace.log().find_number(actor, 1);
  if (!number || keyspace.log()[*number].size() <= bytes_max) return;
  keyspace.prints.add_own();
  keyspace.truncate_log(*number);
}

// If all changes of the keyspace are unsent, they began from nothing or from own seeds. So the leaves show
// their net effect.
Result<void> TakingBack::read_purged(std::size_t bytes_max) {
  std::vector<IndexedDot> written;
  std::vector<std::uint32_t> seeds;
  for (const IndexedDot& last : keyspace_.version().since({}))
    has_seeded(keyspace_, last.actor) ? seeds.push_back(last.actor) : written.push_back(last);
  const auto is_unsent = [&](const IndexedDot& last) {
    return keyspace_.own_work.find({last.actor, 1}) != nullptr;
  };
  const auto is_logged = [&](const IndexedDot& last) {
    return keyspace_.log().covers(last.actor, 1, last.counter);
  };
  if (bytes_max == 0 || keyspace_.leaves().lost().waiting() > 0 ||
      !std::all_of(written.begin(), written.end(), is_unsent) ||
      std::all_of(written.begin(), written.end(), is_logged))
    return {};
  std::size_t bytes = 0;
  const auto scanned = keyspace_.leaves().scan({}, [&](std::string_view leaf, std::string_view value) {
    leaves_[std::string(leaf)].before.emplace();
    bytes += leaf.size() + value.size();
    return bytes <= bytes_max;
  });
  takes_all_ = bytes <= bytes_max;
  if (!takes_all_) leaves_.clear();
  for (const IndexedDot& last : written)
    if (takes_all_) sent_.emplace(last.actor, 0);
  if (!scanned || !takes_all_) return scanned;
  for (const std::uint32_t seed : seeds)
    if (auto read = read_removed_of_seed(seed); !read) return read;
  return {};
}

// Notes that the changes depend on the seed, and that they removed each of its dots that isn't live.
Result<void> TakingBack::read_removed_of_seed(std::uint32_t seed) {
  followed_.push_back(seed);
  ChangeReader reader;
  std::uint64_t counter = 1;
  for (const RowView& row : reader.read(*keyspace_.log().find(seed, 1)).rows) {
    const IndexedLive written{{seed, counter}, {row.stamp, row.payload}, row.count};
    counter += row.count;
    if (!row.has_payload) continue;
    const auto found = keyspace_.leaves().find_for_write(row.leaf);
    if (!found) return tl::unexpected(found.error());
    std::vector<IndexedRange> live;
    for_each_run_in(found->value, [&](const IndexedLive& run) {
      if (run.dot.actor == seed) live.push_back({seed, run.dot.counter, run.count});
    });
    sort_and_join(live);
    cut_at(live, written, [&](const IndexedLive& piece, bool is_live) {
      if (!is_live) leaves_[std::string(row.leaf)].removed.push_back({seed, piece.dot.counter, piece.count});
    });
  }
  return {};
}

void TakingBack::read_unsent(std::uint64_t from) {
  ChangeReader reader;
  for (std::uint64_t number = from; number < keyspace_.log().end(); ++number) {
    const LogEntry entry = keyspace_.log()[number];
    if (!keyspace_.own_work.is_unsent(entry)) continue;
    // Each change also follows the earlier ones of its actor.
    if (sent_.try_emplace(entry.actor, entry.first - 1).second) followed_.push_back(entry.actor);
    std::map<std::uint32_t, std::string_view> befores;
    entry.for_each_before([&](std::uint32_t row, std::string_view value) { befores.emplace(row, value); });
    const ChangeView change = reader.read(entry);
    ++changes_;
    for (const IndexedDot& dot : change.dependencies) followed_.push_back(dot.actor);
    for (std::uint32_t i = 0; i < change.rows.size(); ++i) {
      const RowView& row = change.rows[i];
      const auto [at, first] = leaves_.try_emplace(std::string(row.leaf));
      const auto before = befores.find(i);
      if (first && before != befores.end() && !takes_all_) at->second.before = std::string(before->second);
      for (IndexedRange range : row.removed) {
        if (has(range.first()) || takes_all_) continue;
        if (has(range.last())) range.count = sent_.at(range.actor) - range.counter + 1;
        at->second.removed.push_back(range);
      }
    }
  }
  // The effects of the other store's changes must go, too, because the version goes back to before them.
  for (std::uint64_t number = keyspace_.log().begin(); number < keyspace_.log().end(); ++number) {
    const LogEntry entry = keyspace_.log()[number];
    if (entry.is_own() || !has({entry.actor, entry.last()})) continue;
    entry.for_each_name([&](const RowName& row) { leaves_.try_emplace(std::string(row.leaf)); });
  }
}

// Finds out which of the leaves are lost, and rebuilds from the log as much of them as it has.
Result<void> TakingBack::replay_lost() {
  std::set<std::string_view> objects;
  for (const auto& [key, leaf] : leaves_) {
    if (const auto found = keyspace_.leaves().find_for_write(key);
        !found && !keyspace_.leaves().lost().waits(key))
      return tl::unexpected(found.error());
    objects.insert(sequence::object_of_any_page(key));
  }
  objects.erase(std::string_view());
  for (const std::string_view object : objects) {
    const auto is_inside = [&](std::string_view leaf, std::string_view) { return leaf.starts_with(object); };
    if (const auto scanned = keyspace_.leaves().scan_sound(object, is_inside); !scanned) return scanned;
  }
  for (const std::string& key : keyspace_.leaves().lost().list()) lost_[key];
  ChangeReader reader;
  for (std::uint64_t number = keyspace_.log().begin(); number < keyspace_.log().end() && !lost_.empty();
       ++number) {
    const LogEntry entry = keyspace_.log()[number];
    add_lost_leaves(entry, keyspace_.leaves().lost(), lost_);
    if (!entry.whole) continue;
    const ChangeView change = reader.read(entry);
    entry.for_each_before([&](std::uint32_t row, std::string_view value) {
      if (const auto leaf = lost_.find(change.rows[row].leaf); leaf != lost_.end()) leaf->second = value;
    });
    replay(entry, lost_);
  }
  return {};
}

Result<std::string> TakingBack::read_leaf(std::string_view key) const {
  if (const auto lost = lost_.find(key); lost != lost_.end()) return lost->second;
  const auto found = keyspace_.leaves().find_for_write(key);
  if (!found) return tl::unexpected(found.error());
  return std::string(found->value);
}

// Reads everything that is needed. Computes the net effect of the changes as rows of the fresh actor.
Result<void> TakingBack::read_leaves(const ActorId& fresh) {
  std::map<ActorId, std::uint64_t> former;
  for (const auto& [actor, sent] : sent_) former.emplace(keyspace_.actors()[actor], sent);
  MovedTotals totals(std::move(former));
  for (auto& [key, leaf] : leaves_) {
    auto found = read_leaf(key);
    if (!found) return tl::unexpected(found.error());
    leaf.now = std::move(*found);
    NewRow row{.removed = leaf.removed};
    const bool is_page = !sequence::object_of_any_page(key).empty();
    LeafValueWriter undone(leaf.undone);
    for_each_live_in(leaf.now, [&](const IndexedLive& live) {
      if (!has(live.dot)) return undone.add(live);
      if (is_page) return;  // read_sequences() moves the dot.
      const auto entry = keyspace_.log().find(live.dot.actor, live.dot.counter);
      // If the other store wrote the dot, it will come again.
      if (!takes_all_ && (!entry || !entry->is_own())) return;
      row.puts[{keyspace_.actors()[live.dot.actor], live.dot.counter}] = live.payload;
    });
    if (leaf.before && totals.see(key, sorted_views(*leaf.before, keyspace_.actors()),
                                  sorted_views(leaf.now, keyspace_.actors()))) {
      // If something new is left, a peer's change has replaced the old value.
      if (!has_other_dots(leaf.undone, *leaf.before)) leaf.undone = *leaf.before;
      continue;
    }
    if (!row.puts.empty() || !row.removed.empty()) rows_.emplace(key, std::move(row));
  }
  totals_ = totals.writes(fresh);
  for (const MovedTotals::Write& write : totals_) {
    NewRow row;
    row.puts[{fresh, 0}].bytes = write.payload;
    const auto known = value_before(write.leaf);
    if (!known) return tl::unexpected(known.error());
    for_each_live_in(*known, [&](const IndexedLive& live) {
      row.removed.push_back({live.dot.actor, live.dot.counter});
    });
    rows_.insert_or_assign(write.leaf, std::move(row));
  }
  for (const auto& [key, row] : rows_) moved_.add(key, row.removed, row.puts);
  return {};
}

// Returns what the leaf holds when the new change is applied.
Result<std::string> TakingBack::value_before(std::string_view key) const {
  const auto touched = leaves_.find(key);
  return touched != leaves_.end() ? touched->second.undone : read_leaf(key);
}

// A register that the changes haven't touched may only now be found lost. That must not stop the move.
Result<std::string> TakingBack::read_register(std::string_view key) const {
  auto value = read_leaf(key);
  return !value && keyspace_.leaves().lost().waits(key) ? std::string() : value;
}

// Computes the new dots of texts and lists. Call it after read_leaves().
Result<void> TakingBack::read_sequences() {
  std::set<std::string_view> objects;
  for (const auto& [key, leaf] : leaves_)
    if (leaf.undone != leaf.now) objects.insert(sequence::object_of_any_page(key));
  objects.erase(std::string_view());
  for (const std::string_view object : objects) {
    const auto see = [&](std::string_view leaf, std::string_view value) {
      if (sequence::object_of_any_page(leaf) != object) return leaf.starts_with(object);
      for_each_live_in(value, [&](const IndexedLive& live) {
        const bool is_taken = has(live.dot);
        if (!is_taken || takes_all_ ||
            keyspace_.log().find(live.dot.actor, live.dot.counter).value_or(LogEntry()).is_own())
          moved_.see_page(leaf, view_of(live, keyspace_.actors()), is_taken);
      });
      return true;
    };
    if (const auto scanned = keyspace_.leaves().scan_sound(object, see); !scanned) return scanned;
    for (const auto& [leaf, value] : lost_) see(leaf, value);
  }
  return {};
}

// Takes the changes back. Can't fail.
void TakingBack::undo_unsent(std::uint64_t from) {
  prepare_rewind(keyspace_);
  for (const auto& [key, leaf] : leaves_) {
    if (lost_.contains(key)) {
      keyspace_.forget_what_was_lost();
    } else if (leaf.undone != leaf.now) {
      keyspace_.write_leaf(
          key, keyspace_.in_memory() ? *keyspace_.leaves().find_for_write(key) : FoundLeaf{leaf.now, {}},
          leaf.undone);
    }
  }
  rewind_own_work(keyspace_, from, sent_, followed_);
}

Result<std::size_t> TakingBack::run(std::uint64_t from, const ActorId& fresh, std::uint64_t hlc,
                                    std::size_t purged_bytes_max) {
  if (const auto read = read_purged(purged_bytes_max); !read) return tl::unexpected(read.error());
  read_unsent(from);
  if (const auto read = replay_lost(); !read) return tl::unexpected(read.error());
  if (const auto read = read_leaves(fresh); !read) return tl::unexpected(read.error());
  if (const auto read = read_sequences(); !read) return tl::unexpected(read.error());
  const auto rows = moved_.rows(fresh);
  if (!rows) return tl::unexpected(rows.error());
  LeafValues values;
  for (const RowView& row : *rows) {
    auto value = value_before(row.leaf);
    if (!value) return tl::unexpected(value.error());
    values.emplace(row.leaf, std::move(*value));
  }
  const std::size_t first_event = keyspace_.feed().size();
  keyspace_.feed().begin(keyspace_.name(), fresh, hlc, true);
  undo_unsent(from);
  keyspace_.writers.write_as(keyspace_.actors().intern(fresh));
  write_first_change(keyspace_, keyspace_.self(), hlc, *rows, values);
  keyspace_.feed().unite_from(first_event);
  keyspace_.end_rewind();
  return changes_;
}

}  // namespace syncline

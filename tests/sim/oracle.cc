#include "tests/sim/oracle.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "crdt/leaf_key.h"
#include "sim/rng.h"
#include "sync/seed.h"
#include "sync/state/keyspace_state.h"

namespace syncline::sim {
namespace {

// Scrambles each term twice. Sums of simple products collided for small numbers (the simulator's seed
// 105005113).
std::uint64_t hash_version(const std::vector<std::uint64_t>& counters) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < counters.size(); ++i)
    if (counters[i] != 0) sum += Rng(mix(i + 1, counters[i])).next();
  return sum;
}

std::string in_quotes(std::string_view bytes) {
  static constexpr char digits[] = "0123456789abcdef";
  std::string out = "'";
  for (const char c : bytes) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (byte >= 0x20 && byte < 0x7f) {
      out += c;
    } else {
      out += '\\';
      out += digits[byte >> 4];
      out += digits[byte & 15];
    }
  }
  return out + "'";
}

// Returns whether `map[key]` is `value`. Adds it if the key is new.
template <class Map, class Value>
bool is_function(Map& map, std::uint64_t key, const Value& value) {
  return map.try_emplace(key, value).first->second == value;
}

}  // namespace

// Gives the rows of an edited page their payloads. Its last row removes the dots that the page lost.
Finding Oracle::fill_page_rows(const Dot& first, const LeafChange& change, std::vector<Row>& rows) const {
  Row& last =
      *std::find_if(rows.rbegin(), rows.rend(), [&](const Row& row) { return row.leaf == change.leaf; });
  for (const LiveDot& old : change.before) {
    const auto kept = std::partition_point(change.after.begin(), change.after.end(),
                                           [&](const LiveDot& each) { return each.dot < old.dot; });
    if (kept != change.after.end() && *kept == old) continue;
    const auto removed = index_.find(old.dot.actor);
    if (removed == index_.end()) return "a dot of an unknown actor was live at " + in_quotes(change.leaf);
    last.removed.emplace_back(removed->second, old.dot.counter);
  }
  for (const auto& [dot, payload] : change.after) {
    if (dot.actor != first.actor || dot.counter < first.counter) continue;
    const std::uint64_t place = dot.counter - first.counter;
    if (place >= rows.size() || rows[place].leaf != change.leaf)
      return to_string(dot) + " wasn't appended to " + in_quotes(change.leaf);
    Row& row = rows[place];
    row.has_payload = true;
    row.stamp = payload.stamp;
    row.payload = payload.bytes;
    row.hash = hash_live(hash_bytes(change.leaf), dot, row.stamp, row.payload);
  }
  return {};
}

// Derives the rows of a change from what it did to the leaves.
Finding Oracle::rows_of(const ActorId& self, std::uint64_t first, const std::vector<std::string>& pages,
                        const std::vector<LeafChange>& leaves, std::vector<Row>& rows) const {
  for (const std::string& page : pages) rows.push_back({.leaf = page});
  for (const LeafChange& change : leaves) {
    if (std::find(pages.begin(), pages.end(), change.leaf) != pages.end()) {
      if (Finding finding = fill_page_rows({self, first}, change, rows); !finding.empty()) return finding;
      continue;
    }
    Row row{.leaf = change.leaf};
    std::vector<LiveDot> added(change.after.begin(), change.after.end());
    for (const LiveDot& dot : change.before) {
      if (std::erase(added, dot) > 0) {
        // A document writes notes and unseen conflicts beside the dots of its registers.
        if (enclosing_document(change.leaf)) continue;
        return "a write left an older dot next to its own at " + in_quotes(change.leaf);
      }
      const auto removed = index_.find(dot.dot.actor);
      if (removed == index_.end()) return "a dot of an unknown actor was live at " + in_quotes(change.leaf);
      row.removed.emplace_back(removed->second, dot.dot.counter);
    }
    if (added.size() > 1) return "a change put two dots at " + in_quotes(change.leaf);
    if (added.size() == 1) {
      const LiveDot& put = added.front();
      if (put.dot != Dot{self, first + rows.size()})
        return "row " + std::to_string(rows.size()) + " of the change from " + to_string(Dot{self, first}) +
               " is " + to_string(put.dot);
      row.has_payload = true;
      row.stamp = put.payload.stamp;
      row.payload = put.payload.bytes;
      row.hash = hash_live(hash_bytes(change.leaf), put.dot, row.stamp, row.payload);
    }
    rows.push_back(std::move(row));
  }
  return {};
}

Finding Oracle::add_change(std::uint32_t replica, const ActorId& self, const View& before,
                           const Version& after, const std::vector<std::string>& pages,
                           const std::vector<LeafChange>& leaves) {
  const std::uint64_t first = before.version.counter(self) + 1;
  const std::uint64_t last = after.counter(self);
  std::vector<Row> rows;
  if (Finding finding = rows_of(self, first, pages, leaves, rows); !finding.empty()) return finding;
  if (last + 1 - first != rows.size())
    return "a change that needs " + std::to_string(rows.size()) + " dots took " +
           std::to_string(last + 1 - first);
  Version grown = before.version;
  if (!rows.empty()) grown.raise(self, last);
  if (grown != after) return "a write changed the version beyond its own dots";
  if (rows.empty()) return {};

  const auto [it, fresh] = index_.try_emplace(self, static_cast<std::uint32_t>(actors_.size()));
  if (fresh) actors_.push_back(Actor{.id = self, .replica = replica});
  Actor& actor = actors_[it->second];
  if (actor.replica != replica) return "two replicas write under " + to_string(self);
  if (actor.closed) return "a replica went back to its disk and still writes under " + to_string(self);
  if (actor.rows.size() + 1 != first)
    return "dot " + to_string(Dot{self, first}) + " where " + std::to_string(actor.rows.size()) +
           " were made";
  Change change{.first = first, .last = last};
  actor.past.resize(actors_.size());
  for (std::uint32_t i = 0; i < before.counters.size(); ++i) {
    const std::uint64_t counter = before.counters[i];
    if (actor.past[i] >= counter) continue;
    if (i != it->second) change.past.emplace_back(i, counter);
    actor.past[i] = counter;
  }
  ++changes_made_;
  for (Row& row : rows) {
    bytes_made_ += row.leaf.size() + row.payload.size();
    row.change = static_cast<std::uint32_t>(actor.changes.size());
    actor.rows.push_back(std::move(row));
    ++rows_;
  }
  actor.changes.push_back(std::move(change));
  return {};
}

bool Oracle::add_seed(const Seed& seed, bool loose) {
  if (index_.contains(seed.actor())) return false;
  Actor actor{.id = seed.actor(), .closed = true};
  for (const RowView& row : seed.rows()) {
    for (DotRun run{{actor.id, actor.rows.size() + 1}, {row.stamp, row.payload}, row.count}; run.count > 0;) {
      const DotRun one = run.take(1);
      const std::uint64_t hash = hash_live(hash_bytes(row.leaf), one.dot, row.stamp, one.payload.bytes);
      actor.rows.push_back(
          {std::string(row.leaf), {}, row.has_payload, row.stamp, std::string(one.payload.bytes), hash});
      if (loose) made_.insert(hash);
    }
    bytes_made_ += row.leaf.size() + row.payload.size();
  }
  if (loose) return true;
  ++changes_made_;
  rows_ += actor.rows.size();
  actor.changes.push_back({.first = 1, .last = actor.rows.size()});
  index_.emplace(actor.id, static_cast<std::uint32_t>(actors_.size()));
  actors_.push_back(std::move(actor));
  return true;
}

void Oracle::note_made(const ActorId& self, std::uint64_t before, std::uint64_t last,
                       const std::vector<LeafChange>& leaves) {
  std::uint64_t change = 0;
  for (const LeafChange& leaf : leaves) change = hash_bytes(leaf.leaf) + 31 * change;
  for (std::uint64_t counter = before + 1; counter <= last; ++counter) {
    const std::uint64_t name = hash_bytes(self.view()) + counter;
    if (!is_function(made_as_, name, change)) reused_.insert(name);
  }
  for (const LeafChange& leaf : leaves)
    for (const auto& [dot, payload] : leaf.after)
      if (dot.actor == self)
        made_.insert(hash_live(hash_bytes(leaf.leaf), dot, payload.stamp, payload.bytes));
}

bool Oracle::was_reused(const Dot& dot) const {
  return reused_.contains(hash_bytes(dot.actor.view()) + dot.counter);
}

Finding Oracle::check_made(const Engine& engine, const KeyspaceState& keyspace) const {
  Finding finding;
  const auto scanned = engine.scan(keyspace, {}, [&](std::string_view leaf, std::string_view value) {
    engine.for_each_live(keyspace, value, [&](const LiveDotView& live) {
      if (!made_.contains(hash_live(hash_bytes(leaf), live.dot, live.stamp, live.bytes)))
        finding =
            to_string(live.dot) + " lives at " + in_quotes(leaf) + " with a value that was never written";
    });
    return finding.empty();
  });
  return scanned ? finding : "the leaves can't be read";
}

Finding Oracle::restart(std::uint32_t replica, const Version& disk, Comeback how,
                        const std::vector<const View*>& others) {
  for (std::uint32_t i = 0; i < actors_.size(); ++i) {
    Actor& actor = actors_[i];
    if (actor.replica != replica || (actor.closed && !actor.may_return)) continue;
    const std::uint64_t stored = disk.counter(actor.id);
    if (how == Comeback::in_order) {
      if (stored < actor.rows.size())
        return "an end in good order left rows of " + to_string(actor.id) + " behind";
      actor.closed = actor.may_return = false;
      continue;
    }
    actor.may_return = how == Comeback::undone;
    if (std::exchange(actor.closed, true)) continue;
    actor.kept = actor.rows.size();
    if (how == Comeback::older || stored >= actor.rows.size()) continue;
    for (const View* other : others) {
      if (other->counters.size() > i && other->counters[i] > stored)
        return "a peer knows " + to_string(Dot{actor.id, other->counters[i]}) + ", whose own disk ends at " +
               std::to_string(stored);
    }
    rows_ -= actor.rows.size() - stored;
    actor.rows.resize(stored);
    actor.kept = stored;
    while (!actor.changes.empty() && actor.changes.back().last > stored) actor.changes.pop_back();
  }
  return {};
}

void Oracle::reckon(const std::vector<Version>& holders) {
  for (Actor& actor : actors_) {
    if (!actor.closed) continue;
    actor.kept = 0;
    for (const Version& has : holders) actor.kept = std::max(actor.kept, has.counter(actor.id));
  }
}

const Oracle::Row* Oracle::find_row(const Dot& dot) const {
  const auto it = index_.find(dot.actor);
  if (it == index_.end() || dot.counter == 0 || dot.counter > actors_[it->second].rows.size()) return nullptr;
  return &actors_[it->second].rows[dot.counter - 1];
}

// Costs one comparison for each unchanged entry.
Finding Oracle::advance(View& view, const Version& to) {
  view.counters.resize(actors_.size());
  view.alive.resize(actors_.size());
  struct Grown {
    std::uint32_t actor;
    std::uint64_t from;
  };
  std::vector<Grown> grown;
  auto old = view.version.entries().begin();
  const auto end = view.version.entries().end();
  for (const auto& [id, counter] : to.entries()) {
    if (old != end && old->first < id) return "a version went back at " + to_string(old->first);
    const bool known = old != end && old->first == id;
    const std::uint64_t from = known ? (old++)->second : 0;
    if (from == counter) continue;
    if (from > counter) return "a version went back at " + to_string(id);
    const auto it = index_.find(id);
    if (it == index_.end()) return "a version names " + to_string(id) + ", which never wrote";
    Actor& actor = actors_[it->second];
    if (counter > actor.rows.size())
      return "a version covers " + to_string(Dot{id, counter}) + ", which was never made or is lost";
    grown.push_back({it->second, from});
    view.counters[it->second] = counter;
    actor.kept = std::max(actor.kept, counter);  // The change may come from a peer's buffer.
  }
  if (old != end) return "a version went back at " + to_string(old->first);
  for (const auto& [i, from] : grown) {
    for (std::uint64_t c = from; c < view.counters[i]; ++c) {
      const Row& row = actors_[i].rows[c];
      view.alive[i].push_back(row.has_payload);
      if (row.has_payload) view.expected += row.hash;
    }
  }
  for (const auto& [i, from] : grown) {
    for (std::uint64_t c = from; c < view.counters[i]; ++c)
      if (Finding finding = cover(view, i, c); !finding.empty()) return finding;
  }
  view.version = to;
  return {};
}

// Applies a newly covered row to the expected state. Checks that its change and all earlier ones are covered,
// too.
Finding Oracle::cover(View& view, std::size_t i, std::uint64_t c) const {
  const Actor& actor = actors_[i];
  const Row& row = actor.rows[c];
  for (const auto& [removed_actor, removed_counter] : row.removed) {
    if (removed_counter > view.counters[removed_actor])
      return to_string(Dot{actor.id, c + 1}) + " is covered without a dot that it removes";
    const auto alive = view.alive[removed_actor][removed_counter - 1];
    if (alive) view.expected -= actors_[removed_actor].rows[removed_counter - 1].hash;
    view.alive[removed_actor][removed_counter - 1] = false;
  }
  const Change& change = actor.changes[row.change];
  if (change.last > view.counters[i])
    return "a version covers a part of the change at " + to_string(Dot{actor.id, c + 1});
  if (c + 1 != change.last) return {};
  for (const auto& [past_actor, past_counter] : change.past) {
    if (past_counter > view.counters[past_actor])
      return to_string(Dot{actor.id, c + 1}) + " is covered without its past, " +
             to_string(Dot{actors_[past_actor].id, past_counter});
  }
  return {};
}

Finding Oracle::check_digests(const std::vector<std::uint64_t>& counters, std::uint64_t content,
                              const DigestPair& digests) {
  const std::uint64_t version = hash_version(counters);
  if (!is_function(digest_of_content_, content, digests.state))
    return "equal live dots, unequal state digests";
  if (!is_function(digest_of_version_, version, digests.context))
    return "equal versions, unequal context digests";
  if (!is_function(content_of_digest_, digests.state.low, content))
    return "equal state digests, unequal live dots";
  if (!is_function(version_of_digest_, digests.context.low, version))
    return "equal context digests, unequal versions";
  return {};
}

Finding Oracle::check(View& view, const Engine& engine, const KeyspaceState& keyspace, bool thorough,
                      bool loose) {
  const DigestPair digests = engine.digests(keyspace);
  if (digests == view.digests && !thorough)
    return {};  // Different versions have different context digests, see check_digests().
  // After an own write, operate() has brought everything up to date.
  Version version = digests == view.mirrored_digests && !thorough ? view.mirrored : engine.version(keyspace);
  const bool grown = version != view.version;
  if (grown && loose) {
    if (!version.includes(view.version)) return "a version went back";
    view.version = version;
  } else if (grown) {
    if (Finding finding = advance(view, version); !finding.empty()) return finding;
  } else if (digests != view.digests && !view.version.empty() && !loose &&
             engine.metrics().leaves_lost == 0) {
    return "the digests changed but the version didn't";
  }
  // A leaf can't be read. Checks nothing more until it is repaired.
  if (!engine.lost_leaves(keyspace).empty()) return view.mirror.forget(), Finding();
  view.digests = digests;
  // A repair may change leaves without changing the version.
  if (thorough || view.mirrored != version || digests != view.mirrored_digests)
    view.mirror.refresh(engine, keyspace, false, thorough);
  if (!view.mirror.readable()) return "the leaves can't be read";
  view.mirrored = std::move(version);
  view.mirrored_digests = digests;
  const std::uint64_t content = view.mirror.hash();
  if (content != view.expected && !loose)
    return "the live dots aren't those of the version" + describe_difference(view, engine, keyspace);
  if (thorough) {
    const auto recomputed = engine.recompute_digests(keyspace);
    if (!recomputed) return "digests can't be recomputed: " + to_string(recomputed.error());
    if (*recomputed != digests) return "the stored digests don't match the leaves";
  }
  if (loose) return {};
  return check_digests(view.counters, content, digests);
}

// Describes which live dots should be absent, and which ones are missing.
std::string Oracle::describe_difference(const View& view, const Engine& engine,
                                        const KeyspaceState& keyspace) const {
  std::string detail;
  for (const auto& [leaf, before, live] : Mirror().refresh(engine, keyspace, true, true)) {
    for (const LiveDot& dot : live) {
      const auto it = index_.find(dot.dot.actor);
      const bool due = it != index_.end() && it->second < view.alive.size() &&
                       dot.dot.counter <= view.alive[it->second].size() &&
                       view.alive[it->second][dot.dot.counter - 1];
      if (!due) detail += "; should be absent: " + to_string(dot.dot) + " at " + in_quotes(leaf);
    }
  }
  for (std::size_t i = 0; i < view.alive.size(); ++i) {
    for (std::uint64_t c = 0; c < view.alive[i].size(); ++c) {
      if (!view.alive[i][c]) continue;
      const Row& row = actors_[i].rows[c];
      const auto found = engine.find(keyspace, row.leaf);
      bool there = false;
      if (found && *found) {
        engine.for_each_live(keyspace, **found, [&](const LiveDotView& dot) {
          there = there || (dot.dot == Dot{actors_[i].id, c + 1} && dot.stamp == row.stamp &&
                            dot.bytes == row.payload);
        });
      }
      if (!there)
        detail += "; missing: " + to_string(Dot{actors_[i].id, c + 1}) + " at " + in_quotes(row.leaf);
    }
  }
  constexpr std::size_t detail_max = 600;
  if (detail.size() > detail_max) detail.replace(detail_max, std::string::npos, "...");
  return detail;
}

Finding Oracle::check_row(const Dot& dot, std::string_view leaf, const std::vector<Dot>& removed,
                          bool has_payload, std::uint64_t stamp, std::string_view payload) const {
  const Row* row = find_row(dot);
  if (row == nullptr) return "a row was sent that was never made: " + to_string(dot);
  std::vector<Dot> made;
  for (const auto& [actor, counter] : row->removed) made.push_back(Dot{actors_[actor].id, counter});
  std::vector<Dot> sent = removed;
  std::sort(made.begin(), made.end());
  std::sort(sent.begin(), sent.end());
  if (row->leaf != leaf || made != sent || row->has_payload != has_payload ||
      (has_payload && (row->stamp != stamp || row->payload != payload)))
    return "row " + to_string(dot) + " was changed on its way";
  return {};
}

Finding Oracle::check_row_name(const Dot& dot, std::string_view leaf) const {
  const Row* row = find_row(dot);
  if (row == nullptr) return "a message names a row that was never made: " + to_string(dot);
  return row->leaf == leaf ? Finding() : "row " + to_string(dot) + " is named at another leaf";
}

Version Oracle::everything() const {
  Version all;
  for (const Actor& actor : actors_) {
    const std::uint64_t due = actor.closed ? actor.kept : actor.rows.size();
    if (due != 0) all.raise(actor.id, due);
  }
  return all;
}

}  // namespace syncline::sim

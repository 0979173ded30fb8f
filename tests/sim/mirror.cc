#include "tests/sim/mirror.h"

#include <algorithm>
#include <utility>

#include "sim/rng.h"
#include "sync/state/keyspace_state.h"

namespace syncline::sim {
namespace {

LiveDots live_of(const Engine& engine, const KeyspaceState& keyspace, std::string_view value) {
  LiveDots live;
  engine.for_each_live(keyspace, value, [&](const LiveDotView& dot) {
    live.push_back(LiveDot{dot.dot, Payload{dot.stamp, std::string(dot.bytes)}});
  });
  return live;
}

}  // namespace

std::uint64_t hash_live(std::uint64_t leaf_hash, const Dot& dot, std::uint64_t stamp,
                        std::string_view payload) {
  return mix(mix(mix(leaf_hash, hash_bytes(dot.actor.view())), mix(dot.counter, stamp)), hash_bytes(payload));
}

// One pass over the engine's leaves, and the changes that it found.
struct Mirror::Refresh {
  Mirror& mirror;
  const Engine& engine;
  const KeyspaceState& keyspace;
  bool wanted;
  std::vector<LeafChange> changes;

  void note(std::string_view leaf, std::string_view before, std::string_view after) {
    ++mirror.changed_;
    if (!wanted) return;
    LeafChange& change = changes.emplace_back();
    change.leaf = leaf;
    if (!before.empty()) change.before = live_of(engine, keyspace, before);
    if (!after.empty()) change.after = live_of(engine, keyspace, after);
  }
  Entries::iterator drop(Entries::iterator at) {
    note(at->first, at->second.value, {});
    mirror.hash_ -= at->second.hash;
    return mirror.entries_.erase(at);
  }
  // `at` is the leaf's entry, or the first one after it. Returns the leaf's entry.
  Entries::iterator put(Entries::iterator at, std::string_view leaf, std::string_view value) {
    const bool known = at != mirror.entries_.end() && at->first == leaf;
    if (known && at->second.value == value) return at;
    std::uint64_t hash = 0;
    const std::uint64_t leaf_hash = hash_bytes(leaf);
    engine.for_each_live(keyspace, value, [&](const LiveDotView& dot) {
      hash += hash_live(leaf_hash, dot.dot, dot.stamp, dot.bytes);
    });
    if (!known) {
      note(leaf, {}, value);
      at = mirror.entries_.emplace_hint(at, leaf, Entry());
    } else if (at->second.hash != hash) {
      note(leaf, at->second.value, value);  // Otherwise, only the order of dots changed.
    }
    mirror.hash_ += hash - at->second.hash;
    at->second.hash = hash;
    at->second.value = value;
    return at;
  }
  bool read_all() {
    auto at = mirror.entries_.begin();
    const auto read = engine.scan(keyspace, {}, [&](std::string_view leaf, std::string_view value) {
      while (at != mirror.entries_.end() && at->first < leaf) at = drop(at);
      at = put(at, leaf, value);
      ++at;
      return true;
    });
    if (!read) return false;
    while (at != mirror.entries_.end()) at = drop(at);
    return true;
  }
  bool read_touched() {
    for (const std::string& leaf : mirror.touched_) {
      const auto found = engine.find(keyspace, leaf);
      if (!found) return false;
      const auto at = mirror.entries_.lower_bound(leaf);
      if (*found) {
        put(at, leaf, **found);
      } else if (at != mirror.entries_.end() && at->first == leaf) {
        drop(at);
      }
    }
    return true;
  }
};

// Notes the leaves that wait for their record. Touches those that changed since the last call, or don't wait
// any more. Returns false if any leaf may have changed.
bool Mirror::note_pending(const KeyspaceState& keyspace) {
  std::vector<Pending> now;
  now.reserve(pending_.size() + 8);
  auto old = pending_.begin();
  const bool known = keyspace.leaves().for_each_pending([&](std::string_view leaf, std::string_view kept) {
    for (; old != pending_.end() && old->leaf < leaf; ++old) touched_.push_back(std::move(old->leaf));
    if (old != pending_.end() && old->leaf == leaf) {
      Pending& same = now.emplace_back(std::move(*old++));
      if (same.kept == kept) return;
      same.kept = kept;
    } else {
      now.push_back({std::string(leaf), std::string(kept)});
    }
    touched_.emplace_back(leaf);
  });
  for (; old != pending_.end(); ++old) touched_.push_back(std::move(old->leaf));
  pending_ = std::move(now);
  return known;
}

std::vector<LeafChange> Mirror::refresh(const Engine& engine, const KeyspaceState& keyspace, bool wanted,
                                        bool all) {
  changed_ = 0;
  all_ = !note_pending(keyspace) || all_ || all;
  std::sort(touched_.begin(), touched_.end());
  touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());
  Refresh refresh{*this, engine, keyspace, wanted, {}};
  readable_ = all_ ? refresh.read_all() : refresh.read_touched();
  all_ = !readable_;
  touched_.clear();
  return std::move(refresh.changes);
}

}  // namespace syncline::sim

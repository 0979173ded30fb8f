// Searches the states of real engines and sessions in a small scope.
//
// There are three replicas, each linked with the others. A small step is one of these:
// - a write or a removal;
// - the delivery of one frame;
// - a lost connection, after which a new one starts at once;
// - a quarter of a second for all.
// In a large step, two replicas exchange everything. They use the present connection, which brings pushes, or
// a new one, which brings a whole pass. Or the connection breaks after some frames, so that a part of a pass
// arrives.
//
// Engines can't be copied, so each path is played from the start. Two paths lead to the same state if each
// replica had the same events in the same order, because then nothing can tell them apart.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <deque>
#include <memory>
#include <set>

#include "sim/rng.h"
#include "tests/sync/peers.h"
#include "tests/sync/planted_defect.h"
#include "tests/sync/search_worlds.h"

namespace syncline::engine_search {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t replicas = 3;
constexpr std::pair<std::size_t, std::size_t> pairs[] = {{0, 1}, {0, 2}, {1, 2}};

struct Step {
  enum class Kind : std::uint8_t { write, remove, deliver, cut, wait, push, whole, part };
  Kind kind;
  std::uint8_t who;    // A replica or a pair of replicas.
  std::uint8_t which;  // A leaf, the sending end, or a number of frames.
};
using Path = std::vector<Step>;

std::string describe(const Path& path) {
  static constexpr const char* names[] = {"write", "remove", "deliver", "cut",
                                          "wait",  "push",   "whole",   "part"};
  std::string text;
  for (const Step& step : path)
    text += std::string(names[static_cast<std::size_t>(step.kind)]) + " " + std::to_string(step.who) + " " +
            std::to_string(step.which) + "; ";
  return text;
}

enum class Defect : std::uint8_t {
  none,
  pushes_remove_nothing,  // A pushed row doesn't name the dots that it replaces.
  passes_lose_a_dot,      // A pass brings only one dot of a leaf that two replicas wrote at once.
  passes_lose_leaves,     // A pass brings its version without its leaves.
};

// Alters each message as a sender with this defect would have written it.
class FlawedSender {
 public:
  explicit FlawedSender(Defect defect) : defect_(defect) {}

  bool operator()(Message& message) {
    if (auto* const push = std::get_if<Push>(&message);
        push != nullptr && defect_ == Defect::pushes_remove_nothing) {
      for (ChangeView& change : push->changes) {
        std::vector<RowView>& rows = rows_.emplace_back(change.rows.begin(), change.rows.end());
        for (RowView& row : rows)
          if (row.has_payload) row.removed = {};
        change.rows = rows;
      }
    }
    if (auto* const chunk = std::get_if<Chunk>(&message)) {
      if (defect_ == Defect::passes_lose_leaves) chunk->leaves.clear();
      for (LeafView& each : chunk->leaves)
        if (defect_ == Defect::passes_lose_a_dot && each.dots.size() > 1) each.dots = each.dots.first(1);
    }
    return true;
  }

 private:
  Defect defect_;
  std::deque<std::vector<RowView>> rows_;  // The altered messages point into these.
};

struct Scope {
  unsigned leaves = 1;
  std::size_t log_bytes = 64 << 20;
  bool large_steps = false;
  std::size_t actors_named = 256;
  Path start;  // Comes before each path.
  Defect defect = Defect::none;
};

// Numbers of frames after which a pass of a few leaves has sent nothing, its first chunk, or more chunks.
constexpr std::uint8_t parts[] = {9, 10, 11, 12};

// Three replicas that have met, and the events that each of them had.
class World {
 public:
  explicit World(const Scope& scope) : scope_(scope) {
    for (std::uint64_t r = 0; r < replicas; ++r)
      peers_.push_back(std::make_unique<Peer>(r + 1, EngineOptions{.log_bytes_max = scope.log_bytes}));
    for (std::size_t pair = 0; pair < replicas; ++pair) connect(pair);
    for (const auto& link : links_) link->settle();
    for (const Step& step : scope.start) take(step);
  }

  void take(const Step& step) {
    switch (step.kind) {
      case Step::Kind::write:
      case Step::Kind::remove: {
        Peer& peer = *peers_[step.who];
        const std::string where = leaf(std::string(1, static_cast<char>('a' + step.which)));
        Row row{where, peer.live(where), step.kind == Step::Kind::write};
        const Dot dot = row.payload ? peer.put(clock_, {where}) : peer.remove(clock_, {where});
        rows_[dot] = std::move(row);
        live_through(step.who, sim::mix(static_cast<std::uint64_t>(step.kind) + 1, step.which));
        break;
      }
      case Step::Kind::deliver: {
        const auto [a, b] = pairs[step.who];
        Link& link = *links_[step.who];
        live_through(step.which == 0 ? b : a,
                     sim::mix(step.who + 10U, sim::hash_bytes(link.frames(step.which).front())));
        link.deliver(step.which);
        break;
      }
      case Step::Kind::cut:
        connect(step.who);
        live_through(pairs[step.who].first, 100 + step.who);
        live_through(pairs[step.who].second, 100 + step.who);
        break;
      case Step::Kind::wait:
        clock_.pass(milliseconds(250));
        for (std::size_t pair = 0; pair < replicas; ++pair)
          for (const std::size_t end : {0U, 1U}) links_[pair]->session(end).handle_timeout(clock_.now);
        for (std::size_t r = 0; r < replicas; ++r) live_through(r, 1'000);
        break;
      case Step::Kind::push:
      case Step::Kind::whole:
      case Step::Kind::part: {
        // The result depends on all earlier events of both replicas.
        const auto [a, b] = pairs[step.who];
        const std::uint64_t both = sim::mix(sim::mix(histories_[a], histories_[b]),
                                            static_cast<std::uint64_t>(step.kind) << 8 | step.which);
        live_through(a, both);
        live_through(b, both);
        if (step.kind != Step::Kind::push) connect(step.who);
        if (step.kind == Step::Kind::part) {
          links_[step.who]->settle(step.which);
          connect(step.who);
        } else {
          links_[step.who]->settle();
        }
        break;
      }
    }
    if (scope_.large_steps) return;
    for (const auto& link : links_)
      for (const std::size_t end : {0U, 1U}) link->collect(end);
  }

  std::vector<Step> next_steps() const {
    std::vector<Step> steps;
    for (std::uint8_t r = 0; r < replicas; ++r) {
      for (std::uint8_t l = 0; l < scope_.leaves; ++l) {
        steps.push_back({Step::Kind::write, r, l});
        if (!peers_[r]->live(leaf(std::string(1, static_cast<char>('a' + l)))).empty())
          steps.push_back({Step::Kind::remove, r, l});
      }
    }
    if (scope_.large_steps) {
      for (std::uint8_t pair = 0; pair < replicas; ++pair) {
        steps.push_back({Step::Kind::push, pair, 0});
        steps.push_back({Step::Kind::whole, pair, 0});
        for (const std::uint8_t frames : parts) steps.push_back({Step::Kind::part, pair, frames});
      }
      return steps;
    }
    for (std::uint8_t pair = 0; pair < replicas; ++pair) {
      for (std::uint8_t end = 0; end < 2; ++end)
        if (!links_[pair]->frames(end).empty()) steps.push_back({Step::Kind::deliver, pair, end});
      steps.push_back({Step::Kind::cut, pair, 0});
    }
    steps.push_back({Step::Kind::wait, 0, 0});
    return steps;
  }

  std::pair<std::uint64_t, std::uint64_t> hash() const {
    std::pair<std::uint64_t, std::uint64_t> sum{1, 2};
    for (const std::uint64_t history : histories_)
      sum = {sim::mix(sum.first, history), sim::mix(history + 77, sum.second)};
    return sum;
  }

  // Returns whether the content of each replica matches its version. Live are the dots of all rows in the
  // version, except for those that rows in the version remove.
  bool holds() const {
    for (const auto& peer : peers_) {
      const Version version = peer->version();
      std::set<Dot> expected;
      for (const auto& [dot, row] : rows_)
        if (row.payload && version.contains(dot)) expected.insert(dot);
      for (const auto& [dot, row] : rows_) {
        if (!version.contains(dot)) continue;
        for (const Dot& removed : row.removed) {
          if (!version.contains(removed)) return false;
          expected.erase(removed);
        }
      }
      std::set<Dot> live;
      for (const auto& [where, dots] : peer->content()) {
        for (const LiveDot& dot : dots) {
          if (rows_.at(dot.dot).leaf != where) return false;
          live.insert(dot.dot);
        }
      }
      if (live != expected) return false;
      if (*peer->engine->recompute_digests(*peer->shop) != peer->engine->digests(*peer->shop)) return false;
    }
    return true;
  }

 private:
  struct Row {
    std::string leaf;
    std::vector<Dot> removed;
    bool payload;
  };

  void connect(std::size_t pair) {
    if (links_.size() <= pair) links_.resize(pair + 1);
    links_[pair].reset();
    const auto [a, b] = pairs[pair];
    const SessionSetup options{.chunk_bytes = 1, .actors_named = scope_.actors_named};
    links_[pair] = std::make_unique<Link>(clock_, *peers_[a], *peers_[b], options);
    for (const std::size_t end : {0U, 1U})
      if (scope_.defect != Defect::none) links_[pair]->operate_on(end, FlawedSender(scope_.defect));
    links_[pair]->settle(4);  // Two Hellos and two lists of keyspaces.
  }

  void live_through(std::size_t replica, std::uint64_t event) {
    histories_[replica] = sim::mix(histories_[replica] + 1, event);
  }

  Scope scope_;
  TestClock clock_;
  std::vector<std::unique_ptr<Peer>> peers_;
  std::vector<std::unique_ptr<Link>> links_;
  std::map<Dot, Row> rows_;
  std::array<std::uint64_t, replicas> histories_{};
};

void search(const char* what, Scope scope, Defect planted, unsigned depth) {
  const std::size_t states = search_worlds<World, Step>(scope, depth, [](World& world, const Path& path) {
    const bool holds = world.holds();
    EXPECT_TRUE(holds) << describe(path);
    return holds;
  });
  std::printf("%s: depth %u, %zu states of real engines\n", what, depth, states);
  EXPECT_GT(states, depth * depth * depth);
  if (planted == Defect::none) return;
  scope.defect = planted;
  expect_defect_found<World, Step>(
      scope, depth, [](World& world) { EXPECT_TRUE(world.holds()); }, describe);
}

TEST(EngineSearch, OneLeafHolds) {
  search("one leaf", Scope{.leaves = 1}, Defect::pushes_remove_nothing, depth(4, 6, 7));
}
TEST(EngineSearch, TwoLeavesHold) {
  search("two leaves", Scope{.leaves = 2, .actors_named = 1}, Defect::pushes_remove_nothing, depth(4, 5, 6));
}
TEST(EngineSearch, WithoutALogHolds) {
  search("one leaf, no log", Scope{.leaves = 1, .log_bytes = 0, .actors_named = 1}, Defect::none,
         depth(3, 5, 7));
  // Only passes bring data here, and one takes about eight steps. So the search also starts in the middle of
  // one.
  using enum Step::Kind;
  const Path asked{{write, 0, 0}, {cut, 0, 0}, {deliver, 0, 0}, {deliver, 0, 1}};
  search("during a pass", Scope{.log_bytes = 0, .start = asked}, Defect::passes_lose_leaves, depth(4, 5, 6));
}
TEST(EngineSearch, WholeAndPartialPassesHold) {
  search("two leaves, large steps", Scope{.leaves = 2, .large_steps = true, .actors_named = 1},
         Defect::passes_lose_leaves, depth(2, 4, 5));
}
TEST(EngineSearch, WholeAndPartialFullPassesHold) {
  search("one leaf, large steps, no log", Scope{.leaves = 1, .log_bytes = 0, .large_steps = true},
         Defect::passes_lose_leaves, depth(2, 4, 5));
}
TEST(EngineSearch, PassesAfterConcurrentWritesHold) {
  const Path writes{{Step::Kind::write, 0, 0}, {Step::Kind::write, 1, 0}};
  for (const std::size_t log_bytes : {Scope().log_bytes, std::size_t{0}})
    search("concurrent writes, large steps",
           Scope{.log_bytes = log_bytes, .large_steps = true, .start = writes}, Defect::passes_lose_a_dot,
           depth(2, 3, 4));
}

}  // namespace
}  // namespace syncline::engine_search

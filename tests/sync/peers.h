// Engines and sessions that a test drives by hand: it decides when each frame moves.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/leaf_key.h"
#include "sim/disk.h"
#include "sync/engine.h"
#include "sync/session.h"
#include "sync/tuning.h"
#include "tests/sync/frame_surgery.h"

namespace syncline {

// The clock that all replicas of a test share.
struct TestClock {
  Time now{std::chrono::milliseconds(0), std::chrono::milliseconds(1'735'689'600'000)};

  void pass(std::chrono::milliseconds by) {
    now.monotonic += by;
    now.wall += by;
  }
};

// The live dots of all leaves.
using Content = std::map<std::string, LiveDots>;

// A replica with one keyspace, "shop". With a disk, records wait until persist() is called. Without one,
// everything counts as persisted at once.
class Peer {
 public:
  explicit Peer(std::uint64_t seed, EngineOptions options = {}, bool with_disk = false)
      : options_(options), seed_(seed) {
    if (with_disk) disk = std::make_unique<sim::Disk>();
    start();
  }

  // Ends the process and starts it again. Everything that isn't on disk is lost. Each start has its own
  // random bits.
  void restart(std::uint64_t fresh = 1'000) {
    engine.reset();
    seed_ += fresh;
    start();
  }

  // Commits all records that the engine has.
  void persist() {
    if (!disk) return;
    while (auto record = engine->poll_record()) {
      disk->commit(*record);
      engine->handle_persisted(record->sequence);
    }
  }

  // Puts `text` at each of the leaves, in one change. Returns the change's first dot.
  Dot put(const TestClock& clock, const std::vector<std::string>& leaves, std::string_view text = "x") {
    Transaction tx = engine->begin(*shop, clock.now);
    for (const std::string& leaf : leaves) tx.put(tx.open(leaf), 0, text);
    return commit(std::move(tx), leaves.size());
  }
  // Removes everything that the replica sees at the leaves, in one change.
  Dot remove(const TestClock& clock, const std::vector<std::string>& leaves) {
    Transaction tx = engine->begin(*shop, clock.now);
    for (const std::string& leaf : leaves) EXPECT_TRUE(tx.remove(tx.open(leaf)));
    return commit(std::move(tx), leaves.size());
  }

  Version version() const { return engine->version(*shop); }
  Content content() const {
    Content all;
    const auto read = engine->scan(*shop, {}, [&](std::string_view leaf, std::string_view value) {
      engine->for_each_live(*shop, value, [&](const LiveDotView& dot) {
        all[std::string(leaf)].push_back(LiveDot{dot.dot, Payload{dot.stamp, std::string(dot.bytes)}});
      });
      return true;
    });
    EXPECT_TRUE(read.has_value());
    return all;
  }
  std::vector<Dot> live(const std::string& leaf) const {
    std::vector<Dot> dots;
    const Content all = content();
    if (const auto it = all.find(leaf); it != all.end())
      for (const LiveDot& dot : it->second) dots.push_back(dot.dot);
    return dots;
  }
  // Returns the kinds of all notices since the last call. Skips changes of leaves.
  std::vector<Notice::Kind> notices() {
    std::vector<Notice::Kind> kinds;
    while (auto event = engine->poll_event())
      if (const auto* notice = std::get_if<Notice>(&*event)) kinds.push_back(notice->kind);
    return kinds;
  }

  std::unique_ptr<sim::Disk> disk;
  bool disk_works = true;  // If false, links don't call persist() for this peer.
  bool proven = false;     // The next start can prove that no other process continued from this disk.
  std::unique_ptr<Engine> engine;
  KeyspaceState* shop = nullptr;
  std::array<std::uint8_t, 16> node{};

 private:
  void start() {
    tune(options_).entropy = {seed_, 2, 3, seed_};
    node[0] = static_cast<std::uint8_t>(seed_);
    node[1] = static_cast<std::uint8_t>(seed_ >> 8);
    if (disk && !proven) disk->forget_writers();
    engine =
        disk ? *Engine::restore(options_, *disk, disk->proven_head()) : std::make_unique<Engine>(options_);
    shop = *engine->open_keyspace("shop");
  }
  Dot commit(Transaction tx, std::size_t rows) {
    const ActorId self = tx.self();
    const auto token = engine->commit(std::move(tx));
    EXPECT_TRUE(token.has_value());
    return Dot{self, token ? token->counter(self) + 1 - rows : 0};
  }

  EngineOptions options_;
  std::uint64_t seed_;
};

inline std::string leaf(std::string_view element) { return leaf_key("k", Type::or_set, element); }

// A connection. Its frames wait in two queues until the test moves them.
class Link {
 public:
  // `attached` says that `b` is a device of the hub `a`.
  Link(TestClock& clock, Peer& a, Peer& b, SessionSetup options = {}, bool attached = false)
      : clock_(clock), ends_{&a, &b} {
    for (std::size_t i = 0; i < 2; ++i) {
      options.node = ends_[i]->node;
      options.attached = attached && i == 1;
      sessions_[i] = std::make_unique<Session>(*ends_[i]->engine, options, clock.now);
    }
  }

  // Allows a session to end because its store moved its own changes to a fresh actor.
  Link& may_end() {
    may_end_ = true;
    return *this;
  }

  Session& session(std::size_t end) { return *sessions_[end]; }
  // Returns the frames that `from` sent and the other end hasn't received.
  std::deque<std::string>& frames(std::size_t from) { return queues_[from]; }

  // Lets `alter` change each message from this end. If it returns false, the message is dropped. Call this
  // before the first collect().
  void operate_on(std::size_t from, std::function<bool(Message&)> alter) {
    surgeons_[from] = std::make_unique<FrameSurgeon>();
    alter_[from] = std::move(alter);
  }

  // Queues all frames that an end wants to send, or at most `frames_max`.
  void collect(std::size_t from, std::size_t frames_max = 100'000) {
    if (ends_[from]->disk_works) ends_[from]->persist();
    for (std::size_t count = 0; count < frames_max; ++count) {
      auto frame = sessions_[from]->poll_frame(clock_.now);
      if (!frame) return;
      if (surgeons_[from] == nullptr) {
        queues_[from].push_back(std::move(*frame));
      } else {
        for (std::string& altered : surgeons_[from]->operate(*frame, alter_[from]))
          queues_[from].push_back(std::move(altered));
      }
    }
  }
  // Delivers the oldest frame from this end. Returns false if there is none.
  bool deliver(std::size_t from) {
    if (queues_[from].empty()) return false;
    const std::string frame = std::move(queues_[from].front());
    queues_[from].pop_front();
    const auto taken = sessions_[1 - from]->handle_frame(clock_.now, frame);
    if (!taken && may_end_ && taken.error().code == Errc::closed) return false;
    EXPECT_TRUE(taken.has_value()) << (taken ? "" : to_string(taken.error()));
    if (ends_[1 - from]->disk_works) ends_[1 - from]->persist();
    return true;
  }
  // Moves frames until neither end has more to send. Returns how many frames moved.
  std::size_t settle(std::size_t frames_max = 100'000) {
    std::size_t moved = 0;
    for (bool any = true; any && moved < frames_max;) {
      any = false;
      for (const std::size_t from : {0U, 1U}) {
        collect(from);
        if (moved < frames_max && deliver(from)) any = true, ++moved;
      }
    }
    return moved;
  }
  // Lets time pass in steps of 50 ms and moves all frames after each step.
  void run(std::chrono::milliseconds time) {
    constexpr std::chrono::milliseconds step(50);
    settle();
    for (auto passed = step; passed <= time; passed += step) {
      clock_.pass(step);
      for (const auto& session : sessions_) session->handle_timeout(clock_.now);
      settle();
    }
  }

 private:
  TestClock& clock_;
  std::array<Peer*, 2> ends_;
  std::array<std::unique_ptr<Session>, 2> sessions_;
  std::array<std::deque<std::string>, 2> queues_;
  std::array<std::unique_ptr<FrameSurgeon>, 2> surgeons_;
  std::array<std::function<bool(Message&)>, 2> alter_;
  bool may_end_ = false;
};

inline bool contains(const std::vector<Notice::Kind>& kinds, Notice::Kind kind) {
  return std::find(kinds.begin(), kinds.end(), kind) != kinds.end();
}

// Expects equal versions, content and digests, and that the digests are those of the content.
inline void expect_equal(const Peer& a, const Peer& b) {
  EXPECT_EQ(a.version(), b.version());
  EXPECT_EQ(a.content(), b.content());
  EXPECT_EQ(a.engine->digests(*a.shop), b.engine->digests(*b.shop));
  EXPECT_EQ(a.engine->digests(*a.shop), *a.engine->recompute_digests(*a.shop));
}

}  // namespace syncline

// Tests requests without an answer and answers without a request: passes and repairs that a peer never sends,
// and frames of an old connection. Each case runs again with a defect planted in the test's harness.
#include <gtest/gtest.h>

#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// ---- A peer that never answers ---------------------------------------------------------------

// B has two links. The answers of A to B's requests get lost, but C answers.
struct Silence {
  explicit Silence(bool b_has_disk = false) : b(2, {}, b_has_disk) {}

  // Connects B with A again.
  void connect() {
    silent.reset();
    silent = std::make_unique<Link>(clock, a, b);
    silent->operate_on(0, [this](Message& message) {
      if (std::holds_alternative<Want>(message)) return false;  // A itself requests nothing.
      return !std::holds_alternative<Chunk>(message) || clock.now.monotonic >= answered_from;
    });
    silent->operate_on(1, [this](Message& message) {
      if (!std::holds_alternative<Want>(message)) return true;
      asked.push_back(clock.now.monotonic);
      return !asks_once || asked.size() == 1;
    });
    silent->settle();
  }
  // Runs for this long, A's link first. Returns true as soon as B equals C.
  bool agree_within(milliseconds time) {
    constexpr milliseconds step(50);
    for (milliseconds passed{0}; passed < time; passed += step) {
      clock.pass(step);
      for (Link* link : {silent.get(), good.get()}) {
        link->session(0).handle_timeout(clock.now);
        link->session(1).handle_timeout(clock.now);
        if (forgets && !asked.empty() && asked.back() + SessionSetup{}.pass_timeout <= clock.now.monotonic)
          connect();
        silent->settle();
        if (link == good.get()) good->settle();
      }
      if (b.version() == c.version() && b.content() == c.content()) return true;
    }
    return false;
  }

  TestClock clock;
  Peer a{1}, b, c{3};
  std::unique_ptr<Link> silent, good;
  std::vector<milliseconds> asked;  // The times at which B asked A.
  milliseconds answered_from = milliseconds::max();
  bool forgets = false;    // A planted defect: B's session forgets that A didn't answer.
  bool asks_once = false;  // A planted defect: B forgets that it needs an answer.
};

// A and C have changes that B lacks.
struct SilentPass : Silence {
  SilentPass() {
    a.put(clock, {k, m});
    Link link(clock, a, c);
    link.run(milliseconds(300));
    connect();
    good = std::make_unique<Link>(clock, c, b);
  }
};

TEST(SilentPeer, OthersAreAskedBeforeItIsAskedAgain) {
  SilentPass trace;
  EXPECT_TRUE(trace.agree_within(SessionSetup{}.pass_timeout + milliseconds(1'000)));
  EXPECT_EQ(trace.asked.size(), 1U);
  expect_equal(trace.b, trace.c);
}

// Seed 994 of the simulator: a peer that disappeared in the middle of a pass delayed all others.
TEST(SilentPeer, HoldsUpOthersForLessThanTenTicks_R_AE_3) {
  SilentPass trace;
  EXPECT_TRUE(trace.agree_within(8 * SessionSetup{}.tick_interval));
}

// Seed 832 of the simulator: B slept while the answer was on its way, and gave up the pass when it woke up.
// Then it let A, the only peer with new changes, wait as long as a peer that doesn't answer.
TEST(SilentPeer, IsAskedAgainSoonByWhoSlept_R_AE_3) {
  SilentPass trace;
  trace.good.reset();
  trace.clock.pass(std::chrono::hours(50));
  trace.answered_from = trace.clock.now.monotonic;
  trace.silent->run(3 * SessionSetup{}.tick_interval);
  EXPECT_EQ(trace.asked.size(), 2U);
  expect_equal(trace.a, trace.b);
}

TEST(SilentPeer, DelaysAllOthersIfItIsAskedAgainAtOnce) {
  SilentPass trace;
  trace.forgets = true;
  EXPECT_FALSE(trace.agree_within(milliseconds(120'000)));
  EXPECT_GE(trace.asked.size(), 10U);
}

// B lost a leaf that A and C have. All three have the same version.
struct SilentRepair : Silence {
  SilentRepair() : Silence(true) {
    a.put(clock, {k, m});
    for (Peer* peer : {&b, &c}) {
      Link link(clock, a, *peer);
      link.run(milliseconds(300));
    }
    EXPECT_TRUE(b.disk->lose("shop", k));
    b.restart();
    b.disk->set_digests("shop", *b.engine->recompute_digests(*b.shop));
    b.restart();
    connect();
    good = std::make_unique<Link>(clock, c, b);
    good->operate_on(0, [](Message& message) { return !std::holds_alternative<Want>(message); });
    answered_from = clock.now.monotonic + SessionSetup{}.pass_timeout;
  }
};

TEST(SilentPeer, OthersAreAskedForARepairBeforeItIsAskedAgain) {
  SilentRepair trace;
  EXPECT_TRUE(trace.agree_within(SessionSetup{}.pass_timeout + milliseconds(2'000)));
  EXPECT_EQ(trace.asked.size(), 1U);
  expect_equal(trace.b, trace.c);
}

// ---- A repair that gets lost -----------------------------------------------------------------

// The answers to B's first request get lost, but the connection stays. B asks again and is repaired.
TEST(UnansweredRepair, IsTriedAgain) {
  SilentRepair trace;
  trace.good.reset();
  trace.silent->run(3 * SessionSetup{}.pass_timeout);
  EXPECT_EQ(trace.asked.size(), 2U);
  expect_equal(trace.a, trace.b);
}

TEST(UnansweredRepair, IsNeverMadeIfItIsRequestedOnce) {
  SilentRepair trace;
  trace.good.reset();
  trace.asks_once = true;
  trace.silent->run(milliseconds(120'000));
  EXPECT_TRUE(trace.b.live(k).empty());
}

// ---- Frames of an old connection arrive on a new one ----------------------------------------

// Records A's first chunks of a pass to B. Then A overwrites their leaves, and a new session of B gets the
// old chunks. The simulator found that B took them for an answer to its first request, because each session
// numbered its passes from the start.
struct OldFrames {
  OldFrames() {
    for (const char* element : {"1", "2", "3", "4"}) a.put(clock, {leaf(element)}, "old");
    {
      Link link(clock, a, b, SessionSetup{.chunk_bytes = 1});
      for (int turn = 0; turn < 8; ++turn) {
        link.collect(0, 1);
        for (const std::string& frame : link.frames(0)) frames.push_back(frame);
        link.deliver(0);
        link.collect(1);
        link.deliver(1);
      }
    }
    EXPECT_TRUE(b.version().empty());
    for (const char* element : {"1", "2", "3", "4"}) a.put(clock, {leaf(element)}, "new");
  }

  // Sends the recorded frames to a replica. Returns how many leaves it took for an answer.
  std::uint64_t replay(Peer& to) {
    Session session(*to.engine, SessionSetup{.node = to.node}, clock.now);
    for (const std::string& frame : frames) {
      while (session.poll_frame(clock.now)) {
      }
      if (!session.handle_frame(clock.now, frame)) break;
    }
    return session.metrics().leaves_in;
  }

  TestClock clock;
  Peer a{1}, b{2};
  std::vector<std::string> frames;
};

TEST(OldFrames, DontAnswerNewRequests) {
  OldFrames trace;
  EXPECT_EQ(trace.replay(trace.b), 0U);
  Link link(trace.clock, trace.a, trace.b, SessionSetup{.chunk_bytes = 1});
  link.run(milliseconds(3'000));
  expect_equal(trace.a, trace.b);
}

// The planted defect: if random bits repeat, so do the ids of passes.
TEST(OldFrames, AreTakenForAnswersIfIdsRepeat) {
  OldFrames trace;
  Peer again(2);
  EXPECT_GT(trace.replay(again), 0U);
}

}  // namespace
}  // namespace syncline

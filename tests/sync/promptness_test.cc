// Timers of sessions. A session is called only at the deadlines that it asked for, and it never sends ticks.
// So a tick can't hide a missing timer.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

SessionSetup without_ticks() { return {.tick_interval = std::chrono::hours(1)}; }

// Lets time pass from one deadline to the next.
void run_by_deadlines(TestClock& clock, Link& link, milliseconds time) {
  const milliseconds end = clock.now.monotonic + time;
  for (link.settle();; link.settle()) {
    const milliseconds due = std::min(link.session(0).poll_deadline(), link.session(1).poll_deadline());
    if (due > end) break;
    clock.pass(std::max(due - clock.now.monotonic, milliseconds(0)));
    for (const std::size_t at : {0U, 1U})
      if (link.session(at).poll_deadline() <= clock.now.monotonic) link.session(at).handle_timeout(clock.now);
  }
  clock.pass(end - clock.now.monotonic);
}

TEST(Promptness, PeersSyncAtOnceWhenTheyMeet) {
  TestClock clock;
  Peer a(1), b(2);
  a.put(clock, {leaf("a")});
  b.put(clock, {leaf("b")});
  Link link(clock, a, b, without_ticks());
  run_by_deadlines(clock, link, milliseconds(50));
  expect_equal(a, b);
}

TEST(Promptness, AKeyspaceThatIsOpenedLaterSyncsAtOnce) {
  TestClock clock;
  Peer a(1), b(2);
  Link link(clock, a, b, without_ticks());
  run_by_deadlines(clock, link, milliseconds(500));
  KeyspaceState& here = **a.engine->open_keyspace("notes");
  Transaction change = a.engine->begin(here, clock.now);
  change.put(change.open(leaf("a")), 0, "written before the peer opened it");
  ASSERT_TRUE(a.engine->commit(std::move(change)));
  KeyspaceState& there = **b.engine->open_keyspace("notes");
  run_by_deadlines(clock, link, milliseconds(50));
  EXPECT_EQ(b.engine->leaf_count(there), 1U);
  EXPECT_EQ(a.engine->digests(here), b.engine->digests(there));
}

TEST(Promptness, AChangeIsAcknowledgedWithinAMoment) {
  TestClock clock;
  Peer a(1), b(2);
  Link link(clock, a, b, without_ticks());
  run_by_deadlines(clock, link, milliseconds(500));
  a.put(clock, {leaf("a")});
  run_by_deadlines(clock, link, milliseconds(50));
  EXPECT_EQ(link.session(0).peer_version("shop"), a.version());
}

TEST(Promptness, AcknowledgementsComeWhileChangesNeverStop) {
  TestClock clock;
  Peer a(1), b(2);
  Link link(clock, a, b, without_ticks());
  run_by_deadlines(clock, link, milliseconds(500));
  const Version before = link.session(0).peer_version("shop");
  for (int i = 0; i < 20; ++i) {
    a.put(clock, {leaf("a")}, std::to_string(i));
    run_by_deadlines(clock, link, milliseconds(10));
  }
  EXPECT_NE(link.session(0).peer_version("shop"), before);
}

TEST(Promptness, ALeafThatWasLostComesBackWithinAMoment) {
  TestClock clock;
  Peer a(1), b(2);
  a.put(clock, {leaf("a"), leaf("b")});
  Link link(clock, a, b, without_ticks());
  run_by_deadlines(clock, link, milliseconds(500));
  ASSERT_TRUE(b.engine->distrust(*b.shop, leaf("a")).value_or(false));
  run_by_deadlines(clock, link, milliseconds(500));
  expect_equal(a, b);
}

// B's first request gets no answer. B gives it up after five seconds. It asks again after one tick interval.
TEST(Promptness, AStalledPassIsGivenUpInTime) {
  TestClock clock;
  Peer a(1), b(2);
  a.put(clock, {leaf("a")});
  Link link(clock, a, b, {.tick_interval = milliseconds(10'000), .pass_timeout = milliseconds(5'000)});
  int asked = 0;
  link.operate_on(1, [&](Message& message) {
    if (!std::holds_alternative<Want>(message)) return true;
    return ++asked > 1;
  });
  run_by_deadlines(clock, link, milliseconds(15'500));
  EXPECT_EQ(asked, 2);
  expect_equal(a, b);
}

// The change is larger than any message may be. So it travels as a pass, leaf by leaf.
TEST(Promptness, AChangeTooLargeForAPushDoesntWaitForATick) {
  TestClock clock;
  Peer a(1), b(2);
  SessionSetup options = without_ticks();
  options.limits.message_bytes_max = 64 * 1024;
  options.chunk_bytes = 8 * 1024;
  options.compress = false;
  Link link(clock, a, b, options);
  run_by_deadlines(clock, link, milliseconds(500));
  std::vector<std::string> leaves;
  for (char name = 'a'; name <= 'f'; ++name) leaves.push_back(leaf(std::string(1, name)));
  a.put(clock, leaves, std::string(20'000, 'x'));
  run_by_deadlines(clock, link, milliseconds(300));
  expect_equal(a, b);
  EXPECT_EQ(link.session(0).metrics().changes_out, 0U);
  // Changes that follow are pushed again.
  a.put(clock, {leaf("a")});
  link.settle();
  expect_equal(a, b);
  EXPECT_EQ(link.session(0).metrics().changes_out, 1U);
}

// ---- rounds ----

// A hub, and a device that has asked it for rounds.
struct InRounds {
  static constexpr milliseconds interval{500};
  static SessionSetup options(milliseconds tick_interval) {
    SessionSetup session{.tick_interval = tick_interval};
    session.push_interval = interval;
    return session;
  }

  explicit InRounds(milliseconds tick_interval = std::chrono::hours(1))
      : link(clock, hub, device, options(tick_interval), true) {}
  void run(milliseconds time) { run_by_deadlines(clock, link, time); }
  void put(Peer& peer) { peer.put(clock, {leaf(std::to_string(++writes))}); }
  // Lets both meet, and ends a round, so that the hub holds the next change back.
  void begin_to_hold() {
    put(device);
    run(4 * interval);
    put(hub);
    link.settle();
  }
  std::uint64_t passes() { return link.session(1).metrics().passes_in; }

  TestClock clock;
  Peer hub{1};
  Peer device{2};
  Link link;
  int writes = 0;
};

TEST(Rounds, SendTheFirstChangeAtOnceAndTheNextOnesTogether) {
  InRounds pair;
  pair.begin_to_hold();
  const Version first = pair.hub.version();
  EXPECT_EQ(pair.device.version(), first);
  for (int i = 0; i < 49; ++i) {
    pair.put(pair.hub);
    pair.run(milliseconds(10));
  }
  EXPECT_EQ(pair.device.version(), first);
  const std::uint64_t frames = pair.link.session(0).metrics().frames_out;
  pair.run(milliseconds(10));
  expect_equal(pair.hub, pair.device);
  EXPECT_EQ(pair.link.session(0).metrics().frames_out, frames + 1);
}

TEST(Rounds, NeverHoldBackTheChangesOfTheDevice) {
  InRounds pair;
  pair.begin_to_hold();
  for (int i = 0; i < 3; ++i) {
    pair.put(pair.device);
    pair.link.settle();
    expect_equal(pair.hub, pair.device);
  }
}

TEST(Rounds, NeedNoPassUnderSteadyWritesTicksAndDelay) {
  InRounds pair(milliseconds(1'000));
  pair.begin_to_hold();
  const std::uint64_t passes = pair.passes();
  std::deque<Version> recent;  // What the hub had at each step of the last 600 ms.
  for (int step = 0; step < 200; ++step) {
    pair.put(step % 4 == 0 ? pair.device : pair.hub);
    for (const std::size_t end : {0U, 1U}) pair.link.collect(end);
    pair.clock.pass(milliseconds(50));  // Each frame takes this long.
    for (const std::size_t end : {0U, 1U}) {
      while (pair.link.deliver(1 - end)) continue;
      pair.link.session(end).handle_timeout(pair.clock.now);
    }
    recent.push_back(pair.hub.version());
    if (recent.size() <= 12) continue;
    ASSERT_TRUE(pair.device.version().includes(recent.front())) << "step " << step;
    recent.pop_front();
  }
  EXPECT_EQ(pair.passes(), passes);
}

enum class RoundStep : std::uint8_t { hub_writes, device_writes, frame_down, frame_up, pause, count };

void play(InRounds& pair, RoundStep step) {
  if (step == RoundStep::hub_writes) pair.put(pair.hub);
  if (step == RoundStep::device_writes) pair.put(pair.device);
  if (step == RoundStep::frame_down) pair.link.deliver(0);
  if (step == RoundStep::frame_up) pair.link.deliver(1);
  if (step == RoundStep::pause) pair.clock.pass(milliseconds(300));
  for (const std::size_t end : {0U, 1U}) {
    Session& session = pair.link.session(end);
    if (session.poll_deadline() <= pair.clock.now.monotonic) session.handle_timeout(pair.clock.now);
    pair.link.collect(end);
  }
}

// Each order of a few steps is followed by a probe or a question of either end, or by no call at all.
TEST(Rounds, NeverDelayACallAndAlwaysEndInAnyOrderOfSteps) {
  constexpr auto kinds = static_cast<unsigned>(RoundStep::count);
  unsigned orders = 1;
  for (unsigned i = 0; i < depth(3, 5, 6); ++i) orders *= kinds;
  for (unsigned order = 0; order < orders && !HasFailure(); ++order) {
    for (unsigned call = 0; call < 5; ++call) {
      SCOPED_TRACE("order " + std::to_string(order) + ", call " + std::to_string(call));
      InRounds pair;
      pair.begin_to_hold();
      for (unsigned place = 1; place < orders; place *= kinds)
        play(pair, static_cast<RoundStep>(order / place % kinds));
      Session& caller = pair.link.session(call % 2);
      if (call < 2) {
        const std::uint64_t probe = caller.begin_probe();
        pair.link.settle();
        EXPECT_GE(caller.answered_probe(), probe);
      } else if (call < 4) {
        const std::uint64_t question = caller.ask_version("shop").value();
        pair.link.settle();
        EXPECT_TRUE(caller.answer("shop", question).has_value());
      } else {
        pair.run(InRounds::interval);
      }
      expect_equal(pair.hub, pair.device);
    }
  }
}

}  // namespace
}  // namespace syncline

// When a session asks its peer for a pass, and when it leaves that to other sessions.
#include <gtest/gtest.h>

#include <deque>

#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// B asks A for a pass. Then A's answer never arrives, as if the transport hung. C has the same data, so B
// must ask C.
TEST(Asking, AHangingLinkDoesntBlockOtherPeers) {
  TestClock clock;
  Peer a(1), b(2), c(3);
  a.put(clock, {leaf("milk")});
  Link(clock, a, c).run(milliseconds(300));
  Link hanging(clock, a, b);
  bool asked = false;
  hanging.operate_on(0, [&](Message& message) {
    asked = asked || std::holds_alternative<Chunk>(message);
    return !std::holds_alternative<Chunk>(message);
  });
  hanging.settle();
  ASSERT_TRUE(asked);

  Link good(clock, c, b);
  good.run(SessionSetup{}.pass_timeout + 3 * SessionSetup{}.tick_interval);
  expect_equal(b, c);
}

// The link carries 20 frames a second, so most answers wait much longer than `pass_timeout`.
TEST(Asking, PassesThatQueueUpOnASlowLinkAreNotAskedForAgainAndAgain) {
  constexpr std::size_t keyspaces = 600;
  TestClock clock;
  Peer a(1), b(2);
  for (std::size_t i = 0; i < keyspaces; ++i) {
    Transaction tx = a.engine->begin(**a.engine->open_keyspace(std::to_string(i)), clock.now);
    tx.put(tx.open(leaf("x")), 0, "x");
    ASSERT_TRUE(a.engine->commit(std::move(tx)));
    ASSERT_TRUE(b.engine->open_keyspace(std::to_string(i)));
  }
  Link link(clock, a, b);
  for (int step = 0; step < 10'000 && !link.session(1).in_sync(); ++step) {
    clock.pass(milliseconds(50));
    for (const std::size_t end : {0U, 1U}) {
      link.session(end).handle_timeout(clock.now);
      if (link.frames(end).size() < 200) link.collect(end, 200);
      link.deliver(end);
    }
  }
  EXPECT_TRUE(link.session(1).in_sync());
  EXPECT_EQ(link.session(1).metrics().passes_in, keyspaces);
  EXPECT_LE(link.session(0).metrics().passes_out, 3 * keyspaces);
}

// A writes all the time, and its pushes take 100 ms to B. C gets each change at once and tells B its version.
// So B always lacks something that C has, but each change only for a short time.
TEST(Asking, ChangesThatPushesBringAreNotAskedFor) {
  constexpr milliseconds step(50);
  const SessionSetup options{.tick_interval = step, .relay = false};
  TestClock clock;
  Peer a(1), b(2), c(3);
  Link a_c(clock, a, c, options), slow(clock, a, b, options), c_b(clock, c, b, options);
  for (Link* link : {&a_c, &slow, &c_b}) link->run(milliseconds(500));
  const std::uint64_t passes_before = c_b.session(1).metrics().passes_in;

  std::deque<std::size_t> under_way{0, 0};  // How many frames A sent to B in each of the last steps.
  for (int i = 0; i < 200; ++i) {
    clock.pass(step);
    a.put(clock, {leaf(std::to_string(i))});
    for (Link* link : {&a_c, &slow, &c_b})
      for (const std::size_t end : {0U, 1U}) link->session(end).handle_timeout(clock.now);
    const std::size_t before = slow.frames(0).size();
    slow.collect(0);
    under_way.push_back(slow.frames(0).size() - before);
    for (; under_way.front() > 0; --under_way.front()) slow.deliver(0);
    under_way.pop_front();
    slow.collect(1);
    while (slow.deliver(1)) continue;
    a_c.settle();
    c_b.settle();
  }
  EXPECT_GT(b.version().entries().size(), 0U);
  // A new link may ask once. Before the fix, C's link asked forty times, whenever B lacked anything.
  EXPECT_LE(c_b.session(1).metrics().passes_in, passes_before + 1);
}

}  // namespace
}  // namespace syncline

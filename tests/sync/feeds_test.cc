// Which changes are pushed between hubs and devices.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <variant>

#include "sync/session.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// Two hubs, G and H, and two devices, X and Y. X gets everything from G and has H in reserve. Y has it the
// other way round.
struct Feeds {
  Feeds() {
    for (Link* const link : links) link->run(milliseconds(300));
    gx.session(1).choose_feed(Feed::Kind::all);
    hx.session(1).choose_feed(Feed::Kind::none);
    hy.session(1).choose_feed(Feed::Kind::all);
    gy.session(1).choose_feed(Feed::Kind::none);
    settle();
  }
  // Moves all frames. No time passes, so only pushes bring data.
  void settle() {
    for (std::size_t moved = 1; moved > 0;) {
      moved = 0;
      for (Link* const link : links) moved += link->settle();
    }
  }
  // Returns how many changes all replicas received.
  std::uint64_t received() {
    std::uint64_t sum = 0;
    for (Link* const link : links)
      for (const std::size_t end : {0U, 1U}) sum += link->session(end).metrics().changes_in;
    return sum;
  }

  TestClock clock;
  Peer g{1}, h{2}, x{3}, y{4};
  const SessionSetup options{.relay = false};
  Link gh{clock, g, h, options}, gx{clock, g, x, options, true}, hx{clock, h, x, options, true},
      gy{clock, g, y, options, true}, hy{clock, h, y, options, true};
  const std::array<Link*, 5> links{&gh, &gx, &hx, &gy, &hy};
};

TEST(Feeds, BringEachReplicaEachChangeOnce) {
  Feeds shop;
  for (Peer* const writer : {&shop.x, &shop.g, &shop.y, &shop.h}) {
    const std::uint64_t before = shop.received();
    writer->put(shop.clock, {k});
    shop.settle();
    for (Peer* const each : {&shop.g, &shop.h, &shop.x, &shop.y}) expect_equal(*writer, *each);
    EXPECT_EQ(shop.received(), before + 3);
  }
}

TEST(Feeds, AReserveHubBringsWhatTheOtherHubDoesNot) {
  Feeds shop;
  shop.h.put(shop.clock, {k});
  shop.hx.settle();
  EXPECT_TRUE(shop.x.version().empty());
  shop.hx.run(milliseconds(1'500));
  expect_equal(shop.h, shop.x);
  shop.x.put(shop.clock, {m});
  shop.hx.run(milliseconds(1'500));
  expect_equal(shop.h, shop.x);
}

// The active hub dies. The reserve hub logged changes while it pushed nothing.
TEST(Feeds, ANewFeedBeginsWithWhatIsInTheLog) {
  Feeds shop;
  for (int i = 0; i < 10; ++i) shop.h.put(shop.clock, {k, m});
  shop.hx.settle();
  EXPECT_TRUE(shop.x.version().empty());
  shop.hx.session(1).choose_feed(Feed::Kind::all);
  shop.hx.settle();
  expect_equal(shop.h, shop.x);
  EXPECT_EQ(shop.hx.session(1).metrics().leaves_in, 0U) << "It came by a pass.";
}

// X builds on a change that only H has, and G gets the new change first.
TEST(Feeds, AChangeThatHadToWaitIsPushedOn) {
  Feeds shop;
  shop.hx.session(1).choose_feed(Feed::Kind::all);
  shop.hx.settle();
  shop.h.put(shop.clock, {k});
  shop.hx.collect(0);
  while (shop.hx.deliver(0)) {
  }
  shop.x.put(shop.clock, {k});
  shop.gx.collect(1);
  while (shop.gx.deliver(1)) {
  }
  ASSERT_EQ(shop.g.engine->metrics().changes_waiting, 1U);
  shop.gh.settle();
  expect_equal(shop.x, shop.g);
  expect_equal(shop.x, shop.h);
}

}  // namespace
}  // namespace syncline

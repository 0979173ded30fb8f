// A session looks only at the keyspaces on its agenda. In each of these traces, a keyspace had something to
// send and wasn't on it, so the frame waited for the next tick.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <variant>
#include <vector>

#include "sync/link/link_obstacles.h"
#include "tests/sync/border.h"
#include "tests/sync/example_leaves.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// Lets both ends tick 300 ms from now and then each second, so that no tick falls on a deadline.
void shift_ticks(TestClock& clock, Link& link) {
  link.run(milliseconds(300));
  for (const std::size_t end : {0U, 1U}) link.session(end).tick_now(clock.now);
}

// A device has a change that its log has lost. It also has a change of another writer that the hub lacks, so
// the hub takes no pass from it.
struct DeviceWithGap {
  DeviceWithGap() {
    EXPECT_TRUE(device.engine->write_as(phone, clock.now));
    other.put(clock, {m});
    Link(clock, other, device).settle();
    device.put(clock, {k});
    device.engine->cut_log(*device.shop, 0, false);
    link.operate_on(1, [this](Message& message) {
      note(message);
      return true;
    });
    link.settle();
  }
  void note(const Message& message) {
    if (const auto* const status = std::get_if<Status>(&message); status != nullptr && status->question != 0)
      asked_at_ms.push_back(clock.now.monotonic.count());
    if (const auto* const list = std::get_if<Keyspaces>(&message))
      for (const Keyspaces::Refusal& each : list->refusals)
        offers_pass = (each.cause & LinkObstacles::pass_bit) != 0;
  }

  TestClock clock;
  Peer hub{1}, device{2}, other{3};
  Border link{clock, hub, device, may(Access::write)};
  std::vector<milliseconds::rep> asked_at_ms;
  bool offers_pass = false;
};

// The simulator found this with a reserve hub.
TEST(SessionAgenda, ADeviceAsksAboutAGapAfterExactlyTwoTicks) {
  for (const Feed::Kind feed : {Feed::Kind::none, Feed::Kind::all}) {
    DeviceWithGap shop;
    shop.link.session(1).choose_feed(feed);
    shift_ticks(shop.clock, shop.link);
    shop.link.run(milliseconds(3'000));
    EXPECT_EQ(shop.asked_at_ms, std::vector<milliseconds::rep>{2'000}) << "feed " << static_cast<int>(feed);
    EXPECT_GT(shop.link.session(1).poll_deadline(), shop.clock.now.monotonic);
  }
}

TEST(SessionAgenda, ADeviceWithdrawsItsOfferOfAPassAsSoonAsTheHubIsInReserve) {
  DeviceWithGap shop;
  ASSERT_TRUE(shop.offers_pass);
  shop.link.session(1).choose_feed(Feed::Kind::none);
  shop.link.settle();
  EXPECT_FALSE(shop.offers_pass);
}

// The hub never hears the device's offer of a pass.
TEST(SessionAgenda, ALargeChangeIsPushedAgainAfterExactlyTwentyTicks) {
  TestClock clock;
  Peer hub(1), device(2);
  ASSERT_TRUE(device.engine->write_as(phone, clock.now));
  device.put(clock, {k}, std::string(10'000, 'x'));
  for (int links = 0; links < 2; ++links) {
    Border breaking(clock, hub, device, may(Access::write));
    breaking.operate_on(1, [](Message& message) { return !std::holds_alternative<Push>(message); });
    breaking.settle();
  }
  Border link(clock, hub, device, may(Access::write));
  link.operate_on(1, [](Message& message) {
    if (auto* const list = std::get_if<Keyspaces>(&message)) list->refusals.clear();
    return true;
  });
  shift_ticks(clock, link);
  link.run(milliseconds(19'650));
  EXPECT_TRUE(hub.version().empty());
  link.run(milliseconds(50));
  expect_equal(hub, device);
}

// The application asks between the arrival of the first tick and the session's answer. No time passes.
TEST(SessionAgenda, AskingForThePeersVersionDoesntDelayTheFirstSync) {
  TestClock clock;
  Peer a(1), b(2);
  a.put(clock, {k});
  Link link(clock, a, b);
  const auto has_tick = [&](std::size_t end) { return link.session(end).metrics().ticks_unequal > 0; };
  for (int turn = 0; turn < 10 && !(has_tick(0) && has_tick(1)); ++turn) {
    for (const std::size_t from : {0U, 1U}) link.collect(from);
    for (const std::size_t from : {0U, 1U})
      while (link.deliver(from)) continue;
  }
  for (const std::size_t end : {0U, 1U}) {
    ASSERT_TRUE(has_tick(end));
    EXPECT_TRUE(link.session(end).peer_version("shop").empty());
  }
  link.settle();
  expect_equal(a, b);
}

}  // namespace
}  // namespace syncline

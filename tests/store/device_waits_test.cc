// confirm() and catch_up() on devices, whose hubs count for them. The links take virtual time.
#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <list>

#include "store/open/peer_link.h"
#include "tests/store/harness.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

// Five hubs, which are the members, and two devices with one hub each. A frame takes 10 to 50 ms on a link.
class HubsWithDevices {
 public:
  static constexpr std::size_t hubs = 5, till = 5, phone = 6;  // The till is at hub 0, the phone at hub 4.

  explicit HubsWithDevices(std::uint64_t seed) : random(seed) {
    for (std::size_t i = 0; i <= phone; ++i) {
      replicas.push_back(open_replica(clock_, random.next()));
      shop(i);
      if (i < hubs) must(replicas[0].add_member(replicas[i].member_id()));
    }
    for (std::size_t a = 0; a < hubs; ++a)
      for (std::size_t b = a + 1; b < hubs; ++b) connect(a, b);
    connect(till, 0), connect(phone, 4);
    run(3'000);
  }

  Keyspace shop(std::size_t at) { return replicas[at].keyspace("shop"); }
  Version write(std::size_t at) {
    return must(shop(at).update([](Update& tx) { tx.counter("apples").add(1); }));
  }
  int delay(std::size_t a, std::size_t b) const { return delays_.at({a, b}); }

  // Makes a call, during which at most `limit` milliseconds pass.
  template <class Call>
  auto within(int limit, Call call) {
    end_ = now_ + limit;
    auto result = call();
    end_ = 0;
    return result;
  }
  Result<Reached> confirm(std::size_t at, const Version& version, Quorum quorum, int limit = 1'000) {
    carry();
    return within(limit, [&] { return shop(at).confirm(version, quorum, 0ms); });
  }
  Result<void> catch_up(std::size_t at) {
    carry();
    return within(1'000, [&] { return shop(at).catch_up(0ms); });
  }
  void run(int milliseconds) {
    for (const int end = now_ + milliseconds; carry(), now_ < end;) step();
  }

  Random random;
  std::vector<Replica> replicas;
  std::array<bool, 7> is_apart{};  // Frames between hubs wait if exactly one of the two is apart.

  // Replaces the link if there is one.
  void connect(std::size_t a, std::size_t b) {
    ends_.remove_if([&](const End& end) { return std::minmax(end.at, end.to) == std::minmax(a, b); });
    delays_[{a, b}] = delays_[{b, a}] = 10 + step_ms * static_cast<int>(random.below(5));
    End& left = ends_.emplace_back(
        End{a, b, PeerLink::open(replicas[a], {.relay = false, .attached = a >= hubs}, [this] { wake(); })});
    End& right =
        ends_.emplace_back(End{b, a, PeerLink::open(replicas[b], {.relay = a >= hubs}, [this] { wake(); })});
    left.other = &right, right.other = &left;
  }

 private:
  static constexpr int step_ms = 10;
  struct End {
    std::size_t at, to;
    std::unique_ptr<Replica::Link> link;
    End* other = nullptr;
    std::deque<std::pair<int, std::string>> sent{};  // With the time of arrival.
  };

  bool is_cut(const End& end) const {
    return end.at < hubs && end.to < hubs && is_apart[end.at] != is_apart[end.to];
  }
  // Delivers what is due, and sends. Returns whether frames are on their way.
  bool carry() {
    for (End& end : ends_)
      for (; !is_cut(end) && !end.sent.empty() && end.sent.front().first <= now_; end.sent.pop_front())
        must(end.other->link->receive(end.sent.front().second));
    bool busy = false;
    for (End& end : ends_) {
      if (end.link->deadline() <= replicas[end.at].now().monotonic) end.link->run();
      while (auto frame = end.link->send())
        end.sent.emplace_back(now_ + delay(end.at, end.to), std::move(*frame));
      busy = busy || (!is_cut(end) && !end.sent.empty());
    }
    return busy;
  }
  void step() {
    now_ += step_ms;
    clock_.advance(std::chrono::milliseconds(step_ms));
  }
  // Runs in the middle of a call, like the thread of a Node.
  void wake() {
    const int end = std::exchange(end_, 0);  // Carrying wakes links, too.
    while (end != 0 && carry() && now_ < end) step();
    end_ = end;
  }

  TestClock clock_;
  int now_ = 0, end_ = 0;
  std::map<std::pair<std::size_t, std::size_t>, int> delays_;
  std::list<End> ends_;
};

constexpr std::size_t till = HubsWithDevices::till, phone = HubsWithDevices::phone;

TEST(DeviceWaits, AMajorityTakesOneRoundTripAtAHubAndTwoAtADevice) {
  std::vector<int> at_hub, at_device;
  for (std::uint64_t seed = 1; seed <= 3 + scaled(18); ++seed) {
    HubsWithDevices world(seed);
    std::array<int, 4> delays{world.delay(0, 1), world.delay(0, 2), world.delay(0, 3), world.delay(0, 4)};
    std::sort(delays.begin(), delays.end());
    at_hub.push_back(2 * delays[1]);
    at_device.push_back(at_hub.back() + 2 * world.delay(till, 0));
    for (const auto& [at, time] :
         {std::pair(std::size_t{0}, at_hub.back()), std::pair(till, at_device.back())}) {
      EXPECT_TRUE(world.confirm(at, world.write(at), Quorum::majority(), time)) << "seed " << seed;
      world.run(200);
      EXPECT_FALSE(world.confirm(at, world.write(at), Quorum::majority(), time - 10)) << "seed " << seed;
      world.run(200);
    }
  }
  for (auto* times : {&at_hub, &at_device}) std::sort(times->begin(), times->end());
  const std::size_t middle = at_hub.size() / 2;
  EXPECT_LE(at_hub[middle], 90);
  EXPECT_LE(at_device[middle], 160);
  std::printf("hub: median %d ms, longest %d ms; device: median %d ms, longest %d ms\n", at_hub[middle],
              at_hub.back(), at_device[middle], at_device.back());
}

TEST(DeviceWaits, AHubInTheMinorityGivesNoMajority) {
  HubsWithDevices world(1);
  world.is_apart = {true, true};
  const Version written = world.write(till);
  const auto reached = world.confirm(till, written, Quorum::majority());
  ASSERT_EQ(code_of(reached), "timeout");
  EXPECT_THAT(reached.error().detail, testing::HasSubstr("also asked its hub"));
  EXPECT_EQ(must(world.confirm(till, written, Quorum::members(2))).held_by, 2U);
  EXPECT_FALSE(world.catch_up(till));
  world.is_apart = {};
  EXPECT_EQ(must(world.confirm(till, written, Quorum::all())).held_by, 5U);
  must(world.catch_up(till));
}

TEST(DeviceWaits, AHubThatLacksAConfirmedWriteLetsNoDeviceCatchUp) {
  HubsWithDevices world(1);
  world.is_apart = {true};
  const Version written = world.write(phone);
  must(world.confirm(phone, written, Quorum::majority()));
  EXPECT_EQ(code_of(world.catch_up(till)), "timeout");
  EXPECT_FALSE(world.shop(till).version().includes(written));
  world.is_apart = {};
  must(world.catch_up(till));
  EXPECT_TRUE(world.shop(till).version().includes(written));
}

TEST(DeviceWaits, ADeviceThatIsAMemberCountsOnce) {
  HubsWithDevices world(1);
  must(world.replicas[0].add_member(world.replicas[till].member_id()));
  world.run(500);
  world.is_apart = {true, true};
  const Version written = world.write(till);
  EXPECT_EQ(must(world.confirm(till, written, Quorum::members(3))).held_by, 3U);
  EXPECT_FALSE(world.confirm(till, written, Quorum::members(4)));
}

TEST(DeviceWaits, AVersionMayHaveMoreActorsThanAQuestion) {
  HubsWithDevices world(1);
  TestClock clock;
  for (std::uint64_t i = 0; i < AskCount::entries_max; ++i) {
    Replica writer = open_replica(clock, 1'000 + 4 * i);
    Keyspace shop = writer.keyspace("shop");
    Wire wire(clock, writer, world.replicas[0], {.keyspaces = {"shop"}, .attached = true});
    ASSERT_TRUE(wire.drain());
    must(shop.update([](Update& tx) { tx.reg("last").set(1); }));
    ASSERT_TRUE(wire.drain());
  }
  world.replicas[0].declare_hub();
  world.connect(till, 0);
  world.run(2'000);
  world.is_apart = {true, true};
  world.write(till);
  const Version written = world.shop(till).version();
  ASSERT_GT(written.entries().size(), AskCount::entries_max);
  EXPECT_FALSE(world.confirm(till, written, Quorum::majority()));
  EXPECT_TRUE(world.confirm(till, written, Quorum::hubs(2)));
  EXPECT_FALSE(world.confirm(till, written, Quorum::hubs(3)));
  world.is_apart = {};
  must(world.confirm(till, written, Quorum::majority()));
  must(world.confirm(till, written, Quorum::hubs(5)));
}

// Like one of an older release, a replica that isn't declared a hub doesn't offer to count hubs.
TEST(DeviceWaits, AHubThatCountsNoHubsIsNotAskedAndCountsItself_R_UPG_1) {
  HubsWithDevices world(1);
  const Version written = world.write(till);
  EXPECT_TRUE(world.confirm(till, written, Quorum::hubs(1)));
  EXPECT_THAT(world.confirm(till, written, Quorum::hubs(2)).error().detail,
              testing::HasSubstr("has links to 1"));
}

TEST(DeviceWaits, CallsThatFailedLeaveRoomForOthers) {
  HubsWithDevices world(1);
  world.is_apart = {true};
  const Version written = world.write(till);
  for (std::size_t i = 0; i <= CountTalk::questions_max; ++i)
    ASSERT_FALSE(world.confirm(till, written, Quorum::all(), 10));
  world.is_apart = {};
  must(world.confirm(till, written, Quorum::all()));
}

TEST(DeviceWaits, BothSidesLimitTheQuestions) {
  CountTalk device, hub;
  AskCount question{.kind = AskCount::Kind::have_all};
  for (question.number = 1; question.number <= CountTalk::questions_max; ++question.number) {
    ASSERT_TRUE(device.ask(question));
    must(hub.handle("shop", question));
  }
  EXPECT_FALSE(device.ask(question));
  hub.give_answer({1, 0});
  EXPECT_EQ(code_of(hub.handle("shop", question)), "limit") << "the answer hasn't left";
  ASSERT_TRUE(hub.poll_message());
  must(hub.handle("shop", question));
  EXPECT_EQ(code_of(hub.handle("shop", question)), "malformed");
}

TEST(DeviceWaits, ReadsAreFreshThoughHubsAreCutOff) {
  int brought_news = 0;
  for (std::uint64_t seed = 1; seed <= 2 + scaled(10); ++seed) {
    HubsWithDevices world(seed);
    Version safe;  // Everything that a majority confirmed.
    for (int step = 0; step < 60; ++step) {
      for (bool& each : world.is_apart) each = world.random.chance(1, 3);
      if (world.random.chance(1, 10)) world.connect(till, 0);
      const std::size_t at = world.random.chance(1, 2) ? till : phone;
      const bool had_all = world.shop(at).version().includes(safe);
      if (world.random.chance(1, 2)) {
        const Version written = world.write(at);
        if (!world.confirm(at, written, Quorum::majority())) continue;
        int holders = 0;
        for (std::size_t hub = 0; hub < HubsWithDevices::hubs; ++hub)
          holders += world.shop(hub).version().includes(written) ? 1 : 0;
        ASSERT_GE(holders, 3) << "seed " << seed << ", step " << step;
        safe.merge(written);
      } else if (world.catch_up(at)) {
        ASSERT_TRUE(world.shop(at).version().includes(safe)) << "seed " << seed << ", step " << step;
        brought_news += had_all ? 0 : 1;
      }
    }
  }
  EXPECT_GT(brought_news, 0);
}

}  // namespace
}  // namespace syncline

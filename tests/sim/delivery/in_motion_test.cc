// "In sync?" and "healthy?" while everybody writes. The hubs have no daemon.
#include <gmock/gmock.h>

#include <algorithm>
#include <memory>
#include <set>

#include "tests/sim/delivery/audit.h"
#include "tests/sim/delivery/background.h"

namespace syncline::sim {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Three hubs and a till, which is always online.
class InMotion : public ::testing::Test {
 protected:
  void begin(std::uint64_t writes_per_second, bool has_users = true) {
    fleet.set_online(till, true);
    for (Fleet::Host host = 0; host <= till; ++host) fleet.replica(host).keyspace("shop");
    background = std::make_unique<Background>(fleet, writes_per_second);
    for (Fleet::Host device = background->first_device(); device < fleet.size() && !has_users; ++device)
      fleet.network().cut_off(device);
    fleet.run_for(2 * second);
  }
  void TearDown() override { EXPECT_EQ(fleet.finding(), ""); }

  Result<void> wait(Fleet::Host host, std::chrono::milliseconds timeout) {
    std::optional<Result<void>> result;
    const PendingCall call = fleet.replica(host).wait_until_synced_async(
        timeout, [&](const Result<void>& done) { result = done; });
    while (!result && fleet.finding().empty()) fleet.run_for(5 * millisecond);
    return result.value_or(Result<void>());
  }
  Version version_at(Fleet::Host host) {
    return fleet.replica(host).keyspace(Background::keyspace).version();
  }
  void set_price(Fleet::Host host, std::int64_t price) {
    ASSERT_TRUE(fleet.replica(host).keyspace("shop").update([&](Update& tx) { tx.reg("price").set(price); }));
  }
  // Returns the codes of the warnings and errors.
  std::set<std::string_view> alarms_of(Fleet::Host host) {
    std::set<std::string_view> codes;
    for (const syncline::Finding& each : fleet.replica(host).findings())
      if (each.level != syncline::Finding::Level::notice) codes.insert(to_string(each.code));
    return codes;
  }
  bool notes(Fleet::Host host, syncline::Finding::Code code) {
    return std::ranges::count(fleet.replica(host).findings(), code, &syncline::Finding::code) > 0;
  }
  void make_members(std::initializer_list<Fleet::Host> hosts) {
    for (const Fleet::Host host : hosts)
      ASSERT_TRUE(fleet.replica(0).add_member(fleet.replica(host).member_id()));
    fleet.run_for(5 * second);
  }

  static constexpr Fleet::Host member_device = 5;  // Of the background.
  std::vector<std::string> logged;                 // The fields of hub 0's warnings.
  Fleet fleet{{.hubs = 3,
               .on_login =
                   [](Fleet::Host, Fleet::Host device, AccessRules& rules) {
                     if (device == member_device) rules = AccessRules();
                   },
               .on_warning =
                   [this](Fleet::Host host, std::string_view field) {
                     if (host == 0) logged.emplace_back(field);
                   },
               .delay = Background::delay}};
  const Fleet::Host till = fleet.add_device();
  std::unique_ptr<Background> background;
};

TEST_F(InMotion, AWaitEndsWithinFourRoundTripsAtAThousandWritesASecond) {
  begin(1'000);
  Micros longest = 0;
  for (const Fleet::Host host : {0U, till, 1U, 2U}) {
    std::vector<Version> earlier;
    for (Fleet::Host each = 0; each <= till; ++each) earlier.push_back(version_at(each));
    const Micros start = fleet.now();
    ASSERT_TRUE(wait(host, 20s));
    longest = std::max(longest, fleet.now() - start);
    for (Fleet::Host peer = 0; peer <= till; ++peer) {
      EXPECT_TRUE(version_at(peer).includes(earlier[host])) << peer << " lacks changes of " << host;
      EXPECT_TRUE(version_at(host).includes(earlier[peer])) << host << " lacks changes of " << peer;
    }
    fleet.run_for(130 * millisecond);
  }
  RecordProperty("longest_wait_ms", static_cast<int>(longest / millisecond));
  EXPECT_LE(longest, 4 * (2 * Background::delay));
}

// The writes begin before the links, so each hub fills its first gaps from whichever peer answers first.
TEST_F(InMotion, PushesGoOnAfterAThirdHubHasFilledAGap) {
  begin(100, false);  // What a device brings from offline may need a pass.
  for (int round = 0; round < 5; ++round) {
    const std::vector<Version> earlier = {version_at(0), version_at(1), version_at(2)};
    fleet.run_for(2 * Background::delay + 10 * millisecond);
    for (Fleet::Host hub = 0; hub < 3; ++hub)
      for (const Version& each : earlier)
        EXPECT_TRUE(version_at(hub).includes(each)) << "hub " << hub << " lags";
  }
}

TEST_F(InMotion, AHubLearnsThatItsPeerGotAQuietChangeFromAThirdOne) {
  begin(20, false);
  for (std::int64_t round = 0; round < 6; ++round) {
    for (Fleet::Host hub = 0; hub < 3; ++hub) {
      set_price(hub, round);
      fleet.run_for(static_cast<Micros>(round) * 30 * millisecond);
    }
    for (Fleet::Host hub = 0; hub < 3; ++hub)
      ASSERT_TRUE(wait(hub, 5s)) << "round " << round << ", hub " << hub;
  }
}

TEST_F(InMotion, RefusedWorkFailsTheWaitAtBothEnds) {
  begin(20);
  fleet.set_online(till, false);
  set_price(till, 1);
  fleet.set_access(till, Access::read);
  fleet.set_online(till, true);
  ASSERT_TRUE(fleet.run_until([&] { return notes(0, syncline::Finding::Code::work_refused); }, 20 * second));
  EXPECT_THAT(wait(0, 3s).error().detail,
              testing::ContainsRegex("device-3 can't become equal in keyspace \"shop.*because"));
  EXPECT_THAT(wait(till, 3s).error().detail, HasSubstr("can't become equal in keyspace \"shop"));
  fleet.set_access(till, Access::write);
  EXPECT_TRUE(wait(till, 20s));
}

TEST_F(InMotion, ATimeoutNamesThePeerAndTheKeyspace) {
  begin(20);
  fleet.network().hold(till, 5 * second);
  set_price(0, 1);
  const Result<void> synced = wait(0, 3s);
  ASSERT_FALSE(synced);
  EXPECT_THAT(synced.error().detail, HasSubstr("device-3 may lack earlier changes in keyspace \"shop\""));
}

TEST_F(InMotion, NoAlarmComesAndNoWriteIsLost) {
  begin(5);
  make_members({0, 1, 2, member_device});
  ASSERT_TRUE(
      fleet.run_until([&] { return !notes(0, syncline::Finding::Code::member_unknown); }, 60 * second));
  std::string alarm;
  const auto has_alarm = [&] {
    for (Fleet::Host host = 0; host <= till && alarm.empty(); ++host) alarm = false_alarm(fleet, host);
    return !alarm.empty();
  };
  EXPECT_FALSE(fleet.run_until(has_alarm, 90 * second)) << alarm;
  EXPECT_TRUE(notes(0, syncline::Finding::Code::past_fault)) << "a user's clock is worth a notice";
  EXPECT_LE(std::ranges::count(logged, Background::keyspace), 2) << "but not a line for each change";
  background->stop();
  fleet.run_for(10 * second);
  for (Fleet::Host device = till; device < fleet.size(); ++device)
    EXPECT_EQ(audit(fleet, device, Background::keyspace), "");
  EXPECT_EQ(fleet.replica(0).keyspace(Background::keyspace).counter("requests").total().value(),
            static_cast<std::int64_t>(background->writes()));
}

TEST_F(InMotion, TheRefusedWorkOfAUserIsANotice) {
  begin(20);
  fleet.set_access(background->first_device(), Access::read);
  ASSERT_TRUE(fleet.run_until([&] { return notes(0, syncline::Finding::Code::work_refused); }, 60 * second));
  EXPECT_EQ(false_alarm(fleet, 0), "");
}

TEST_F(InMotion, OnlyTheHubWithTheWrongClockIsUnhealthy) {
  fleet.clock_of(2).step(2h);
  begin(20);
  EXPECT_THAT(alarms_of(2), ElementsAre("clock_wrong"));
  EXPECT_THAT(alarms_of(0), IsEmpty());
  EXPECT_TRUE(notes(0, syncline::Finding::Code::peer_clock_wrong));
  fleet.clock_of(2).step(0h);
  EXPECT_TRUE(fleet.run_until([&] { return alarms_of(2).empty(); }, 120 * second));
}

TEST_F(InMotion, ReplacedMembersAreReportedUntilTheListIsCorrect) {
  begin(5);
  make_members({0, 1, 2});
  const std::vector<std::string> former = {fleet.replica(1).member_id(), fleet.replica(2).member_id()};
  fleet.restart(1, SmallDisk());
  fleet.run_for(12 * second);
  EXPECT_THAT(alarms_of(0), ElementsAre("member_away"));
  fleet.run_for(20 * second);
  EXPECT_EQ(std::ranges::count(logged, "member_away"), 1) << "the log has each finding once";
  fleet.restart(2, SmallDisk());
  fleet.run_for(5 * second);
  EXPECT_THAT(alarms_of(0), ElementsAre("members_missing"));
  for (const std::string& id : former) ASSERT_TRUE(fleet.replica(0).remove_member(id));
  make_members({1, 2});
  EXPECT_THAT(alarms_of(0), IsEmpty());
}

TEST(Clocks, ADeviceHearsThatItsHubHasCorrectedItsClock) {
  Fleet fleet({});
  fleet.clock_of(0).step(1h);
  const Fleet::Host phone = fleet.add_device();
  fleet.set_online(phone, true);
  fleet.run_for(5 * second);
  EXPECT_THAT(false_alarm(fleet, phone), testing::HasSubstr("The clock here"));
  fleet.clock_of(0).step(0h);
  EXPECT_TRUE(fleet.run_until([&] { return false_alarm(fleet, phone).empty(); }, 120 * second));
}

TEST(Members, ThatLeaveNoMajorityAreAnAlarmWhateverTheyAre) {
  Fleet fleet({.on_login = [](Fleet::Host, Fleet::Host, AccessRules& rules) { rules = {}; }});
  const Fleet::Host phone = fleet.add_device();
  fleet.set_online(phone, true);
  for (const Fleet::Host host : {0U, phone})
    ASSERT_TRUE(fleet.replica(0).add_member(fleet.replica(host).member_id()));
  fleet.set_online(fleet.add_device(), true);  // A hub without any link can't tell who is away.
  fleet.run_for(10 * second);
  EXPECT_EQ(false_alarm(fleet, 0), "");
  fleet.set_online(phone, false);
  fleet.run_for(second);
  EXPECT_THAT(false_alarm(fleet, 0), testing::HasSubstr("1 of 2 members is away"));
  ASSERT_TRUE(fleet.replica(0).remove_member(fleet.replica(phone).member_id()));
  EXPECT_EQ(false_alarm(fleet, 0), "");
}

// A new hub hears of the quiet keyspace from both peers, and gets it from one. No tick is ever equal.
TEST(NewHubs, FindAQuietKeyspaceEqualWhileAnotherIsBusy) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Fleet fleet({.seed = seed, .hubs = 3, .delay = Background::delay});
    Background background(fleet, 20, seed);
    ASSERT_TRUE(fleet.replica(0).keyspace("shop").update([](Update& tx) { tx.reg("price").set(1); }));
    fleet.run_for(second + seed * 37 * millisecond);
    for (const Fleet::Host hub : {1U, 2U}) {
      fleet.restart(hub, SmallDisk());
      fleet.run_for(500 * millisecond);
      std::optional<Result<void>> synced;
      const PendingCall call =
          fleet.replica(hub).wait_until_synced_async(4s, [&](const Result<void>& done) { synced = done; });
      while (!synced && fleet.finding().empty()) fleet.run_for(50 * millisecond);
      EXPECT_TRUE(synced && *synced) << "seed " << seed << ", hub " << hub;
    }
  }
}

TEST(ThroughOthers, AMemberWithoutADirectLinkIsNoAlarm) {
  Fleet fleet({.hubs = 3, .delay = Background::delay, .links_hubs = [](Fleet::Host a, Fleet::Host b) {
                 return b == a + 1;
               }});
  Background background(fleet, 10);
  for (Fleet::Host hub = 0; hub < 3; ++hub)
    ASSERT_TRUE(fleet.replica(0).add_member(fleet.replica(hub).member_id()));
  fleet.run_for(20 * second);
  EXPECT_THAT(fleet.replica(0).findings(),
              testing::Each(testing::Field(&syncline::Finding::code, syncline::Finding::Code::past_fault)));
  fleet.set_online(2, false);
  fleet.run_for(5 * second);
  EXPECT_EQ(std::ranges::count(fleet.replica(0).findings(), syncline::Finding::Code::member_away,
                               &syncline::Finding::code),
            1);
}

}  // namespace
}  // namespace syncline::sim

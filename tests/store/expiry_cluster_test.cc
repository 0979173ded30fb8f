// Expiry among hubs whose clocks differ, and their devices.
#include <algorithm>
#include <array>
#include <list>

#include "store/health/health_admin.h"
#include "tests/store/delivery_fixture.h"
#include "tests/store/expiry_fixture.h"

namespace syncline {
namespace {

TEST_F(ExpiringHubs, ASweepWritesNoMarkIntoATenantThatWasOnlyRead) {
  Replica hub = open_replica(clock, 1, {.host_runs = true}), other = open_replica(clock, 2);
  Expiry expiry = Expiry::start(hub, R"({"tenant/*": {"expire": {"session/*": {"at": "/until"}}}})").value();
  for (Replica* const each : {&hub, &other}) {
    each->declare_hub();
    each->keyspace("tenant/1");
  }
  Keyspace tenant = hub.keyspace("tenant/1");
  Wire wire(clock, hub, other);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(expiry.sweep()), 0U);
  EXPECT_TRUE(tenant.version().empty());

  const Version written = must(tenant.update([](Update& tx) { tx.counter("visits").add(1); }));
  clock.advance(10s);
  EXPECT_EQ(must(expiry.sweep()), 0U);
  EXPECT_FALSE(written.includes(tenant.version()));
}

// All have a session that ends at 10 s.
class ThreeExpiringMembers : public ExpiringHubs {
 protected:
  ThreeExpiringMembers() {
    for (const ExpiringHub& hub : hubs) must(first.replica.add_member(hub.replica.member_id()));
    first.put(session, 9s);
    meet_all();
  }

  void meet_all() {
    for (ExpiringHub* const other : {&second, &third, &second}) meet(first, *other);
  }
  // Lets a member write its mark, and brings that to the first one.
  void mark(ExpiringHub& hub, std::chrono::seconds wall) {
    EXPECT_EQ(sweep_at(hub, wall), 0U);
    meet(first, hub);
  }
  std::uint64_t sweep_all_at(std::chrono::seconds wall) {
    mark(second, wall);
    mark(third, wall);
    return sweep_at(first, wall);
  }

  static constexpr const char* session = "session/1";
  const std::array<ExpiringHub*, 3> by_id = [this] {
    std::array<ExpiringHub*, 3> all = {&add_hub(), &add_hub(), &add_hub()};
    std::ranges::sort(all, {}, [](const ExpiringHub* hub) { return hub->replica.member_id(); });
    return all;
  }();
  ExpiringHub& first = *by_id[0];
  ExpiringHub& second = *by_id[1];
  ExpiringHub& third = *by_id[2];
};

TEST_F(ThreeExpiringMembers, ARenewalSurvivesAPartitionAndFastClocks) {
  EXPECT_TRUE(third.renew(session, 99s));
  mark(second, 500s);
  EXPECT_EQ(sweep_at(first, 500s) + sweep_at(first, 510s), 0U);
  EXPECT_EQ(first.report().waiting_for, std::vector{third.replica.member_id()});
  EXPECT_EQ(first.report().horizon_age, 10s);
  mark(third, 50s);
  EXPECT_EQ(sweep_at(first, 510s), 0U);
  EXPECT_EQ(third.shows(session), "ada");
  mark(third, 100s);
  EXPECT_EQ(sweep_at(first, 510s), 1U);
  EXPECT_EQ(first.report().horizon_age, 0s);
}

TEST_F(ThreeExpiringMembers, TheGreatestOfConcurrentDeadlinesCounts) {
  second.renew(session, 99s);
  third.wall = 5s;
  third.renew(session, 14s);
  meet_all();
  ASSERT_EQ(must(first.shop.doc(session).at("/until").value()), Value(1'800'000'020));
  EXPECT_EQ(sweep_all_at(50s), 0U);
  EXPECT_TRUE(first.renew(session, 1s));
  EXPECT_EQ(sweep_all_at(99s), 0U);
  EXPECT_EQ(sweep_all_at(100s), 1U);
}

TEST_F(ThreeExpiringMembers, ALogoutBeatsARenewalAndLeavesNothing) {
  must(second.shop.update([](Update& tx) { tx.erase(session); }));
  third.renew(session, 99s);
  meet_all();
  EXPECT_EQ(third.shows(session), "absent");
  sweep_all_at(1s);
  EXPECT_EQ(data_leaves(first.shop), 0U);
}

TEST_F(ThreeExpiringMembers, ALogoutOfAHiddenSessionBeatsARenewal) {
  first.put("session/2", 9s);
  meet_all();
  second.wall = 20s;
  must(second.shop.update([](Update& tx) {
    EXPECT_FALSE(tx.erase(session));
    EXPECT_FALSE(tx.doc("session/2").erase());
  }));
  EXPECT_TRUE(third.renew(session, 99s) && third.renew("session/2", 99s));
  meet_all();
  EXPECT_EQ(third.shows(session) + " " + third.shows("session/2"), "absent absent");
}

TEST_F(ThreeExpiringMembers, AShorterDeadlineReplacesAllThatItsWriterHasSeen) {
  second.renew(session, 99s);
  third.renew(session, 199s);
  meet_all();
  second.put(session, 4s);
  meet_all();
  third.wall = 5s;
  EXPECT_EQ(third.shows(session), "hidden");
}

TEST_F(ThreeExpiringMembers, AHiddenSessionReturnsWithARenewalOfAnotherHub) {
  EXPECT_TRUE(third.renew(session, 99s));
  second.wall = 20s;
  must(second.shop.update([](Update& tx) { EXPECT_FALSE(tx.doc(session).at("/user").erase()); }));
  EXPECT_EQ(must(second.shop.to_json()), "{}");
  meet_all();
  EXPECT_EQ(second.shows(session), "ada");
}

TEST_F(ThreeExpiringMembers, ANewSessionUnderTheOldKeySurvivesTheSweep) {
  EXPECT_EQ(sweep_all_at(10s), 1U);
  second.put(session, 99s);
  meet_all();
  EXPECT_EQ(third.shows(session), "ada");
}

TEST_F(ThreeExpiringMembers, ACorrectedClockLowersItsMark) {
  mark(second, 20s);
  mark(third, 500s);
  mark(third, 5s);
  EXPECT_EQ(sweep_at(first, 20s), 0U);
  EXPECT_TRUE(third.renew(session, 99s));
}

TEST_F(ThreeExpiringMembers, RemovingALostMemberEndsTheWait) {
  mark(second, 20s);
  EXPECT_EQ(sweep_at(first, 20s), 0U);
  must(first.replica.remove_member(third.replica.member_id()));
  EXPECT_EQ(sweep_at(first, 20s), 1U);
}

TEST_F(ThreeExpiringMembers, MarksNeedANewlyExpiredKeyAndTenSeconds) {
  const auto marks_at = [&](std::chrono::seconds wall) {
    const Version before = second.shop.version();
    clock.advance(wall - std::exchange(second.wall, wall));
    must(second.expiry.sweep());
    return second.shop.version() != before;
  };
  second.put("session/2", 11s);
  EXPECT_FALSE(marks_at(9s));
  EXPECT_TRUE(marks_at(10s));
  EXPECT_FALSE(marks_at(19s));
  EXPECT_TRUE(marks_at(20s));
  EXPECT_FALSE(marks_at(500s));
}

TEST_F(ThreeExpiringMembers, ASteadyStreamLeavesASteadyNumberOfLeaves) {
  for (auto wall = 0s; wall < 8min; wall += 1min) {
    sweep_all_at(wall);
    meet_all();
    if (wall >= 1min) {
      EXPECT_EQ(data_leaves(third.shop), 3U);  // The shares of the last minute.
    }
    const std::string time = std::to_string((ExpiringHub::epoch + wall).count());
    for (ExpiringHub& hub : hubs) {
      must(hub.count("rate/" + time + "/ada"));
      hub.put("session/" + time + hub.replica.member_id(), 30s);
    }
  }
}

TEST_F(ThreeExpiringMembers, ErasedCountersLeaveNothingButConcurrentAdditions) {
  for (ExpiringHub& hub : hubs)
    for (const char* const key : {"gone", "kept"}) must(hub.count(key));
  meet_all();
  must(first.shop.update([](Update& tx) {
    for (const char* const key : {"gone", "kept", session}) tx.erase(key);
  }));
  must(third.count("kept"));
  std::array<Wire, 2> wires = {Wire(clock, first.replica, second.replica),
                               Wire(clock, first.replica, third.replica)};
  for (const std::size_t wire : {0U, 1U, 0U}) ASSERT_TRUE(wires[wire].sync());
  ASSERT_GT(data_leaves(second.shop), 2U);
  for (int i = 0; i < 100; ++i, clock.advance(500ms)) {
    for (Wire& wire : wires) {
      wire.a().run();  // The other side only answers these ticks.
      ASSERT_TRUE(wire.drain());
    }
  }
  EXPECT_EQ(must(second.shop.to_json()), R"({"kept":1})");
  EXPECT_EQ(data_leaves(second.shop), 2U);  // The share of the third hub, and its floor.
}

TEST_F(ExpiringHubs, WithoutMembersEraseNothingEvenWhileApart) {
  ExpiringHub& one = add_hub();
  one.put("session/1", 9s);
  {
    Wire wire(clock, one.replica, add_hub().replica);
    ASSERT_TRUE(wire.sync());
    sweep_at(one, 0s);
  }
  EXPECT_EQ(sweep_at(one, 20s), 0U);
  EXPECT_TRUE(one.report().needs_members);
  must(one.replica.add_member(one.replica.member_id()));
  EXPECT_EQ(sweep_at(one, 20s), 1U);
}

// ---- the search for a minority of clocks that erases a live key ----

// The first hubs have clocks that are days ahead. A partition leaves the first `side` hubs by themselves.
struct ClockScene {
  enum class Others { lasting, restarted, ephemeral };

  std::size_t hubs = 0;
  std::size_t fast = 0;
  std::size_t side = 0;
  std::size_t members = 0;  // The first hubs.
  Others others = Others::lasting;
};

class ClockedCluster {
 public:
  explicit ClockedCluster(const ClockScene& scene) : scene_(scene) {
    for (std::size_t i = 0; i < scene.hubs; ++i) {
      ExpiringHub& hub = hubs_.emplace_back(clock_, 10 * (i + 1), ReplicaOptions());
      hub.replica.declare_hub();
      if (scene.others == ClockScene::Others::ephemeral && i >= scene.members)
        must(HealthAdmin(hub.replica).declare_ephemeral());
      if (i < scene.members) must(hubs_[0].replica.add_member(hub.replica.member_id()));
    }
    hubs_[0].put("session/1", 10min);
    must(hubs_[0].count("rate/1800000600/ada"));
    link(scene.hubs);
    run(2);
  }

  // Returns how many keys the hubs before the partition erase, once `fast` clocks are ahead.
  std::uint64_t erased_within(std::size_t side, std::size_t fast) {
    for (std::size_t i = 0; i < fast; ++i) hubs_[i].wall = 100h;
    link(side);
    run(6);
    std::uint64_t erased = 0;
    for (std::size_t i = 0; i < side; ++i) erased += hubs_[i].report().erased;
    return erased;
  }
  void run(int rounds, std::chrono::seconds length = 11s) {
    for (int round = 0; round < rounds; ++round) {
      clock_.advance(length);
      for (std::size_t i = 0; i < side_; ++i) must(hubs_[i].expiry.sweep());
      for (Wire& wire : wires_) EXPECT_TRUE(wire.sync());
    }
  }
  void set_clock(std::size_t hub, std::chrono::seconds wall) { hubs_[hub].wall = wall; }
  Replica& first() { return hubs_[0].replica; }

 private:
  void link(std::size_t side) {
    wires_.clear();
    side_ = side;
    for (std::size_t i = 0; i < side; ++i) {
      Surroundings around{.forget_after = 1s};
      std::vector<NodeAddress> addresses;
      for (std::size_t other = 0; other < hubs_.size(); ++other) {
        if (other == i) continue;
        const std::string store = hubs_[other].replica.member_id();
        addresses.push_back({"hub-" + std::to_string(other) + ":7946", store, true});
        if (other < side || scene_.others != ClockScene::Others::restarted) around.met.push_back(store);
        if (other >= side) around.unanswered.push_back(addresses.back().address);
        if (other < i)
          wires_.emplace_back(clock_, hubs_[i].replica, hubs_[other].replica,
                              SessionSetup{.tells_health = true});
      }
      must(HealthAdmin(hubs_[i].replica).keep_addresses(addresses, {}));
      HealthAdmin(hubs_[i].replica).begin_transport({}, std::move(around), false);
    }
    for (Wire& wire : wires_) EXPECT_TRUE(wire.sync());
  }

  ClockScene scene_;
  TestClock clock_;
  std::deque<ExpiringHub> hubs_;
  std::list<Wire> wires_;
  std::size_t side_ = 0;
};

std::vector<ClockScene> clock_scenes() {
  using enum ClockScene::Others;
  std::vector<ClockScene> scenes;
  for (const std::size_t hubs : {3U, 5U})
    for (std::size_t fast = 1; 2 * fast < hubs; ++fast)
      for (const std::size_t side : {fast, fast + 1})
        for (std::size_t members = 0; members <= fast + 1; ++members)
          for (const ClockScene::Others others : {lasting, restarted, ephemeral})
            scenes.push_back({hubs, fast, side, members, others});
  return scenes;
}

TEST(ClockSearch, AMinorityOfClocksErasesNothingAndAllTogetherDo) {
  const std::vector<ClockScene> scenes = clock_scenes();
  ASSERT_EQ(scenes.size(), 60U);
  for (const ClockScene& scene : scenes) {
    SCOPED_TRACE(testing::Message() << scene.fast << " fast of " << scene.hubs << ", side " << scene.side
                                    << ", " << scene.members << " members, others "
                                    << static_cast<int>(scene.others));
    ClockedCluster cluster(scene);
    EXPECT_EQ(cluster.erased_within(scene.side, scene.fast), 0U);
    if (scene.side > scene.fast) continue;
    const std::size_t most = std::max(scene.hubs / 2 + 1, scene.members);
    EXPECT_GT(cluster.erased_within(most, most), 0U) << "a majority must go on without the others";
  }
}

TEST(ClockSearch, ALoneHubErasesAndSoDoesTheMemberOfTwo) {
  EXPECT_EQ(ClockedCluster({.hubs = 1}).erased_within(1, 1), 2U);
  EXPECT_EQ(ClockedCluster({.hubs = 1, .others = ClockScene::Others::ephemeral}).erased_within(1, 1), 2U);
  EXPECT_EQ(ClockedCluster({.hubs = 2, .members = 1}).erased_within(1, 1), 2U);
}

TEST(ClockSearch, AHubThatWaitsForAMajoritySaysSo) {
  ClockedCluster cluster({.hubs = 3, .members = 1});
  const auto is_late = [&] {
    return std::ranges::count(cluster.first().findings(), Finding::Code::expiry_late, &Finding::code) > 0;
  };
  EXPECT_EQ(cluster.erased_within(1, 1), 0U);
  EXPECT_FALSE(is_late());
  cluster.run(5, 1min);
  EXPECT_TRUE(is_late());
  EXPECT_GT(cluster.erased_within(2, 2), 0U);
  EXPECT_FALSE(is_late());
}

TEST(ClockSearch, AHubThatWaitsForASlowClockNamesItUnlessItsOwnIsTheOddOne) {
  ClockedCluster cluster({.hubs = 3, .others = ClockScene::Others::ephemeral});
  const auto lateness = [&] {
    const std::vector<Finding> all = cluster.first().findings();
    const auto late = std::ranges::find(all, Finding::Code::expiry_late, &Finding::code);
    return late != all.end() ? late->what : "";
  };
  EXPECT_EQ(cluster.erased_within(3, 1), 0U);
  cluster.run(5, 1min);
  EXPECT_EQ(lateness(), "");
  cluster.set_clock(1, 100h);
  cluster.run(2);
  EXPECT_THAT(lateness(), testing::ContainsRegex("not erased: the clock of .* behind"));
  EXPECT_GT(cluster.erased_within(3, 3), 0U);
  EXPECT_EQ(lateness(), "");
}

class ExpiryOfDevices : public DeviceAndHub {
 protected:
  void forge_mark() {
    must(shop().update(
        [&](Update& tx) { expiring::ClockMarks::write(tx.leaves(), hub->member_id(), 1'000'000h); }));
  }
  void expect_no_mark() {
    must(hub->keyspace("shop").read(
        [](Reader& reader) { EXPECT_TRUE(expiring::ClockMarks::read(reader).empty()); }));
  }
};

TEST_F(ExpiryOfDevices, OnlyTheHubErasesAlsoALateWrite) {
  Expiry on_hub = Expiry::start(*hub, golden_of_expiry("rules.json")).value();
  Expiry on_device = Expiry::start(*device, golden_of_expiry("rules.json")).value();
  for (int late = 0; late < 2; ++late) {
    must(shop().update([](Update& tx) {
      tx.leaves().show_expired();
      tx.counter("rate/1000000000/ada").add(1);
    }));
    EXPECT_EQ(must(on_device.sweep()), 0U);
    connect();
    must(on_hub.sweep());
    run(6s);
    EXPECT_EQ(data_leaves(shop()), 0U);
    EXPECT_EQ(device_says(), "synced 0");
  }
}

TEST_F(ExpiryOfDevices, AHubTakesNoMarkInAPush) {
  forge_mark();
  connect();
  expect_no_mark();
}

TEST_F(ExpiryOfDevices, AHubTakesNoMarkInAPass) {
  engine.log_bytes_max = engine.log_unsent_bytes_max = 2'000;
  engine.change_bytes_max = 4'000;
  start_device();
  forge_mark();
  for (int i = 0; i < 40; ++i) put(*device, std::to_string(i), std::string(200, 'r'));
  connect();
  expect_no_mark();
}

}  // namespace
}  // namespace syncline

// A device catches up with its hubs without members, and sums up how it stands (docs/apps/delivery.md).
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "store/delivery/delivery_admin.h"
#include "store/disk/journal/journal.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/grants/peer_roles.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

struct UnknownRoles : PeerRoles {
  UnknownRoles() : PeerRoles("ada", {}) {}
  bool is_behind() const override { return true; }
};

class Screen : public DeviceAndHub {
 protected:
  using Call = std::unique_ptr<Polled<void>>;

  // Links the device to the hub, and carries no frame yet.
  void dial(AccessRules rules = may(Access::write), std::chrono::milliseconds delay = 200ms) {
    line.reset();
    line.emplace(*device, *hub, std::move(rules), delay);
  }
  // Returns "ok" or the error's code. Calls `meanwhile` before each step.
  std::string finish(
      const Call& call, const std::function<void()>& meanwhile = [] {}) {
    for (;; run(50ms)) {
      if (const auto result = call->poll()) return *result ? "ok" : code_of(*result);
      meanwhile();
    }
  }
  Call catch_up() { return shop().begin_catch_up(20s); }
  Call catch_up_all() { return device->begin_catch_up_all(20s); }
  bool has(std::string_view key, std::string_view keyspace = "shop") {
    bool found = false;
    must(device->keyspace(keyspace).read(
        [&](Reader& reader) { found = reader.reg(key).value().has_value(); }));
    return found;
  }
  static void put_in(Replica& replica, std::string_view keyspace, std::string_view key) {
    must(replica.keyspace(keyspace).update([&](Update& tx) { tx.reg(key).set(1); }));
  }
  static std::string words_of(const SyncSummary& summary) {
    std::string text =
        std::string(summary.safe ? "safe" : "unsafe") + (summary.current ? " current" : " stale");
    for (const SyncProblem& each : summary.problems)
      text += ", " + std::string(to_string(each.kind)) + " " + each.keyspace +
              (each.obstacle ? ":" + std::string(cause_of(*each.obstacle)) : "");
    return text;
  }
  std::string shown() { return words_of(device->summary()); }
  static AccessRules with_roles(std::shared_ptr<const PeerRoles> roles) {
    AccessRules rules = may(Access::write);
    rules.set_roles(std::move(roles));
    return rules;
  }
  Replica another_hub() {
    Replica other = open_replica(clock, 900, {.hold = {""}});
    other.declare_hub();
    return other;
  }
  // Ends the links before the hubs of a test go.
  void hang_up() {
    line.reset();
    second_line.reset();
  }
};

// ---- catching up ----

TEST_F(Screen, CatchUpWaitsForALinkAndForTheHubsData) {
  connect();
  line.reset();
  put(*hub, "tea");
  EXPECT_EQ(finish(shop().begin_catch_up(1s)), "timeout");
  const Call call = catch_up();
  dial();
  EXPECT_EQ(finish(call), "ok");
  EXPECT_TRUE(has("tea"));
}

TEST_F(Screen, CatchUpEndsUnderSteadyWritesAndDelay) {
  connect(may(Access::write), 400ms);
  int written = 0;
  const auto write = [&] {
    put(*hub, "hub " + std::to_string(++written));
    put(*device, "device", written);
  };
  for (const bool is_for_all : {false, true, false, true}) {
    write();
    const std::string newest = "hub " + std::to_string(written);
    EXPECT_EQ(finish(is_for_all ? catch_up_all() : catch_up(), write), "ok");
    EXPECT_TRUE(has(newest));
  }
}

TEST_F(Screen, CatchUpTakesNoSilentLinkForAnAnswer) {
  connect();
  put(*hub, "tea");
  const Call one = catch_up(), all = catch_up_all();
  EXPECT_FALSE(one->poll());
  EXPECT_FALSE(all->poll());
  clock.advance(21s);
  EXPECT_EQ(code_of(one->poll().value()), "timeout");
  EXPECT_EQ(code_of(all->poll().value()), "timeout");
}

TEST_F(Screen, CatchUpAsksEachConnectedHub) {
  Replica other = another_hub();
  connect();
  second_line.emplace(*device, other, may(Access::write), 1s);
  run(12s);
  put(other, "tea");
  EXPECT_EQ(finish(catch_up()), "ok");
  EXPECT_TRUE(has("tea"));
  hang_up();
}

TEST_F(Screen, CatchUpStillNeedsTheDataOfAHubWhoseLinkHasEnded) {
  Replica other = another_hub(), writer = open_replica(clock, 950);
  put(writer, "tea");
  ASSERT_TRUE(Wire(clock, writer, other).sync());  // So only a pass can bring it on.
  connect();
  second_line.emplace(*device, other, may(Access::write), 1s);
  run(2'100ms);
  const auto hang_up_after_the_answer = [&] {
    if (second_line && second_line->at_hub().metrics().passes_out > 0) second_line.reset();
  };
  EXPECT_EQ(finish(catch_up(), hang_up_after_the_answer), "timeout");
  EXPECT_EQ(finish(catch_up()), "ok");
  EXPECT_FALSE(has("tea"));
  hang_up();
}

TEST_F(Screen, CatchUpNamesWhyTheHubsDoNotServeAKeyspace) {
  connect({{{"other", Access::write}}, ada});
  EXPECT_EQ(finish(catch_up()), "denied");
  EXPECT_EQ(finish(catch_up_all()), "ok") << "the keyspace is empty";
  put(*device, "tea");
  EXPECT_EQ(finish(catch_up_all()), "denied");
  start_hub({.hold = {"other"}});
  connect();
  EXPECT_EQ(finish(catch_up()), "no_peer");
}

TEST_F(Screen, AReaderCatchesUpWithAKeyspaceThatTheHubOnlyGetsLater) {
  connect(may(Access::read), 200ms);
  EXPECT_EQ(finish(catch_up()), "ok");
  put(*hub, "tea");
  EXPECT_EQ(finish(catch_up()), "ok");
  EXPECT_TRUE(has("tea"));
}

TEST_F(Screen, CatchUpAllBringsNewKeyspacesUnderTheHeldPrefixes) {
  device_options = [] { return ReplicaOptions{.host_runs = true, .hold = {""}}; };
  start_device();
  connect(may(Access::write), 200ms);
  put_in(*hub, "other", "tea");
  EXPECT_EQ(finish(catch_up_all()), "ok");
  ASSERT_TRUE(device->find_keyspace("other"));
  EXPECT_TRUE(has("tea", "other"));
  EXPECT_EQ(shown(), "safe current");
}

TEST_F(Screen, ANewDeviceLearnsOfTheMembersBeforeItTrustsItsHub) {
  Replica away = another_hub();
  must(hub->add_member(hub->member_id()));
  must(hub->add_member(away.member_id()));
  const Call call = catch_up();
  dial({{{"*", Access::write}}, ada});
  EXPECT_EQ(finish(call), "timeout");
  EXPECT_EQ(must(device->members()).size(), 2U);
}

TEST_F(Screen, AHubHasNoHubToCatchUpWith) {
  EXPECT_EQ(code_of(hub->keyspace("shop").catch_up(0ms)), "invalid_argument");
  EXPECT_EQ(code_of(hub->catch_up_all(0ms)), "invalid_argument");
}

TEST_F(Screen, AHubThatAwaitsItsOwnFirstSyncDoesNotCount) {
  HealthAdmin(*hub).begin_transport({1}, {.unanswered = {"seed:1"}, .has_unlinked = true}, true);
  connect();
  EXPECT_EQ(finish(catch_up()), "timeout");
  EXPECT_EQ(finish(catch_up_all()), "timeout");
  EXPECT_EQ(shown(), "safe stale");
}

// ---- the summary ----

TEST_F(Screen, AReturningDeviceIsCurrentOnlyWithTheNewData) {
  connect();
  EXPECT_EQ(shown(), "safe current");
  line.reset();
  EXPECT_EQ(shown(), "safe stale");
  put(*hub, "tea");
  dial();
  for (int step = 0; step < 200 && !device->summary().current; ++step) run(50ms);
  EXPECT_EQ(shown(), "safe current");
  EXPECT_TRUE(has("tea"));
}

TEST_F(Screen, StaysCurrentUnderSteadyWritesAndDelay) {
  connect(may(Access::write), 400ms);
  for (int step = 0; step < 200; ++step, run(50ms)) {
    put(*hub, "hub", step);
    put(*device, "device", step);
    ASSERT_EQ(shown(), "unsafe current") << step;
  }
  EXPECT_GT(device->summary().current_at, device->now().wall - 2s);
}

TEST_F(Screen, ANewDeviceIsCurrentOnlyWithItsRoles) {
  EXPECT_FALSE(device->summary().current_at);
  connect(with_roles(std::make_shared<UnknownRoles>()));
  EXPECT_EQ(shown(), "safe stale");
  EXPECT_EQ(finish(catch_up_all()), "timeout");
  connect(with_roles(std::make_shared<PeerRoles>("ada", std::vector<Grant>())));
  EXPECT_EQ(shown(), "safe current");
}

TEST_F(Screen, AHubThatLacksTheRolesSendsTheGoldenMessage) {
  const auto down = hub->connect({}, nullptr);
  with_session(*down, &Session::limit_peer, with_roles(std::make_shared<UnknownRoles>()));
  must(down->receive(device->connect({.attached = true}, nullptr)->send().value()));
  const std::string sent = take_frames(*down);
  std::ostringstream golden;
  golden << std::ifstream(source_path("tests/store/golden_grants/behind.bin"), std::ios::binary).rdbuf();
  ASSERT_FALSE(golden.str().empty());
  EXPECT_THAT(sent, testing::HasSubstr(golden.str()));
}

TEST_F(Screen, ANewKeyspaceIsCurrentOnlyAfterItsFirstSync) {
  put_in(*hub, "other", "tea");
  connect(may(Access::write), 200ms);
  device->keyspace("other");
  for (int step = 0; step < 200 && !device->summary().current; ++step) run(50ms);
  EXPECT_TRUE(has("tea", "other"));
}

TEST_F(Screen, TheTimeIsThatOfTheHubsLastWordAndSurvivesARestart) {
  connect();
  const auto heard_until = device->now().wall;
  clock.advance(1h);
  start_device();
  const SyncSummary summary = device->summary();
  EXPECT_EQ(words_of(summary), "safe stale");
  EXPECT_LE(summary.current_at, heard_until);
  EXPECT_GE(summary.current_at, heard_until - 2s);
}

TEST_F(Screen, ATimeThatWasShownSurvivesACrash) {
  std::shared_ptr<Journal> journal = must(Journal::open({}));
  device_options = [&] { return ReplicaOptions{.store = journal, .host_runs = true}; };
  start_device();
  connect();
  const auto current_at = device->summary().current_at;
  ASSERT_TRUE(current_at);
  journal = must(Journal::open(journal->take_entry(true)->bytes));
  start_device();
  EXPECT_EQ(device->summary().current_at, current_at);
}

TEST_F(Screen, TheTimeInTheGoldenJournalIsRead) {
  const std::string file = source_path("tests/store/golden_journal/current-at-1.journal");
  std::shared_ptr<Journal> journal = must(Journal::open({}));
  device_options = [&] { return ReplicaOptions{.store = journal, .host_runs = true}; };
  start_device();
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_SUMMARY") != nullptr) {
    connect();
    ASSERT_TRUE(device->summary().current_at);
    std::ofstream(file, std::ios::binary) << journal->take_entry(true)->bytes;
  }
  std::ostringstream golden;
  golden << std::ifstream(file, std::ios::binary).rdbuf();
  journal = must(Journal::open(golden.str()));
  start_device();
  EXPECT_EQ(device->summary().current_at.value_or(0ms).count(), 1'576'800'005'000);
}

TEST_F(Screen, WatchersHearOfEachProblemAndOfItsEnd) {
  put(*hub, "tea");
  connect();
  std::string heard;
  const Subscription watch = device->watch_summary([&](const SyncSummary& now) { heard = words_of(now); });
  const auto told = [&] {
    device->run();
    EXPECT_EQ(heard, shown());
    return heard;
  };
  line.reset();
  put(*device, "cake");
  EXPECT_EQ(told(), "unsafe stale");
  connect(may(Access::read));
  EXPECT_EQ(told(), "unsafe current, delivery shop:read_only");
  must(device->start_over("shop"));
  run(6s);
  EXPECT_EQ(told(), "unsafe current, set_aside shop");
  must(device->dismiss(1));
  EXPECT_EQ(told(), "safe current");
  DeliveryAdmin(*device).set_needs_login(true);
  EXPECT_EQ(told(), "safe current, login :needs_login");
}

TEST_F(Screen, AKeyspaceThatHasNeverLoadedLeavesNoTime) {
  put_in(*hub, "other", "tea");
  connect(with_roles(std::make_shared<PeerRoles>(
              "ada", std::vector{Grant{"other", "editor", Access::write, 1, false, true}})),
          200ms);
  ASSERT_TRUE(device->summary().current_at);
  device->keyspace("other");
  EXPECT_FALSE(device->summary().current_at);
  start_device();
  device->keyspace("other");
  EXPECT_FALSE(device->summary().current_at);
  connect();
  EXPECT_TRUE(device->summary().current_at);
}

TEST_F(Screen, AnEmptyKeyspaceIsAProblemOnlyIfTheAppAsksForIt) {
  device->keyspace("foreign");
  connect();
  EXPECT_EQ(shown(), "safe current, delivery foreign:no_access");
  start_device();
  EXPECT_EQ(shown(), "safe stale");
  connect();
  EXPECT_EQ(shown(), "safe current");
  put_in(*device, "foreign", "tea");
  start_device();
  EXPECT_EQ(shown(), "unsafe stale, delivery foreign:no_access");
}

TEST_F(Screen, AHubThatLacksWhatItHadIsUnsafeAtOnceButMayCatchUp) {
  Replica other = another_hub();
  put(*hub, "tea");
  connect();
  line.reset();
  std::swap(*hub, other);
  dial();
  EXPECT_EQ(finish(catch_up_all()), "ok");
  EXPECT_EQ(shown(), "unsafe current");
  ASSERT_TRUE(Wire(clock, *hub, other).sync());
  EXPECT_EQ(finish(catch_up_all()), "ok");
  EXPECT_EQ(shown(), "safe current");
}

TEST_F(Screen, AShortSessionLearnsThatTheHubHasLostData) {
  put(*hub, "tea");
  connect();
  start_hub();
  dial();
  EXPECT_EQ(finish(catch_up_all()), "ok");
  start_device();
  EXPECT_EQ(shown(), "unsafe stale, delivery shop:hub_lost_data");
  dial();
  for (int step = 0; step < 60; ++step, run(50ms))
    ASSERT_EQ(device_says(), "unavailable 0 hub_lost_data") << step;
}

TEST_F(Screen, StaysSafeUnderSteadyWritesOfOthersAndReconnections) {
  connect(may(Access::write), 400ms);
  for (int step = 0; step < 300; ++step, run(50ms)) {
    put(*hub, "hub", step);
    if (step % 100 == 50) dial();
    ASSERT_TRUE(device->summary().safe) << step;
  }
}

TEST_F(Screen, DataThatTheHubsDenyOrHaveLostIsNotSafe) {
  put(*hub, "tea");
  connect();
  connect({{{"other", Access::write}}, ada});
  EXPECT_EQ(shown(), "unsafe stale, delivery shop:no_access");
  start_hub();
  connect();
  run(6s);
  EXPECT_EQ(shown(), "unsafe current, delivery shop:hub_lost_data");
  start_device();
  EXPECT_EQ(shown(), "unsafe stale, delivery shop:hub_lost_data");
}

}  // namespace
}  // namespace syncline

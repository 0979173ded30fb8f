// Peers that are neither equal nor advancing are reported, and no others.
#include <gmock/gmock.h>

#include <algorithm>
#include <set>

#include "store/agreed/voter_admin.h"
#include "store/health/peer_progress.h"
#include "sync/peer_gap.h"
#include "tests/sim/delivery/audit.h"

namespace syncline::sim {
namespace {

using namespace std::chrono_literals;

void set_price(Fleet& fleet, Fleet::Host host, std::int64_t price) {
  ASSERT_TRUE(fleet.replica(host).keyspace("shop").update([&](Update& tx) { tx.reg("price").set(price); }));
}

// One hub and one device, which are equal.
class Stalls : public ::testing::Test {
 protected:
  void SetUp() override {
    fleet.set_online(device, true);
    spread_price(10);
  }
  void spread_price(std::int64_t price) {
    set_price(fleet, hub, price);
    ASSERT_TRUE(becomes_equal());
  }
  bool becomes_equal() {
    return fleet.run_until(
        [&] { return is_equal_to_hubs(fleet, device, "shop") && audit(fleet, device, "shop").empty(); },
        60 * second);
  }
  void lose_a_change() {
    const SmallDisk backup = fleet.disk(hub);
    spread_price(12);
    fleet.restart(hub, backup);
  }
  bool both_report_loss() {
    return fleet.run_until(
        [&] { return delivery().obstacle == Obstacle::hub_lost_data && !fleet.stalls(hub).empty(); },
        20 * second);
  }
  Delivery delivery() { return fleet.replica(device).keyspace("shop").delivery(); }

  Fleet fleet{{}};
  const Fleet::Host hub = 0;
  const Fleet::Host device = fleet.add_device();
};

TEST_F(Stalls, ADeviceWithALostChangeIsReportedUntilItIsAdopted_R_AE_3) {
  lose_a_change();
  EXPECT_NE(audit(fleet, device, "shop"), "") << "no report has come yet";
  ASSERT_TRUE(both_report_loss());
  EXPECT_EQ(delivery().state, Delivery::State::unavailable);
  EXPECT_EQ(fleet.stalls(hub).front().code, syncline::Finding::Code::changes_lost);
  fleet.adopt(device, "shop");
  EXPECT_TRUE(becomes_equal());
}

TEST_F(Stalls, AReaderIsReportedEvenIfTheHubHasLostTheWholeKeyspace) {
  fleet.set_access(device, Access::read);
  fleet.restart(hub, SmallDisk());
  ASSERT_TRUE(both_report_loss());
  EXPECT_EQ(fleet.stalls(hub).front().cause, syncline::Finding::Cause(Obstacle::read_only));
  ASSERT_TRUE(fleet.replica(device).start_over("shop"));
  EXPECT_TRUE(becomes_equal());
}

TEST_F(Stalls, TheHubRemembersADeviceThatLeftWithALostChange) {
  lose_a_change();
  ASSERT_TRUE(both_report_loss());
  fleet.set_online(device, false);
  ASSERT_FALSE(fleet.run_until([&] { return fleet.stalls(hub).empty(); }, 300 * second));
  EXPECT_EQ(fleet.stalls(hub).front().what,
            R"(device-1 is offline, and has changes in "shop" that this hub has lost)");
}

TEST_F(Stalls, ADeviceThatStoresNothingIsReportedAlthoughTheHubKnowsNoCause) {
  fleet.disk(device).leave_room(0);
  Rng rng(1);
  ASSERT_TRUE(
      fleet.replica(hub).keyspace("shop").update([&](Update& tx) { tx.reg("logo").set(noise(rng, 2'000)); }));
  ASSERT_TRUE(fleet.run_until([&] { return !fleet.stalls(hub).empty(); }, 180 * second));
  EXPECT_EQ(fleet.stalls(hub).front().code, syncline::Finding::Code::peer_stalled);
}

// ---- an agreed keyspace whose only voter is restored ----

// Plays a story with one letter for each step. The hub decides (d), is backed up (b), is restored (r) or
// recovers the keyspace (R). The device goes offline or online (o), or restarts (s).
class AgreedStory {
 public:
  static constexpr const char* names = "agreed/names";

  AgreedStory() {
    EXPECT_TRUE(hub().found(names));
    device().keyspace(names);
    fleet_.set_online(device_, true);
    take('d');
    take('b');
  }

  // Returns the first false report, or an empty text.
  std::string play(std::string_view story) {
    for (const char step : story) {
      take(step);
      if (std::string lie = false_report(); !lie.empty()) return lie;
    }
    return fleet_.finding();
  }
  Replica& hub() { return fleet_.replica(0); }
  Replica& device() { return fleet_.replica(device_); }

 private:
  void take(char step) {
    if (step == 'd' && can_decide_) {
      const std::string key = "name/" + std::to_string(++decisions_);
      const auto decided = hub().keyspace(names).agree([&](Update& tx) { tx.reg(key).set(true); }, 2s);
      EXPECT_TRUE(decided) << to_string(decided.error());
    }
    if (step == 'b') backup_ = fleet_.disk(0);
    if (step == 'r') fleet_.restart(0, backup_);
    if (step == 'R') {
      EXPECT_TRUE(VoterAdmin(hub()).recover(names, names));
    }
    if (step == 'r' || step == 'R') can_decide_ = step == 'R';
    if (step == 'o') is_online_ = fleet_.set_online(device_, !is_online_);
    if (step == 's') fleet_.restart(device_);
    for (int seconds = 0; seconds < 10; ++seconds) {
      fleet_.run_for(second);
      VoterAdmin(device()).follow_recoveries();
      for (const std::string& key : keys_of(device())) seen_.insert(key);
    }
  }
  static std::set<std::string> keys_of(Replica& replica) {
    std::set<std::string> keys;
    EXPECT_TRUE(replica.keyspace(names).for_each_key(
        "", [&](std::string_view key, Type) { return keys.emplace(key).second; }));
    return keys;
  }
  std::string false_report() {
    for (Replica* const each : {&hub(), &device()})
      if (std::ranges::count(each->notices(), Notice::Kind::founded_twice, &Notice::kind) > 0)
        return "a notice says that the keyspace was founded twice";
    if (!is_online_) return {};
    const bool is_equal = is_equal_to_hubs(fleet_, device_, names);
    const Delivery delivery = device().keyspace(names).delivery();
    if (is_equal != (delivery.state == Delivery::State::synced)) return delivery_json(delivery);
    if (!is_equal) return delivery.obstacle == Obstacle::hub_lost_data ? "" : delivery_json(delivery);
    const bool has_lost = !std::ranges::includes(keys_of(hub()), seen_);
    if (device().set_aside().value().empty() != has_lost) return {};
    return has_lost ? "a decision has vanished" : "a device that lost nothing has set something aside";
  }

  Fleet fleet_{{}};
  const Fleet::Host device_ = fleet_.add_device();
  SmallDisk backup_;
  std::set<std::string> seen_;  // All keys that the device has ever had.
  int decisions_ = 0;
  bool can_decide_ = true;
  bool is_online_ = true;
};

TEST(AgreedStalls, NoShortStoryHasAFalseReport) {
  // The stories are these, with any steps left out but the restore.
  std::set<std::string> stories;
  for (const std::string_view longest : {"dorsoRd", "dborRdo", "odrRsod"}) {
    for (unsigned chosen = 0; chosen < 1U << longest.size(); ++chosen) {
      std::string story;
      for (std::size_t i = 0; i < longest.size(); ++i)
        if ((chosen >> i & 1U) != 0) story += longest[i];
      if (story.find('r') != std::string::npos) stories.insert(story);
    }
  }
  ASSERT_GT(stories.size(), 100U);
  for (const std::string& story : stories) ASSERT_EQ(AgreedStory().play(story), "") << story;
}

TEST(AgreedStalls, ADeviceWithALostDecisionIsNotSyncedAndADropKeepsIt) {
  AgreedStory story;
  ASSERT_EQ(story.play("dr"), "");
  EXPECT_THAT(delivery_json(story.device().keyspace(AgreedStory::names).delivery()),
              testing::HasSubstr("recover the keyspace"));
  ASSERT_EQ(story.play("os"), "");
  EXPECT_EQ(story.device().keyspace(AgreedStory::names).delivery().obstacle, Obstacle::hub_lost_data);
  ASSERT_TRUE(story.device().drop_keyspace(AgreedStory::names));
  EXPECT_EQ(story.device().set_aside().value().at(0).values, R"({"name/2":true})");
}

PeerGap lacking_dots(std::uint64_t of_first, std::uint64_t of_second) {
  return {"shop", PeerGap::Kind::behind, {{ActorId{{1}}, of_first}, {ActorId{{2}}, of_second}}};
}

TEST(GapTimer, StandsStillWhileThePeerIsSilentOrAlwaysALittleBehind) {
  GapTimer asleep, busy;
  for (std::uint64_t look = 1; look <= 100; ++look) {
    asleep.look(lacking_dots(1, 1), 1s, false);
    busy.look(lacking_dots(look, look), 1s, true);
  }
  EXPECT_EQ(asleep.length(), 0s);
  EXPECT_EQ(busy.length(), 0s);
  asleep.look(lacking_dots(1, 1), 1s, true);
  EXPECT_FALSE(asleep.is_overdue()) << "it has only just woken";
}

TEST(GapTimer, GivesALargeChangeTheTimeThatItTakesOnASlowLink) {
  GapTimer timer;
  int seconds = 0;
  for (; !timer.is_overdue(); ++seconds) timer.look(lacking_dots(1, 1), 1s, true, {.bytes = 1'000'000});
  EXPECT_EQ(seconds, 560);
}

TEST(GapTimer, ABusyWriterDoesNotHideOneThatIsStuck) {
  GapTimer timer;
  for (std::uint64_t look = 1; look <= 100; ++look) timer.look(lacking_dots(look, 7), 1s, true);
  EXPECT_EQ(timer.length(), 98s);
}

}  // namespace
}  // namespace syncline::sim

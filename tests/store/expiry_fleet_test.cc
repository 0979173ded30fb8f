// Expiry in a cluster with relays, where no hub has links to a majority.
#include <array>
#include <map>
#include <set>

#include "store/health/health_admin.h"
#include "store/health/roll_answers.h"
#include "store/open/peer_link.h"
#include "sync/session/health_exchange.h"
#include "tests/store/expiry_fixture.h"

namespace syncline {
namespace {

// The first three hubs are relays. Each other hub follows the relay whose number is its own modulo three.
class RelayedCluster {
 public:
  static constexpr std::size_t relays = 3;
  static constexpr std::size_t size = 13;
  using Side = std::set<std::size_t>;

  RelayedCluster() {
    Side all;
    for (std::size_t i = 0; i < size; ++i) {
      ExpiringHub& hub = hubs_.emplace_back(clock_, 10 * (i + 1), ReplicaOptions());
      hub.replica.declare_hub();
      must(HealthAdmin(hub.replica).declare_ephemeral());
      all.insert(i);
    }
    hubs_[0].put("session/1", 10min);
    link(all);
    run(1);
  }

  ExpiringHub& hub(std::size_t number) { return hubs_[number]; }
  // Leaves only these hubs linked. If `knows_list` is false, they have only met their peers.
  void link(const Side& side, bool knows_list = true, bool is_cut_off = false) {
    using enum LinkPace::Peer;
    wires_.clear();
    side_ = side;
    for (const std::size_t one : side) {
      Surroundings around{
          .is_cut_off = is_cut_off, .forget_after = 1s, .fleet_size = size, .is_follower = one >= relays};
      for (std::size_t other = 0; other < size; ++other) {
        const bool is_peer = side.contains(other) && (are_linked(one, other) || are_linked(other, one));
        if (other != one && (knows_list || is_peer)) around.met.push_back(hubs_[other].replica.member_id());
        if (side.contains(other) && are_linked(other, one))
          connect(other, one, one < relays ? fellow_relay : follower,
                  one < relays ? fellow_relay : active_relay);
      }
      HealthAdmin(hubs_[one].replica).begin_transport({}, std::move(around), false);
    }
    for (int hop = 0; hop < 3; ++hop)
      for (auto& [ends, wire] : wires_) EXPECT_TRUE(wire.sync());
  }
  void carry(std::size_t relay, std::size_t other) { EXPECT_TRUE(wires_.at({relay, other}).drain()); }
  void answer_calls(std::size_t relay) { HealthAdmin(hubs_[relay].replica).look(answers_[relay]); }
  void pass_time(std::chrono::seconds length) { clock_.advance(length); }
  // Returns how many keys the hubs erase. A roll call takes four rounds.
  std::uint64_t run(int rounds) {
    std::uint64_t erased = 0;
    for (int round = 0; round < rounds; ++round) {
      pass_time(2s);
      for (const std::size_t each : side_) erased += must(hubs_[each].expiry.sweep());
      for (auto& [ends, wire] : wires_) EXPECT_TRUE(wire.sync());
      for (std::size_t relay = 0; relay < relays; ++relay) answer_calls(relay);
    }
    return erased;
  }

 private:
  static bool are_linked(std::size_t relay, std::size_t other) {
    return relay < relays && relay < other && (other < relays || other % relays == relay);
  }
  void connect(std::size_t relay, std::size_t other, LinkPace::Peer other_is, LinkPace::Peer relay_is) {
    Wire& wire = wires_
                     .try_emplace({relay, other}, clock_, hubs_[relay].replica, hubs_[other].replica,
                                  SessionSetup{.relay = false, .tells_health = true})
                     .first->second;
    for (const Replica::Link* const end : {&wire.a(), &wire.b()})
      with_session(*end, &Session::announce_relays);
    EXPECT_TRUE(wire.drain());
    PeerLink::of(wire.a()).with_session([&](Session& end) { end.set_pace({other_is}); });
    PeerLink::of(wire.b()).with_session([&](Session& end) { end.set_pace({relay_is}); });
  }

  TestClock clock_;
  std::deque<ExpiringHub> hubs_;
  std::map<std::pair<std::size_t, std::size_t>, Wire> wires_;
  std::array<RollAnswers, relays> answers_;
  Side side_;
};

// Returns the first relays, and the first of their followers.
RelayedCluster::Side side_with(std::size_t relays, std::size_t followers) {
  RelayedCluster::Side side;
  for (std::size_t i = 0; i < RelayedCluster::size && side.size() < relays + followers; ++i)
    if (i % RelayedCluster::relays < relays) side.insert(i);
  return side;
}

TEST(ClockSearch, AmongRelaysASideErasesJustIfItHasMostInstancesAndAllItsClocksAgree) {
  std::size_t scenes = 0;
  for (std::size_t relays = 1; relays <= RelayedCluster::relays; ++relays) {
    for (std::size_t followers = 0; followers <= 3 * relays + 1; ++followers) {
      const RelayedCluster::Side side = side_with(relays, followers);
      for (const bool is_last_right : {false, true}) {
        SCOPED_TRACE(testing::Message()
                     << relays << " relays, " << followers << " followers, last is right " << is_last_right);
        RelayedCluster cluster;
        for (const std::size_t each : side) cluster.hub(each).wall = 100h;
        if (is_last_right) cluster.hub(*side.rbegin()).wall = 0s;
        cluster.link(side);
        EXPECT_EQ(cluster.run(8) > 0, !is_last_right && 2 * side.size() > RelayedCluster::size);
        ++scenes;
      }
    }
  }
  EXPECT_EQ(scenes, 48U);
}

TEST(ClockSearch, ARelayThatLacksTheListCountsByTheSizeOfItsCluster) {
  RelayedCluster cluster;
  const RelayedCluster::Side side = side_with(2, 2);
  for (const std::size_t each : side) cluster.hub(each).wall = 100h;
  cluster.link(side, false);
  EXPECT_EQ(cluster.run(8), 0U);
}

// A new relay hears of at most 256 missed hubs, so its side may seem to be the larger one.
TEST(ClockSearch, ARelayThatIsCutOffErasesNothingHoweverManyAnswer) {
  RelayedCluster cluster;
  const RelayedCluster::Side side = side_with(3, 7);
  for (const std::size_t each : side) cluster.hub(each).wall = 100h;
  cluster.link(side, true, true);
  EXPECT_EQ(cluster.run(8), 0U);
}

TEST(FleetDoubts, TheMissedHubsThatFitIntoAMessageStillOutnumberTheSendersSide) {
  TestClock clock;
  ExpiringHub source(clock, 10, ReplicaOptions());
  ExpiringHub newcomer(clock, 20, ReplicaOptions());
  source.replica.declare_hub();
  newcomer.replica.declare_hub();
  Surroundings around{.is_cut_off = true, .doubts = {.minority = 400}};
  around.doubts.hubs.assign(600, {MissedHub::Kind::ephemeral, "10.0.0.1:7946", "0123456789abcdef"});
  HealthAdmin(source.replica).begin_transport({}, around, false);
  Wire wire(clock, source.replica, newcomer.replica, SessionSetup{.relay = false, .tells_health = true});
  ASSERT_TRUE(wire.sync());

  HubDoubts heard;
  PeerLink::of(wire.b()).with_session([&](Session& end) { heard = end.health()->peer_doubts(); });
  EXPECT_EQ(heard.hubs.size(), 256U);
  EXPECT_EQ(heard.minority, 171U);
}

TEST(ClockSearch, ARelayFetchesTheRenewalThatAnotherRelayHasGotFromItsFollower) {
  RelayedCluster cluster;
  const RelayedCluster::Side side = side_with(2, 7);
  cluster.link(side);
  cluster.hub(4).wall = 9min;
  ASSERT_TRUE(cluster.hub(4).renew("session/1", 1h));
  for (const std::size_t each : side) cluster.hub(each).wall = 20min;
  const auto carry_to_followers = [&](std::size_t relay) {
    for (const std::size_t each : side)
      if (each >= RelayedCluster::relays && each % RelayedCluster::relays == relay)
        cluster.carry(relay, each);
  };

  for (int round = 0; round < 4; ++round) {
    cluster.pass_time(1s);
    EXPECT_EQ(must(cluster.hub(0).expiry.sweep()), 0U);
    carry_to_followers(0);
    cluster.carry(0, 1);  // The first answer of that relay lacks the renewal.
    if (round == 0) continue;
    cluster.answer_calls(1);
    carry_to_followers(1);
    cluster.answer_calls(1);
    cluster.carry(0, 1);
  }
  EXPECT_EQ(cluster.run(8), 0U);
  EXPECT_EQ(cluster.hub(0).shows("session/1"), "ada");
}

}  // namespace
}  // namespace syncline

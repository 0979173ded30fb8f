// Decisions about links. No test here opens a socket.
#include "net/peers/topology.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <utility>

#include "net/peers/tuning.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Surplus = Topology::Surplus;

NodeId node(std::uint8_t number) { return {number}; }

sockaddr_storage at(const std::string& address) { return *numeric(*parse_address(address)); }

// One node, whose id is 5 and whose address is 10.0.0.5:1, with the links that a test gives it.
class TopologyTest : public ::testing::Test {
 protected:
  const LinkPeer& dialled(const std::string& address, std::optional<NodeId> id = {}) {
    return link({.dialled = address, .remote = at(address), .node = id, .address = id ? address : ""});
  }
  const LinkPeer& accepted(const std::string& from, std::optional<NodeId> id = {},
                           const std::string& address = {}) {
    return link({.remote = at(from), .node = id, .address = address});
  }
  const LinkPeer& link(LinkPeer peer) {
    peer.link = all_.size();
    all_.push_back(std::move(peer));
    links_.add(all_.back());
    if (all_.back().node) links_.handle_greeting(all_.back());
    return all_.back();
  }
  void unlink(const LinkPeer& peer) { links_.remove(peer); }

  NodeOptions options_{.backoff_min = milliseconds(100),
                       .backoff_max = milliseconds(1'000),
                       .tuning = node_tuning({.seed = 1})};
  Topology topology_{node(5), "10.0.0.5:1", options_, 1};
  LinkPeers links_;
  const milliseconds now_{0};

 private:
  std::deque<LinkPeer> all_;
};

TEST_F(TopologyTest, DialsEachAddressWithoutALink) {
  for (const char* address : {"10.0.0.5:1", "10.0.0.6:1", "10.0.0.7:1", "10.0.0.8:1", "10.0.0.9:1"}) {
    topology_.join(address, now_);
  }
  dialled("10.0.0.6:1");
  accepted("10.0.0.7:999", node(7), "10.0.0.7:1");
  topology_.block({"10.0.0.8:1"}, now_);
  EXPECT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.0.0.9:1"));
  EXPECT_THAT(topology_.take_due(links_, now_).due, IsEmpty()) << "It is being dialled already.";
}

TEST_F(TopologyTest, ALostMachineWithASuccessorCountsOnlyUntilItIsForgotten) {
  const auto instance = [&](std::uint8_t id, milliseconds when) -> const LinkPeer& {
    const std::string address = "10.0.0." + std::to_string(id) + ":1";
    const LinkPeer& peer =
        link({.remote = at(address), .node = node(id), .address = address, .is_ephemeral = true});
    topology_.handle_greeted(peer, when);
    return peer;
  };
  const auto is_cut_off_at = [&](milliseconds when) {
    topology_.forget_absent(links_, when);
    return topology_.surroundings(links_).is_cut_off;
  };
  unlink(instance(6, now_));
  EXPECT_TRUE(is_cut_off_at(seconds(1)));
  instance(7, seconds(2));
  EXPECT_TRUE(is_cut_off_at(minutes(59))) << "a new hub on this side proves nothing";
  EXPECT_FALSE(is_cut_off_at(minutes(61)));
}

TEST_F(TopologyTest, AnInstanceHasEndedIfAnotherClusterHasItsAddress) {
  const auto instance = [&](std::uint8_t id, milliseconds when) -> const LinkPeer& {
    const std::string address = "10.0.0." + std::to_string(id) + ":1";
    const LinkPeer& peer =
        link({.remote = at(address), .node = node(id), .address = address, .is_ephemeral = true});
    topology_.handle_greeted(peer, when);
    return peer;
  };
  unlink(instance(6, now_));
  topology_.forget_absent(links_, seconds(1));
  const LinkPeer& stranger = dialled("10.0.0.6:1");
  unlink(stranger);
  topology_.handle_failure(stranger, {Errc::wrong_cluster, "other", LinkFault::wrong_cluster}, links_,
                           seconds(2));
  EXPECT_TRUE(topology_.surroundings(links_).is_cut_off);
  instance(7, seconds(3));
  topology_.forget_absent(links_, seconds(4));
  EXPECT_FALSE(topology_.surroundings(links_).is_cut_off);
}

TEST_F(TopologyTest, AnotherClusterBehindABalancerRefusesOnlyForAWhile) {
  topology_.join("10.9.9.9:1", now_);
  const auto answer = [&](std::optional<NodeId> id) -> const LinkPeer& {
    const LinkPeer& peer = dialled("10.9.9.9:1", id);
    unlink(peer);
    return peer;
  };
  topology_.handle_failure(answer({}), {Errc::wrong_cluster, "other", LinkFault::wrong_cluster}, links_,
                           now_);
  topology_.handle_greeted(answer(node(5)), milliseconds(500));
  EXPECT_TRUE(topology_.surroundings(links_).refusal);
  topology_.handle_greeted(answer(node(5)), seconds(2));
  EXPECT_FALSE(topology_.surroundings(links_).refusal);
}

TEST_F(TopologyTest, AnInheritedDoubtKeepsItsAge) {
  options_.ephemeral = true;
  const LinkPeer& source = dialled("10.0.0.6:1", node(6));
  topology_.handle_greeted(source, now_);
  topology_.inherit({1, {{MissedHub::Kind::ephemeral, "10.0.0.7:1", store_of(node(7)), minutes(50)}}}, now_);
  topology_.forget_absent(links_, minutes(9));
  EXPECT_THAT(topology_.surroundings(links_).doubts.hubs,
              ElementsAre(::testing::Field(&MissedHub::away, minutes(59))));
  topology_.forget_absent(links_, minutes(11));
  EXPECT_FALSE(topology_.surroundings(links_).is_cut_off);
}

TEST_F(TopologyTest, AHubThatLooksForDataResolvesItsNameAtEachTick) {
  options_.bootstrap_after = seconds(30);
  topology_.join("peers.test:1", now_);
  ASSERT_THAT(topology_.take_due(links_, now_).due, ElementsAre("peers.test:1"));
  topology_.handle_dial_failure("peers.test:1", {Errc::timeout, "no answer", LinkFault::unresolved}, now_);
  EXPECT_TRUE(topology_.surroundings(links_).lacks_names);
  topology_.handle_resolved("peers.test:1", {"10.0.0.5:1"}, links_, now_);
  topology_.book().note_self("peers.test:1");
  EXPECT_FALSE(topology_.surroundings(links_).lacks_names);
  EXPECT_THAT(topology_.take_due(links_, seconds(1)).due, ElementsAre("peers.test:1"));
}

TEST_F(TopologyTest, AHubsOwnRecordDoesNotShowThatItsFamilyWorks) {
  topology_.join("peers.test:1", now_);
  topology_.handle_resolved("peers.test:1", {"10.0.0.5:1", "10.0.0.6:1", "[fd00::6]:1"}, links_, now_);
  topology_.handle_greeted(dialled("[fd00::6]:1", node(6)), now_);
  EXPECT_THAT(topology_.surroundings(links_).unanswered, IsEmpty());
}

TEST_F(TopologyTest, AHubWithANewAddressCountsOnce) {
  topology_.book().restore({{.address = "10.0.0.6:1", .store = store_of(node(6))}}, now_);
  NodeId restarted = node(6);
  restarted.back() = 1;
  const LinkPeer& moved = dialled("10.0.0.7:1", restarted);
  topology_.handle_greeted(moved, now_);
  EXPECT_THAT(topology_.unlinked(links_), IsEmpty());
  unlink(moved);
  EXPECT_THAT(topology_.unlinked(links_), ElementsAre(::testing::Field(&PeerState::address, "10.0.0.7:1")));
  topology_.book().forget("10.0.0.7:1");
  EXPECT_THAT(topology_.unlinked(links_), IsEmpty());
}

TEST_F(TopologyTest, AHubIsMissedAlthoughThisOneHasItsAddress) {
  topology_.book().restore({{.address = "10.0.0.5:1", .store = store_of(node(6))}}, now_);
  topology_.book().find("10.0.0.5:1")->is_first_hand = true;
  topology_.join("10.0.0.5:1", now_);
  EXPECT_THAT(topology_.unlinked(links_),
              ElementsAre(::testing::Field(&PeerState::store, store_of(node(6)))));
  topology_.handle_greeted(dialled("10.0.0.7:1", node(6)), now_);
  EXPECT_THAT(topology_.unlinked(links_), IsEmpty());
}

TEST_F(TopologyTest, AHubIsMissedAlthoughAThirdOneHasItsAddress) {
  topology_.book().restore({{.address = "10.0.0.6:1", .store = store_of(node(6))},
                            {.address = "10.0.0.7:1", .store = store_of(node(7))}},
                           now_);
  NodeId restarted = node(7);
  restarted.back() = 1;
  topology_.handle_greeted(dialled("10.0.0.6:1", restarted), now_);
  EXPECT_THAT(topology_.unlinked(links_),
              ElementsAre(::testing::Field(&PeerState::store, store_of(node(6)))));
}

TEST_F(TopologyTest, WaitsAsLongAsAServerAsks) {
  topology_.join("10.0.0.6:1", now_);
  topology_.postpone("10.0.0.6:1", seconds(60), now_);
  EXPECT_THAT(topology_.take_due(links_, seconds(59)).due, IsEmpty());
  EXPECT_THAT(topology_.take_due(links_, seconds(75)).due, ElementsAre("10.0.0.6:1"));
}

TEST_F(TopologyTest, VisitsAHubThatIsApartRarelyAndDoesNotMissIt) {
  const LinkPeer& hub = dialled("10.0.0.6:1", node(6));
  topology_.handle_greeted(hub, now_);
  unlink(hub);
  topology_.part_from(hub, now_);
  EXPECT_THAT(topology_.take_due(links_, minutes(29)).due, IsEmpty());
  EXPECT_THAT(topology_.take_due(links_, minutes(60)).due, ElementsAre("10.0.0.6:1"));
  topology_.handle_dial_failure("10.0.0.6:1", {Errc::network, "refused"}, minutes(60));
  EXPECT_THAT(topology_.unlinked(links_), IsEmpty());
}

TEST_F(TopologyTest, KnowsHubsBeforeTheyAreLinked) {
  EXPECT_FALSE(topology_.knows_hubs());
  topology_.join("10.0.0.5:1", now_);
  EXPECT_FALSE(topology_.knows_hubs()) << "it is this node's own address";
  topology_.join("10.0.0.6:1", now_);
  EXPECT_TRUE(topology_.knows_hubs());
}

TEST_F(TopologyTest, DialsSoManyAddressesAtOnce) {
  tune(options_).dials_max = 2;
  for (const char* address : {"10.0.0.6:1", "10.0.0.7:1", "10.0.0.8:1"}) topology_.join(address, now_);
  EXPECT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.0.0.6:1", "10.0.0.7:1"));
  topology_.handle_dial_failure("10.0.0.6:1", {Errc::network, "refused"}, now_);
  const auto dials = topology_.take_due(links_, now_);
  EXPECT_THAT(dials.due, ElementsAre("10.0.0.8:1"));
  ASSERT_TRUE(dials.next);
  EXPECT_GE(*dials.next, now_ + options_.backoff_min / 2);
  EXPECT_LE(*dials.next, now_ + options_.backoff_min);
}

// A node that we are dialling may dial us meanwhile, and leave again.
TEST_F(TopologyTest, TheEndOfAnotherLinkDoesNotEndADial) {
  topology_.learn({"10.0.0.6:1"}, now_);
  ASSERT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.0.0.6:1"));
  const LinkPeer peer{.node = node(6), .address = "10.0.0.6:1"};
  for (std::size_t i = 0; i <= tuning_of(options_).failures_max; ++i) {
    topology_.handle_failure(peer, {Errc::closed, "closed by the peer"}, links_, now_);
    topology_.learn({"10.0.0.6:1"}, now_);
    ASSERT_THAT(topology_.take_due(links_, now_ + minutes(1)).due, IsEmpty()) << i;
  }
}

TEST_F(TopologyTest, ANodeWithALinkIsNotDialledAtItsOtherAddresses) {
  topology_.join("shop.example:1", now_);
  const LinkPeer& first = link({.dialled = "shop.example:1", .node = node(6), .address = "10.0.0.6:1"});
  EXPECT_EQ(topology_.handle_greeted(first, now_), std::nullopt);
  unlink(first);
  const LinkPeer& second = accepted("10.0.0.6:999", node(6));
  EXPECT_THAT(topology_.take_due(links_, now_).due, IsEmpty());
  unlink(second);
  EXPECT_THAT(topology_.take_due(links_, now_).due, ElementsAre("shop.example:1", "10.0.0.6:1"));
}

TEST_F(TopologyTest, OneHostGetsHalfOfTheHandshakes_R_SEC_7) {
  options_.handshakes_max = 4;
  accepted("10.0.0.6:1001");
  EXPECT_TRUE(topology_.has_room_for(at("10.0.0.6:1002"), links_, 0));
  accepted("10.0.0.6:1002");
  EXPECT_FALSE(topology_.has_room_for(at("10.0.0.6:1003"), links_, 0));
  EXPECT_TRUE(topology_.has_room_for(at("10.0.0.7:1001"), links_, 0));
  EXPECT_FALSE(topology_.has_room_for(at("10.0.0.7:1001"), links_, 2)) << "Two sockets still close.";
  accepted("10.0.0.7:1001", node(7));
  dialled("10.0.0.8:1");
  EXPECT_TRUE(topology_.has_room_for(at("10.0.0.7:1002"), links_, 0)) << "Neither is a stranger.";
}

TEST_F(TopologyTest, TheHighestLimitOfHandshakesLeavesRoom) {
  options_.handshakes_max = SIZE_MAX;
  EXPECT_TRUE(topology_.has_room_for(at("10.0.0.6:1001"), links_, 0));
}

TEST_F(TopologyTest, ADeviceConnectsToTwoHubs) {
  options_.attach = {"10.0.0.6:1", "10.0.0.7:1", "10.0.0.8:1", "10.0.0.9:1"};
  topology_.attach(options_.attach, now_);
  const milliseconds later = now_ + options_.backoff_min;
  const auto first = topology_.take_due(links_, later).due;
  ASSERT_EQ(first.size(), 2U);
  EXPECT_THAT(topology_.take_due(links_, later).due, IsEmpty());
  topology_.handle_dialled(first[0]);
  dialled(first[0], node(6));
  topology_.handle_dial_failure(first[1], {Errc::network, "refused"}, later);
  const auto second = topology_.take_due(links_, later).due;
  ASSERT_EQ(second.size(), 1U);
  topology_.handle_dialled(second[0]);
  dialled(second[0], node(7));
  topology_.learn({"10.0.0.10:1"}, later);
  EXPECT_THAT(topology_.take_due(links_, later + minutes(1)).due, IsEmpty());
}

TEST_F(TopologyTest, DevicesChooseDifferentHubs) {
  std::map<std::string, int> chosen;
  for (tune(options_).seed = 1; tuning_of(options_).seed <= 40; ++tune(options_).seed) {
    options_.attach = {"10.0.0.6:1", "10.0.0.7:1", "10.0.0.8:1", "10.0.0.9:1"};
    Topology device(node(5), {}, options_);
    device.attach(options_.attach, now_);
    for (const std::string& hub : device.take_due({}, now_ + options_.backoff_min).due) ++chosen[hub];
  }
  ASSERT_EQ(chosen.size(), 4U);
  for (const auto& [hub, devices] : chosen) EXPECT_GE(devices, 10) << hub;
}

TEST_F(TopologyTest, DevicesAndHubsHaveTheirOwnLimits_R_RES_1) {
  options_.peers_max = 1;
  const LinkPeer& hub = accepted("10.0.0.6:999", node(6), "10.0.0.6:1");
  const LinkPeer device{.node = node(7), .role = PeerState::Role::device};
  link(device), link(device);
  EXPECT_FALSE(topology_.is_overfull(hub, links_));
  EXPECT_FALSE(topology_.is_overfull(device, links_));
  link(device);
  EXPECT_FALSE(topology_.is_overfull(hub, links_));
  EXPECT_EQ(links_.devices(), 3U);
}

TEST_F(TopologyTest, ALinkThatEndedLeavesItsPlaceToOthers_R_RES_1) {
  options_.handshakes_max = 1;
  const LinkPeer& stranger = accepted("10.0.0.6:1001");
  EXPECT_FALSE(topology_.has_room_for(at("10.0.0.7:1001"), links_, 0));
  unlink(stranger);
  EXPECT_TRUE(topology_.has_room_for(at("10.0.0.7:1001"), links_, 0));
  const LinkPeer device{.node = node(7), .role = PeerState::Role::device};
  const LinkPeer& first = link(device);
  link(device);
  EXPECT_EQ(links_.devices(), 2U);
  unlink(first);
  EXPECT_EQ(links_.devices(), 1U);
}

TEST_F(TopologyTest, DoesNotWantALinkWithItself) {
  topology_.join("localhost:1", now_);
  const LinkPeer& self = link({.dialled = "localhost:1",
                               .remote = at("127.0.0.1:1"),
                               .node = node(5),
                               .address = "10.0.0.5:1",
                               .is_local = true});
  EXPECT_EQ(topology_.handle_greeted(self, now_), "that is this node itself");
  unlink(self);
  EXPECT_THAT(topology_.take_due(links_, now_ + minutes(1)).due, IsEmpty());
}

TEST_F(TopologyTest, DialsAnAddressAgainThatHasLedBackByADetour) {
  topology_.join("10.9.9.9:1", now_);
  const LinkPeer& self = dialled("10.9.9.9:1", node(5));
  EXPECT_EQ(topology_.handle_greeted(self, now_), "that is this node itself");
  unlink(self);
  EXPECT_THAT(topology_.surroundings(links_).unanswered, ElementsAre("10.9.9.9:1"));
  EXPECT_THAT(topology_.take_due(links_, now_).due, IsEmpty());
  EXPECT_THAT(topology_.take_due(links_, now_ + seconds(1)).due, ElementsAre("10.9.9.9:1"));
}

TEST_F(TopologyTest, DialsSeedsAndTheLastPeersFirstAndKeepsRoomForNewAddresses) {
  for (std::uint8_t i = 100; i < 200; ++i)
    topology_.book().restore({{.address = "10.0.0." + std::to_string(i) + ":1", .store = store_of(node(i))}},
                             now_);
  topology_.join("10.9.9.9:1", now_);
  const std::vector<std::string> due = topology_.take_due(links_, now_).due;
  ASSERT_EQ(due.size(), 25U);
  EXPECT_EQ(due[0], "10.9.9.9:1");
  EXPECT_EQ(due[1], "10.0.0.199:1");
  topology_.learn({"10.8.8.8:1"}, now_);
  EXPECT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.8.8.8:1"));
}

TEST_F(TopologyTest, BothNodesKeepTheSameOfTwoLinks) {
  const Topology other(node(6), "10.0.0.6:1", options_);
  // Node 5 dialled one link, and node 6 the other. Each node sees one as outbound.
  const LinkPeer& here_by_5 = dialled("10.0.0.6:1", node(6));
  const LinkPeer& here_by_6 = accepted("10.0.0.6:999", node(6), "10.0.0.6:1");
  const LinkPeer& there_by_5 = accepted("10.0.0.5:999", node(5), "10.0.0.5:1");
  const LinkPeer& there_by_6 = dialled("10.0.0.5:1", node(5));
  EXPECT_EQ(topology_.surplus(here_by_5, here_by_6), Surplus::newer);
  EXPECT_EQ(topology_.surplus(here_by_6, here_by_5), Surplus::older);
  EXPECT_EQ(other.surplus(there_by_5, there_by_6), Surplus::newer);
  EXPECT_EQ(other.surplus(there_by_6, there_by_5), Surplus::older);
}

TEST_F(TopologyTest, TheNodeThatDialledTwiceDropsTheNewerLink) {
  EXPECT_EQ(topology_.surplus(dialled("10.0.0.6:1", node(6)), dialled("10.0.0.7:1", node(6))),
            Surplus::newer);
  EXPECT_EQ(topology_.surplus(accepted("10.0.0.6:8", node(6)), accepted("10.0.0.6:9", node(6))),
            Surplus::none);
  EXPECT_EQ(topology_.surplus(dialled("10.0.0.6:1", node(6)), dialled("10.0.0.7:1", node(7))), Surplus::none);
  EXPECT_EQ(topology_.surplus(dialled("10.0.0.6:1"), dialled("10.0.0.7:1", node(7))), Surplus::none);
}

TEST_F(TopologyTest, APeerGetsTheAddressesOfTheOthers) {
  const LinkPeer& peer = link({.node = node(6), .address = "10.0.0.6:1", .admitted = true});
  link({.node = node(7), .address = "10.0.0.7:1", .admitted = true});
  link({.node = node(8), .address = "10.0.0.8:1"});                    // It isn't admitted yet.
  link({.dialled = "10.0.0.9:1", .node = node(9), .admitted = true});  // It can't be dialled by others.
  EXPECT_THAT(topology_.addresses_for(peer, links_), ElementsAre("10.0.0.7:1"));
}

TEST_F(TopologyTest, LearnsNoMoreAddressesThanThereMayBePeers) {
  options_.peers_max = 3;
  topology_.learn({"nonsense", "10.0.0.6:0", "10.0.0.7:1", "10.0.0.8:1"}, now_);
  EXPECT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.0.0.7:1"));
}

TEST_F(TopologyTest, OnlyALongLinkEndsTheDoublingOfPauses) {
  topology_.join("10.0.0.6:1", now_);
  milliseconds end = now_;
  const auto pause_after = [&](milliseconds length) {
    LinkPeer peer{.dialled = "10.0.0.6:1", .node = node(6), .greeted = end};
    end += length;
    topology_.handle_failure(peer, {Errc::closed, "closed by the peer"}, {}, end);
    return *topology_.take_due({}, end).next - end;
  };
  for (int i = 0; i < 5; ++i) pause_after(milliseconds(1));
  EXPECT_GE(pause_after(options_.backoff_max - milliseconds(1)), options_.backoff_max / 2);
  EXPECT_LE(pause_after(options_.backoff_max), options_.backoff_min);
}

TEST_F(TopologyTest, ShowsAddressesWithoutALink) {
  for (const char* address : {"10.0.0.6:1", "10.0.0.7:1", "10.0.0.8:1", "10.0.0.9:1"}) {
    topology_.join(address, now_);
  }
  dialled("10.0.0.6:1");
  topology_.block({"10.0.0.7:1"}, now_);
  ASSERT_THAT(topology_.take_due(links_, now_).due, ElementsAre("10.0.0.8:1", "10.0.0.9:1"));
  topology_.handle_dial_failure("10.0.0.9:1", {Errc::network, "refused"}, now_);
  const auto shown = topology_.unlinked(links_);
  ASSERT_EQ(shown.size(), 3U);
  EXPECT_EQ(shown[0].state, PeerState::State::blocked);
  EXPECT_EQ(shown[1].state, PeerState::State::dialling);
  EXPECT_EQ(shown[2].state, PeerState::State::waiting);
  EXPECT_EQ(shown[2].last_error, "network: refused");
}

// Uses the limits of NodeOptions. Each attempt takes as long as it may, which is the worst case.
TEST(Topology, EachOf256NodesThatAreAwayIsDialledOnceAMinute) {
  const NodeOptions options{.tuning = node_tuning({.seed = 1})};
  Topology topology(node(5), "", options);
  for (std::size_t i = 0; i < options.peers_max; ++i) {
    topology.join("10.0.0.1:" + std::to_string(1'000 + i), milliseconds(0));
  }
  std::map<std::string, milliseconds> begun;  // The last attempt for each address.
  std::vector<std::pair<milliseconds, std::string>> running;
  milliseconds longest{0};
  for (milliseconds now{0}; now < minutes(60); now += milliseconds(100)) {
    std::erase_if(running, [&](const auto& one) {
      if (one.first > now) return false;
      topology.handle_dial_failure(one.second, {Errc::timeout, "no connection"}, now);
      return true;
    });
    for (const std::string& address : topology.take_due({}, now).due) {
      running.emplace_back(now + options.handshake_timeout, address);
      longest = std::max(longest, now - std::exchange(begun[address], now));
    }
    ASSERT_LE(running.size(), tuning_of(options).dials_max);
  }
  ASSERT_EQ(begun.size(), options.peers_max);
  for (const auto& [address, last] : begun) EXPECT_GT(last, minutes(59)) << address;
  EXPECT_LE(longest, seconds(60));
}

TEST_F(TopologyTest, AHostMayFailTenHandshakesASecond_R_SEC_7) {
  const auto failures_of = [&](const LinkPeer& peer, milliseconds now) {
    int count = 0;
    for (; count < 1'000 && !topology_.must_wait(peer.remote, now); ++count)
      topology_.handle_failure(peer, {Errc::closed, "closed by the peer"}, links_, now);
    return count;
  };
  EXPECT_EQ(failures_of({.remote = at("10.0.0.6:1")}, now_), 10);
  EXPECT_EQ(failures_of({.remote = at("10.0.0.7:1")}, now_), 10);
  EXPECT_EQ(failures_of({.remote = at("10.0.0.6:2")}, milliseconds(500)), 5);
  EXPECT_EQ(failures_of({.remote = at("10.0.0.8:1"), .node = node(8)}, seconds(1)), 1'000)
      << "it has greeted";
  EXPECT_EQ(failures_of({.remote = at("127.0.0.1:1")}, seconds(9)), 300) << "it may be a proxy";
}

TEST(FailedHandshakes, OfManyHostsAreLimitedTogetherAndForgotten_R_SEC_7) {
  FailedHandshakes failed;
  for (int host = 0; host < 1'000; ++host)
    if (failed.allow(std::to_string(host), seconds(0))) failed.add(std::to_string(host), seconds(0));
  EXPECT_EQ(failed.hosts(), 300U);
  failed.add("late", seconds(1));
  EXPECT_EQ(failed.hosts(), 1U);
}

TEST(HubChoice, SwapsForAReserveHubThatStoodInButNotBackAtOnce) {
  HubChoice choice(seconds(1), seconds(10));
  const Arrivals tick{.any = true}, pass{.any = true, .stood_in = true};
  EXPECT_FALSE(choice.handle_tick(tick, tick, seconds(1)));
  EXPECT_TRUE(choice.handle_tick(tick, pass, seconds(2)));
  EXPECT_FALSE(choice.handle_tick(tick, pass, seconds(31)));
  EXPECT_TRUE(choice.handle_tick(tick, pass, seconds(32)));
}

TEST(HubChoice, SwapsIfOnlyTheActiveHubIsSilent) {
  HubChoice choice(seconds(1), seconds(9));
  const Arrivals tick{.any = true};
  for (int now = 0; now < 5; ++now) EXPECT_FALSE(choice.handle_tick({}, {}, seconds(now)));
  for (int now = 5; now < 10; ++now) EXPECT_FALSE(choice.handle_tick(tick, tick, seconds(now)));
  for (int now = 10; now < 14; ++now) EXPECT_EQ(choice.handle_tick({}, tick, seconds(now)), now == 12);
}

TEST(HubChoice, ReplacesHubsAtGrowingIntervalsUpToAnHour) {
  HubChoice choice(seconds(1), seconds(10));
  std::vector<int> times;
  for (int now = 0; now < 13'000; ++now)
    if (choice.is_review_due(seconds(now)) && choice.handle_review(true, seconds(now))) times.push_back(now);
  EXPECT_THAT(times, ElementsAre(5, 15, 35, 75, 155, 315, 635, 1'275, 2'555, 5'115, 8'715, 12'315));
  EXPECT_FALSE(choice.handle_review(false, seconds(16'000)));
  EXPECT_TRUE(choice.is_review_due(seconds(16'005)));
}

}  // namespace
}  // namespace syncline

// Presence between replicas: its ways, its order among changes, its end, and who may see it.
#include "store/open/peer_link.h"
#include "tests/store/linked_replicas.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Returns "name=value" for each other replica.
std::vector<std::string> seen_by(Replica& replica, std::string_view keyspace = "board") {
  std::vector<std::string> seen;
  for (const PeerPresence& other : replica.keyspace(keyspace).others_present())
    seen.push_back(other.name + "=" + other.value);
  return seen;
}

void show(Replica& replica, std::string_view value) { must(replica.keyspace("board").set_presence(value)); }

void type_letter(Replica& replica) {
  must(replica.keyspace("board").update([](Update& tx) { tx.counter("letters").add(1); }));
}

class PresenceTest : public LinkedReplicas {
 protected:
  Replica& with_board(ReplicaOptions options = {}) {
    Replica& replica = add(std::move(options));
    replica.keyspace("board");
    return replica;
  }
  // Attaches a device that has proved its name. Returns the end at the device.
  End& log_in(Replica& device, Replica& to, const std::string& name, Access access = Access::write) {
    const ActorPrefix prefix{{static_cast<std::uint8_t>(name.front())}};
    must(device.write_as(prefix));
    End& end = connect(device, to, {.relay = false, .attached = true}, {.relay = false});
    with_session(*end.other->link, &Session::limit_peer,
                 AccessRules({{"board", access}, {"other", Access::read}}, prefix));
    end.other->link->name_peer(name);
    carry();
    with_session(*end.link, &Session::choose_feed, Feed::Kind::all);
    return end;
  }
  End& connect_hubs(Replica& a, Replica& b) { return connect(a, b, {.relay = false}, {.relay = false}); }

  Replica& hub = with_board();
  Replica& ada = with_board();
  Replica& bob = with_board();
};

TEST_F(PresenceTest, ReachesOthersUnderTheProvenName) {
  log_in(ada, hub, "ada");
  log_in(bob, hub, "bob");
  std::vector<std::vector<std::string>> heard;
  const auto watch = bob.keyspace("board").watch_presence([&] { heard.push_back(seen_by(bob)); });
  show(ada, "line 7");
  show(bob, "line 9");
  run(60s);
  EXPECT_THAT(seen_by(hub), ElementsAre("ada=line 7", "bob=line 9"));
  EXPECT_THAT(seen_by(ada), ElementsAre("bob=line 9"));
  EXPECT_TRUE(hub.keyspace("board").version().empty()) << "nothing is stored";

  ada.keyspace("board").clear_presence();
  carry();
  run(50ms);
  EXPECT_THAT(heard, ElementsAre(ElementsAre("ada=line 7"), IsEmpty())) << "renewals call no watcher";
}

TEST_F(PresenceTest, EndsWithTheLinkAndReturnsWithTheNextOne) {
  show(ada, "a");
  show(bob, "b");
  End& link = log_in(ada, hub, "ada");
  log_in(bob, hub, "bob");
  run(100ms);
  ASSERT_THAT(seen_by(ada), ElementsAre("bob=b"));
  cut(link);
  EXPECT_THAT(seen_by(ada), IsEmpty());
  carry();
  EXPECT_THAT(seen_by(bob), IsEmpty());
  log_in(ada, hub, "ada");
  run(100ms);
  EXPECT_THAT(seen_by(ada), ElementsAre("bob=b"));
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=a"));
}

TEST_F(PresenceTest, EndsThirtySecondsAfterTheLastSign) {
  End& link = log_in(ada, hub, "ada");
  log_in(bob, hub, "bob");
  show(ada, "a");
  carry();
  link.edit = [](Message& message) { message = Beacon{}; };  // No renewal arrives.
  run(29'999ms);
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=a"));
  run(1ms);
  EXPECT_THAT(seen_by(hub), IsEmpty());
  EXPECT_THAT(seen_by(bob), IsEmpty());
}

TEST_F(PresenceTest, LeavesAtMostTwentyTimesASecondAndTheNewestArrives) {
  const End& link = log_in(ada, hub, "ada");
  log_in(bob, hub, "bob");
  for (int i = 0; i < 200; ++i) {
    show(ada, std::to_string(i));
    run(i < 199 ? 5ms : 0ms);
  }
  EXPECT_EQ(link.beacons.size(), 20U);
  run(5ms);
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=199"));
}

TEST_F(PresenceTest, AHubSlowsDownASenderThatIsTooFast) {
  const End& fast = log_in(ada, hub, "ada");
  const End& reader = log_in(bob, hub, "bob");
  for (std::uint64_t number = 1; number <= 200; ++number) {
    const Beacon beacon{.number = number, .value = std::to_string(number)};
    must(fast.other->link->receive(Encoder().encode(beacon).front()));
    run(5ms);
  }
  EXPECT_EQ(reader.other->beacons.size(), 21U);
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=200"));
}

// The hub shows a device no change that it alone has, until its patience ends.
TEST_F(PresenceTest, NeverOvertakesTheChangesBeforeIt) {
  log_in(ada, hub, "ada");
  End& link = connect(bob, hub, {.attached = true}, {.has_hubs = true});
  with_session(*link.other->link, &Session::limit_peer, AccessRules({{"board", Access::read}}, {}));
  run(100ms);
  type_letter(ada);
  show(ada, "after the letter");
  run(500ms);
  ASSERT_EQ(link.other->beacons.size(), 1U);
  EXPECT_TRUE(bob.keyspace("board").version().empty());
  EXPECT_THAT(seen_by(bob), IsEmpty());
  run(1s);
  EXPECT_EQ(bob.keyspace("board").version(), ada.keyspace("board").version());
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=after the letter"));
}

TEST_F(PresenceTest, AlsoFollowsTheChangesOfOthers) {
  connect(ada, bob);
  connect(ada, hub, {.relay = false});  // Only a pass brings Bob's changes to the hub.
  run(100ms);
  type_letter(bob);
  carry();
  show(ada, "in Bob's text");
  carry();
  EXPECT_THAT(seen_by(bob), ElementsAre("=in Bob's text"));
  EXPECT_THAT(seen_by(hub), IsEmpty());
  run(3s);
  EXPECT_THAT(seen_by(hub), ElementsAre("=in Bob's text"));
}

TEST_F(PresenceTest, WaitsUntilTheOwnChangesAreOnDisk) {
  Replica& slow = with_board({.store = std::make_shared<MapStore>(), .commit_window = 1h});
  must(slow.keyspace("board").flush());
  const End& link = connect(slow, hub);
  run(100ms);
  type_letter(slow);
  show(slow, "s");
  run(100ms);
  EXPECT_THAT(link.beacons, IsEmpty());
  must(slow.keyspace("board").flush());
  carry();
  EXPECT_THAT(seen_by(hub), ElementsAre("=s"));
}

TEST_F(PresenceTest, CrossesEachLinkBetweenHubsOnce) {
  Replica& second = with_board();
  Replica& third = with_board();
  const End& to_second = connect_hubs(hub, second);
  connect_hubs(hub, third);
  const End& aside = connect_hubs(second, third);
  End& link = log_in(ada, hub, "ada");
  log_in(bob, third, "bob");
  show(ada, "a");
  run(1s);
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=a"));
  EXPECT_EQ(to_second.beacons.size(), 1U);
  EXPECT_THAT(to_second.other->beacons, IsEmpty());
  EXPECT_THAT(aside.beacons, IsEmpty());
  cut(link);
  carry();
  EXPECT_THAT(seen_by(bob), IsEmpty());
}

TEST_F(PresenceTest, FollowsADeviceToItsOtherHub) {
  Replica& reserve = with_board();
  connect_hubs(hub, reserve);
  End& first = log_in(ada, hub, "ada");
  End& second = log_in(ada, reserve, "ada");
  with_session(*second.link, &Session::choose_feed, Feed::Kind::none);
  log_in(bob, hub, "bob");
  show(ada, "a");
  show(bob, "b");
  run(1s);
  EXPECT_THAT(second.beacons, IsEmpty());
  with_session(*first.link, &Session::choose_feed, Feed::Kind::none);
  with_session(*second.link, &Session::choose_feed, Feed::Kind::all);
  run(200ms);
  cut(first);
  carry();
  EXPECT_THAT(seen_by(ada), ElementsAre("bob=b"));
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=a"));
}

TEST_F(PresenceTest, DiesOutInARingOfRelays) {
  Replica& guest = with_board();
  connect(hub, ada), connect(ada, bob), connect(bob, hub);
  End& link = connect(guest, hub);
  show(guest, "g");
  run(1s);
  ASSERT_THAT(seen_by(bob), ElementsAre("=g"));
  cut(link);
  run(1s);
  for (Replica* replica : {&hub, &ada, &bob}) EXPECT_THAT(seen_by(*replica), IsEmpty());
}

TEST_F(PresenceTest, EndsWithTheKeyspace) {
  connect(ada, hub), connect(bob, hub);
  show(ada, "a");
  show(bob, "b");
  run(100ms);
  int calls = 0;
  Keyspace board = ada.keyspace("board");
  const auto watch = board.watch_presence([&] { ++calls; });
  must(ada.drop_keyspace("board"));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(code_of(board.set_presence("a")), "closed");
  run(20s);
  EXPECT_THAT(seen_by(bob), IsEmpty());
  ada.keyspace("board");
  run(100ms);
  EXPECT_THAT(seen_by(ada), ElementsAre("=b"));
}

TEST_F(PresenceTest, RefusesLargeValuesAndSystemKeyspaces) {
  connect(ada, hub);
  const std::string largest(Keyspace::presence_bytes_max, 'x');
  show(ada, largest);
  EXPECT_EQ(code_of(ada.keyspace("board").set_presence(largest + "x")), "too_large");
  EXPECT_EQ(code_of(ada.keyspace(members_keyspace).set_presence("a")), "invalid_argument");
  run(100ms);
  EXPECT_THAT(seen_by(hub), ElementsAre("=" + largest));
}

using PresenceRights = PresenceTest;

TEST_F(PresenceRights, OnlyReadersSeeAndShow) {
  Replica& eve = with_board();
  hub.keyspace("other"), eve.keyspace("other");
  log_in(ada, hub, "ada");
  log_in(bob, hub, "bob", Access::read);
  const End& shut = log_in(eve, hub, "eve", Access::none);
  show(ada, "a"), show(bob, "b"), show(eve, "e");
  run(15s);
  EXPECT_THAT(seen_by(ada), ElementsAre("bob=b"));
  EXPECT_THAT(seen_by(bob), ElementsAre("ada=a"));
  EXPECT_TRUE(with_session(*shut.link, &Session::established));
  EXPECT_THAT(shut.other->beacons, IsEmpty());
}

TEST_F(PresenceRights, ADeviceCannotReplaceOrWithdrawAnother) {
  const End& honest = log_in(ada, hub, "ada");
  End& forging = log_in(bob, hub, "bob");
  show(ada, "a");
  carry();
  forging.edit = [sender = honest.beacons.at(0).sender](Message& message) {
    auto& beacon = std::get<Beacon>(message);
    beacon.sender = sender;
    beacon.name = "ada";
    beacon.hops = 1;
    beacon.number *= 100;
  };
  show(bob, "forged");
  run(100ms);
  EXPECT_THAT(seen_by(hub), ElementsAre("ada=a", "bob=forged"));
  bob.keyspace("board").clear_presence();
  run(100ms);
  EXPECT_THAT(seen_by(hub), ElementsAre("ada=a"));
}

TEST_F(PresenceRights, ADeviceCannotFillAKeyspace) {
  const End& link = log_in(bob, hub, "bob");
  for (std::uint8_t id = 0; id < 100; ++id)
    must(link.other->link->receive(Encoder().encode(Beacon{.sender = {{id}}, .number = 1}).front()));
  log_in(ada, hub, "ada");
  show(ada, "a");
  carry();
  EXPECT_EQ(seen_by(hub).size(), 65U);
  EXPECT_EQ(seen_by(hub).front(), "ada=a");
}

TEST_F(PresenceRights, SystemKeyspacesCarryNothing) {
  must(hub.add_member(hub.member_id()));
  const End& link = log_in(bob, hub, "bob");
  run(1s);
  for (const std::uint32_t keyspace : {0U, 1U})  // The board, and the list of members.
    must(link.other->link->receive(Encoder().encode(Beacon{.keyspace = keyspace, .number = 1}).front()));
  EXPECT_THAT(seen_by(hub), ElementsAre("bob="));
  EXPECT_THAT(seen_by(hub, members_keyspace), IsEmpty());
}

}  // namespace
}  // namespace syncline

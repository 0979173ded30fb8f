// Each device costs its hub, its radio and its disk only what its own data needs.
#include "tests/store/fleet.h"

#include <array>
#include <random>

#include "store/open/peer_link.h"
#include "tests/support/folder.h"

namespace syncline::fleet_test {

void set(Replica& replica, const std::string& keyspace, const std::string& key, const Value& value = 1) {
  must(replica.keyspace(keyspace).update([&](Update& tx) { tx.reg(key).set(value); }));
}

bool is_equal(Replica& one, Replica& other, const std::string& keyspace) {
  return one.keyspace(keyspace).digests() == other.keyspace(keyspace).digests();
}

class TwoTeams : public testing::Test {
 protected:
  TwoTeams() {
    fleet.run(5s);
    for (Fleet::Line* const each : {&ada_line, &bob_line, &zed_line}) each->take_bytes();
    zed_line.hub.wakes = 0;
  }

  Fleet fleet;
  Replica& ada = fleet.add("red/1");
  Replica& bob = fleet.add("red/1", {.hold = {"red/"}});
  Replica& zed = fleet.add("blue/1");
  Fleet::Line& ada_line = fleet.connect(ada, "red/*");
  Fleet::Line& bob_line = fleet.connect(bob, "red/*");
  Fleet::Line& zed_line = fleet.connect(zed, "blue/*");
};

TEST_F(TwoTeams, WorkOfOneTeamWakesNoLinkOfTheOther) {
  set(ada, "red/1", "k");
  set(fleet.hub(), "red/1", "h");
  set(fleet.hub(), "red/2", "k");
  must(ada.keyspace("red/1").set_presence("here"));
  fleet.connect(fleet.add("red/3"), "red/*");
  fleet.carry();
  EXPECT_TRUE(is_equal(ada, bob, "red/1"));
  EXPECT_TRUE(is_equal(fleet.hub(), bob, "red/2"));
  EXPECT_EQ(bob.keyspace("red/1").others_present().size(), 1U);
  fleet.run(10s);
  EXPECT_EQ(zed_line.hub.wakes, 0U);
  EXPECT_EQ(zed_line.take_bytes(), 0U);
}

TEST_F(TwoTeams, AnIdleLinkSpeaksOnceInItsInterval) {
  fleet.run(500s);
  EXPECT_TRUE(ada_line.is_quiet());
  EXPECT_TRUE(ada_line.in_sync());
  const std::size_t bytes = ada_line.take_bytes();
  EXPECT_GT(bytes, 500U);
  EXPECT_LT(bytes, 900U);
}

TEST_F(TwoTeams, ALoneEditTakesOneRoundTripAndThenAllAreQuiet) {
  set(ada, "red/1", "k");
  fleet.carry();
  for (const Fleet::Line* const each : {&ada_line, &bob_line})
    EXPECT_TRUE(each->is_quiet() && each->in_sync());
  EXPECT_EQ(ada.keyspace("red/1").delivery().state, Delivery::State::synced);
}

TEST_F(TwoTeams, ADeadLinkIsBusyFromItsFirstWriteOrTick) {
  ada_line.is_dead = zed_line.is_dead = true;
  set(ada, "red/1", "k");
  fleet.carry();
  EXPECT_EQ(with_session(*ada_line.device.link, &Session::pace), Pace::busy);
  EXPECT_TRUE(zed_line.is_quiet());
  fleet.run(55s);
  EXPECT_EQ(with_session(*zed_line.device.link, &Session::pace), Pace::busy);
  EXPECT_EQ(with_session(*zed_line.hub.link, &Session::pace), Pace::busy);
}

TEST_F(TwoTeams, PresenceKeepsItsLinksBusy) {
  must(ada.keyspace("red/1").set_presence("here"));
  fleet.run(100s);
  EXPECT_EQ(with_session(*ada_line.hub.link, &Session::pace), Pace::busy);
  EXPECT_EQ(bob.keyspace("red/1").others_present().size(), 1U);
  ada.keyspace("red/1").clear_presence();
  fleet.run(5s);
  EXPECT_TRUE(ada_line.is_quiet() && bob_line.is_quiet());
}

TEST_F(TwoTeams, OnlyALivingPeerConfirmsAProbe) {
  EXPECT_EQ(PeerLink::of(*ada_line.device.link).probe(1), 0U);
  fleet.carry();
  ada_line.is_dead = true;
  EXPECT_EQ(PeerLink::of(*ada_line.device.link).probe(2), 1U);
  fleet.run(5s);
  EXPECT_EQ(PeerLink::of(*ada_line.device.link).probe(2), 1U);
  EXPECT_EQ(with_session(*ada_line.device.link, &Session::pace), Pace::busy);
}

TEST_F(TwoTeams, AHubAnswersWhileALargeFrameTricklesIn) {
  set(ada, "red/1", "k", std::string(1'000, 'x'));
  const std::string bytes = take_frames(*ada_line.device.link);
  for (std::size_t at = 0; at < 900; at += 100) {
    must(ada_line.hub.link->receive(bytes.substr(at, 50)));
    fleet.pass(2s);
    must(ada_line.hub.link->receive(bytes.substr(at + 50, 50)));
    EXPECT_NE(take_frames(*ada_line.hub.link), "");
  }
}

// The bodies are spelled out, so that a change of the format fails here.
TEST(QuietLink, TakesTheMessagesOfThisRelease) {
  using namespace std::string_view_literals;
  Fleet fleet;
  set(fleet.hub(), "shop", "k");
  const auto link = fleet.hub().connect({}, nullptr);
  Encoder encoder;
  const auto answer_to = [&link](const std::vector<std::string>& frames) {
    must(link->receive(frames.front()));
    return take_frames(*link);
  };
  const auto feature = [&](std::uint8_t type, std::string_view body) {
    return encoder.encode_feature({type, body});
  };
  answer_to(encoder.encode(Hello{.cluster = "default", .attached = true, .chooses_keyspaces = true}));
  EXPECT_EQ(answer_to(feature(41, "\4shop")), "");
  EXPECT_NE(answer_to(encoder.encode(Keyspaces())).find("shop"), std::string::npos);
  EXPECT_EQ(answer_to(feature(40, "\2\7\0\0"sv)), feature(40, "\3\7\0\0"sv).front());
  EXPECT_FALSE(link->receive(feature(40, "\2\7").front()));
}

// Every order of five events on one link ends equal and quiet, long before an idle tick.
TEST(QuietLink, NoShortScheduleLeavesALinkBehind) {
  constexpr int kinds = 5;
  for (int schedule = 0; schedule < kinds * kinds * kinds * kinds * kinds && !HasFailure(); ++schedule) {
    Fleet fleet;
    Replica& device = fleet.add("shop");
    Fleet::Line& line = fleet.connect(device);
    fleet.run(2s);
    for (int step = 0, rest = schedule; step < 5; ++step, rest /= kinds) {
      if (rest % kinds < 2) set(rest % kinds == 0 ? device : fleet.hub(), "shop", "k", step);
      if (rest % kinds == 2) fleet.serve(line, line.device);
      if (rest % kinds == 3) fleet.serve(line, line.hub);
      if (rest % kinds == 4) fleet.pass(1s);
    }
    fleet.run(3s);
    EXPECT_TRUE(line.is_quiet() && line.in_sync() && is_equal(device, fleet.hub(), "shop")) << schedule;
  }
}

// Gives the hub a value by a pass, which it doesn't push to its devices.
void pass_to_hub(Fleet& fleet, const std::string& keyspace) {
  Replica& other = fleet.add(keyspace);
  set(other, keyspace, "k");
  must(other.purge());
  TwoLinks links{other.connect({}, nullptr), fleet.hub().connect({}, nullptr)};
  for (int round = 0; round < 20 && !is_equal(other, fleet.hub(), keyspace); ++round, fleet.pass(50ms)) {
    links.b().run();
    must(links.exchange());
  }
  ASSERT_TRUE(is_equal(other, fleet.hub(), keyspace));
}

// The low bits of a schedule say which end sends in each turn. The high ones say when the device writes.
TEST(QuietLink, NoShortScheduleConfirmsAProbeBeforeTheHubsDataHasCome) {
  constexpr unsigned turns = 5;
  for (unsigned schedule = 0; schedule < turns << turns && !HasFailure(); ++schedule) {
    Fleet fleet;
    Replica& device = fleet.add("own");
    device.keyspace("news");
    Fleet::Line& line = fleet.connect(device);
    fleet.run(2s);
    pass_to_hub(fleet, "news");
    const auto is_confirmed = [&] {
      return PeerLink::of(*line.device.link).probe(1) == 1 && line.device.link->in_sync();
    };
    for (unsigned turn = 0; turn < 100 && !is_confirmed(); ++turn) {
      if (turn == schedule >> turns) set(device, "own", "k");
      const bool is_hubs_turn = ((turn < turns ? schedule >> turn : turn) & 1) != 0;
      if (!fleet.serve(line, is_hubs_turn ? line.hub : line.device) && turn >= turns) fleet.pass(20ms);
    }
    EXPECT_TRUE(is_confirmed()) << schedule;
    EXPECT_TRUE(is_equal(device, fleet.hub(), "news")) << schedule;
  }
}

// Devices that list all, choose by a filter, or choose by opening, under random work.
class RandomFleet {
 public:
  explicit RandomFleet(unsigned seed) : random_(seed), fleet_(hub_options(seed, folder_)) {
    if (seed % 3 == 0) must(fleet_.hub().add_member(fleet_.hub().member_id()));
    for (std::size_t each = 0; each < devices_.size(); ++each) {
      devices_[each] = &fleet_.add("t/0");
      connect(each);
    }
  }

  void step(int number) {
    const std::size_t each = random_() % devices_.size();
    const std::string name = "t/" + std::to_string(random_() % 3);
    Replica& device = *devices_[each];
    switch (random_() % 8) {
      case 0:
        return set(fleet_.hub(), name, "k", number);
      case 1:
        return must(device.keyspace(name).set_presence(std::to_string(number)));
      case 2:
        fleet_.cut(*lines_[each]);
        return connect(each);
      case 3:
        fleet_.carry();
        return static_cast<void>(device.drop_keyspace(name));
      case 4:
        return fleet_.run(Fleet::Millis(random_() % 3'000));
      case 5:
        return static_cast<void>(fleet_.serve(*lines_[each], lines_[each]->device));
      default:
        return set(device, name, "k", number);
    }
  }
  void expect_rest() {
    for (Replica* const device : devices_)
      for (const char* const name : {"t/0", "t/1", "t/2"}) device->keyspace(name).clear_presence();
    fleet_.run(10s);
    for (std::size_t each = 0; each < devices_.size(); ++each) {
      EXPECT_TRUE(lines_[each]->is_quiet() && lines_[each]->in_sync()) << each;
      for (const char* const name : {"t/0", "t/1", "t/2"})
        EXPECT_TRUE(is_equal(*devices_[each], fleet_.hub(), name)) << each;
    }
  }

 private:
  static ReplicaOptions hub_options(unsigned seed, const Folder& folder) {
    ReplicaOptions options{.hold = {""}};
    options.durability = Durability::relaxed;
    if (seed % 2 == 0) options.path = folder / "hub.db";
    return options;
  }
  void connect(std::size_t each) {
    SessionSetup options = Fleet::quiet();
    options.wants_offers = each != 1;
    if (each == 2) options.keyspaces = {"t/0", "t/1", "t/2"};
    lines_[each] = &fleet_.connect(*devices_[each], "t/*", options);
  }

  std::mt19937 random_;
  Folder folder_;
  Fleet fleet_;
  std::array<Replica*, 3> devices_{};
  std::array<Fleet::Line*, 3> lines_{};
};

TEST(QuietLink, RandomWorkMissesNoWakeUp) {
  for (unsigned seed = 1; seed <= 24 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomFleet fleet(seed);
    for (int step = 0; step < 80; ++step) fleet.step(step);
    fleet.expect_rest();
  }
}

TEST(SmallDevice, HearsOnlyOfTheKeyspacesThatItChooses) {
  Fleet fleet;
  for (const char* const name : {"mine", "held", "foreign"}) set(fleet.hub(), name, "k");
  Replica& filtered = fleet.add("mine", {.hold = {"held"}});
  Replica& page = fleet.add("mine");
  const Fleet::Line& first =
      fleet.connect(filtered, "*", {.keyspaces = {"mine", "held", "held/later"}, .attached = true});
  const Fleet::Line& second = fleet.connect(page, "*", {.attached = true, .wants_offers = false});
  fleet.carry();
  for (const char* const name : {"held/later", "foreign/later"}) set(fleet.hub(), name, "k");
  page.keyspace("held");
  fleet.carry();
  for (const char* const name : {"mine", "held", "held/later"})
    EXPECT_TRUE(is_equal(filtered, fleet.hub(), name)) << name;
  for (const char* const name : {"mine", "held"}) EXPECT_TRUE(is_equal(page, fleet.hub(), name)) << name;
  EXPECT_EQ((first.hub.sent + second.hub.sent).find("foreign"), std::string::npos);
}

TEST(SmallDevice, GetsNoErasedKeyOrMemberInItsFirstSync) {
  for (const bool has_written : {false, true}) {
    Fleet fleet;
    set(fleet.hub(), "party", "kept");
    set(fleet.hub(), "party", "erased guest");
    Keyspace party = fleet.hub().keyspace("party");
    must(party.update([](Update& tx) { tx.map("seats").set("erased seat", 1); }));
    must(party.update([](Update& tx) {
      tx.erase("erased guest");
      tx.map("seats").erase("erased seat");
    }));
    Replica& device = fleet.add("party");
    if (has_written) set(device, "party", "own");
    const Fleet::Line& line = fleet.connect(device);
    fleet.run(3s);
    EXPECT_TRUE(is_equal(device, fleet.hub(), "party"));
    EXPECT_NE(line.hub.sent.find("kept"), std::string::npos);
    EXPECT_EQ(line.hub.sent.find("erased"), std::string::npos) << has_written;
    EXPECT_EQ(must(device.keyspace("party").changes_since({})).size(), has_written ? 2U : 1U);
  }
}

TEST(SmallDevice, CutsOnlyTheLogThatItsHubHas) {
  Fleet fleet;
  Replica& device = fleet.add("queue", {.engine = {.log_delivered_bytes = 8'192}});
  const Fleet::Line& line = fleet.connect(device);
  fleet.run(2s);
  fleet.cut(line);
  for (int i = 0; i < 500; ++i) set(device, "queue", "k", i);
  EXPECT_EQ(device.metrics().log_cut, 0U);
  fleet.connect(device);
  fleet.run(3s);
  EXPECT_GT(device.metrics().log_cut, 400U);
  EXPECT_LT(device.metrics().log_cut, 480U);
  EXPECT_EQ(fleet.hub().metrics().log_cut, 0U);

  Fleet restored;  // Its hub has lost everything.
  restored.connect(device);
  for (int i = 0; i < 100; ++i, fleet.pass(100ms)) restored.run(100ms);
  EXPECT_TRUE(is_equal(device, restored.hub(), "queue"));
}

TEST(SmallDevice, CountsTheChangesThatItsLogHasDropped) {
  Fleet fleet;
  Replica& device = fleet.add("notes", {.engine = {.log_bytes_max = 8'192, .log_unsent_bytes_max = 8'192}});
  for (int i = 0; i < 500; ++i) set(device, "notes", "k", i);
  ASSERT_GT(device.metrics().log_cut, 0U);
  EXPECT_EQ(device.keyspace("notes").delivery().waiting, 500U);
}

}  // namespace syncline::fleet_test

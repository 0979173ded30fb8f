// Keyspaces that peers have and this replica doesn't: how it learns about them, and when it opens them.
#include <string>
#include <utility>
#include <vector>

#include "sync/tuning.h"
#include "tests/store/harness.h"
#include "wire/codec.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

void write(Replica& replica, const std::string& keyspace) {
  const auto written =
      replica.keyspace(keyspace).update([](Update& update) { update.set("who").insert("me"); });
  EXPECT_TRUE(written);
}

bool are_equal(Replica& a, Replica& b, const std::string& keyspace) {
  return a.keyspace(keyspace).digests() == b.keyspace(keyspace).digests();
}

// Ada has two documents and a note. Each test opens Bob with its own options.
class Offers : public ::testing::Test {
 protected:
  Offers() {
    for (const char* name : {"doc/1", "doc/2", "note"}) write(ada, name);
  }

  TestClock clock;
  Replica ada = open_replica(clock, 1);
};

TEST_F(Offers, AreListedUntilTheyAreHeld) {
  Replica bob = open_replica(clock, 2);
  EXPECT_THAT(bob.offered(), IsEmpty());
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(bob.keyspaces(), IsEmpty());
  EXPECT_THAT(bob.offered(), ElementsAre("doc/1", "doc/2", "note"));
  EXPECT_THAT(ada.offered(), IsEmpty());

  static_cast<void>(bob.keyspace("note"));
  EXPECT_THAT(bob.offered(), ElementsAre("doc/1", "doc/2"));
  ASSERT_TRUE(wire.sync());
  EXPECT_TRUE(are_equal(ada, bob, "note"));
}

TEST_F(Offers, AKeyspaceThatWasJustOpenedIsntInSync) {
  Replica bob = open_replica(clock, 2);
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  static_cast<void>(bob.keyspace("note"));
  EXPECT_FALSE(wire.b().in_sync());
}

TEST_F(Offers, WatchersMayOpenThemAtOnce) {
  Replica bob = open_replica(clock, 2);
  std::vector<std::string> told;
  Subscription watch = bob.watch_offered([&](std::span<const std::string> names) {
    for (const std::string& name : names) {
      told.push_back(name);
      static_cast<void>(bob.keyspace(name));
    }
  });
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(told, ElementsAre("doc/1", "doc/2", "note"));
  EXPECT_TRUE(are_equal(ada, bob, "doc/2"));

  write(ada, "later");
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(told.back(), "later");
  watch.reset();
  write(ada, "unheard");
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(told.back(), "later");
}

TEST_F(Offers, AreHeldByPrefix) {
  Replica bob = open_replica(clock, 2, {.hold = {"doc/"}});
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(bob.keyspaces(), ElementsAre("doc/1", "doc/2"));
  EXPECT_TRUE(are_equal(ada, bob, "doc/1"));
  EXPECT_THAT(bob.offered(), ElementsAre("note"));
}

// Two replicas that never meet exchange keyspaces through a hub. The hub's application never opened them.
TEST_F(Offers, AHubThatHoldsAllPassesThemOn) {
  Replica hub = open_replica(clock, 2, {.hold = {""}});
  Replica carol = open_replica(clock, 3, {.hold = {"doc/"}});
  Wire to_carol(clock, hub, carol);
  Wire to_ada(clock, ada, hub);
  ASSERT_TRUE(to_ada.sync() && to_carol.sync());
  EXPECT_THAT(carol.keyspaces(), ElementsAre("doc/1", "doc/2"));
  EXPECT_TRUE(are_equal(ada, carol, "doc/1"));
}

// The keyspace is empty, so its name is the only reason to wake the other link.
TEST_F(Offers, AHubWakesItsOtherLinksForThem) {
  Replica hub = open_replica(clock, 2, {.hold = {""}});
  Replica carol = open_replica(clock, 3);
  Replica eve = open_replica(clock, 4);
  static_cast<void>(eve.keyspace("empty"));
  int wakes = 0;
  Wire to_carol(clock, hub, carol, {}, [&wakes] { ++wakes; });
  ASSERT_TRUE(to_carol.sync());
  wakes = 0;
  Wire to_eve(clock, eve, hub);
  ASSERT_TRUE(to_eve.drain());
  EXPECT_GT(wakes, 0);
}

TEST_F(Offers, ADroppedKeyspaceStaysAwayUntilItIsOpened) {
  Replica bob = open_replica(clock, 2, {.hold = {""}});
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  ASSERT_TRUE(bob.drop_keyspace("note"));
  Wire again(clock, ada, bob);
  ASSERT_TRUE(again.sync());
  EXPECT_THAT(bob.keyspaces(), ElementsAre("doc/1", "doc/2"));
  EXPECT_THAT(bob.offered(), ElementsAre("note"));
  static_cast<void>(bob.keyspace("note"));
  ASSERT_TRUE(again.sync());
  EXPECT_TRUE(are_equal(ada, bob, "note"));
}

// A replica that should have all keyspaces but can't isn't in sync.
TEST_F(Offers, AreHeldUpToALimit_R_RES_1) {
  Replica bob = open_replica(clock, 2, {.hold = {""}, .hold_max = 2});
  Wire wire(clock, ada, bob);
  EXPECT_FALSE(wire.sync(3s));
  EXPECT_TRUE(wire.a().in_sync());
  EXPECT_THAT(bob.keyspaces(), ElementsAre("doc/1", "doc/2"));
  EXPECT_THAT(bob.offered(), ElementsAre("note"));
  EXPECT_EQ(bob.metrics().offers_declined, 1U);
}

TEST_F(Offers, BeyondTheLimitAreAFindingUntilThereIsRoom) {
  Replica bob = open_replica(clock, 2, {.hold = {""}, .hold_max = 2});
  Wire wire(clock, ada, bob);
  EXPECT_FALSE(wire.sync(3s));
  const std::vector<Finding> findings = bob.findings();
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings.front().code, Finding::Code::keyspaces_declined);
  EXPECT_EQ(findings.front().keyspace, "note");

  ASSERT_TRUE(bob.drop_keyspace("doc/1"));
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(bob.keyspaces(), ElementsAre("doc/2", "note"));
  EXPECT_THAT(bob.findings(), IsEmpty());
}

TEST_F(Offers, AreNotKeptOutByKeyspacesThatWereOnlyRead) {
  Replica bob = open_replica(clock, 2, {.hold = {""}, .hold_max = 3});
  for (const char* name : {"typo/1", "typo/2", "typo/3"}) must(bob.keyspace(name).to_json());
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_THAT(bob.offered(), IsEmpty());
}

// The limit on all keyspaces of a replica may be reached first.
TEST_F(Offers, AreHeldUpToTheLimitOnAllKeyspaces_R_RES_1) {
  Replica bob =
      open_replica(clock, 2, {.engine = {.tuning = engine_tuning({.keyspaces_max = 2})}, .hold = {""}});
  Wire wire(clock, ada, bob);
  EXPECT_FALSE(wire.sync(3s));
  EXPECT_EQ(bob.metrics().offers_declined, 1U);
}

// Three hubs in a row, which hold all keyspaces.
class UnusedKeyspace : public ::testing::Test {
 protected:
  UnusedKeyspace() { settle(); }

  Replica open_hub(std::uint64_t seed) {
    Replica hub = open_replica(clock, seed, {.hold = {""}});
    hub.declare_hub();
    return hub;
  }
  void settle() {
    for (Wire* const wire : {&left, &right, &left}) EXPECT_TRUE(wire->sync());
  }

  TestClock clock;
  Replica ada = open_hub(1), bob = open_hub(2), cleo = open_hub(3);
  Keyspace tenant = ada.keyspace("tenant");
  Wire left{clock, ada, bob, {.relay = true}}, right{clock, bob, cleo, {.relay = true}};
};

TEST_F(UnusedKeyspace, ReachesNoPeerUntilItIsWritten) {
  EXPECT_FALSE(must(ada.keyspace("later").set("who").contains("me")));
  settle();
  EXPECT_THAT(bob.keyspaces(), IsEmpty());
  write(ada, "tenant");
  EXPECT_FALSE(left.a().in_sync());
  settle();
  EXPECT_THAT(cleo.keyspaces(), ElementsAre("tenant"));
  EXPECT_TRUE(are_equal(ada, cleo, "tenant"));
}

TEST_F(UnusedKeyspace, GetsWhatAPeerWrites) {
  static_cast<void>(bob.keyspace("tenant"));
  settle();
  write(cleo, "tenant");
  settle();
  EXPECT_TRUE(must(tenant.set("who").contains("me")));
}

TEST_F(UnusedKeyspace, CarriesPresence) {
  const Keyspace at_cleo = cleo.keyspace("tenant");
  settle();
  must(tenant.set_presence("here"));
  settle();
  EXPECT_EQ(at_cleo.others_present().size(), 1U);
}

TEST_F(UnusedKeyspace, NeedsNoConfirmation) {
  must(tenant.confirm(tenant.version(), Quorum::hubs(1), 0ms));
  settle();
  EXPECT_THAT(bob.keyspaces(), IsEmpty());
}

TEST_F(UnusedKeyspace, ReachesADeviceWhenItIsWritten) {
  Replica device = open_replica(clock, 4, {.hold = {""}});
  int wakes = 0;
  TwoLinks links(ada.connect({}, [&wakes] { ++wakes; }), device.connect({.attached = true}, nullptr));
  must(links.settle());
  EXPECT_THAT(device.keyspaces(), IsEmpty());
  wakes = 0;
  write(ada, "tenant");
  EXPECT_GT(wakes, 0);
  must(links.settle());
  EXPECT_THAT(device.keyspaces(), ElementsAre("tenant"));
}

// Acts as a peer that greets and then lists `count` keyspaces that don't exist. Returns whether the replica
// accepted the list.
bool list_invented(Replica& replica, std::uint32_t count, std::uint32_t a_message) {
  const auto link = replica.connect({}, {});
  Encoder encoder;
  const auto say = [&](const Message& message) {
    for (const std::string& frame : encoder.encode(message))
      if (!link->receive(frame)) return false;
    return true;
  };
  Hello hello;
  hello.cluster = SessionSetup{}.cluster;
  if (!say(hello)) return false;
  for (std::uint32_t i = 0; i < count;) {
    Keyspaces keyspaces;
    for (; i < count && keyspaces.names.size() < a_message; ++i)
      keyspaces.names.push_back("invented/" + std::to_string(i));
    if (!say(keyspaces)) return false;
  }
  return true;
}

TEST_F(Offers, InventedOnesEndWithTheirLink_R_SEC_4) {
  Replica hub = open_replica(clock, 2, {.hold = {""}, .hold_max = 100});
  Replica bob = open_replica(clock, 3);
  for (Replica* const victim : {&hub, &bob}) {
    EXPECT_TRUE(list_invented(*victim, 5'000, 1'000));
    EXPECT_THAT(victim->offered(), IsEmpty());
  }
  EXPECT_EQ(hub.keyspaces().size(), 100U);
  EXPECT_EQ(hub.metrics().offers_declined, 4'900U);
  EXPECT_THAT(bob.keyspaces(), IsEmpty());
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_THAT(bob.keyspaces(), IsEmpty());
}

TEST_F(Offers, AMillionInventedOnesEndTheLink_R_SEC_4) {
  Replica bob = open_replica(clock, 2);
  EXPECT_FALSE(list_invented(bob, 1'100'000, 100'000));
  EXPECT_THAT(bob.offered(), IsEmpty());
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
}

}  // namespace
}  // namespace syncline

// The list of members, the data that all of them have, and the garbage collection that this allows.
#include <filesystem>
#include <thread>

#include "tests/store/child.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

// Replicas on one clock, with wires between them.
class MembersTest : public testing::Test {
 protected:
  Replica open(std::uint64_t seed, const std::string& path = {}) {
    ReplicaOptions options;
    options.path = path;
    return open_replica(clock, seed, std::move(options));
  }
  // Lets time pass and transfers frames on all wires.
  void run(std::vector<Wire*> wires, std::chrono::milliseconds time = 5s) {
    for (auto passed = 0ms; passed < time; passed += 50ms) {
      clock.advance(50ms);
      for (Wire* wire : wires) wire->a().run(), wire->b().run();
      for (std::size_t again = 0; again < wires.size(); ++again)
        for (Wire* wire : wires) ASSERT_TRUE(wire->drain());
    }
  }
  // Lets both replicas see their hidden edits, and connects them again when those are old enough.
  void outwait_hidden_edits(Replica& ada, Replica& bob) {
    for (const std::chrono::hours pause : {0h, 30 * 24h}) {
      clock.advance(pause);
      Wire wire(clock, ada, bob);
      run({&wire}, 10s);
    }
  }
  static void write(Keyspace keyspace, std::string_view key) {
    ASSERT_TRUE(keyspace.update([&](Update& tx) { tx.counter(key).add(1); }));
  }
  // Makes both replicas members, and returns the keyspace that they share.
  static Keyspace list_both(Replica& ada, Replica& bob) {
    bob.keyspace("shop");
    EXPECT_TRUE(ada.add_member(ada.member_id()));
    EXPECT_TRUE(ada.add_member(bob.member_id()));
    return ada.keyspace("shop");
  }
  static std::vector<ActorId> incarnations(const Replica& replica, const std::string& id) {
    const auto listed = replica.members();
    for (const Member& each : *listed)
      if (each.id == id) return each.incarnations;
    return {};
  }
  static void copy(const std::string& from, const std::string& to) {
    std::filesystem::copy_file(from, to, std::filesystem::copy_options::overwrite_existing);
  }

  TestClock clock;
  Folder folder;
};

TEST_F(MembersTest, AddingThemReachesEveryReplica) {
  Replica ada = open(1);
  Replica bob = open(2);
  Keyspace shop = ada.keyspace("shop");
  bob.keyspace("shop");
  write(shop, "a");
  Wire wire(clock, ada, bob);
  run({&wire});
  EXPECT_THAT(*ada.members(), IsEmpty());
  EXPECT_TRUE(shop.stable_version().empty());
  ASSERT_TRUE(ada.add_member(ada.member_id(), "Ada's till"));
  ASSERT_TRUE(ada.add_member(bob.member_id(), "Bob's till"));
  run({&wire});
  const auto members = bob.members();
  ASSERT_THAT(*members, SizeIs(2));
  for (const Member& each : *members) {
    EXPECT_EQ(each.self, each.id == bob.member_id());
    EXPECT_EQ(each.label, each.self ? "Bob's till" : "Ada's till");
    EXPECT_THAT(each.incarnations, SizeIs(1));
  }
  EXPECT_EQ(shop.stable_version(), shop.version());
  EXPECT_EQ(bob.keyspace("shop").stable_version(), shop.version());
  EXPECT_TRUE(shop.wait_stable(shop.version(), 0ms));
  EXPECT_EQ(shop.stability().members, 2U);
  EXPECT_EQ(shop.stability().age, 0ms);
  ASSERT_TRUE(bob.remove_member(ada.member_id()));
  run({&wire});
  EXPECT_THAT(*ada.members(), SizeIs(1));
}

TEST_F(MembersTest, TheListIsAKeyspaceThatOnlyTheseCallsWrite) {
  Replica ada = open(1);
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  EXPECT_THAT(ada.keyspaces(), IsEmpty());
  Keyspace list = ada.keyspace("syncline.members");
  EXPECT_THAT(*list.to_json(), HasSubstr(ada.member_id()));  // Anybody may read the list.
  const auto written = list.update([](Update& tx) { tx.counter("x").add(1); });
  EXPECT_EQ(written.error().code, Errc::invalid_argument);
  EXPECT_EQ(ada.drop_keyspace("syncline.members").error().code, Errc::invalid_argument);
}

TEST_F(MembersTest, ErrorsSayWhatToDo) {
  Replica ada = open(1);
  const Keyspace shop = ada.keyspace("shop");
  EXPECT_THAT(ada.add_member("bob").error().detail, HasSubstr("member_id()"));
  EXPECT_EQ(ada.add_member(ada.member_id(), std::string(257, 'x')).error().code, Errc::invalid_argument);
  EXPECT_THAT(ada.remove_member(ada.member_id()).error().detail, HasSubstr("members()"));
  EXPECT_THAT(shop.wait_stable({}, 1s).error().detail, HasSubstr("add_member()"));
  const std::string away(16, '7');
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(away));
  write(shop, "a");
  const auto waited = shop.wait_stable(shop.version(), 1ms);
  EXPECT_EQ(waited.error().code, Errc::timeout);
  EXPECT_THAT(waited.error().detail, HasSubstr(away));
  EXPECT_THAT(shop.stability().waiting_for, ElementsAre(away));
  ASSERT_TRUE(ada.remove_member(away));
  EXPECT_TRUE(shop.wait_stable(shop.version(), 1ms));
}

TEST_F(MembersTest, AWaitOnOneThreadEndsWithWhatAnotherBrings) {
  Replica ada = open(1);
  Replica bob = open(2);
  const Keyspace shop = list_both(ada, bob);
  write(shop, "a");
  Result<void> waited;
  std::thread waiter([&] { waited = shop.wait_stable(shop.version(), 60s); });
  Wire wire(clock, ada, bob);
  run({&wire}, 10s);
  waiter.join();
  EXPECT_TRUE(waited) << to_string(waited.error());
}

// The list is also shared by sessions that only serve some other keyspaces.
TEST_F(MembersTest, TheListIsSharedByLinksThatServeOtherKeyspacesOnly) {
  Replica ada = open(1);
  Replica bob = open(2);
  const Keyspace shop = ada.keyspace("shop");
  bob.keyspace("shop");
  Wire wire(clock, ada, bob, {.keyspaces = {"shop"}});
  run({&wire});
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  write(shop, "a");
  run({&wire});
  EXPECT_EQ(shop.stable_version(), shop.version());
}

TEST_F(MembersTest, AStoreGoesOnAsTheSameMemberOnlyIfItIsProven_R_ID_1) {
  const std::string path = folder / "ada.db";
  std::string id;
  std::vector<ActorId> first;
  {
    Replica ada = open(1, path);
    id = ada.member_id();
    ASSERT_TRUE(ada.add_member(id, "Ada"));
    first = incarnations(ada, id);
  }
  copy(path, folder / "kept.db");
  {
    Replica ada = open(2, path);  // After it was closed properly.
    EXPECT_EQ(ada.member_id(), id);
    EXPECT_EQ(incarnations(ada, id), first);
    EXPECT_EQ(ada.keyspace("shop").stability().members, 1U);
    must(ada.keyspace("shop").update([](auto& tx) { tx.counter("c").add(1); }));
  }
  copy(folder / "kept.db", path);  // Restores a backup. The replica reports its new incarnation by itself.
  Replica ada = open(3, path);
  EXPECT_EQ(ada.member_id(), id);
  EXPECT_THAT(incarnations(ada, id), SizeIs(1));
  EXPECT_NE(incarnations(ada, id), first);
}

TEST_F(MembersTest, AKilledStoreGoesOnAsTheSameMember_R_ID_1) {
  const std::string path = folder / "ada.db";
  {
    Replica ada = open(1, path);
    ASSERT_TRUE(ada.add_member(ada.member_id()));
  }
  Child killed([&](int pipe) {
    Replica ada = open(2, path);
    Keyspace shop = ada.keyspace("shop");
    for (std::int64_t value = 0;; ++value)
      if (const int answer = write_and_tell(shop, value, pipe); answer != 0) return answer;
  });
  Acknowledged told;
  ASSERT_TRUE(killed.read(told));
  killed.end(SIGKILL);
  Replica ada = open(3, path);
  EXPECT_EQ(ada.keyspace("shop").actor(), told.actor);
  EXPECT_THAT(incarnations(ada, ada.member_id()), SizeIs(1));
  const auto before = incarnations(ada, ada.member_id());
  ASSERT_TRUE(ada.add_member(ada.member_id(), "Ada"));
  EXPECT_EQ(incarnations(ada, ada.member_id()), before);
}

// The acknowledgement of a member doesn't count for the older store that replaced it.
TEST_F(MembersTest, ARestoredStoreDoesNotAcknowledgeForWhatItLost_R_ID_2) {
  const std::string path = folder / "bob.db";
  Replica ada = open(1);
  const Keyspace shop = ada.keyspace("shop");
  std::optional<Replica> bob = open(2, path);
  bob->keyspace("shop");
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob->member_id()));
  {
    Wire wire(clock, ada, *bob);
    run({&wire});
  }
  bob.reset();
  copy(path, folder / "kept.db");
  bob = open(3, path);
  bob->keyspace("shop");
  write(shop, "a");
  {
    Wire wire(clock, ada, *bob);
    run({&wire});
  }
  EXPECT_EQ(shop.stable_version(), shop.version());
  bob.reset();
  copy(folder / "kept.db", path);
  bob = open(4, path);
  bob->keyspace("shop");
  {
    Wire wire(clock, ada, *bob);
    wire.drain();
    clock.advance(20ms);
    // As soon as Ada knows about the new incarnation, she ignores acknowledgements of the old one.
    while (incarnations(ada, bob->member_id()) != incarnations(*bob, bob->member_id())) {
      ASSERT_TRUE(wire.sync());
      wire.drain();
    }
    run({&wire});
  }
  EXPECT_EQ(shop.stable_version(), shop.version());
  EXPECT_TRUE(bob->keyspace("shop").version().includes(shop.version()));
}

TEST_F(MembersTest, OfTwoLiveCopiesBothHaveToAcknowledge_R_ID_4) {
  const std::string path = folder / "bob.db";
  Replica ada = open(1);
  const Keyspace shop = ada.keyspace("shop");
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  {
    Replica bob = open(2, path);
    bob.keyspace("shop");
    ASSERT_TRUE(ada.add_member(bob.member_id()));
    Wire wire(clock, ada, bob);
    run({&wire});
  }
  copy(path, folder / "copy.db");
  Replica bob = open(3, path);
  Replica copied = open(4, folder / "copy.db");
  EXPECT_EQ(bob.member_id(), copied.member_id());
  Wire one(clock, ada, bob);
  run({&one});
  auto two = std::make_unique<Wire>(clock, ada, copied);
  run({&one, two.get()});
  EXPECT_THAT(incarnations(ada, bob.member_id()), SizeIs(2));
  EXPECT_EQ(shop.stable_version(), shop.version());
  two.reset();
  write(shop, "a");
  run({&one});
  EXPECT_FALSE(shop.wait_stable(shop.version(), 0ms));  // The copy doesn't have it yet.
}

TEST_F(MembersTest, AMemberThatDropsAKeyspaceGetsAnotherIncarnation) {
  Replica ada = open(1);
  Replica bob = open(2);
  const Keyspace shop = list_both(ada, bob);
  write(shop, "a");
  auto wire = std::make_unique<Wire>(clock, ada, bob);
  run({wire.get()});
  EXPECT_EQ(shop.stable_version(), shop.version());
  const auto before = incarnations(bob, bob.member_id());
  ASSERT_TRUE(bob.drop_keyspace("shop"));
  EXPECT_NE(incarnations(bob, bob.member_id()), before);
  wire = std::make_unique<Wire>(clock, ada, bob);
  run({wire.get()});
  EXPECT_TRUE(shop.stable_version().empty());
  bob.keyspace("shop");
  run({wire.get()});
  EXPECT_EQ(shop.stable_version(), shop.version());
}

// ---- garbage collection ----

std::size_t leaves(const Keyspace& keyspace, std::string_view key) {
  return (*keyspace.describe(key)).size();
}

// Returns the leaves of a key, also those that readers don't see.
std::size_t stored_leaves(const Keyspace& keyspace, std::string_view key) {
  std::size_t count = 0;
  must(keyspace.read(
      [&](Reader& reader) { reader.scan(Place(key).path(), [&](auto, auto) { return ++count, true; }); }));
  return count;
}

// Leaves `count` hidden edits of the writer in the document "order", which the other replica erases
// meanwhile.
template <class Clock>
void hide_edits(Clock& clock, Replica& writer, Replica& eraser, int count) {
  Keyspace writers = writer.keyspace("shop"), erasers = eraser.keyspace("shop");
  must(erasers.update([](Update& tx) { tx.doc("order").put("{}"); }));
  ASSERT_TRUE(Wire(clock, writer, eraser).sync());
  must(erasers.update([](Update& tx) { tx.erase("order"); }));
  must(writers.update([&](Update& tx) {
    for (int i = 0; i < count; ++i) tx.doc("order").at("/" + std::to_string(i)).put("{}");
  }));
  ASSERT_TRUE(Wire(clock, writer, eraser).sync());
}

TEST_F(MembersTest, AnOldInsertOfADeviceLosesAfterAllMembersHaveTheErasure) {
  Replica ada = open(1);
  Replica bob = open(2);
  Replica device = open(3);
  Keyspace shop = ada.keyspace("shop");
  const Keyspace other = bob.keyspace("shop");
  Keyspace offline = device.keyspace("shop");
  ASSERT_TRUE(offline.update([](Update& tx) { tx.at<RwSet<Value>>("rights").insert("carl"); }));
  ASSERT_TRUE(shop.update([](Update& tx) { tx.at<RwSet<Value>>("rights").erase("carl"); }));
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  run({&wire}, 10s);
  ASSERT_EQ(shop.stable_version(), shop.version());
  EXPECT_EQ(must(shop.collect()).leaves, 0U);
  Wire late(clock, bob, device);
  run({&wire, &late}, 10s);
  for (const Keyspace& each : {shop, other, offline}) {
    EXPECT_EQ(each.version(), offline.version());
    EXPECT_FALSE(*each.at<RwSet<Value>>("rights").contains("carl"));
  }
}

TEST_F(MembersTest, GarbageGoesOnceAllMembersHaveIt) {
  Replica ada = open(1);
  Replica bob = open(2);
  hide_edits(clock, ada, bob, 2);
  const Keyspace shop = ada.keyspace("shop");
  Keyspace other = bob.keyspace("shop");
  outwait_hidden_edits(ada, bob);
  EXPECT_THAT(must(shop.doc("order").conflicts()), SizeIs(2));  // There are no members, so they stay.
  const auto watch = other.watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events) EXPECT_TRUE(event.only_conflicts);
  });
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  outwait_hidden_edits(ada, bob);
  EXPECT_EQ(stored_leaves(shop, "order"), 0U);
  EXPECT_EQ(shop.digests(), other.digests());
}

TEST_F(MembersTest, GarbageStaysWhileAMemberIsAway) {
  Replica ada = open(1);
  Replica bob = open(2);
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  ASSERT_TRUE(ada.add_member(std::string(16, '7'), "on a ship"));
  hide_edits(clock, ada, bob, 1);
  Keyspace shop = ada.keyspace("shop");
  outwait_hidden_edits(ada, bob);
  EXPECT_THAT(must(shop.doc("order").conflicts()), SizeIs(1));
  EXPECT_EQ(must(shop.collect()).leaves, 0U);
  ASSERT_TRUE(ada.remove_member(std::string(16, '7')));
  outwait_hidden_edits(ada, bob);
  EXPECT_EQ(stored_leaves(shop, "order"), 0U);
}

// The actor that made the edit never writes again, so the first member of the list removes it.
TEST_F(MembersTest, GarbageOfAnActorThatIsGoneIsCollectedByTheFirstMember) {
  Replica ada = open(1);
  Replica bob = open(2);
  const Keyspace shop = ada.keyspace("shop");
  bob.keyspace("shop");
  {
    Replica gone = open(3);
    hide_edits(clock, gone, ada, 1);
  }
  ASSERT_THAT(must(shop.doc("order").conflicts()), SizeIs(1));
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  outwait_hidden_edits(ada, bob);
  EXPECT_EQ(stored_leaves(shop, "order"), 0U);
  EXPECT_EQ(stored_leaves(bob.keyspace("shop"), "order"), 0U);
}

TEST_F(MembersTest, EachCallToCollectContinuesAfterTheLastLeaf) {
  ReplicaOptions options;
  options.collect_leaves = 0;  // Only the test's own calls collect.
  Replica ada = open_replica(clock, 1, options);
  Replica bob = open(2);
  hide_edits(clock, ada, bob, 25);
  Keyspace shop = ada.keyspace("shop");
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(shop.update([&](Update& tx) {
    // These aren't removed, and come before the others.
    for (int i = 0; i < 12; ++i) tx.at<RwSet<Value>>("admins").insert(i);
  }));
  EXPECT_EQ(shop.stable_version(), shop.version());
  EXPECT_EQ(must(shop.collect()).leaves, 0U);
  clock.advance(30 * 24h);
  // The hidden edits of a document go together, with the slice that has its first leaf.
  for (const auto& [expected, is_last] : {std::pair(0U, false), {25U, false}, {0U, true}}) {
    const auto collected = shop.collect(10);
    ASSERT_TRUE(collected);
    EXPECT_EQ(collected->leaves, expected);
    EXPECT_EQ(collected->finished, is_last);
  }
  EXPECT_EQ(leaves(shop, "admins"), 12U);
}

// Two replicas collect the same markers at the same time, which does no harm. An insert that has seen the
// removal survives both.
TEST_F(MembersTest, ConcurrentCollectionsAndInsertsConverge) {
  ReplicaOptions options;
  options.collect_leaves = 0;
  Replica ada = open_replica(clock, 1, options);
  Replica bob = open_replica(clock, 2, options);
  Keyspace shop = ada.keyspace("shop");
  Keyspace other = bob.keyspace("shop");
  ASSERT_TRUE(ada.add_member(ada.member_id()));
  ASSERT_TRUE(ada.add_member(bob.member_id()));
  for (const Keyspace& each : {shop, other})
    ASSERT_TRUE(Keyspace(each).update([&](Update& tx) {
      for (const char* name : {"carl", "dora"}) tx.at<RwSet<Value>>("rights").erase(name);
    }));
  auto wire = std::make_unique<Wire>(clock, ada, bob);
  run({wire.get()});
  ASSERT_EQ(shop.stable_version(), shop.version());
  wire.reset();
  for (Keyspace each : {shop, other}) {
    const Version stable = each.version();
    must(each.update([&](Update& tx) { tx.at<RwSet<Value>>("rights").collect(stable); }));
  }
  ASSERT_TRUE(other.update([&](Update& tx) { tx.at<RwSet<Value>>("rights").insert("dora"); }));
  wire = std::make_unique<Wire>(clock, ada, bob);
  run({wire.get()});
  EXPECT_EQ(shop.digests(), other.digests());
  EXPECT_FALSE(*shop.at<RwSet<Value>>("rights").contains("carl"));
  EXPECT_TRUE(*shop.at<RwSet<Value>>("rights").contains("dora"));
}

}  // namespace
}  // namespace syncline

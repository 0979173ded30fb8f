// Under which actor a replica in a file continues, and what happens to copies of the file.
#include <atomic>
#include <future>
#include <thread>

#include "store/disk/file/side_files.h"
#include "tests/store/file_fixture.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(FileTest, AfterACleanCloseTheActorGoesOn_R_ID_1) {
  const ActorId first = write(path, 1);
  EXPECT_EQ(write(path, 2), first);
  EXPECT_EQ(write(path, 3), first);
  Replica replica = open(path);
  EXPECT_EQ(replica.keyspace("shop").actor(), first);
  EXPECT_EQ(replica.keyspace("shop").version().counter(first), 3U);
  EXPECT_EQ(elements(replica).size(), 3U);
}

TEST_F(FileTest, ACopyPutBackWritesUnderAFreshActor_R_ID_2) {
  const ActorId first = write(path, 1);
  const std::string kept = folder / "kept.db";
  copy(path, kept);
  EXPECT_EQ(write(path, 2), first);
  copy(kept, path);
  EXPECT_NE(write(path, 3), first) << "dot 2 of the first actor is in use already";
}

TEST_F(FileTest, ACopyPutBackWithItsSideFilesDoesToo_R_ID_2) {
  const ActorId first = write(path, 1);
  copy_all(path, folder / "kept.db");
  EXPECT_EQ(write(path, 2), first);
  copy_all(folder / "kept.db", path);  // This writes to the same files, so only their change times show it.
  EXPECT_NE(write(path, 3), first);
}

// The second opening has no proof. It writes nothing and closes properly, and this must not create a proof.
TEST_F(FileTest, AnActorWithoutProofIsNeverUsedAgain_R_ID_2) {
  const ActorId first = write(path, 1);
  copy(path, folder / "kept.db");
  EXPECT_EQ(write(path, 2), first);
  copy(folder / "kept.db", path);
  { const Replica idle = open(path); }
  EXPECT_NE(write(path, 3), first) << "dot 2 of the first actor is in use already";
}

TEST_F(FileTest, ACopyElsewhereWritesUnderAFreshActorAndTheOriginalGoesOn_R_ID_1) {
  const ActorId first = write(path, 1);
  copy_all(path, folder / "copy.db");
  EXPECT_NE(write(folder / "copy.db", 2), first);
  EXPECT_EQ(write(path, 2), first);
}

// A container often has no machine id, but its kernel always has a boot id.
TEST_F(FileTest, AMachineIsKnownByItsIdAndItsLastStart_R_ID_1) {
  const auto known = machine_start("one", "one");
  ASSERT_TRUE(known);
  EXPECT_EQ(machine_start("one", "one"), known);
  EXPECT_NE(machine_start("one", "other"), known) << "restarted";
  EXPECT_NE(machine_start("other", "one"), known) << "another machine";
  EXPECT_TRUE(machine_start("", "one"));
  EXPECT_FALSE(machine_start("one", ""));
}

TEST_F(FileTest, WithoutItsNoteOrItsStampsAStoreProvesNothing_R_ID_1) {
  const ActorId first = write(path, 1);
  std::filesystem::remove(path + "-id");
  const ActorId second = write(path, 2);
  EXPECT_NE(second, first);
  EXPECT_EQ(write(path, 3), second);
  for (const char* end : {"-id1", "-id2"}) std::filesystem::remove(path + end);
  EXPECT_NE(write(path, 4), second);
}

TEST_F(FileTest, TwoLiveCopiesLearnOfEachOtherAndConverge_R_ID_4) {
  write(path, 1);
  copy(path, folder / "copy.db");
  std::vector<std::string> said;
  ReplicaOptions options;
  options.log = [&](LogLevel level, std::string_view line, const auto&) {
    if (level == LogLevel::error) said.emplace_back(line);
  };
  Replica one = open(path, options);
  Replica two = open(folder / "copy.db", options);
  must(one.keyspace("shop").update([](auto& tx) { tx.set("s").insert(2); }));
  must(two.keyspace("shop").update([](auto& tx) { tx.set("s").insert(3); }));
  EXPECT_NE(one.keyspace("shop").actor(), two.keyspace("shop").actor());
  Wire wire(clock, one, two);
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(said,
              ElementsAre("a peer runs a copy of this very store", "a peer runs a copy of this very store"));
  EXPECT_EQ(elements(one).size(), 3U);
  EXPECT_EQ(one.keyspace("shop").digests(), two.keyspace("shop").digests());

  said.clear();
  Replica other = open(folder / "other.db", options);
  other.keyspace("shop");
  Wire usual(clock, one, other);
  ASSERT_TRUE(usual.sync());
  EXPECT_THAT(said, IsEmpty());
}

// ---- copies ----

TEST_F(FileTest, ABackupIsAReplicaOfItsOwn_R_DUR_8) {
  write(path, 1);
  Replica replica = open(path);
  must(replica.bind_cluster("corner-shop"));
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(2); }));
  must(replica.backup(folder / "backup.db"));
  EXPECT_EQ(code_of(replica.backup(folder / "backup.db")), "invalid_argument") << "it overwrites nothing";
  EXPECT_FALSE(std::filesystem::exists(folder / "backup.db.part"));
  EXPECT_FALSE(std::filesystem::exists(folder / "backup.db-wal"));

  std::vector<std::string> said;
  ReplicaOptions options;
  options.log = [&](LogLevel, std::string_view line, const auto&) { said.emplace_back(line); };
  Replica copied = open(folder / "backup.db", options);
  EXPECT_THAT(std::exchange(said, {}), ElementsAre("This store was restored from a backup"));
  EXPECT_EQ(copied.keyspace("shop").actor(), std::nullopt);
  EXPECT_EQ(copied.keyspace("shop").digests(), replica.keyspace("shop").digests());
  EXPECT_EQ(code_of(copied.bind_cluster("main-street")), "wrong_cluster");
  must(copied.keyspace("shop").update([](auto& tx) { tx.set("s").insert(3); }));
  Wire wire(clock, replica, copied, {.cluster = "corner-shop"});
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(said, IsEmpty()) << "peers treat the copy like any replica";
  EXPECT_EQ(elements(replica).size(), 3U);
}

TEST_F(FileTest, ABackupThatIsRestoredLosesNothingThatPeersSaw_R_ID_2) {
  Replica peer = open_replica(clock, 90);
  peer.keyspace("shop");
  {
    Replica replica = open(path);
    must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(1); }));
    must(replica.backup(folder / "backup.db"));
    must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(2); }));
    Wire wire(clock, replica, peer);
    ASSERT_TRUE(wire.sync());
  }
  copy(folder / "backup.db", path);
  Replica replica = open(path);
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(3); }));
  Wire wire(clock, replica, peer);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(elements(replica).size(), 3U);
  EXPECT_EQ(elements(peer).size(), 3U);
  EXPECT_THAT(replica.notices(), IsEmpty());
}

// Rights that were spent after the backup must not be spent again after restoring it.
TEST_F(FileTest, ABackupThatIsRestoredHoldsNoRightsOfABoundedCounter_R_ID_2) {
  Replica peer = open_replica(clock, 90);
  peer.keyspace("shop");
  std::optional<ActorId> old;
  {
    Replica replica = open(path);
    Keyspace shop = replica.keyspace("shop");
    must(shop.update([](auto& tx) { tx.template at<BoundedCounter>("stock").add(5); }));
    must(replica.backup(folder / "backup.db"));
    must(shop.update([](auto& tx) { tx.template at<BoundedCounter>("stock").spend(4); }));
    old = shop.actor();
    Wire wire(clock, replica, peer);
    ASSERT_TRUE(wire.sync());
  }
  copy(folder / "backup.db", path);
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  const auto spend = [&shop] {
    return shop.update([](auto& tx) { tx.template at<BoundedCounter>("stock").spend(1); });
  };
  const auto stock = shop.at<BoundedCounter>("stock");
  EXPECT_EQ(must(stock.total()), 5) << "the backup doesn't know that four were spent";
  EXPECT_EQ(code_of(spend()), "no_rights");
  Wire wire(clock, replica, peer);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(stock.total()), 1);
  EXPECT_EQ(code_of(spend()), "no_rights");
  EXPECT_THAT(must(stock.holdings()), ElementsAre(Holding{*old, 1}))
      << "nobody can use this right any more, but it is visible";
  must(shop.update([&](auto& tx) { tx.template at<BoundedCounter>("stock").take_over(*old); }));
  must(spend());
  EXPECT_EQ(code_of(spend()), "no_rights");
  EXPECT_EQ(must(stock.total()), 0);
}

TEST_F(FileTest, ABackupIsOneMomentThoughWritingGoesOn_R_DUR_8) {
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([&](auto& tx) {
    for (int i = 0; i < 400; ++i) tx.map("m").set(std::to_string(i), std::string(10'000, 'x'));
  }));
  std::atomic<bool> done = false;
  std::promise<void> writes;
  std::thread writer([&] {
    for (int i = 0; !done; ++i) {
      must(shop.update([&](auto& tx) {
        tx.map("m").set("0", i);
        tx.map("m").set("399", i);
      }));
      if (i == 0) writes.set_value();
    }
  });
  writes.get_future().wait();
  must(replica.backup(folder / "backup.db"));
  done = true;
  writer.join();
  Replica copied = open(folder / "backup.db");
  const auto entries = copied.keyspace("shop").map("m");
  EXPECT_EQ(must(entries.size()), 400U);
  EXPECT_EQ(must(entries.find("0")), must(entries.find("399"))) << "the backup has half of an update";
}

// The disk is gone. A replica with an empty file joins as a new one.
TEST_F(FileTest, AReplicaThatLostItsDiskJoinsAsNew_R_DUR_9) {
  Replica peer = open_replica(clock, 90);
  peer.keyspace("shop");
  ActorId first;
  {
    Replica replica = open(path);
    must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(1); }));
    first = replica.keyspace("shop").actor().value_or(ActorId{});
    Wire wire(clock, replica, peer);
    ASSERT_TRUE(wire.sync());
  }
  for (const char* end : {"", "-id"}) std::filesystem::remove(path + end);
  Replica replica = open(path);
  replica.keyspace("shop");
  Wire wire(clock, replica, peer);
  must(peer.keyspace("shop").update([](auto& tx) { tx.set("s").insert(2); }));
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(elements(replica).size(), 2U);
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(3); }));
  EXPECT_NE(replica.keyspace("shop").actor(), first);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(elements(peer).size(), 3U);
}

}  // namespace
}  // namespace syncline

// A replica in a file: what it keeps when it is opened again, and who may open it.
#include "store/disk/file/sqlite_store.h"
#include "store/open/peer_link.h"
#include "tests/store/file_fixture.h"
#include "tests/store/sample_store.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST_F(FileTest, WhatWasWrittenIsThereAfterReopening_R_DUR_1) {
  std::string before;
  DigestPair digests;
  {
    Replica replica = open(path);
    Keyspace shop = replica.keyspace("shop");
    const Version written = must(shop.update([](auto& tx) {
      tx.counter("c").add(3);
      tx.set("s").insert("a");
      tx.set("s").insert("b");
      tx.map("m").set("f", std::string(20'000, 'x'));
    }));
    EXPECT_TRUE(shop.durable(written));
    must(shop.update([](auto& tx) { tx.set("s").erase("a"); }));
    must(replica.keyspace("diary").update([](auto& tx) { tx.reg("r").set(1); }));
    must(replica.drop_keyspace("diary"));
    before = must(shop.to_json());
    digests = shop.digests();
  }
  Replica replica = open(path);
  EXPECT_THAT(replica.keyspaces(), ElementsAre("shop"));
  Keyspace shop = replica.keyspace("shop");
  EXPECT_EQ(must(shop.to_json()), before);
  EXPECT_EQ(shop.digests(), digests);
  must(shop.update([](auto& tx) { tx.counter("c").add(1); }));
  EXPECT_EQ(must(shop.counter("c").total()), 4);
}

TEST_F(FileTest, ATokenCountsOnceOverReopenings_R_CRDT_9) {
  const auto order = [&](const std::string& keyspace, const std::string& token, std::int64_t by) {
    Replica replica = open(path);
    Keyspace orders = replica.keyspace(keyspace);
    must(orders.update(token, [by](auto& tx) { tx.counter("n").add(by); }));
    return must(orders.counter("n").total());
  };
  EXPECT_EQ(order("shop", "order-1", 1), 1);
  EXPECT_EQ(order("shop", "order-1", 1), 1);
  EXPECT_EQ(order("shop", "order-2", 1), 2);
  EXPECT_EQ(order("shop", "order-1", 1), 2);
  EXPECT_EQ(order("diary", "order-1", 1), 1) << "A token belongs to its keyspace.";
  EXPECT_EQ(order("shop", "nothing", 0), 2) << "An update that writes nothing also uses up its token.";
  EXPECT_EQ(order("shop", "nothing", 1), 2);
  must(open(path).drop_keyspace("shop"));
  EXPECT_EQ(order("shop", "order-1", 1), 1) << "The tokens were dropped with the keyspace.";
  EXPECT_EQ(order("diary", "order-1", 1), 1);
}

TEST_F(FileTest, TheOldestTokensGoFirst_R_CRDT_9) {
  const auto count = [](Keyspace& shop, std::size_t token) {
    must(shop.update(std::to_string(token), [](auto& tx) { tx.counter("n").add(1); }));
  };
  {
    Replica replica = open(path, {.commit_window = std::chrono::hours(1)});
    Keyspace shop = replica.keyspace("shop");
    for (std::size_t i = 0; i <= Keyspace::tokens_max; ++i) count(shop, i);
  }
  Replica replica = open(path);
  Keyspace shop = replica.keyspace("shop");
  const auto all = static_cast<std::int64_t>(Keyspace::tokens_max) + 1;
  count(shop, Keyspace::tokens_max);
  count(shop, 1);
  EXPECT_EQ(must(shop.counter("n").total()), all);
  count(shop, 0);
  EXPECT_EQ(must(shop.counter("n").total()), all + 1) << "The replica has forgotten this token.";
}

TEST_F(FileTest, AStoreInMemoryIsGoneWithItsReplica) {
  write(":memory:", 1);
  Replica replica = open(":memory:");
  EXPECT_THAT(elements(replica), IsEmpty());
}

TEST_F(FileTest, AKeyspaceDroppedAndCreatedInOneCommitIsNew) {
  Replica replica = open(path, {.commit_window = 1h});
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](auto& tx) { tx.set("s").insert(1); }));
  must(shop.flush());
  must(replica.drop_keyspace("shop"));
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("s").insert(2); }));
  must(shop.flush());
  EXPECT_THAT(elements(replica), ElementsAre(Value(2)));
  replica = open_replica(clock, 77);
  replica = open(path);
  EXPECT_THAT(elements(replica), ElementsAre(Value(2)));
}

TEST_F(FileTest, TheClusterIsKept) {
  must(open(path).bind_cluster("corner-shop"));
  EXPECT_EQ(code_of(open(path).bind_cluster("main-street")), "wrong_cluster");
  must(open(path).bind_cluster("corner-shop"));
}

TEST_F(FileTest, TheSecondOpenerLearnsWhoHolds_R_DUR_7) {
  Replica replica = open(path);
  const auto second = Replica::open({.path = path});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::storage);
  EXPECT_THAT(second.error().detail,
              AllOf(HasSubstr("shop.db is in use: open by process "), HasSubstr(" on ")));
  must(replica.keyspace("shop").update([](auto& tx) { tx.reg("r").set(1); }));
}

TEST_F(FileTest, OtherFilesAreRefusedAndLeftAsTheyWere_R_UPG_2) {
  std::ofstream(path) << "a letter to grandmother, and no store at all";
  const auto opened = Replica::open({.path = path});
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Errc::damaged);
  std::ifstream file(path);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}),
            "a letter to grandmother, and no store at all");
  const std::string newer = folder / "newer.db";
  must(open(newer).bind_cluster("corner-shop"));
  std::string bytes = read(newer);
  // The last byte of user_version. More than one bit changes, because a single one would be repaired.
  bytes[63] = 9;
  std::ofstream(newer, std::ios::binary) << bytes;
  EXPECT_EQ(code_of(Replica::open({.path = newer})), "unsupported");
  EXPECT_EQ(read(newer), bytes);
  EXPECT_EQ(code_of(Replica::open({.path = folder / "no/such/folder.db"})), "storage");
  EXPECT_EQ(code_of(Replica::open({.path = path, .store = std::make_shared<MapStore>()})),
            "invalid_argument");
}

// The file is closed after every few leaves. A link that stops in the middle stores what it received.
TEST_F(FileTest, AnInterruptedFirstPassGoesOnAfterReopeningAndLeavesNoChunks) {
  Replica ada = open_replica(clock, 100);
  Keyspace adas = ada.keyspace("shop");
  must(adas.update([](auto& tx) {
    for (int i = 0; i < 40; ++i) tx.set("s").insert(i);
  }));
  const auto stored_chunks = [this] {
    const auto store = must(SqliteStore::open({.path = path, .side_files = false}));
    const auto keyspaces = must(store->load()).keyspaces;
    return keyspaces.empty() ? 0 : keyspaces.front().staged.size();
  };
  int openings = 0;
  std::uint64_t leaves = 0;
  for (bool complete = false; !complete && openings < 100; ++openings) {
    EXPECT_EQ(stored_chunks() > 0, openings > 0);
    Replica bob = open(path);
    Keyspace bobs = bob.keyspace("shop");
    auto from = PeerLink::open(ada, {.chunk_bytes = 30}, nullptr);
    auto to = PeerLink::open(bob, {.chunk_bytes = 30}, nullptr);
    for (bool moved = true; moved && !complete && to->metrics().leaves_in < 5;) {
      const auto down = from->send();
      if (down) must(to->receive(*down));
      const auto up = to->send();
      if (up) must(from->receive(*up));
      moved = down || up;
      complete = !bobs.version().empty();
    }
    leaves += to->metrics().leaves_in;
  }
  EXPECT_GT(openings, 5);
  EXPECT_EQ(leaves, 40U) << "no leaf came twice";
  EXPECT_EQ(stored_chunks(), 0U);
  Replica bob = open(path);
  EXPECT_EQ(must(bob.keyspace("shop").to_json()), must(adas.to_json()));
}

// ---- stores of earlier releases ----

TEST_F(FileTest, StoresOfEachFormatOpenAndGoOn_R_UPG_1) {
  std::size_t stores = 0;
  for (const auto& entry : std::filesystem::directory_iterator(source_path("tests/store/golden"))) {
    SCOPED_TRACE(entry.path().filename());
    ++stores;
    copy(entry.path(), path);
    Replica twin = open_replica(clock, 1'000);
    must(fill_sample(twin));
    Replica replica = open(path);
    EXPECT_THAT(replica.keyspaces(), ElementsAre("diary", "shop"));
    Keyspace shop = replica.keyspace("shop");
    EXPECT_EQ(must(shop.to_json()), must(twin.keyspace("shop").to_json()));
    EXPECT_EQ(shop.digests(), twin.keyspace("shop").digests());
    EXPECT_EQ(replica.keyspace("diary").digests(), twin.keyspace("diary").digests());
    EXPECT_EQ(code_of(replica.bind_cluster("main-street")), "wrong_cluster");
    must(shop.update("a request", [](auto& tx) { tx.counter("stock/apples").add(-2); }));
    EXPECT_EQ(must(shop.counter("stock/apples").total()), 10) << "this token was used already";
    must(shop.update([](auto& tx) { tx.counter("stock/apples").add(1); }));
    Wire wire(clock, replica, twin, {.cluster = "corner-shop"});
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(must(twin.keyspace("shop").counter("stock/apples").total()), 11);
  }
  EXPECT_GE(stores, 1U);
}

// ---- memory ----

TEST_F(FileTest, TheLogsOfAllKeyspacesTogetherKeepToTheirShareOfMemory) {
  ReplicaOptions options{.memory_bytes = 1 << 20};
  const auto fill = [&](Replica& replica, int keyspaces) {
    for (int i = 0; i < keyspaces; ++i) {
      Keyspace one = replica.keyspace("k" + std::to_string(i % 4));
      must(one.update([&](auto& tx) { tx.map("m").set(std::to_string(i), std::string(20'000, 'x')); }));
    }
  };
  {
    Replica replica = open(path);
    fill(replica, 40);
    EXPECT_EQ(replica.metrics().log_cut, 0U);
  }
  Replica replica = open(path, options);
  EXPECT_EQ(replica.metrics().log_cut, 0U) << "it is still on the disk";
  must(replica.keyspace("k0").describe("m"));
  EXPECT_EQ(replica.metrics().log_cut, 27U) << "a quarter of a MiB has room for thirteen changes";
  fill(replica, 40);
  EXPECT_EQ(replica.metrics().log_cut, 67U);
}

}  // namespace
}  // namespace syncline

// Changes that were made offline while another store wrote under the same actor. Two copies of a running
// machine do that until one of them notices it (R-ID-4).
#include <random>
#include <string>
#include <vector>

#include "tests/store/copies.h"
#include "tests/store/file_fixture.h"

namespace syncline::test::own_work {
namespace {

using Json = std::string;

class OwnWork : public testing::Test {
 protected:
  OwnWork() { hub.keyspace("notes"); }

  // Opens a hub that keeps no log.
  Replica open_hub(std::uint64_t seed) {
    ReplicaOptions options;
    options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 0;
    return open_replica(clock, seed, std::move(options));
  }
  static Json read(Replica& replica) { return must(replica.keyspace("notes").to_json()); }
  template <class Write>
  static void write(Replica& replica, Write&& write) {
    must(replica.keyspace("notes").update([&](Update& tx) { write(tx); }));
  }
  // Links two replicas until they agree. A link ends when a replica moves its own changes.
  void meet(Replica& a, Replica& b) {
    for (int links = 0; links < 4; ++links)
      if (Wire(clock, a, b).sync()) return;
    ADD_FAILURE() << "they don't agree";
  }
  // The clone syncs with the hub first, and Ada after it.
  void meet_all() {
    meet(clone, hub);
    meet(ada, hub);
    meet(clone, hub);
    EXPECT_EQ(read(ada), read(hub));
    EXPECT_EQ(read(clone), read(hub));
    EXPECT_EQ(ada.keyspace("notes").digests(), hub.keyspace("notes").digests());
  }

  TestClock clock;
  Replica hub = open_hub(1);
  Replica ada = open_replica(clock, 2);    // Both start from one image...
  Replica clone = open_replica(clock, 2);  // ...so they draw the same ids.
};

TEST_F(OwnWork, IsThereThoughACloneWasFasterAndTheHubsLogIsCut_R_ID_4) {
  for (const char* text : {"buy milk", "call Grace", "patent no. 1"})
    write(ada, [&](Update& tx) { tx.set("ada").insert(text), tx.counter("notes").add(1); });
  for (int i = 0; i < 10; ++i) write(clone, [&](Update& tx) { tx.reg("other").set(i); });
  meet_all();
  EXPECT_EQ(read(hub), R"({"ada":["buy milk","call Grace","patent no. 1"],"notes":3,"other":9})");
  EXPECT_EQ(ada.metrics().changes_moved, 3U);
  const auto notices = ada.notices();
  ASSERT_EQ(notices.size(), 1U);
  EXPECT_EQ(notices[0].kind, Notice::Kind::amnesia);
  EXPECT_THAT(notices[0].detail, testing::HasSubstr("moved 3 changes"));
}

TEST_F(OwnWork, CountsAsARepairAlsoAfterARestart_R_ID_4) {
  const Folder folder;
  const std::string path = folder / "shop.db";
  std::optional<Replica> replica = open_replica(clock, 7, {.path = path});
  const Version stored = must(replica->keyspace("shop").update([](Update& tx) { tx.reg("mine").set(1); }));
  EXPECT_EQ(replica->keyspace("shop").repairs(), 0U);
  meet_copy_that_wrote(clock, *replica, 7, "theirs");
  replica.reset();
  replica = open_replica(clock, 8, {.path = path});
  EXPECT_THAT(must(replica->keyspace("shop").changes_since(stored)), testing::ElementsAre("mine"));
  EXPECT_EQ(replica->keyspace("shop").repairs(), 1U) << "Only this number shows that \"theirs\" came.";

  must(replica->drop_keyspace("shop"));
  must(replica->keyspace("shop").update([](Update& tx) { tx.reg("new").set(1); }));
  replica.reset();
  EXPECT_EQ(open_replica(clock, 9, {.path = path}).keyspace("shop").repairs(), 0U);
}

// A program that forwards events continues from the version of the last one. If this version still had the
// moved changes, the program would miss what the other store wrote under the same dots.
TEST_F(OwnWork, WatchersGetTheVersionAfterAMove_R_ID_4) {
  Version told;
  std::vector<std::string> keys;
  const Subscription watching = ada.keyspace("notes").watch("", [&](const EventBatch& batch) {
    told = batch.version;
    for (const Event& event : batch.events) keys.push_back(event.key);
  });
  for (int i = 0; i < 3; ++i) write(ada, [&](Update& tx) { tx.reg("ada").set(i); });
  write(clone, [&](Update& tx) { tx.reg("other").set(1); });
  EXPECT_EQ(ada.keyspace("notes").pending(), 3U);
  meet_all();
  write(ada, [&](Update& tx) { tx.reg("ada").set(4); });
  EXPECT_THAT(keys, testing::ElementsAre("ada", "ada", "ada", "other", "ada"));
  EXPECT_EQ(told, ada.keyspace("notes").version());
}

TEST_F(OwnWork, OfEachKindIsMovedWithItsMeaning_R_ID_4) {
  // All replicas know this before the machine is copied.
  const auto begin = [](Update& tx) {
    tx.set("set").insert("gone"), tx.set("set").insert("kept"), tx.counter("n").add(5);
    tx.counter("reset").add(7), tx.map("map").set("a", 1), tx.reg("old").set_at(4'000, "old");
  };
  write(ada, begin);
  meet(ada, hub);
  write(clone, [](Update& tx) { tx.reg("clone").set(0); });  // The clone writes under the same dots.
  write(ada, [](Update& tx) {
    tx.set("set").erase("gone"), tx.set("set").insert("new"), tx.counter("n").add(-2);
    tx.counter("reset").reset(), tx.map("map").set("b", 2), tx.map("map").erase("a");
    tx.reg("old").set_at(5'000, "newer");
  });
  write(ada,
        [](Update& tx) { tx.counter("n").add(10), tx.counter("reset").add(1), tx.set("set").erase("new"); });
  const Json right = read(ada);
  clone = open_replica(clock, 2);  // Starts from the image again, as it was after the first change.
  write(clone, begin);
  for (int i = 0; i < 20; ++i) write(clone, [&](Update& tx) { tx.reg("clone").set(i); });
  meet_all();
  Json expected = right;
  expected.insert(1, R"("clone":19,)");
  EXPECT_EQ(read(hub), expected);
}

// ---- random writes ----

class Writes {
 public:
  explicit Writes(std::uint32_t seed) : random_(seed) {}

  void operator()(Update& tx) {
    tx.leaves().allow_several_types();
    for (std::uint32_t more = 1 + below(3); more > 0; --more) one(tx);
  }

 private:
  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(random_() % end); }
  std::string key() { return std::string(1, static_cast<char>('a' + below(3))); }
  std::int64_t number() { return below(4); }

  void one(Update& tx) {
    const std::string at = key();
    const std::int64_t some = number();
    switch (below(18)) {
      case 0:
      case 1:
        return tx.counter(at).add(some - 1);
      case 2:
        return static_cast<void>(tx.counter(at).reset());
      case 3:
        return tx.at<GCounter>(at).add(some);
      case 4:
        return tx.set(at).insert(some);
      case 5:
        return static_cast<void>(tx.set(at).erase(some));
      case 6:
        return tx.reg(at).set(some);
      case 7:
        return static_cast<void>(tx.reg(at).clear());
      case 8:
        return tx.map(at).set(std::to_string(some), some);
      case 9:
        return static_cast<void>(tx.map(at).erase(std::to_string(some)));
      case 10:
        some == 0 ? tx.at<RwSet<Value>>(at).insert(some)
                  : static_cast<void>(tx.at<RwSet<Value>>(at).erase(some));
        return;
      case 11:
        return static_cast<void>(tx.at<MvRegister<Value>>(at).set(some));
      case 12:
        tx.at<BoundedCounter>("bounded").add(3);
        return tx.at<BoundedCounter>("bounded").spend(1 + some % 3);
      case 13:
        return tx.at<OrMap>(at).at<OrMap>("deep").at<PnCounter>("n").add(some + 1);
      case 14:
        return tx.at<Uniques>(at).add(some);
      case 15:
      case 16:
        return tx.at<Histogram>(at).add(static_cast<double>(some));
      default:
        return static_cast<void>(tx.erase(at));
    }
  }

  std::mt19937 random_;
};

// A move never changes what is read, and causes no events.
TEST_F(OwnWork, ReadsTheSameAfterItWasMoved_R_ID_4) {
  std::uint64_t moved = 0;
  for (std::uint32_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    Replica server = open_replica(clock, 1);
    Replica mine = open_replica(clock, 2), other = open_replica(clock, 2);
    server.keyspace("notes");
    // Both copies have what was written before the machine was copied.
    for (Replica* const copy : {&mine, &other}) {
      Writes writes(seed);
      for (int i = 0; i < 6; ++i) write(*copy, writes);
    }
    meet(mine, server), meet(other, server);
    Writes hub_writes(seed + 1'000), own_writes(seed + 2'000), other_writes(seed + 3'000);
    for (int i = 0; i < 3; ++i) write(server, hub_writes);
    if (seed % 2 == 0) meet(mine, server), meet(other, server);
    for (int i = 0; i < 6; ++i) write(mine, own_writes);
    clock.advance(1ms);
    for (int i = 0; i < 2; ++i) write(other, other_writes);
    write(other, [](Update& tx) { tx.reg("other").set(1); });
    meet(other, server);

    const Json before = read(mine);
    std::vector<std::string> events;
    const Subscription heard = mine.keyspace("notes").watch("", [&](const EventBatch& batch) {
      for (const Event& event : batch.events) events.push_back(event.key);
    });
    EXPECT_FALSE(Wire(clock, mine, server).sync()) << "the link must end";
    EXPECT_EQ(read(mine), before);
    EXPECT_EQ(events, std::vector<std::string>());
    moved += mine.metrics().changes_moved;
    meet(mine, server), meet(other, server);
    EXPECT_EQ(read(mine), read(server));
    EXPECT_EQ(read(other), read(server));
    if (testing::Test::HasFailure()) return;
  }
  EXPECT_GT(moved, 1'000U);
}

// ---- on a disk ----

class OwnWorkOnDisk : public OwnWork {
 protected:
  Replica open_on(const std::shared_ptr<MapStore>& store) {
    ReplicaOptions options;
    options.store = store;
    return open_replica(clock, 2, std::move(options));
  }
};

// The move is one record. If it fails, nothing has changed, and the next link tries again.
TEST_F(OwnWorkOnDisk, IsMovedCompletelyOrNotAtAll_R_ID_4) {
  const auto store = std::make_shared<MapStore>();
  Replica mine = open_on(store);
  write(clone, [](Update& tx) { tx.reg("other").set(1); });
  meet(clone, hub);
  write(mine, [](Update& tx) { tx.set("mine").insert("a"), tx.counter("n").add(2); });
  write(mine, [](Update& tx) { tx.set("mine").insert("b"), tx.counter("n").add(1); });
  const Json before = read(mine);
  store->fail_next(1);
  EXPECT_FALSE(Wire(clock, mine, hub).sync());
  EXPECT_EQ(read(mine), before);
  meet(mine, hub);
  EXPECT_EQ(read(hub), R"({"mine":["a","b"],"n":3,"other":1})");
  EXPECT_EQ(read(mine), read(hub));
}

// After a restart, the store still knows which changes no peer has.
TEST_F(OwnWorkOnDisk, IsMovedAfterARestart_R_ID_4) {
  const auto store = std::make_shared<MapStore>();
  write(clone, [](Update& tx) { tx.reg("other").set(1); });
  meet(clone, hub);
  {
    Replica mine = open_on(store);
    write(mine, [](Update& tx) { tx.counter("n").add(2), tx.set("mine").insert("a"); });
  }
  Replica mine = open_on(store);
  write(mine, [](Update& tx) { tx.counter("n").add(1), tx.set("mine").insert("b"); });
  meet(mine, hub);
  EXPECT_EQ(read(hub), R"({"mine":["a","b"],"n":3,"other":1})");
  EXPECT_EQ(read(mine), read(hub));
}

}  // namespace
}  // namespace syncline::test::own_work

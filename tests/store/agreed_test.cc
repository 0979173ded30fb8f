// Agreed keyspaces of one replica, and what others can't do to them.
#include <filesystem>
#include <thread>

#include "sync/agreed/vote_book.h"
#include "sync/names/names.h"
#include "sync/tuning.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using testing::HasSubstr;

void count_up(Update& tx) {
  const auto last = tx.reg("count").value();
  tx.reg("count").set(last ? *last->integer() + 1 : 1);
}

TEST(Agreed, AVoterAloneDecidesAtOnce_R_ORD_2) {
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  ASSERT_TRUE(ada.found(registry));
  Keyspace names = ada.keyspace(registry);
  const auto agreed = names.agree([](Update& tx) { tx.reg("name/ada").set("Ada"); }, 10s);
  ASSERT_TRUE(agreed) << to_string(agreed.error());
  EXPECT_EQ(*names.reg("name/ada").value(), Value("Ada"));
  EXPECT_EQ(names.version(), *agreed);
}

TEST(Agreed, TextsAndListsAreRefused) {
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  must(ada.found(registry));
  Keyspace names = ada.keyspace(registry);
  EXPECT_EQ(code_of(names.agree(
                [](Update& tx) { tx.text("t").insert(0, "ab"), tx.text("t").splice(1, 1, "c"); }, 10s)),
            "unsupported");
  EXPECT_EQ(
      code_of(names.agree(
          [](Update& tx) { tx.list("l").push_back(1), tx.list("l").push_back(2), tx.list("l").move(0, 1); },
          10s)),
      "unsupported");
  EXPECT_EQ(must(names.text("t").size()) + must(names.list("l").size()), 0U);
}

TEST(Agreed, NoIncrementIsLostBetweenThreads_R_ORD_3) {
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  ASSERT_TRUE(ada.found(registry));
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i)
    threads.emplace_back([&] {
      Keyspace names = ada.keyspace(registry);
      for (int n = 0; n < 50; ++n) EXPECT_TRUE(names.agree(count_up, 60s));
    });
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(*ada.keyspace(registry).reg("count").value(), Value(200));
}

// Other voters may have the request, so the error must not promise that nothing changed.
TEST(Agreed, AFailedCommitLeavesTheOutcomeOpen) {
  TestClock clock;
  const auto store = std::make_shared<MapStore>();
  Replica ada = open_replica(clock, 1, {.store = store, .host_runs = true});
  must(ada.found(registry));
  store->fail_next(1);
  EXPECT_EQ(code_of(ada.keyspace(registry).agree(count_up, 10s)), "timeout");
}

// Counts the commits of a replica.
class CountingStore : public MapStore {
 public:
  Result<void> commit(const Record& record) override {
    ++commits;
    return MapStore::commit(record);
  }
  int commits = 0;
};

// The next vote takes the last decision to the disk.
TEST(Agreed, AVoterCommitsOnceForEachChange) {
  TestClock clock;
  const auto store = std::make_shared<CountingStore>();
  Replica ada = open_replica(clock, 1, {.store = store, .host_runs = true});
  ASSERT_TRUE(ada.found(registry));
  Keyspace names = ada.keyspace(registry);
  ASSERT_TRUE(names.agree(count_up, 10s));
  const int before = store->commits;
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(names.agree(count_up, 10s));
  EXPECT_EQ(store->commits - before, 10);
  // Without another change, the replica commits the last decision by itself.
  EXPECT_FALSE(names.durable(names.version()));
  clock.advance(10ms);
  ada.run();
  EXPECT_TRUE(names.durable(names.version()));
  EXPECT_EQ(store->commits - before, 11);
}

TEST(Agreed, AProposalLeavesBeforeItsMakerCommits) {
  TestClock clock;
  const auto adas = std::make_shared<CountingStore>(), bobs = std::make_shared<CountingStore>();
  Replica ada = open_replica(clock, 1, {.store = adas, .host_runs = true});
  Replica bob = open_replica(clock, 2, {.store = bobs, .host_runs = true});
  must(ada.found(registry));
  bob.keyspace(registry);
  const std::vector<ActorId> both{must(ada.voter_id(registry)), must(bob.voter_id(registry))};
  Wire wire(clock, ada, bob);
  for (int i = 0; i < 5 && !wire.sync(1s); ++i) ada.run(), bob.run();  // Votes of others wait for a commit.
  ASSERT_EQ(code_of(ada.set_voters(registry, both, 0ms)), "timeout") << "Bob hasn't answered yet";
  ASSERT_TRUE(wire.drain());
  adas->commits = bobs->commits = 0;

  Keyspace names = ada.keyspace(registry);
  ASSERT_EQ(code_of(names.agree(count_up, 0ms)), "timeout");
  while (const auto frame = wire.a().send()) must(wire.b().receive(*frame));
  EXPECT_EQ(adas->commits, 0);
  EXPECT_EQ(bobs->commits, 1);
  EXPECT_TRUE(wire.a().send()) << "the next call commits the vote, and sends it";
  while (const auto frame = wire.b().send()) must(wire.a().receive(*frame));
  EXPECT_EQ(adas->commits, 1);
  EXPECT_EQ(*names.reg("count").value(), Value(1));
}

TEST(Agreed, OtherChangesDontWaitForTheNextVote) {
  TestClock clock;
  Replica ada = open_replica(clock, 1, {.store = std::make_shared<MapStore>(), .host_runs = true});
  Replica bob = open_replica(clock, 2);
  ASSERT_TRUE(ada.found(registry));
  Keyspace stock = ada.keyspace("stock");
  Keyspace bobs = bob.keyspace("stock");
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  ASSERT_TRUE(ada.keyspace(registry).agree(count_up, 10s));  // Its decision waits.
  const Version written = must(bobs.update([](Update& tx) { tx.counter("apples").add(1); }));
  ASSERT_TRUE(wire.drain());
  EXPECT_TRUE(stock.durable(written));
}

TEST(Agreed, OnlyAgreeWrites) {
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  const auto before = ada.keyspace(registry).agree(count_up, 0ms);
  ASSERT_FALSE(before);
  EXPECT_EQ(before.error().code, Errc::no_peer);
  ASSERT_TRUE(ada.found(registry));
  const auto updated = ada.keyspace(registry).update(count_up);
  ASSERT_FALSE(updated);
  EXPECT_EQ(updated.error().code, Errc::invalid_argument);
  EXPECT_THAT(updated.error().detail, HasSubstr("use Keyspace::agree()"));
  EXPECT_FALSE(ada.keyspace("votes/registry").update(count_up));
  EXPECT_FALSE(ada.found(registry)) << "it is there already";
  EXPECT_FALSE(ada.found("registry")) << "the name must show that changes are agreed";
  EXPECT_EQ(ada.keyspace("a").agree(count_up, 0ms).error().code, Errc::invalid_argument);
  EXPECT_EQ(ada.voter_id("a").error().code, Errc::invalid_argument);
  EXPECT_EQ(ada.set_voters("a", {}, 0ms).error().code, Errc::invalid_argument);
}

TEST(Agreed, AnUpdateThatFailsAsksNobody) {
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  ASSERT_TRUE(ada.found(registry));
  const Version before = ada.keyspace(registry).version();
  const auto aborted = ada.keyspace(registry).agree([](Update& tx) { tx.abort(); }, 10s);
  ASSERT_FALSE(aborted);
  EXPECT_EQ(aborted.error().code, Errc::aborted);
  EXPECT_EQ(ada.keyspace(registry).version(), before);
}

TEST(Agreed, TwoOrdersNeverMix_R_ORD_1) {
  TestClock clock;
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2);
  ASSERT_TRUE(ada.found(registry));
  ASSERT_TRUE(bob.found(registry));
  Wire wire(clock, ada, bob);
  const DigestPair adas = ada.keyspace(registry).digests(), bobs = bob.keyspace(registry).digests();
  EXPECT_FALSE(wire.sync());
  EXPECT_EQ(ada.keyspace(registry).digests(), adas);
  EXPECT_EQ(bob.keyspace(registry).digests(), bobs);
  EXPECT_TRUE(ada.voting(registry).is_founded_twice);
}

TEST(Agreed, TheLastCopyFoundsTheKeyspaceAgain_R_ORD_2) {
  constexpr auto patience = 10s;
  TestClock clock;
  Replica replica = open_replica(clock, 1);
  replica.keyspace(registry);
  {
    Replica lost = open_replica(clock, 2);
    ASSERT_TRUE(lost.found(registry));
    ASSERT_TRUE(lost.keyspace(registry).agree([](Update& tx) { tx.reg("name/ada").set("Ada"); }, patience));
    Wire wire(clock, replica, lost);
    ASSERT_TRUE(wire.sync());
  }
  ASSERT_FALSE(replica.keyspace(registry).agree(count_up, patience)) << "its only voter is gone";

  const auto data = replica.keyspace("agreed/registry").to_json({}, JsonTypes::always);
  replica.found("agreed/registry-2");
  auto restored = replica.keyspace("agreed/registry-2");
  const auto written = restored.agree([&](auto& tx) { tx.write_json(data.value()); }, patience);

  ASSERT_TRUE(written) << to_string(written.error());
  EXPECT_EQ(*restored.reg("name/ada").value(), Value("Ada"));
  EXPECT_TRUE(restored.agree(count_up, patience));
}

// It may have forgotten what it promised the other voters.
TEST(Agreed, ARestoredStoreDoesNotVote_R_ORD_1_R_ID_2) {
  const Folder folder;
  const std::string path = folder / "shop.db", copy = folder / "copy.db";
  ActorId voter;
  {
    Replica ada = *Replica::open({.path = path});
    ASSERT_TRUE(ada.found(registry));
    voter = *ada.voter_id(registry);
  }
  for (const auto& file : std::filesystem::directory_iterator(std::filesystem::path(path).parent_path())) {
    const std::string name = file.path().string();
    std::filesystem::copy_file(name, copy + name.substr(path.size()));
  }
  Replica same = *Replica::open({.path = path});
  EXPECT_EQ(*same.voter_id(registry), voter);
  EXPECT_TRUE(same.keyspace(registry).agree(count_up, 10s));
  Replica restored = *Replica::open({.path = copy});
  EXPECT_NE(*restored.voter_id(registry), voter);
  EXPECT_EQ(restored.keyspace(registry).agree(count_up, 0ms).error().code, Errc::no_peer);
}

TEST(VoteBook, BelievesOnlyTheVoterItself_R_SEC_3) {
  EngineOptions options;
  tune(options).entropy = {1, 2, 3, 4};
  Engine engine(options);
  KeyspaceState& votes = **engine.open_keyspace("votes/registry");
  ActorId other;
  other.bytes.fill(7);
  Vote vote;
  vote.position = 1;
  Transaction open = engine.begin(votes, Time{});
  open.put(open.open(leaf_key(Place(), vote_type, open.self().view())), 0, vote.to_bytes());
  open.put(open.open(leaf_key(Place(), vote_type, other.view())), 0, vote.to_bytes());
  ASSERT_TRUE(engine.commit(std::move(open)));
  VoteBook book;
  book.follow(engine, votes);
  ASSERT_EQ(book.votes().size(), 1U);
  EXPECT_EQ(book.votes().begin()->first, *engine.own_actor(votes));
}

TEST(Request, IsReadWholeOrNotAtAll) {
  Request request;
  request.id = {.replica = ActorId(), .number = 300, .floor = 2};
  request.base = 70'000;
  request.touched.add("a leaf");
  request.touched.add(leaf_key(Place("k"), Type::lww_register, ""));
  request.touched.add_range("a", "b");
  request.rows.push_back({leaf_key(Place("k"), Type::lww_register, ""), true, 9, "payload"});
  const std::string bytes = request.to_bytes();
  ASSERT_TRUE(Request::from_bytes(bytes));
  EXPECT_EQ(Request::from_bytes(bytes)->to_bytes(), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Request::from_bytes(bytes.substr(0, size))) << size;
  EXPECT_FALSE(Request::from_bytes(bytes + '\0'));
  // A decision with two rows for a leaf couldn't be applied, and would stop the keyspace for good.
  Request twice = request;
  twice.rows.push_back(twice.rows.front());
  EXPECT_FALSE(Request::from_bytes(twice.to_bytes()));
  Request hidden = request;
  hidden.touched = ReadSet();
  EXPECT_FALSE(Request::from_bytes(hidden.to_bytes()));
}

}  // namespace
}  // namespace syncline

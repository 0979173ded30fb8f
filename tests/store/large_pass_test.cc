// Replicas in files that receive more than they may keep in memory. The limits are scaled down.
#include <filesystem>
#include <optional>

#include "store/disk/file/merged_blocks.h"
#include "store/disk/file/sqlite_store.h"
#include "sync/tuning.h"
#include "tests/store/child.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using Stage = PassProgress::Stage;

constexpr std::size_t orders = 120;
constexpr std::size_t order_bytes = 300;

ReplicaOptions with_little_memory() {
  ReplicaOptions options;
  options.host_runs = true;
  options.scrub_period = 0ms;
  options.engine.staged_bytes_max = 12'000;  // A third of the orders.
  return options;
}

void write_orders(Replica& replica, char filling, std::string_view keyspace = "shop") {
  Keyspace shop = replica.keyspace(keyspace);
  must(shop.update([&](auto& tx) {
    for (std::size_t i = 0; i < orders; ++i)
      tx.reg("order/" + std::to_string(i)).set(std::string(order_bytes, filling));
  }));
}

// Returns how many orders have this value.
std::size_t count_orders(Replica& replica, char filling) {
  const std::string json = must(replica.keyspace("shop").to_json("order/"));
  const std::string value(order_bytes, filling);
  std::size_t count = 0;
  for (auto at = json.find(value); at != std::string::npos; at = json.find(value, at + order_bytes)) ++count;
  return count;
}

std::optional<Stage> stage_of(const Replica& replica) {
  const auto passes = replica.passes();
  return passes.empty() ? std::nullopt : std::optional(passes.front().stage);
}

std::vector<Finding> failed_passes(Replica& replica) {
  std::vector<Finding> found = replica.findings();
  std::erase_if(found, [](const Finding& each) { return each.code != Finding::Code::pass_failed; });
  return found;
}

std::int64_t number_in(const std::string& path, const std::string& query) {
  auto connection = Connection::open(path, {});
  return connection ? must(connection->integer(query)) : -1;
}

// A link from a hub to a replica that moves one frame at a time.
class Download {
 public:
  Download(TestClock& clock, Replica& hub, Replica& replica)
      : clock_(clock), replica_(replica), wire_(clock, hub, replica, {.chunk_bytes = 1'000}) {}

  // Moves a frame of the hub, or else lets time pass. Returns false if the link has ended.
  bool step() {
    if (!wire_.from_b().carry()) return false;
    if (const auto moved = wire_.from_a().carry(1); !moved || *moved > 0) return moved.has_value();
    clock_.advance(20ms);
    wire_.run();
    replica_.run();
    return !wire_.b().error();
  }
  // Returns false if the link ends first, or if it takes far too long.
  bool until(const std::function<bool()>& is_done) {
    for (int steps = 0; steps < 5'000 && !is_done(); ++steps)
      if (!step()) return false;
    return is_done();
  }
  bool finish() {
    return until(
        [this] { return wire_.b().in_sync() && replica_.deadline() == std::chrono::milliseconds::max(); });
  }
  bool receive_half() {
    return until([this] { return !replica_.passes().empty() && replica_.passes().front().share > 0.5; });
  }
  std::uint64_t leaves_in() { return wire_.b().metrics().leaves_in; }

 private:
  TestClock& clock_;
  Replica& replica_;
  Wire wire_;
};

// The hub's log is too short for a pass, as in any large keyspace.
class LargePass : public ::testing::Test {
 protected:
  LargePass() { write_orders(hub, 'a'); }

  Replica open(const std::string& at) {
    ReplicaOptions options = with_little_memory();
    options.path = at;
    options.memory_bytes = 64 * 1'024;
    Replica replica = open_replica(clock, seed += 10, std::move(options));
    replica.keyspace("shop");
    return replica;
  }
  static ReplicaOptions without_log() {
    ReplicaOptions options;
    options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 35'000;
    return options;
  }
  // Syncs until the orders are shown, and stops before they have moved into the table of leaves.
  void show_pass(Replica& replica, char filling) {
    Download download(clock, hub, replica);
    ASSERT_TRUE(download.until([&] { return count_orders(replica, filling) > 0; }));
  }

  TestClock clock;
  Folder folder;
  std::string path = folder / "shop.db";
  std::uint64_t seed = 0;
  Replica hub = open_replica(clock, 1, without_log());
};

TEST_F(LargePass, ArrivesWholeBesideLocalWritesAndLeavesNothingBehind) {
  {
    Replica replica = open(path);
    Keyspace shop = replica.keyspace("shop");
    std::vector<std::size_t> batches;
    const Subscription watch =
        shop.watch("order/", [&](const EventBatch& batch) { batches.push_back(batch.events.size()); });
    Download download(clock, hub, replica);
    std::int64_t writes = 0;
    ASSERT_TRUE(download.until([&] {
      EXPECT_THAT(count_orders(replica, 'a'), ::testing::AnyOf(0U, orders));
      if (stage_of(replica) == Stage::merging)
        must(shop.update([&](auto& tx) { tx.set("s").insert(++writes); }));
      return !batches.empty();
    }));
    ASSERT_TRUE(download.finish());

    EXPECT_EQ(count_orders(replica, 'a'), orders);
    EXPECT_THAT(batches, ::testing::ElementsAre(orders));
    EXPECT_GT(writes, 5);
    EXPECT_EQ(std::ssize(must(shop.set("s").elements())), writes);
    EXPECT_EQ(shop.digests(), hub.keyspace("shop").digests());
  }
  EXPECT_EQ(number_in(path, "SELECT (SELECT count(*) FROM staged) + (SELECT count(*) FROM merged)"), 0);
}

TEST_F(LargePass, ShowsItsBytesShareAndRate) {
  Replica replica = open(path);
  Download download(clock, hub, replica);
  ASSERT_TRUE(download.receive_half());
  clock.advance(2s);

  const PassProgress progress = replica.passes().at(0);
  EXPECT_EQ(progress.keyspace, "shop");
  EXPECT_EQ(progress.stage, Stage::receiving);
  EXPECT_NEAR(progress.share.value_or(0), 0.52, 0.03);
  EXPECT_NEAR(static_cast<double>(progress.bytes), 0.55 * orders * order_bytes, 3'000);
  EXPECT_EQ(progress.bytes_per_second, progress.bytes / 2);
  ASSERT_TRUE(download.finish());
  EXPECT_TRUE(replica.passes().empty());
}

TEST_F(LargePass, ContinuesAfterAPartitionAndAfterARestart) {
  std::optional<Replica> replica = open(path);
  ASSERT_TRUE(Download(clock, hub, *replica).receive_half());
  EXPECT_EQ(stage_of(*replica), Stage::interrupted);
  {
    Download download(clock, hub, *replica);
    ASSERT_TRUE(download.until([&] { return stage_of(*replica) == Stage::merging; }));
    EXPECT_LT(download.leaves_in(), orders / 2);
    for (int slices = 0; slices < 3; ++slices) ASSERT_TRUE(download.step());
  }
  replica.reset();
  replica = open(path);
  EXPECT_EQ(stage_of(*replica), Stage::interrupted);

  Download download(clock, hub, *replica);
  ASSERT_TRUE(download.finish());
  EXPECT_LT(download.leaves_in(), 10U);
  EXPECT_EQ(count_orders(*replica, 'a'), orders);
}

TEST_F(LargePass, EndsAlthoughNoLinkLastsForAllItsSlices) {
  Replica replica = open(path);
  ASSERT_TRUE(Download(clock, hub, replica).until([&] { return stage_of(replica) == Stage::merging; }));
  int links = 0;
  for (; links < 20 && count_orders(replica, 'a') == 0; ++links) {
    Wire wire(clock, hub, replica, {.chunk_bytes = 1'000});
    for (int slices = 0; slices < 2 && wire.drain(); ++slices) {
      clock.advance(20ms);
      wire.b().run();
    }
  }
  EXPECT_GT(links, 2);
  EXPECT_EQ(count_orders(replica, 'a'), orders);
}

TEST_F(LargePass, AfterALongAbsenceEndsAlthoughNoLinkLastsForADigestPass) {
  constexpr std::size_t changed = 12;
  std::optional<Replica> replica = open(path);
  ASSERT_TRUE(Download(clock, hub, *replica).finish());
  must(hub.keyspace("shop").update([&](auto& tx) {
    for (std::size_t i = 0; i < changed; ++i)
      tx.reg("order/" + std::to_string(i)).set(std::string(order_bytes, 'b'));
  }));
  ReplicaOptions options;
  options.engine.log_bytes_max = 1;
  Replica forgetful = open_replica(clock, 5, std::move(options));
  forgetful.keyspace("shop");
  ASSERT_TRUE(Wire(clock, hub, forgetful).sync());

  int links = 0;
  for (; links < 100 && count_orders(*replica, 'b') == 0; ++links) {
    replica.reset();
    replica = open(path);
    Download download(clock, forgetful, *replica);
    ASSERT_TRUE(download.until([&] { return download.leaves_in() > 5 || count_orders(*replica, 'b') > 0; }));
  }

  EXPECT_THAT(links, ::testing::AnyOf(2, 3));
  EXPECT_EQ(count_orders(*replica, 'b'), changed);
  EXPECT_EQ(count_orders(*replica, 'a'), orders - changed);
}

TEST_F(LargePass, ContinuesWithAnotherPeer) {
  Replica second = open_replica(clock, 5);
  second.keyspace("shop");
  ASSERT_TRUE(Wire(clock, hub, second).sync());
  Replica replica = open(path);
  ASSERT_TRUE(Download(clock, hub, replica).receive_half());

  Download download(clock, second, replica);
  ASSERT_TRUE(download.finish());

  EXPECT_LT(download.leaves_in(), orders / 2);
  EXPECT_EQ(count_orders(replica, 'a'), orders);
}

TEST_F(LargePass, ThatIsShownSurvivesARestart) {
  {
    Replica replica = open(path);
    show_pass(replica, 'a');
  }
  EXPECT_GT(number_in(path, "SELECT count(*) FROM merged WHERE size > 2 * length(block)"), 0);
  Replica replica = open(path);
  EXPECT_EQ(count_orders(replica, 'a'), orders);
  must(replica.keyspace("shop").update([](auto& tx) { tx.reg("order/7").set("cancelled"); }));
  ASSERT_TRUE(Download(clock, hub, replica).finish());
  EXPECT_EQ(count_orders(replica, 'a'), orders - 1);
}

// Each file was closed right after show_pass(), with dropped chunks and with all orders still in `merged`.
TEST_F(LargePass, ThatAnEarlierReleaseShowedOpensWhole) {
  for (const std::string name : {"format-1005.db", "format-6.db"}) {
    path = folder / name;
    std::filesystem::copy_file(source_path("tests/store/golden_passes/") + name, path);
    {
      Replica replica = open(path);
      EXPECT_EQ(stage_of(replica), Stage::moving);
      EXPECT_EQ(count_orders(replica, 'a'), orders);
      for (int slices = 0; slices < 100; ++slices, clock.advance(10ms)) replica.run();
      EXPECT_EQ(count_orders(replica, 'a'), orders);
    }
    EXPECT_EQ(number_in(path, "SELECT count(*) FROM leaves"), std::int64_t{orders});
    EXPECT_EQ(number_in(path, "SELECT (SELECT count(*) FROM staged) + (SELECT count(*) FROM merged)"), 0);
  }
}

TEST_F(LargePass, IsDroppedWithItsKeyspace) {
  {
    Replica replica = open(path);
    show_pass(replica, 'a');
    must(replica.drop_keyspace("shop"));
    EXPECT_EQ(count_orders(replica, 'a'), 0U);
  }
  EXPECT_EQ(number_in(path, "SELECT (SELECT count(*) FROM staged) + (SELECT count(*) FROM merged)"), 0);
}

TEST_F(LargePass, IsWholeInABackup) {
  Replica replica = open(path);
  show_pass(replica, 'a');
  must(replica.backup(folder / "backup.db"));

  EXPECT_EQ(number_in(folder / "backup.db", "SELECT count(*) FROM merged"), 0);
  Replica restored = open(folder / "backup.db");
  EXPECT_EQ(count_orders(restored, 'a'), orders);
}

TEST_F(LargePass, LeavesNothingBehindAfterAPurge) {
  {
    Replica replica = open(path);
    show_pass(replica, 'a');
    write_orders(hub, 'b');
    ASSERT_TRUE(Download(clock, hub, replica).receive_half());
    ASSERT_TRUE(replica.purge());
    EXPECT_EQ(count_orders(replica, 'a'), orders);
  }
  EXPECT_EQ(number_in(path, "SELECT (SELECT count(*) FROM staged) + (SELECT count(*) FROM merged)"), 0);
}

TEST_F(LargePass, ToAReplicaInMemoryIsReportedAndPausesLongerEachTime) {
  Replica replica = open_replica(clock, 5, with_little_memory());
  replica.keyspace("shop");
  for (const auto pause : {2s, 4s, 8s}) {
    EXPECT_FALSE(Download(clock, hub, replica).finish());
    const PassProgress progress = replica.passes().at(0);
    EXPECT_EQ(progress.stage, Stage::paused);
    EXPECT_EQ(progress.problem.value_or(Error{Errc::closed, {}}).code, Errc::limit);
    EXPECT_EQ(progress.retry_in, pause);

    Download early(clock, hub, replica);
    ASSERT_TRUE(early.until([&] { return replica.passes().at(0).retry_in < 100ms; }));
    EXPECT_EQ(early.leaves_in(), 0U);
  }
}

// A pass that fails ends its link, so each keyspace needs a link of its own to fail.
TEST_F(LargePass, ThatExceedTheLimitGiveOneFindingUntilNoPeerOffersThem) {
  write_orders(hub, 'a', "stock");
  Replica replica = open_replica(clock, 5, with_little_memory());
  replica.keyspace("shop");
  ASSERT_FALSE(Download(clock, hub, replica).finish());
  replica.keyspace("stock");
  ASSERT_FALSE(Download(clock, hub, replica).finish());

  const std::vector<Finding> found = failed_passes(replica);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].what,
            "The state of shop and 1 more can't be received: the state transfer is larger than "
            "EngineOptions::staged_bytes_max: raise it");
  EXPECT_EQ(found[0].remedy, "Split the keyspace, or don't replicate it here.");
  EXPECT_EQ(found[0].cause, Finding::Cause(Errc::limit));

  clock.advance(60s);
  EXPECT_EQ(failed_passes(replica), found);
  clock.advance(3s);
  EXPECT_EQ(findings_json(failed_passes(replica)), "[]");
}

// ---- failures ----

// The replica has the orders 'a', and the hub has replaced them by 'b'.
class LargePassOnFaultyDisk : public LargePass {
 protected:
  LargePassOnFaultyDisk() {
    {
      Replica replica = *open_on_disk();
      EXPECT_TRUE(Download(clock, hub, replica).finish());
    }
    start = disk.files();
    write_orders(hub, 'b');
  }

  Result<Replica> open_on_disk() {
    auto store = SqliteStore::open({.path = "shop.db",
                                    .page_cache_bytes = 64 * 1'024,
                                    .checkpoint_pages = 40,
                                    .vfs = disk.vfs(),
                                    .side_files = false});
    if (!store) return tl::unexpected(store.error());
    ReplicaOptions options = with_little_memory();
    options.store = std::move(*store);
    options.clock = clock.reader();
    tune(options.engine).entropy = {seed += 10, 1, 2, 3};
    auto replica = Replica::open(std::move(options));
    if (replica) replica->keyspace("shop");
    return replica;
  }
  // Syncs, and writes during each tenth step. Returns the values that were acknowledged.
  std::vector<Value> sync_and_write() {
    std::vector<Value> acknowledged;
    auto replica = open_on_disk();
    if (!replica) return acknowledged;
    Download download(clock, hub, *replica);
    for (int step = 0; step < 90 && download.step(); ++step) {
      if (step % 10 != 9) continue;
      const std::int64_t value = ++written;
      if (replica->keyspace("shop").update([&](auto& tx) { tx.set("s").insert(value); }))
        acknowledged.emplace_back(value);
    }
    return acknowledged;
  }
  void expect_whole_and_finish(const std::vector<Value>& acknowledged) {
    auto replica = open_on_disk();
    ASSERT_TRUE(replica) << to_string(replica.error());
    const std::size_t arrived = count_orders(*replica, 'b');
    EXPECT_THAT(arrived, ::testing::AnyOf(0U, orders));
    EXPECT_EQ(count_orders(*replica, 'a'), orders - arrived);
    EXPECT_THAT(must(replica->keyspace("shop").set("s").elements()), ::testing::IsSupersetOf(acknowledged));
    ++(arrived == 0 ? without_pass : with_pass);
    EXPECT_TRUE(Download(clock, hub, *replica).finish());
    EXPECT_EQ(count_orders(*replica, 'b'), orders);
    EXPECT_EQ(replica->metrics().divergence_detected, 0U);
  }

  FaultyDisk disk;
  FaultyDisk::Image start;
  std::int64_t written = 0;
  std::size_t without_pass = 0;
  std::size_t with_pass = 0;
};

TEST_F(LargePassOnFaultyDisk, IsWholeOrAbsentAfterAnyFailure) {
  Random random(1);
  disk.set(start);
  sync_and_write();
  const std::size_t calls = disk.calls();
  const std::size_t cases = std::max<std::size_t>(scaled(200), 16);
  for (std::size_t i = 0; i < cases && !HasFailure(); ++i) {
    const std::size_t call = 1 + calls * i / cases + random.below(calls / cases + 1);
    const Fault fault = std::array{Fault::crash, Fault::io, Fault::crash, Fault::short_write}[i % 4];
    SCOPED_TRACE(::testing::Message()
                 << "call " << call << " of " << calls << ", fault " << static_cast<int>(fault));
    disk.set(start);
    disk.fail(call, fault, random.chance(1, 2));
    const std::vector<Value> acknowledged = sync_and_write();
    disk.set(disk.after_power_cut(static_cast<Damage>(random.below(damages)), random));
    expect_whole_and_finish(acknowledged);
  }
  EXPECT_GT(without_pass, 0U);
  EXPECT_GT(with_pass, 0U);
}

TEST_F(LargePassOnFaultyDisk, ThatFillsTheDiskIsReportedAndPausesLongerEachTime) {
  Replica replica = *open_on_disk();
  for (const auto pause : {2s, 4s, 8s}) {
    Download download(clock, hub, replica);
    ASSERT_TRUE(download.receive_half());
    disk.fail(disk.calls() + 1, Fault::full, true);
    EXPECT_FALSE(download.finish());
    disk.heal();

    const PassProgress progress = replica.passes().at(0);
    EXPECT_EQ(progress.stage, Stage::paused);
    EXPECT_EQ(progress.problem.value_or(Error{Errc::closed, {}}).code, Errc::disk_full);
    EXPECT_EQ(progress.retry_in, pause);
    EXPECT_EQ(count_orders(replica, 'a'), orders);
  }
  EXPECT_TRUE(Download(clock, hub, replica).finish());
  EXPECT_EQ(count_orders(replica, 'b'), orders);
  EXPECT_TRUE(replica.passes().empty());
}

TEST_F(LargePassOnFaultyDisk, ThatFillsTheDiskIsAFindingUntilALaterPassHasArrived) {
  Replica replica = *open_on_disk();
  {
    Download download(clock, hub, replica);
    ASSERT_TRUE(download.receive_half());
    EXPECT_EQ(findings_json(failed_passes(replica)), "[]");
    disk.fail(disk.calls() + 1, Fault::full, true);
    ASSERT_FALSE(download.finish());
    disk.heal();
  }
  const std::vector<Finding> found = failed_passes(replica);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(to_string(found[0].code), "pass_failed");
  EXPECT_EQ(found[0].level, Finding::Level::error);
  EXPECT_EQ(found[0].subject, "shop");
  EXPECT_EQ(found[0].keyspace, "shop");
  EXPECT_EQ(found[0].cause, Finding::Cause(Errc::disk_full));
  EXPECT_THAT(found[0].what,
              ::testing::StartsWith(
                  "The state of shop can't be received: the disk has no room for the state transfer: "));
  EXPECT_THAT(found[0].remedy, ::testing::StartsWith("Make room on the disk."));

  Download again(clock, hub, replica);
  ASSERT_TRUE(again.receive_half());
  EXPECT_EQ(failed_passes(replica), found);
  ASSERT_TRUE(again.finish());
  EXPECT_EQ(findings_json(failed_passes(replica)), "[]");
}

// The child works on its own copy of the hub. It is killed while it runs, a few steps further each time.
TEST_F(LargePass, IsWholeOrAbsentAfterAKillAndStillEnds) {
  Random random(1);
  std::vector<Value> acknowledged;
  must(hub.backup(path + ".hub"));
  int kills = 0;
  for (bool is_shown = false; !is_shown && !HasFailure(); ++kills) {
    ASSERT_LT(kills, 30);
    seed += 100;
    Child child([&](int pipe) {
      Replica replica = open(path);
      Keyspace shop = replica.keyspace("shop");
      const std::string copy = path + ".hub" + std::to_string(kills);
      std::filesystem::copy_file(path + ".hub", copy);
      Replica own_hub = open(copy);
      Download download(clock, own_hub, replica);
      for (std::int64_t step = 0; step < 1'000; ++step) {
        for (int i = 0; i < 5; ++i) download.step();
        if (write_and_tell(shop, 1'000 * kills + step, pipe) != 0) return 1;
      }
      return 0;
    });
    Acknowledged told;
    for (std::size_t steps = 2 + random.below(3) + static_cast<std::size_t>(kills); steps > 0; --steps) {
      ASSERT_TRUE(child.read(told));
      acknowledged.emplace_back(told.value);
    }
    child.end(SIGKILL);
    seed += 100;
    Replica replica = open(path);
    const std::size_t arrived = count_orders(replica, 'a');
    EXPECT_THAT(arrived, ::testing::AnyOf(0U, orders));
    EXPECT_THAT(must(replica.keyspace("shop").set("s").elements()), ::testing::IsSupersetOf(acknowledged));
    is_shown = arrived == orders;
  }
  Replica replica = open(path);
  EXPECT_TRUE(Download(clock, hub, replica).finish());
}

// The merged leaves are deleted at once, so the older rows below them must not show through.
TEST_F(LargePass, StaysShownWhileTheCommitThatMovesItWaitsForTheDisk) {
  const auto store = must(SqliteStore::open({.path = path, .side_files = false}));
  ASSERT_TRUE(store->load());
  const auto record_of = [](KeyspaceRecord part) {
    part.name = "shop";
    return Record{.keyspaces = {std::move(part)}};
  };
  const auto read = [&](std::string_view leaf) {
    return std::string(must(store->find("shop", leaf)).value_or("-"));
  };
  must(store->commit(record_of({.leaves = {{"a", "old"}, {"b", "old"}}})));
  must(store->commit(
      record_of({.merged = {{"a", "merged"}, {"b", ""}, {"c", "merged"}}, .shows_merged = true})));
  ASSERT_EQ(read("a"), "old");  // Now it is in the cache.
  const Record moves = record_of({.leaves = {{"a", "new"}, {"b", ""}, {"c", "merged"}},
                                  .merged = {{"a", std::nullopt}, {"b", std::nullopt}, {"c", std::nullopt}}});

  must(store->write(moves));
  EXPECT_THAT((std::array{read("a"), read("b"), read("c")}), ::testing::ElementsAre("merged", "-", "merged"));
  must(store->finish(moves, store->sync()));
  EXPECT_THAT((std::array{read("a"), read("b"), read("c")}), ::testing::ElementsAre("new", "-", "merged"));
}

TEST(MergedBlocks, ActLikeAMap) {
  Random random(1);
  const auto database = must(SqliteDatabase::open({.path = ":memory:"}));
  Connection* const connection = &database->connection();
  MergedBlocks blocks(*database, 1);
  std::map<std::string, std::string> expected;
  const auto some_key = [&] { return std::to_string(random.below(400)); };
  for (int round = 0; round < 60; ++round) {
    std::map<std::string, std::optional<std::string>> edits;
    for (std::size_t i = random.below(40); i > 0; --i)
      edits[some_key()] =
          random.chance(1, 3) ? std::nullopt : std::optional(std::string(random.below(4) * 900, 'v'));
    for (const auto& [key, value] : edits) value ? void(expected[key] = *value) : void(expected.erase(key));
    must(blocks.write(std::vector<MergedBlocks::Edit>(edits.begin(), edits.end()), [](auto, auto) {}));

    const std::string from = some_key();
    std::vector<std::pair<const std::string, std::string>> found;
    must(blocks.scan(from, [&](std::string_view key, std::string_view value) {
      found.emplace_back(key, value);
      return true;
    }));
    ASSERT_TRUE(std::equal(found.begin(), found.end(), expected.lower_bound(from), expected.end())) << round;
  }
  EXPECT_GT(must(connection->integer("SELECT count(*) FROM merged")), 5);

  must(connection->execute("UPDATE merged SET checksum = checksum + 1"));
  EXPECT_EQ(code_of(blocks.scan({}, [](std::string_view, std::string_view) { return true; })), "damaged");
}

}  // namespace
}  // namespace syncline

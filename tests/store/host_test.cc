// A replica without its own thread, which the application drives.
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

constexpr auto never = std::chrono::milliseconds::max();

TEST(HostRuns, AGatheredCommitWaitsForItsTimeAndRun) {
  TestClock clock;
  const Folder folder;
  Replica replica = open_replica(
      clock, 1, {.path = folder / "shop.db", .commit_window = 50ms, .scrub_period = 0ms, .host_runs = true});
  Keyspace shop = replica.keyspace("shop");
  int heard = 0;
  const auto watch = shop.watch("", [&](const EventBatch&) { ++heard; });
  replica.run();  // Commits the new keyspace.
  EXPECT_EQ(replica.deadline(), never);

  const Version written = must(shop.update([](auto& tx) { tx.set("cart").insert("milk"); }));
  EXPECT_EQ(replica.deadline(), replica.now().monotonic + 50ms);
  clock.advance(49ms);
  replica.run();
  EXPECT_FALSE(shop.durable(written));
  clock.advance(1ms);
  replica.run();
  EXPECT_TRUE(shop.durable(written));
  EXPECT_EQ(heard, 1);
  EXPECT_EQ(replica.deadline(), never);
}

TEST(HostRuns, TheFileIsCheckedWithinThePeriod) {
  TestClock clock;
  const Folder folder;
  Replica replica = open_replica(
      clock, 1, {.path = folder / "shop.db", .scrub_period = std::chrono::hours(1), .host_runs = true});
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("cart").insert("milk"); }));
  for (int runs = 0; runs < 100 && replica.health().scrubs == 0; ++runs) {
    ASSERT_LE(replica.deadline(), replica.now().monotonic + std::chrono::hours(1));
    clock.advance(replica.deadline() - replica.now().monotonic);
    replica.run();
  }
  EXPECT_EQ(replica.health().scrubs, 1U);
}

TEST(HostRuns, AFileThatIsNeverOpenForAWholePeriodIsCheckedToo) {
  TestClock clock;
  const Folder folder;
  Replica replica = open_replica(clock, 1, {.path = folder / "shop.db", .host_runs = true});
  must(replica.keyspace("shop").update([](auto& tx) { tx.set("cart").insert("milk"); }));
  clock.advance(1h);
  replica.run();
  EXPECT_EQ(replica.health().scrubs, 1U);
}

TEST(HostRuns, AReplicaWithItsOwnThreadAsksForNothing) {
  TestClock clock;
  const Folder folder;
  const Replica replica = open_replica(clock, 1, {.path = folder / "shop.db", .commit_window = 1h});
  EXPECT_EQ(replica.deadline(), never);
}

}  // namespace
}  // namespace syncline

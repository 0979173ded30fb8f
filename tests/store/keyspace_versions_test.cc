// What changed since a version, who has it, and tokens of updates that were done.
#include "tests/store/keyspace_fixture.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(KeyspaceTest, VersionCoversTheChangeAndGrowsOnlyWithChanges) {
  const Version first = must(shop.update([](auto& tx) { tx.set("s").insert(1); }));
  EXPECT_EQ(first, shop.version());
  EXPECT_EQ(first.size(), 1U);
  EXPECT_TRUE(shop.durable(first));
  EXPECT_EQ(must(shop.update([](auto& tx) { tx.set("s").erase(7); })), first);
  EXPECT_EQ(must(shop.update([](auto&) {})), first);
  const Version second = must(shop.update([](auto& tx) { tx.set("s").insert(2); }));
  EXPECT_TRUE(second.includes(first));
  EXPECT_EQ(second.size(), 2U);
  EXPECT_FALSE(replica.keyspace("other").durable(second));
  must(shop.flush());
}

TEST_F(KeyspaceTest, TheActorIsTheOneThatVersionsName) {
  EXPECT_EQ(shop.actor(), std::nullopt);
  const Version written = must(shop.update([](auto& tx) { tx.set("s").insert(1); }));
  EXPECT_EQ(shop.actor(), written.entries().front().first);
}

TEST_F(KeyspaceTest, TellsWhatChangedSinceAVersion) {
  must(shop.update([](auto& tx) { tx.set("old").insert(1); }));
  const Version then = shop.version();
  EXPECT_THAT(must(shop.changes_since(then)), IsEmpty());
  must(shop.update([](auto& tx) {
    tx.set("b").insert(1);
    tx.set("b").insert(2);
    tx.counter("a").add(1);
  }));
  must(shop.update([](auto& tx) { tx.set("old").erase(1); }));
  EXPECT_THAT(must(shop.changes_since(then)), ElementsAre("a", "b", "old"));
  EXPECT_THAT(must(shop.changes_since({})), ElementsAre("a", "b", "old"));
}

TEST_F(KeyspaceTest, BelowTheLogChangesSinceFailsOnlyAcrossAnErasure) {
  ReplicaOptions options;
  options.engine.log_bytes_max = options.engine.log_unsent_bytes_max = 2'000;
  Replica small = open_replica(clock, 2, options);
  Keyspace notes = small.keyspace("notes");
  must(notes.update([](auto& tx) { tx.reg("first").set(1); }));
  const Version before_erasure = notes.version();
  const Version then = must(notes.update([](auto& tx) { tx.erase("first"); }));
  for (int i = 0; i < 200; ++i)
    must(notes.update([&](auto& tx) { tx.reg("n" + std::to_string(i)).set(std::string(100, 'x')); }));
  EXPECT_EQ(code_of(notes.changes_since(before_erasure)), "version_too_old");
  EXPECT_EQ(code_of(notes.logged_changes_since(then)), "version_too_old");
  EXPECT_EQ(must(notes.changes_since(then)).size(), 200U);
  EXPECT_EQ(must(notes.changes_since({})).size(), 200U);
  EXPECT_THAT(must(notes.changes_since(notes.version())), IsEmpty());
}

TEST_F(KeyspaceTest, TokensMakeUpdatesIdempotent) {
  const auto order = [&](std::string_view token) {
    return shop.update(token, [](auto& tx) { tx.counter("orders").add(1); });
  };
  const Version first = must(order("request-1"));
  EXPECT_TRUE(must(order("request-1")).includes(first));
  must(order("request-2"));
  EXPECT_EQ(must(shop.counter("orders").total()), 2);

  EXPECT_EQ(code_of(order("")), "invalid_argument");
  EXPECT_EQ(code_of(order(std::string(Keyspace::token_bytes_max + 1, 't'))), "invalid_argument");
  must(order(std::string(Keyspace::token_bytes_max, 't')));

  Keyspace other = replica.keyspace("other");
  must(other.update("request-1", [](auto& tx) { tx.counter("orders").add(1); }));
  EXPECT_EQ(must(other.counter("orders").total()), 1) << "a token belongs to its keyspace";
}

TEST_F(KeyspaceTest, TokensOfFailedUpdatesCanBeUsedAgain) {
  EXPECT_FALSE(shop.update("t", [](auto& tx) { tx.fail({Errc::limit, "not yet"}); }));
  must(shop.update("t", [](auto& tx) { tx.counter("n").add(1); }));
  EXPECT_EQ(must(shop.counter("n").total()), 1);
}

TEST_F(KeyspaceTest, TheOldestTokenIsForgottenWhenThereAreTooMany) {
  const auto count = [&](std::size_t token) {
    must(shop.update(std::to_string(token), [](auto& tx) { tx.counter("n").add(1); }));
  };
  for (std::size_t i = 0; i < Keyspace::tokens_max; ++i) count(i);
  count(0);  // Still known.
  EXPECT_EQ(must(shop.counter("n").total()), static_cast<std::int64_t>(Keyspace::tokens_max));
  count(Keyspace::tokens_max);  // Takes the place of 0.
  count(1);
  count(0);
  EXPECT_EQ(must(shop.counter("n").total()), static_cast<std::int64_t>(Keyspace::tokens_max) + 2);
}

TEST_F(KeyspaceTest, WaitForReturnsAtOnceOrTimesOut) {
  must(shop.update([](auto& tx) { tx.set("s").insert(1); }));
  must(shop.wait_for(shop.version(), 0ms));
  must(shop.wait_for({}, 0ms));
  Version beyond = shop.version();
  beyond.raise(beyond.entries().front().first, 2);
  EXPECT_EQ(code_of(shop.wait_for(beyond, 0ms)), "timeout");
  EXPECT_EQ(code_of(shop.wait_for(beyond, 1ms)), "timeout");
}

TEST_F(KeyspaceTest, PendingCountsAllWithoutPeers) {
  EXPECT_EQ(shop.pending(), 0U);
  must(shop.update([](auto& tx) {
    tx.set("s").insert(1);
    tx.set("s").insert(2);
  }));
  EXPECT_EQ(shop.pending(), 2U);
}

TEST_F(KeyspaceTest, EqualContentsOfDifferentOriginHaveDifferentContexts) {
  Replica other = open_replica(clock, 2);
  Keyspace theirs = other.keyspace("shop");
  EXPECT_EQ(shop.digests(), theirs.digests());
  must(shop.update([](auto& tx) { tx.set("s").insert(1); }));
  must(theirs.update([](auto& tx) { tx.set("s").insert(1); }));
  EXPECT_NE(shop.digests().context, theirs.digests().context);
}

}  // namespace
}  // namespace syncline

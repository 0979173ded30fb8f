// The parts of a keyspace, each alone: version, leaves, digests, events and records.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "crdt/leaf_key.h"
#include "sync/stability/stability.h"
#include "sync/state/change_feed.h"
#include "sync/state/erasures.h"
#include "sync/state/keyspace_records.h"
#include "sync/state/keyspace_version.h"
#include "sync/state/leaf_digests.h"
#include "sync/state/leaf_store.h"
#include "tests/support/actor.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::string leaf(std::string_view key) { return leaf_key(key, Type::lww_register, {}); }

std::string value(std::uint32_t writer, std::uint64_t counter, std::string_view bytes) {
  std::string stored;
  LeafValueWriter(stored).add({{writer, counter}, {0, bytes}});
  return stored;
}

// ---- version ----

class KeyspaceVersionTest : public testing::Test {
 protected:
  KeyspaceVersionTest() {
    for (std::uint8_t first = 1; first <= 3; ++first) actors.intern(actor(first));
  }
  void apply(std::uint32_t writer, std::vector<IndexedDot> dependencies, bool own = false) {
    const std::uint64_t counter = version.get()[writer] + 1;
    version.raise(writer, counter);
    version.follow({writer, counter, 0, dependencies, {}}, own);
  }

  ActorTable actors;
  KeyspaceVersion version{actors};
};

TEST_F(KeyspaceVersionTest, AChangeReplacesWhatItDependsOnInTheFrontier) {
  apply(0, {});
  apply(1, {});
  EXPECT_THAT(version.frontier(), ElementsAre(0U, 1U));
  apply(2, {{0, 1}});
  EXPECT_THAT(version.frontier(), ElementsAre(1U, 2U));
  EXPECT_THAT(version.dependencies(2), ElementsAre(IndexedDot{1, 1}));
}

TEST_F(KeyspaceVersionTest, AnOwnChangeFollowsEverything) {
  apply(0, {});
  apply(1, {});
  apply(2, {{0, 1}, {1, 1}}, true);
  EXPECT_THAT(version.frontier(), ElementsAre(2U));
}

// The peer's change 0:2 follows our 1:1, so 1 leaves the frontier. Our 2:1 is unknown to the peer and stays.
TEST_F(KeyspaceVersionTest, APassMergesBothFrontiers) {
  apply(0, {});
  apply(1, {});
  apply(2, {});
  const LocalVersion before = version.get();
  LocalVersion theirs;
  theirs.raise(0, 2);
  theirs.raise(1, 1);
  version.raise(0, 2);
  version.merge_frontier(before, theirs, {0});
  EXPECT_THAT(version.frontier(), ElementsAre(0U, 2U));
}

TEST_F(KeyspaceVersionTest, TheDigestDependsOnlyOnTheVersion) {
  apply(0, {});
  apply(0, {});
  const Digest two = version.digest();
  version.raise(0, 3);
  EXPECT_NE(version.digest(), two);
  version.lower(0, 2);
  EXPECT_EQ(version.digest(), two);
  version.lower(0, 0);
  EXPECT_EQ(version.digest(), Digest{});
}

TEST_F(KeyspaceVersionTest, TheLatestActorsAreThoseThatWroteLast) {
  apply(2, {});
  apply(0, {});
  apply(1, {});
  apply(2, {});
  EXPECT_THAT(version.latest_actors(version.get(), 2), ElementsAre(1U, 2U));
  EXPECT_THAT(version.latest_actors(version.get(), 9), ElementsAre(0U, 1U, 2U));
}

TEST_F(KeyspaceVersionTest, AStoredVersionOfAnUnknownActorIsDamaged) {
  const auto restored = version.restore({{3, 1}}, {});
  ASSERT_FALSE(restored);
  EXPECT_EQ(restored.error().code, Errc::damaged);
}

// ---- leaves and digests ----

// A disk with leaves that tests put there.
class Leaves final : public LeafSource {
 public:
  Result<std::optional<std::string_view>> find(std::string_view, std::string_view key) override {
    const auto found = stored.find(key);
    return found == stored.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  }
  Result<void> scan(std::string_view, std::string_view from,
                    absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override {
    for (auto at = stored.lower_bound(from); at != stored.end() && visit(at->first, at->second);) ++at;
    return {};
  }

  std::map<std::string, std::string, std::less<>> stored;
};

// Runs with a disk and without one.
class LeafStoreTest : public testing::TestWithParam<bool> {
 protected:
  LeafStoreTest() { actors.intern(actor(1)); }

  void put(const std::string& key, const std::string& bytes) {
    store.put(key, *store.find_for_write(key), bytes);
  }
  std::optional<std::string> read(const std::string& key) const {
    const auto found = store.find(key);
    EXPECT_TRUE(found);
    return found && *found ? std::optional<std::string>(**found) : std::nullopt;
  }
  static bool is_unsound(const Result<LeafDigests::Scrubbed>& scrubbed) {
    EXPECT_TRUE(scrubbed);
    return scrubbed && scrubbed->unsound;
  }
  std::vector<std::string> keys() const {
    std::vector<std::string> found;
    const auto scanned = store.scan({}, [&](std::string_view key, std::string_view) {
      found.emplace_back(key);
      return true;
    });
    EXPECT_TRUE(scanned);
    return found;
  }
  // Moves everything that was written to the disk.
  void persist() {
    std::vector<std::pair<std::string, std::string>> written;
    const LeafStore::Written record = store.begin_record(written);
    for (const auto& [key, bytes] : written)
      bytes.empty() ? void(disk.stored.erase(key)) : void(disk.stored[key] = bytes);
    store.handle_persisted(record);
  }

  const std::string name = "shop";
  ActorTable actors;
  Leaves disk;
  std::vector<const LeafStore*> losing;
  LeafStore store{name, actors, GetParam() ? &disk : nullptr, losing};
  const std::string a = leaf("a"), b = leaf("b"), c = leaf("c");
};

TEST_P(LeafStoreTest, ReadsWhatWasWrittenLast) {
  put(a, value(0, 1, "one"));
  put(b, value(0, 2, "two"));
  if (GetParam()) persist();
  put(b, {});
  put(c, value(0, 3, "three"));
  EXPECT_EQ(read(a), value(0, 1, "one"));
  EXPECT_EQ(read(b), std::nullopt);
  EXPECT_THAT(keys(), ElementsAre(a, c));
  EXPECT_EQ(store.count(), 2U);
}

TEST_P(LeafStoreTest, KeepsManyValuesThatGrowAndShrinkDuringCommits) {
  std::map<std::string, std::string> model;
  const auto write_each = [&](std::size_t step) {
    for (std::size_t i = 0; i < 600; i += step) {
      const std::string key = leaf(std::to_string(i));
      put(key, model[key] = value(0, 1, std::string((i + 1) * step % 600, 'x')));
    }
  };
  write_each(1);
  write_each(2);
  if (GetParam()) {
    std::vector<std::pair<std::string, std::string>> written;
    const LeafStore::Written record = store.begin_record(written);
    EXPECT_EQ(written, decltype(written)(model.begin(), model.end()));
    std::vector<std::string> named;
    record.for_each_leaf([&](std::string_view key) { named.emplace_back(key); });
    EXPECT_EQ(named, keys());
    write_each(3);
    disk.stored.insert(written.begin(), written.end());
    store.handle_persisted(record);
    persist();
    EXPECT_EQ(store.memory_bytes(), 0U);
  }
  ASSERT_EQ(keys().size(), 600U);
  for (const auto& [key, bytes] : model) EXPECT_EQ(read(key), bytes);
}

TEST_P(LeafStoreTest, ALostLeafStopsReadersUntilItIsMended) {
  put(a, value(0, 1, "one"));
  put(b, value(0, 2, "two"));
  if (GetParam()) persist();
  EXPECT_TRUE(store.lose(b));
  EXPECT_FALSE(store.lose(b));
  EXPECT_EQ(store.find(b).error().code, Errc::damaged);
  EXPECT_EQ(store.scan({}, [](std::string_view, std::string_view) { return true; }).error().code,
            Errc::damaged);
  EXPECT_THAT(losing, ElementsAre(&store));
  EXPECT_THAT(store.take_lost(), ElementsAre(b));
  store.put(b, store.place_of_absent(b), value(0, 2, "two"));
  store.mend(b);
  GetParam() ? persist() : store.handle_persisted_in_memory();
  EXPECT_EQ(read(b), value(0, 2, "two"));
}

TEST_P(LeafStoreTest, DigestsFindALossThatNobodyReported) {
  LeafDigests digests(actors, store);
  for (const std::string& key : {a, b, c}) {
    const std::string bytes = value(0, 1, key);
    digests.count(LeafHash(key), digests.hash_value(LeafHash(key), bytes));
    put(key, bytes);
  }
  if (GetParam()) {
    persist();
    digests.handle_persisted(digests.begin_record());
  }
  const auto sound = digests.scrub(2);
  ASSERT_TRUE(sound);
  EXPECT_FALSE(sound->finished);
  EXPECT_FALSE(is_unsound(digests.scrub(2)));
  GetParam() ? void(disk.stored.erase(b)) : put(b, {});  // Behind the back of the digests.
  EXPECT_TRUE(is_unsound(digests.scrub(9)));
  EXPECT_TRUE(digests.is_distrusted());
}

INSTANTIATE_TEST_SUITE_P(Leaves, LeafStoreTest, testing::Bool(),
                         [](const auto& param) { return param.param ? "OnDisk" : "InMemory"; });

// ---- events ----

TEST(ChangeFeed, ShowsAnEventOnceItsChangeIsOnDisk) {
  ChangeFeed feed;
  feed.watch(true);
  feed.begin("shop", actor(1), 7, true);
  feed.add_leaf("a", "before");
  const std::size_t first = feed.begin_record();
  feed.begin("shop", actor(1), 8, true);
  EXPECT_THAT(feed.take(), IsEmpty());
  feed.handle_persisted(first);
  const std::vector<LeavesChanged> shown = feed.take();
  ASSERT_EQ(shown.size(), 1U);
  EXPECT_EQ(shown[0].leaves[0].before, "before");
  feed.undo();  // The second change never reached the disk.
  EXPECT_EQ(feed.size(), 0U);
}

TEST(ChangeFeed, UnitesTwoChangesIntoOne) {
  ChangeFeed feed;
  feed.watch(true);
  feed.begin("shop", actor(1), 7, true);
  feed.add_leaf("a", "oldest");
  feed.begin("shop", actor(2), 8, true);
  feed.add_leaf("a", "between");
  feed.add_leaf("b", "");
  feed.add_raised({actor(2), 1});
  feed.unite_from(0);
  feed.handle_all_persisted();
  const std::vector<LeavesChanged> shown = feed.take();
  ASSERT_EQ(shown.size(), 1U);
  ASSERT_EQ(shown[0].leaves.size(), 2U);
  EXPECT_EQ(shown[0].leaves[0].before, "oldest");
  EXPECT_THAT(shown[0].raised, ElementsAre(Dot{actor(2), 1}));
}

// ---- records ----

TEST(KeyspaceRecords, AFailedRecordsLogCutsAreRepeated) {
  KeyspaceRecords records;
  RecentLog log;
  EXPECT_TRUE(records.note_unrecorded());
  records.cut_log({1, 5});
  KeyspaceRecord first;
  records.begin(first, {.sequence = 1});
  EXPECT_THAT(first.log_cut, ElementsAre(std::pair<std::uint32_t, std::uint64_t>(1, 5)));
  EXPECT_TRUE(records.has_in_flight());
  records.undo(log);
  KeyspaceRecord second;
  records.begin(second, {.sequence = 2});
  EXPECT_EQ(second.log_cut, first.log_cut);
  EXPECT_TRUE(second.staged_cleared);
}

TEST(KeyspaceRecords, OnlyAConfirmedRecordCountsAsPersisted) {
  KeyspaceRecords records;
  KeyspaceRecord record;
  KeyspaceRecords::InFlight flight{.sequence = 3};
  flight.snapshot.passes = 9;
  records.begin(record, std::move(flight));
  EXPECT_EQ(records.recorded().passes, 9U);
  EXPECT_EQ(records.persisted().passes, 0U);
  EXPECT_FALSE(records.handle_persisted(2));
  EXPECT_TRUE(records.handle_persisted(3));
  EXPECT_EQ(records.persisted().passes, 9U);
}

// ---- stability ----

// A hostile peer claims that 24 members of 2 have acknowledged. Merged, this would close the epoch.
TEST(Stability, IgnoresAcknowledgementsOfMoreMembersThanThereAre) {
  const MemberList members({actor(1), actor(2)}, actor(1));
  Stability stability;
  stability.follow({}, members);
  Acknowledgements theirs;
  theirs.members = members.hash();
  theirs.epoch = 7;
  theirs.by = "\x01";
  stability.merge(theirs, members, std::chrono::milliseconds(0));
  EXPECT_EQ(stability.acknowledgements().epoch, 7U);
  theirs.epoch = 8;
  theirs.by = "\xff\xff\xff";
  stability.merge(theirs, members, std::chrono::milliseconds(0));
  EXPECT_EQ(stability.acknowledgements().epoch, 7U);
}

TEST(Erasures, JoinTheClosestRangesAndKeepTheirBytes) {
  LocalVersion version;
  version.raise(1, 1'000);
  Erasures erasures;
  for (std::uint64_t counter = 2; counter <= 40; counter += 2) erasures.add({1, counter, 1});
  erasures.add({1, 900, 3});
  const std::vector<IndexedRange> all = erasures.between({}, version);
  ASSERT_EQ(all.size(), Erasures::ranges_per_actor_max);
  EXPECT_EQ(all.front(), (IndexedRange{1, 2, 27}));
  EXPECT_EQ(all.back(), (IndexedRange{1, 900, 3}));

  const std::string stored = "\x01\x01\x04\x01\x06\x7f";
  erasures.restore(version, stored);
  EXPECT_THAT(erasures.between({}, version), ElementsAre(IndexedRange{1, 5, 1}, IndexedRange{1, 133, 868}));
  EXPECT_EQ(erasures.to_bytes(version), stored);
  erasures.restore(version, stored.substr(0, 5));
  EXPECT_THAT(erasures.between({}, version), ElementsAre(IndexedRange{1, 1, 1'000}));
}

}  // namespace
}  // namespace syncline

// A replica whose records are bytes: what comes back from them, and what happens if they are wrong.
#include "store/disk/journal/journal.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "sim/rng.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "sync/state/digest.h"
#include "tests/store/sample_journal.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using OnDamage = JournalOptions::OnDamage;
using test::open_replica_in;
using test::sample_journal;

std::string joined(const std::vector<std::string>& entries) {
  return std::accumulate(entries.begin(), entries.end(), std::string());
}

Errc failure_of(std::string_view bytes, OnDamage on_damage = OnDamage::fail) {
  const auto opened = Journal::open(bytes, {.on_damage = on_damage});
  return opened ? Errc::aborted : opened.error().code;
}

void expect_sample(const std::string& bytes) {
  const auto journal = Journal::open(bytes);
  ASSERT_TRUE(journal) << to_string(journal.error());
  EXPECT_FALSE((*journal)->take_entry());
  Replica replica = *open_replica_in(*journal, 99);
  Keyspace shop = replica.keyspace("shop");
  EXPECT_EQ(replica.keyspaces(), std::vector<std::string>{"shop"});
  EXPECT_EQ((*(*journal)->load()).store_id, test::sample_store_id);
  EXPECT_EQ(replica.bind_cluster("other").error().code, Errc::wrong_cluster);
  EXPECT_EQ(HealthAdmin(replica).addresses(),
            (std::vector<NodeAddress>{{"hub.example:7946", "0123456789abcdef", true}}));
  EXPECT_TRUE(shop.update("once", [](Update& update) { update.counter("stock").add(5); }));
  EXPECT_EQ(shop.to_json(), test::sample_journal_json);
  EXPECT_EQ(shop.pending_changes(), 3U);
  const Version version = shop.version();
  ASSERT_EQ(version.entries().size(), 1U);
  EXPECT_EQ(shop.actor(), version.entries().front().first);
  const Loan loan = *PeerLink::of(*PeerLink::open(replica, {.front = 1}, [] {})).lend("shop");
  EXPECT_EQ((*(*journal)->load()).keyspaces.at(0).actors, (std::vector{*shop.actor(), loan.actor}));
}

TEST(Journal, BringsBackAllThatItsEntriesAndItsSnapshotHave) {
  const std::string bytes = joined(sample_journal());
  expect_sample(bytes);
  const Journal::Entry snapshot = *(*Journal::open(bytes))->take_entry(true);
  EXPECT_TRUE(snapshot.replaces);
  expect_sample(snapshot.bytes);
  expect_sample(bytes + snapshot.bytes);
}

// Never change this file. A new format gets another one.
TEST(Journal, OpensTheGoldenFileOfEachFormat) {
  for (unsigned format = 1; format <= Journal::format; ++format) {
    std::ifstream file(
        source_path("tests/store/golden_journal/format-") + std::to_string(format) + ".journal",
        std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(file), {});
    ASSERT_FALSE(bytes.empty()) << "format " << format;
    expect_sample(bytes);
  }
}

TEST(Journal, NoticesEachAlteredByte) {
  std::string bytes = joined(sample_journal());
  ASSERT_GT(bytes.size(), 500U);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    bytes[at] ^= 0x10;
    ASSERT_EQ(failure_of(bytes), Errc::damaged) << "byte " << at;
    bytes[at] ^= 0x10;
  }
}

TEST(Journal, NoticesEntriesThatAreMissingRepeatedOrSwapped) {
  const std::vector<std::string> entries = sample_journal();
  EXPECT_EQ(failure_of(entries[1] + entries[2]), Errc::damaged);
  EXPECT_EQ(failure_of(entries[0] + entries[1] + entries[1]), Errc::damaged);
  EXPECT_EQ(failure_of(entries[0] + entries[2] + entries[1]), Errc::damaged);
  EXPECT_EQ(Journal::open(entries[0] + entries[2]).error().detail,
            "the journal's entry at byte " + std::to_string(entries[0].size()) +
                " can't be read, because the entry before it is missing");
}

TEST(Journal, RefusesANewerFormatAndNeverSalvagesIt) {
  std::string bytes = sample_journal().front();
  bytes[4] = 2;
  const std::uint64_t sum = hash_bytes(bytes.substr(0, 20), 0);
  for (std::size_t i = 0; i < 4; ++i) bytes[20 + i] = static_cast<char>(sum >> 8 * i);
  EXPECT_EQ(failure_of(bytes, OnDamage::keep_beginning), Errc::unsupported);
  EXPECT_EQ(Journal::open(bytes).error().detail,
            "the journal has format 2, and this version reads format 1: use a newer version of Syncline");
}

TEST(Journal, DropsOnlyAnUnfinishedEndOfAFile) {
  const std::vector<std::string> entries = sample_journal();
  const std::string& last = entries[1];
  for (std::size_t size = 1; size < last.size() - 1; ++size) {
    for (const std::string& end :
         {last.substr(0, size), last.substr(0, size) + std::string(last.size(), '\0')}) {
      ASSERT_EQ(failure_of(entries[0] + end), Errc::damaged);
      const auto opened = Journal::open(entries[0] + end, {.on_damage = OnDamage::drop_unfinished_end});
      ASSERT_TRUE(opened) << size;
      EXPECT_EQ((*opened)->bytes_dropped(), end.size());
    }
  }
  std::string altered = last;
  altered[26] ^= 1;
  EXPECT_EQ(failure_of(entries[0] + altered, OnDamage::drop_unfinished_end), Errc::damaged);
  EXPECT_EQ(failure_of(entries[0].substr(0, 50), OnDamage::drop_unfinished_end), Errc::damaged);
}

TEST(Journal, UsesNoActorAgainAfterItDroppedBytesOrWasCopied) {
  const std::vector<std::string> entries = sample_journal();
  const std::string whole = joined(entries);
  const std::pair<std::string, JournalOptions> cases[] = {
      {whole + "rubbish" + entries[1], {.on_damage = OnDamage::keep_beginning}},
      {whole, {.may_be_copy = true}}};
  for (const auto& [bytes, options] : cases) {
    const Journal::Entry entry = *(*Journal::open(bytes, options))->take_entry();
    ASSERT_TRUE(entry.replaces);
    const auto journal = *Journal::open(entry.bytes);
    Replica replica = *open_replica_in(journal, 99);
    EXPECT_EQ(replica.keyspace("shop").to_json(), test::sample_journal_json);
    EXPECT_EQ(replica.keyspace("shop").pending_changes(), 3U);
    EXPECT_FALSE(replica.keyspace("shop").actor());
    ASSERT_TRUE(PeerLink::of(*PeerLink::open(replica, {.front = 1}, [] {})).lend("shop"));
    EXPECT_EQ((*journal->load()).keyspaces.at(0).actors.size(), 4U);
  }
}

TEST(Journal, RefusesCommitsBeyondItsLimitButDropsAKeyspace) {
  Replica replica = *open_replica_in(*Journal::open({}, {.bytes_max = 3'000}));
  const auto fill = [&](const char* name) {
    return replica.keyspace(name).update(
        [](Update& update) { update.reg("a").set(std::string(1'000, 'x')); });
  };
  ASSERT_TRUE(fill("first"));
  EXPECT_EQ(fill("second").error().code, Errc::disk_full);
  ASSERT_TRUE(replica.drop_keyspace("first"));
  EXPECT_TRUE(fill("second"));
}

TEST(Journal, DropsAKeyspaceWhileItIsBeyondItsLimit) {
  Replica replica = *open_replica_in(*Journal::open(joined(sample_journal()), {.bytes_max = 10}), 99);
  EXPECT_TRUE(replica.drop_keyspace("shop", {.last_copy = true}));
}

using JournalLeaves = std::map<std::string, std::string>;

JournalLeaves scanned(Journal& journal, const std::string& from) {
  JournalLeaves all;
  EXPECT_TRUE(journal.scan("shop", from, [&](std::string_view leaf, std::string_view value) {
    EXPECT_TRUE(all.empty() || all.rbegin()->first < leaf);
    return all.emplace(leaf, value).second;
  }));
  return all;
}

TEST(Journal, ReadsLikeAMapAndStaysSmall) {
  const auto journal = *Journal::open({});
  sim::Rng rng(1);
  JournalLeaves expected;
  std::string saved;
  unsigned snapshots = 0;
  for (int round = 0; round < 400; ++round) {
    JournalLeaves written;
    for (std::uint64_t count = rng.one_in(20) ? 300 : 3; count > 0; --count) {
      const std::string leaf = std::to_string(rng.below(300));
      written[leaf] = std::string(rng.one_in(3) ? 0 : rng.below(2'000), static_cast<char>(round));
    }
    Record record;
    record.keyspaces.push_back({.name = "shop", .leaves = {written.begin(), written.end()}});
    ASSERT_TRUE(journal->commit(record));
    for (const auto& [leaf, value] : written) expected[leaf] = value;
    std::erase_if(expected, [](const auto& leaf) { return leaf.second.empty(); });

    const std::string probe = std::to_string(rng.below(300));
    ASSERT_EQ((*journal->find("shop", probe)).value_or(""), expected.contains(probe) ? expected[probe] : "");
    if (rng.one_in(10)) {
      ASSERT_EQ(scanned(*journal, probe), JournalLeaves(expected.lower_bound(probe), expected.end()));
    }
    if (round > 200 && round < 390) continue;  // The application takes nothing for long.
    const Journal::Entry entry = *journal->take_entry();
    if (entry.replaces) saved.clear(), ++snapshots;
    saved += entry.bytes;
    ASSERT_LT(saved.size(), 1'500'000U);
  }
  EXPECT_EQ(scanned(**Journal::open(saved), ""), expected);
  EXPECT_GT(snapshots, 2U);
  EXPECT_LT(snapshots, 10U);
}

}  // namespace
}  // namespace syncline

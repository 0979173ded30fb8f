// Runs of dots in leaves, in the merge, in the log and on links.
#include <gtest/gtest.h>

#include "crdt/counter.h"
#include "crdt/text.h"
#include "sync/keyspace/log_cutting.h"
#include "sync/pass/merging.h"
#include "sync/replica/engine_parts.h"
#include "sync/transaction/erasing.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

// Most states agree on a dot's payload. Some payloads aren't units.
LiveDots random_leaf(Random& random, const LocalVersion& version) {
  const Payload payloads[] = {{0, "a"}, {0, "ä"},    {0, "b"}, {0, "\x81x"},
                              {0, "😀"}, {0, "long"}, {7, "c"}, {0, ""}};
  LiveDots dots;
  for (std::uint8_t who = 0; who < 2; ++who)
    for (std::uint64_t counter = 1; counter <= version[who]; ++counter)
      if (random.chance(3, 4))
        dots.push_back(
            {{actor(who), counter}, payloads[random.chance(1, 12) ? random.below(8) : counter % 5]});
  return dots;
}

IndexedDot indexed(const Dot& dot) { return {dot.actor.bytes[0], dot.counter}; }

std::string continued(std::string_view before, const IndexedLive& added) {
  std::string value;
  LeafValueWriter writer(value);
  writer.copy(before);
  writer.add(added);
  return value;
}

// Appends each dot with a new writer, as one change after the other does.
std::string value_of(const LiveDots& dots) {
  std::string value;
  for (const auto& [dot, payload] : dots)
    value = continued(value, {indexed(dot), {payload.stamp, payload.bytes}});
  return value;
}

LiveDots dots_in(std::string_view value) {
  LiveDots dots;
  for_each_live_in(value, [&](const IndexedLive& live) {
    dots.push_back({{actor(static_cast<std::uint8_t>(live.dot.actor)), live.dot.counter},
                    {live.payload.stamp, std::string(live.payload.bytes)}});
  });
  return dots;
}

TEST(Runs, MergeLikeSingleDots_R_CRDT_1) {
  Random random(1);
  MergedRuns runs;
  for (std::size_t pair = 0; pair < scaled(400'000); ++pair) {
    LocalVersion a, b;
    for (const std::uint32_t who : {0U, 1U}) a.raise(who, random.below(9)), b.raise(who, random.below(9));
    const LiveDots mine = random_leaf(random, a), theirs = random_leaf(random, b);
    const std::string my_value = value_of(mine), their_value = value_of(theirs);
    runs.read(my_value, a, their_value, b, pending_counter);
    merge_into(
        runs.merged, runs.mine, [&](const IndexedDot& dot) { return a.contains(dot); }, runs.theirs,
        [&](const IndexedDot& dot) { return b.contains(dot); });
    std::string merged;
    LeafValueWriter writer(merged);
    for (const IndexedLive& run : runs.merged) writer.add(run);
    ASSERT_TRUE(is_leaf_value(merged, 2));
    ASSERT_EQ(dots_in(merged), merge(
                                   mine, [&](const Dot& dot) { return a.contains(indexed(dot)); }, theirs,
                                   [&](const Dot& dot) { return b.contains(indexed(dot)); }))
        << pair;
  }
}

// One writer makes all values, as in the engine. So it must not rely on what it wrote before.
TEST(Runs, AreRemovedAndContinuedLikeSingleDots) {
  Random random(1);
  LocalVersion version;
  version.raise(0, 12), version.raise(1, 12);
  std::string value;
  LeafValueWriter writer(value);
  for (std::size_t run = 0; run < scaled(100'000); ++run) {
    LiveDots dots = random_leaf(random, version);
    std::vector<IndexedRange> removed;
    for (std::uint64_t left = 1 + random.below(3); left > 0; --left)
      removed.push_back(
          {static_cast<std::uint32_t>(random.below(2)), 1 + random.below(12), 1 + random.below(4)});
    sort_and_join(removed);
    std::uint64_t gone = 0;
    writer.copy_without(value_of(dots), removed, [&](const IndexedLive& piece) { gone += piece.count; });
    ASSERT_EQ(gone, std::erase_if(
                        dots, [&](const LiveDot& live) { return has_any_of(removed, indexed(live.dot)); }));
    if (random.chance(1, 2)) writer.copy(std::string(value));
    writer.add({{1, 13}, {0, "z"}});
    dots.push_back({{actor(1), 13}, {0, "z"}});
    ASSERT_TRUE(is_leaf_value(value, 2)) << run;
    ASSERT_EQ(dots_in(value), dots) << run;
  }
}

// Writes something small, as `seed` decides. If the transaction also opens two other leaves, the engine
// doesn't take its short way for one row.
Result<Version> write_small(Peer& peer, const TestClock& clock, std::uint64_t seed, bool opens_others) {
  Random random(seed);
  Transaction tx = peer.engine->begin(*peer.shop, clock.now);
  const std::string key = leaf(std::string(1 + random.below(3) * 20, 'k')), text(random.below(4) * 20, 'x');
  const std::size_t size = tx.index(leaf_prefix("note", Type::text)).size(), at = random.below(size + 1);
  switch (random.below(6)) {
    case 0:
      tx.put(tx.open(key), random.below(2), text);
      break;
    case 1:
      tx.remove(tx.open(key));
      break;
    case 2:
      sequence::text_splice(tx, "note", at, std::min<std::size_t>(size - at, 1 + random.below(3)), "");
      break;
    case 3:
      PnCounter::Writer<Transaction>(WriteHome<Transaction>(tx, "count")).add(1);
      break;
    default:
      sequence::text_splice(tx, "note", random.chance(1, 2) ? size : at, 0, random.chance(1, 2) ? "a" : "öl");
  }
  if (opens_others) tx.open(leaf("unwritten")), tx.open(leaf("also unwritten"));
  return peer.engine->commit(std::move(tx));
}

TEST(OneRow, GivesTheChangeAndTheErrorsOfTheGeneralWay) {
  EngineOptions tight;
  tight.key_bytes_max = 40, tight.value_bytes_max = 50;
  for (const EngineOptions& options : {EngineOptions(), tight}) {
    TestClock clock;
    Peer short_way(1, options), general_way(1, options);
    for (std::uint64_t seed = 0; seed < scaled(20'000); ++seed) {
      ASSERT_EQ(write_small(short_way, clock, seed, false), write_small(general_way, clock, seed, true))
          << seed;
      ASSERT_EQ(short_way.shop->digests(), general_way.shop->digests()) << seed;
    }
    const RecentLog &log = short_way.shop->log(), &general_log = general_way.shop->log();
    ASSERT_TRUE(log.end() > 0 && log.end() == general_log.end());
    for (std::uint64_t number = 0; number < log.end(); ++number) {
      ASSERT_EQ(log[number].to_record(), general_log[number].to_record()) << number;
      ASSERT_EQ(log[number].has_runs, general_log[number].has_runs) << number;
    }
  }
}

TEST(OneRow, AFullLogStaysWithinItsLimitAndIsSeldomCut) {
  constexpr std::size_t limit = 2 * 1024 * 1024;
  TestClock clock;
  Peer peer(1, {.log_bytes_max = limit, .log_unsent_bytes_max = limit});
  std::size_t cuts = 0;
  for (int change = 0; change < 20'000; ++change) {
    const std::uint64_t begin = peer.shop->log().begin();
    Transaction tx = peer.engine->begin(*peer.shop, clock.now);
    tx.put(tx.open(leaf("k")), 0, "v");
    ASSERT_TRUE(peer.engine->commit(std::move(tx)));
    ASSERT_LE(peer.shop->log().bytes(), limit);
    if (peer.shop->log().begin() != begin) ++cuts;
  }
  EXPECT_GT(peer.shop->log().bytes(), limit - 4'096);
  EXPECT_LT(3 * cuts, peer.shop->log().begin());
}

TEST(LogBlocks, AreCutWholeButNeverBelowTheLimit) {
  for (std::size_t kept = 0; kept < 30'000; kept += 997) {
    TestClock clock;
    Peer peer(1), other(2);
    other.put(clock, {leaf("other")});  // A keyspace that was never shared needs no log to take work back.
    Link(clock, other, peer).settle();
    OpenKeyspace& shop = EngineParts::of(*peer.engine).keyspaces.of(*peer.shop);
    const std::size_t earlier = cut_log_to(shop, 0, 0, 0);
    for (int change = 0; change < 300; ++change) peer.put(clock, {leaf("k")}, "v");
    const RecentLog& log = peer.shop->log();
    const std::size_t cut = cut_log_to(shop, 0, kept, kept);
    EXPECT_EQ(earlier + cut, log.begin());
    EXPECT_TRUE(log.bytes() <= kept && log.bytes() + 200 > kept) << kept;
    // Only changes that the log still has can be taken back.
    const auto& unsent = shop.own_work.unsent();
    EXPECT_EQ(unsent.empty() ? 300 : unsent.front().sent, cut) << kept;
  }
}

TEST(Runs, TakeOneByteForEachLetter) {
  LiveDots dots;
  for (std::uint64_t counter = 1; counter <= 200; ++counter) dots.push_back({{actor(0), counter}, {0, "x"}});
  EXPECT_EQ(value_of(dots).size(), 205U);
  EXPECT_EQ(dots_in(value_of(dots)), dots);
}

TEST(Runs, ADamagedValueIsRefusedOrCanBeReadAndContinued) {
  Random random(1);
  LocalVersion version;
  version.raise(0, 9), version.raise(1, 9);
  std::size_t refused = 0;
  for (std::size_t run = 0; run < scaled(50'000); ++run) {
    std::string value = value_of(random_leaf(random, version));
    const auto byte = static_cast<char>(random.below(random.chance(1, 2) ? 4 : 256));
    value[random.below(value.size())] = byte;
    if (!is_leaf_value(value, 2) && ++refused > 0) continue;
    const std::string longer = continued(value, {{1, 10}, {0, "z"}});
    ASSERT_TRUE(is_leaf_value(longer, 2));
    ASSERT_EQ(dots_in(longer).size(), dots_in(value).size() + 1);
  }
  EXPECT_GT(refused, 0U);
}

TEST(Runs, StampsOfEachSizeAreReadAsWritten) {
  Random random(1);
  for (unsigned shift = 0; shift < 64; ++shift) {
    const LiveDots dots{{{actor(0), 1}, {(random.next() | std::uint64_t{1} << 63) >> shift, "x"}}};
    ASSERT_TRUE(is_leaf_value(value_of(dots), 1)) << shift;
    ASSERT_EQ(dots_in(value_of(dots)), dots) << shift;
  }
}

// Appends a change or a name, whose first dot is `next` or a later one. Returns the entry's record.
LogRecord append_any(Random& random, RecentLog& log, IndexedDot& next, std::uint64_t hlc) {
  const std::string key = leaf(random.chance(1, 5) ? "b" : "a");
  LogRecord record;
  if (random.chance(1, 8)) {
    next.counter += random.below(3) * 100;
    const RowName name{next, key, 1 + random.below(2)};
    make_name_entries({&name, 1},
                      [&](const LogEntry& entry) { log.append(entry), record = entry.to_record(); });
    next.counter += name.count;
    return record;
  }
  const std::string text(1 + random.below(random.chance(1, 10) ? 140 : 3), 'x');
  const IndexedRange removed{next.actor, 1 + (random.next() >> 1 >> random.below(64))};
  const bool is_run = random.chance(1, 4);
  const std::uint64_t stamp = is_run ? 0 : random.chance(1, 2) ? hlc : random.next();
  const RowView row{key, {&removed, random.below(2)}, true, stamp, text, is_run ? text.size() : 1};
  const ChangeView change{next.actor, next.counter, hlc, {}, {&row, 1}, row.count > 1};
  std::string buffer;
  const LogEntry entry = make_log_entry(change, Origin::here, buffer);
  if (!log.append_usual(change, Origin::here)) log.append(entry);
  next.counter += row.count;
  return entry.to_record();
}

TEST(LogRecords, NamesNeverCountAsAnOwnChangeEvenIfTheirRecordSaysSo) {
  const std::string key = leaf("k");
  const RowName name{{0, 1}, key};
  LogRecord record;
  make_name_entries({&name, 1}, [&](const LogEntry& entry) { record = entry.to_record(); });
  record.bytes.front() = 2;  // The flag of own changes.
  const auto entry = LogEntry::from_record(record, 1);
  ASSERT_TRUE(entry);
  EXPECT_FALSE(entry->is_own());
}

TEST(LogBlocks, NamesWithGapsShareBlocks) {
  RecentLog log;
  const std::string key = leaf("page");
  std::vector<RowName> names;
  for (std::uint64_t counter = 1; counter < 10'000; counter += 10) names.push_back({{0, counter}, key, 5});
  make_name_entries(names, [&](const LogEntry& entry) { log.append(entry); });
  EXPECT_TRUE(log.covers(0, 21, 25));
  EXPECT_FALSE(log.covers(0, 21, 26));
  EXPECT_LE(log.memory_bytes(), names.size() * (key.size() + 16));
}

TEST(LogBlocks, ReadLikeAPlainListOfEntries) {
  Random random(1);
  RecentLog log;
  std::deque<LogRecord> plain;
  IndexedDot next[] = {{0, 1}, {1, 1}};
  std::uint32_t who = 0;
  for (std::uint64_t step = 0, hlc = 0; step < scaled(100'000); ++step) {
    if (random.chance(1, 50)) who = 1 - who;
    hlc += random.chance(1, 2) ? 1 : random.next() >> (step % 64);
    plain.push_back(append_any(random, log, next[who], hlc));

    const std::size_t at = random.below(plain.size());
    LogRecord wanted = plain[at];
    ASSERT_EQ(log[log.begin() + at].to_record(), wanted);
    ASSERT_EQ(log.find_number(wanted.actor, wanted.first), log.begin() + at);
    ASSERT_EQ((*LogEntry::from_record(wanted, 2)).to_record(), plain[at]);
    if (random.chance(1, 200)) log.truncate(log.begin() + at), plain.resize(at);
    if (const auto last = plain.empty() || step % 64 != 0 ? std::nullopt : log.pop_block(0)) {
      plain.erase(plain.begin(), plain.end() - static_cast<std::ptrdiff_t>(log.end() - log.begin()));
      ASSERT_FALSE(log.find(last->actor, last->counter));
    }
    for (; !plain.empty() && random.chance(1, 3); plain.pop_front()) {
      const LogEntry oldest = log[log.begin()];
      const auto [actor, first] = std::pair(oldest.actor, oldest.first);
      log.pop_front(oldest);
      ASSERT_EQ(first, plain.front().first);
      ASSERT_FALSE(log.find(actor, first));
      log.for_each_name(actor, first, first, [](const RowName&) { FAIL() << "a name that was cut"; });
    }
  }
  log.truncate(0);
  EXPECT_EQ(log.bytes() + log.memory_bytes(), 0U);
}

class RunsOnLinks : public testing::Test {
 protected:
  void splice(Peer& peer, std::size_t at, std::size_t erased, std::string_view inserted) {
    clock.pass(150ms);
    Transaction tx = peer.engine->begin(*peer.shop, clock.now);
    sequence::text_splice(tx, "note", at, erased, inserted);
    ASSERT_TRUE(peer.engine->commit(std::move(tx)));
  }
  static std::string text(const Peer& peer) {
    return (*peer.engine->index(*peer.shop, leaf_prefix("note", Type::text)))->text();
  }
  // Links both for a while. Returns the payloads in the chunks from Ada.
  std::string payloads_of_pass() {
    std::string payloads;
    Link link(clock, ada, bob);
    link.operate_on(0, [&](Message& message) {
      if (const auto* chunk = std::get_if<Chunk>(&message))
        for (const LeafView& each : chunk->leaves)
          for (const IndexedLiveDot& live : each.dots) payloads += live.payload;
      return true;
    });
    link.run(10s);
    expect_equal(ada, bob);
    return payloads;
  }

  TestClock clock;
  Peer ada{1}, bob{2, {}, true};
};

TEST_F(RunsOnLinks, AKeystrokeTakesFewBytesOfLogAndOfAPush) {
  Link link(clock, ada, bob);
  link.settle();
  for (std::size_t at = 0; at < 1'000; ++at) splice(ada, at, 0, "x");
  EXPECT_LE(ada.shop->log().memory_bytes(), 20'000U);
  link.collect(0);
  std::size_t bytes = 0;
  for (const std::string& frame : link.frames(0)) bytes += frame.size();
  EXPECT_LE(bytes, 2'500U);
  link.settle();
  expect_equal(ada, bob);
}

// Files of format 5 have these bytes, so they must never change.
TEST_F(RunsOnLinks, APageIsStoredAsDocumented_R_UPG_1) {
  using namespace std::string_literals;
  splice(ada, 0, 0, "aöc"), splice(ada, 2, 1, ""), splice(ada, 1, 0, "x");
  const std::string tag = ActorId(*ada.engine->own_actor(*ada.shop)).view().substr(12);
  const auto page = ada.engine->find(*ada.shop, "note\0\1\x12\1"s + tag + "\1\1\1\1\1\0\1"s);
  ASSERT_TRUE(page && *page);
  EXPECT_EQ(**page, "\0\0"s + "\7\1\1\xa0" + "aö" + "\5\2\1\x81\3" + "x");
}

TEST_F(RunsOnLinks, APassLeavesOutPayloadsThatTheAskerHasOrRemoved) {
  splice(ada, 0, 0, "a known sentence");
  payloads_of_pass();
  splice(ada, 16, 0, " grows"), splice(bob, 2, 6, "");
  EXPECT_EQ(payloads_of_pass(), " grows");
  EXPECT_EQ(text(bob), "a sentence grows");
}

TEST_F(RunsOnLinks, ANewReplicaGetsALargeStateByAFullPass) {
  splice(ada, 0, 0, std::string(70'000, 'x'));
  Link link(clock, ada, bob);
  link.run(1s);
  expect_equal(ada, bob);
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
}

TEST_F(RunsOnLinks, AnAskerThatLostTheLeafStillGetsAllPayloads_R_DUR_6) {
  splice(ada, 0, 0, "a known sentence");
  payloads_of_pass();
  EXPECT_EQ(text(bob), "a known sentence");
  splice(ada, 0, 2, "the ");
  Link link(clock, ada, bob);
  link.operate_on(1, [&, page = bob.content().begin()->first](Message& message) mutable {
    if (std::holds_alternative<Want>(message) && !page.empty()) {
      EXPECT_EQ(bob.engine->distrust(*bob.shop, std::exchange(page, {})), true);
    }
    return true;
  });
  link.run(10s);
  expect_equal(ada, bob);
  EXPECT_EQ(bob.engine->metrics().leaves_mended, 1U);
  EXPECT_EQ(bob.engine->metrics().divergence_detected, 0U);
  EXPECT_EQ(text(bob), "the known sentence");
}

TEST_F(RunsOnLinks, ErasingAWriterKeepsTheOrderOfWhatOthersWrote) {
  for (const char* letter : {"c", "b", "a"}) splice(ada, 0, 0, letter);
  payloads_of_pass();
  splice(bob, 3, 0, "3"), splice(bob, 2, 0, "2"), splice(bob, 1, 0, "1");
  ActorPrefix hers;
  const ActorId her_id = *ada.engine->own_actor(*ada.shop);
  std::copy_n(her_id.bytes.begin(), hers.bytes.size(), hers.bytes.begin());
  Transaction tx = bob.engine->begin(*bob.shop, clock.now);
  Erasing(hers).write(tx);
  ASSERT_TRUE(bob.engine->commit(std::move(tx)));
  EXPECT_EQ(text(bob), "123");
}

}  // namespace
}  // namespace syncline

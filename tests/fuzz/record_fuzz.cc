// Fuzzes the decoders for a store's file: single records, and pages that failed their checksum.
//
// A store checks a record once. Afterwards it reads the record with code that asserts instead of checking. So
// each record that passes the check is also read that way.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "crdt/leaf_key.h"
#include "store/disk/file/leaves/bundle.h"
#include "store/disk/file/leaves/leaf_page.h"
#include "store/disk/file/merged_blocks.h"
#include "store/disk/file/record_sums.h"
#include "sync/member_share.h"
#include "sync/own/offline_prints.h"
#include "sync/own/own_work.h"
#include "sync/pass/staged_pass.h"
#include "sync/state/leaf_value.h"
#include "sync/state/log_entry.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

// ---- records ----

constexpr std::uint32_t actors = 3;

// The first byte of an input says which record follows.
enum class Kind : std::uint8_t {
  leaf,
  log,
  staged_header,
  staged_chunk,
  unsent,
  prints,
  frontier,
  merged_block,
  share,
  end
};

bool read_leaf(std::string_view value) {
  if (!is_leaf_value(value, actors)) return false;
  std::string again;
  LeafValueWriter writer(again);
  for_each_run_in(value, [&](const IndexedLive& run) {
    EXPECT_LT(run.dot.actor, actors);
    writer.add(run);
  });
  EXPECT_TRUE(is_leaf_value(again, actors));
  return true;
}

bool read_log_entry(std::string_view bytes) {
  LogRecord record{.actor = 1, .first = 100, .bytes = std::string(bytes)};
  const auto entry = LogEntry::from_record(record, actors);
  if (!entry) return false;
  entry->for_each_name([](const RowName& name) { EXPECT_TRUE(is_leaf_key(name.leaf)); });
  if (!entry->whole) return true;
  entry->for_each_before([](std::uint32_t, std::string_view) {});
  EXPECT_EQ(ChangeReader().read(*entry).last(), entry->last());
  return true;
}

bool read_staged_chunk(std::string_view bytes) {
  PassActors known(actors);
  const auto chunk = StagedChunk::from_bytes(bytes, known);
  EXPECT_TRUE(StagedChunk::read_again(bytes, known, [](std::string_view, std::string_view) {}) || !chunk);
  if (!chunk) return false;
  for (const auto& [leaf, value] : chunk->leaves)
    for_each_run_in(value, [&](const IndexedLive& run) { EXPECT_LT(run.dot.actor, known.size()); });
  return true;
}

bool read_share(std::string_view bytes) {
  const MemberShare share = MemberShare::from_bytes(bytes);
  EXPECT_EQ(MemberShare::from_bytes(share.to_bytes()), share);
  EXPECT_TRUE(share.covers("a/shop") || !share.has_prefix_of("a/shop"));
  return !share.is_everything();
}

bool read_record(std::string_view input) {
  if (input.empty()) return false;
  const std::string_view bytes = input.substr(1);
  switch (static_cast<Kind>(input.front())) {
    case Kind::leaf:
      return read_leaf(bytes);
    case Kind::log:
      return read_log_entry(bytes);
    case Kind::staged_header:
      return StagedPass::from_bytes({std::string(bytes)}, actors).has_value();
    case Kind::staged_chunk:
      return read_staged_chunk(bytes);
    case Kind::unsent:
      return OwnWork::from_bytes(bytes, actors).has_value();
    case Kind::prints:
      return OfflinePrints().restore(0, bytes);
    case Kind::frontier:
      return to_frontier(bytes).has_value();
    case Kind::merged_block:
      if (const auto block = MergedBlocks::restore_keys(bytes)) {
        EXPECT_EQ(MergedBlocks::restore_keys(MergedBlocks::shorten_keys(*block)), block);
      }
      return MergedBlocks::parse(bytes, [](std::string_view, std::string_view) { return true; }).has_value();
    case Kind::share:
      return read_share(bytes);
    default:
      return false;
  }
}

// Returns a leaf with a run of characters and a single dot.
std::string some_leaf(sim::Rng& rng) {
  std::string value;
  LeafValueWriter writer(value);
  IndexedLive run;
  run.dot = {0, 1 + rng.below(200)};
  run.payload.bytes = "abc";
  run.count = 3;
  writer.add(run);
  run.dot = {1, 1 + rng.below(200)};
  run.payload.stamp = rng.below(1'000);
  run.count = 1;
  writer.add(run);
  return value;
}

std::string some_log_entry(const std::string& leaf, sim::Rng& rng) {
  const std::vector<IndexedDot> dependencies = {{0, 1 + rng.below(200)}};
  const std::vector<IndexedRange> removed = {{0, 1, 1 + rng.below(2)}};
  const std::vector<RowView> rows = {
      {.leaf = leaf, .removed = removed, .has_payload = true, .payload = "ab", .count = 1 + rng.below(2)}};
  const ChangeView change{1, 100, rng.next(), dependencies, rows, need_runs(rows)};
  std::string buffer, befores;
  if (rng.one_in(2)) append_before(befores, 0, some_leaf(rng));
  return make_log_entry(change, Origin::here, buffer, befores).to_record().bytes;
}

std::string some_record_of(Kind kind, sim::Rng& rng) {
  const std::string leaf = leaf_key("k", Type::or_set, "milk");
  StagedPass pass;
  pass.actors = PassActors(actors);
  for (std::uint32_t actor = 0; actor < actors; ++actor) pass.asked.raise(actor, 300);
  switch (kind) {
    case Kind::leaf:
      return some_leaf(rng);
    case Kind::log:
      return some_log_entry(leaf, rng);
    case Kind::staged_header:
      return pass.header_bytes();
    case Kind::staged_chunk:
      return StagedChunk{pass.asked, true, {{leaf, some_leaf(rng)}}, {{{2, 5, 1}, leaf}}}.to_bytes(
          pass.actors);
    case Kind::unsent:
      return OwnWork::to_bytes({{.actor = 1, .sent = rng.below(9), .last = 9}});
    case Kind::merged_block:
      return "\1k\2vv";
    case Kind::share:
      return MemberShare({{MemberShare::Kind::prefix, "a/"}, {MemberShare::Kind::name, "shop"}}).to_bytes();
    default:
      return "\1\2";  // Two actors of a frontier, or the counter and the hash of a fingerprint.
  }
}

std::string some_record(sim::Rng& rng) {
  const std::uint64_t kind = rng.below(static_cast<std::uint64_t>(Kind::end));
  return static_cast<char>(kind) + some_record_of(static_cast<Kind>(kind), rng);
}

// ---- bundles ----

constexpr std::string_view bundled_object{"k\0\1\3", 4};

bool read_bundled_leaves(std::string_view bytes) {
  Bundle bundle, again;
  if (!bundle.decode(bundled_object, bytes)) return false;
  std::string buffer;
  const auto encoded = Bundle::encode(bundle.leaves(), buffer);
  if (!encoded) return true;
  EXPECT_TRUE(again.decode(bundled_object, *encoded));
  const auto is_equal = [](const LeafBytes& a, const LeafBytes& b) {
    return a.leaf == b.leaf && a.value == b.value;
  };
  EXPECT_TRUE(std::equal(bundle.leaves().begin(), bundle.leaves().end(), again.leaves().begin(),
                         again.leaves().end(), is_equal));
  return true;
}

std::string some_bundle(sim::Rng& rng) {
  const std::array keys{leaf_key("k", Type::or_set, "a"), leaf_key("k", Type::or_set, "ab"),
                        leaf_key("k", Type::or_set, "b")};
  const std::string runs = some_leaf(rng);
  const std::array<LeafBytes, 3> leaves{{{keys[0], "\1\5\7\1x"}, {keys[1], "\1\6\7\1y"}, {keys[2], runs}}};
  std::string buffer;
  return std::string(Bundle::encode(leaves, buffer).value_or(""));
}

// ---- pages ----

bool read_page(std::string_view page) {
  const auto leaves = leaves_on_page(page, page.size());
  if (!leaves) return bundles_on_page(page, page.size()).has_value();
  for (std::size_t i = 1; i < leaves->size(); ++i) {
    const StoredLeaf& before = (*leaves)[i - 1];
    const StoredLeaf& after = (*leaves)[i];
    EXPECT_LT(std::tie(before.keyspace, before.leaf), std::tie(after.keyspace, after.leaf));
  }
  return true;
}

// Returns a page of SQLite with a few leaves: a head, the places of the cells, and the cells from the end on.
std::string page_with_leaves(sim::Rng& rng) {
  constexpr std::size_t page_bytes = 512;
  const std::size_t count = static_cast<std::size_t>(rng.below(6));
  const bool has_bundles = count > 0 && rng.one_in(2);
  std::string places, cells;
  const auto put16 = [](std::string& out, std::size_t number) {
    out += {static_cast<char>(number >> 8), static_cast<char>(number)};
  };
  for (std::size_t i = 0; i < count; ++i) {
    const std::string key = "key" + std::to_string(i);
    const std::string value(static_cast<std::size_t>(1 + rng.below(20)), 'v');
    const auto blob = [](const std::string& bytes) { return static_cast<char>(12 + 2 * bytes.size()); };
    // The record: its head's size, the types of four columns (1 is a byte), and the columns.
    const std::string record =
        std::string{5, 1, blob(key), blob(value), 1} + '\1' + key + value + static_cast<char>(rng.next());
    // A bundle's cell has its size, its number, and a record whose numbers are all 1.
    const std::string bundle{
        static_cast<char>(7 + value.size()), static_cast<char>(i), 7, 0, 9, 9, 9, 9, blob(value)};
    cells.insert(0, has_bundles ? bundle + value : static_cast<char>(record.size()) + record);
    put16(places, page_bytes - cells.size());
  }
  std::string page{has_bundles ? '\x0d' : '\x0a', 0, 0};
  put16(page, count);
  put16(page, page_bytes - cells.size());
  page += '\0';  // No byte is lost between the cells.
  page += places;
  page.resize(page_bytes - cells.size());
  return page + cells;
}

const AddTargets record_added(
    {{.name = "record", .run = read_record, .seed = some_record, .bytes_max = 512},
     {.name = "bundle", .run = read_bundled_leaves, .seed = some_bundle, .bytes_max = 2'100},
     {.name = "page", .run = read_page, .seed = page_with_leaves}});

}  // namespace
}  // namespace syncline::fuzz

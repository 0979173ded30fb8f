#include "store/disk/file/merged_blocks.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "fmt/core.h"
#include "store/disk/file/leaves/value_coder.h"
#include "store/disk/file/record_sums.h"
#include "sync/state/key_head.h"

namespace syncline {
namespace {

// Finding one leaf reads its whole block.
constexpr std::size_t merged_block_bytes = std::size_t{32} << 10;
constexpr const char* inserting_block =
    "INSERT INTO merged (keyspace, last, checksum, block, size) VALUES (?, ?, ?, ?, ?)";

std::int64_t block_checksum(std::int64_t keyspace, std::string_view last, const Compressor::Stored& block) {
  return record_checksum(block.bytes, keyspace, hash_bytes(last, 1)) ^ block.size;
}

void put_merged_leaf(std::string& block, std::string_view leaf, std::string_view value) {
  for (const std::string_view part : {leaf, value}) {
    put_varint(block, part.size());
    block.append(part);
  }
}

}  // namespace

Result<bool> MergedBlocks::parse(std::string_view block, Visit visit) {
  for (ByteReader in(block); in.left() > 0;) {
    const auto leaf = take_sized(in);
    const auto value = leaf ? take_sized(in) : std::nullopt;
    if (!leaf || !value) return damaged("merged values of a state transfer can't be read");
    if (!visit(*leaf, *value)) return false;
  }
  return true;
}

std::string MergedBlocks::shorten_keys(std::string_view block) {
  std::string stored;
  ByteWriter out(stored, block.size() + block.size() / 2);  // A leaf has two bytes or more, and grows by one.
  std::string_view before;
  const auto parsed = parse(block, [&](std::string_view leaf, std::string_view value) {
    const std::size_t shared = common_prefix(std::exchange(before, leaf), leaf);
    out.varint(shared);
    for (const std::string_view part : {leaf.substr(shared), value}) {
      out.varint(part.size());
      out.raw(part);
    }
    return true;
  });
  SYNCLINE_ASSERT(parsed.has_value());
  stored.resize(out.view().size());
  return stored;
}

std::optional<std::string> MergedBlocks::restore_keys(std::string_view stored) {
  std::string block, leaf;
  for (ByteReader in(stored); in.left() > 0;) {
    const auto shared = in.varint();
    const auto rest = take_sized(in);
    const auto value = take_sized(in);
    // Only a block's last leaf reaches beyond its size.
    if (!shared || *shared > leaf.size() || !rest || !value || block.size() >= merged_block_bytes)
      return std::nullopt;
    put_merged_leaf(block, leaf.erase(clamped_size(*shared)).append(*rest), *value);
  }
  return block;
}

Result<Statement> MergedBlocks::prepare_reading() {
  return connection_.prepare(
      "SELECT last, block, checksum, size FROM merged WHERE keyspace = ? AND last >= ? ORDER BY last");
}

Result<std::string> MergedBlocks::block_in(const Statement& row) const {
  const Compressor::Stored stored{row.bytes(1), row.integer(3)};
  const bool is_whole = row.integer(2) == block_checksum(keyspace_, row.bytes(0), stored);
  auto block = is_whole ? compressor_.expand(stored) : std::nullopt;
  if (block && stored.size != 0) block = restore_keys(*block);
  if (block) return std::move(*block);
  return damaged("merged values of a state transfer fail their checksum");
}

Result<void> MergedBlocks::scan(std::string_view from, Visit visit) {
  auto rows = prepare_reading();
  if (!rows) return tl::unexpected(rows.error());
  const auto visit_from = [&](std::string_view leaf, std::string_view value) {
    return leaf < from || visit(leaf, value);
  };
  rows->bind(keyspace_, from);
  Result<bool> going = rows->step();
  while (going && *going) {
    going = block_in(*rows).and_then([&](std::string_view block) { return parse(block, visit_from); });
    if (going && *going) going = rows->step();
  }
  return going ? Result<void>() : tl::unexpected(going.error());
}

// An edit belongs to the first block that doesn't end before its key. Edits after the last block make new
// ones.
Result<void> MergedBlocks::write(std::span<const Edit> edits, See replaced) {
  auto find = prepare_reading();
  auto erase = connection_.prepare("DELETE FROM merged WHERE keyspace = ? AND last = ?");
  auto insert = connection_.prepare(inserting_block);
  for (const auto* statement : {&find, &erase, &insert})
    if (!*statement) return tl::unexpected(statement->error());
  while (!edits.empty()) {
    const auto has_block = find->bind(keyspace_, std::string_view(edits.front().first)).step();
    if (!has_block) return tl::unexpected(has_block.error());
    if (!*has_block) return replace({}, edits, *insert, replaced);
    const auto stored = block_in(*find);
    if (!stored) return tl::unexpected(stored.error());
    const std::string& block = *stored;
    const std::string last(find->bytes(0));
    find->reset();
    const auto end =
        std::find_if(edits.begin(), edits.end(), [&](const Edit& edit) { return edit.first > last; });
    const std::span<const Edit> own(edits.begin(), end);
    edits = edits.subspan(own.size());
    // Most writes of a keyspace are to leaves that the pass didn't change.
    bool changes =
        std::any_of(own.begin(), own.end(), [](const Edit& edit) { return edit.second.has_value(); });
    auto next = own.begin();
    const auto parsed = parse(block, [&](std::string_view leaf, std::string_view) {
      while (next != own.end() && next->first < leaf) ++next;
      changes = changes || (next != own.end() && next->first == leaf);
      return !changes;
    });
    if (!parsed) return tl::unexpected(parsed.error());
    if (!changes) continue;
    if (auto erased = erase->bind(keyspace_, std::string_view(last)).run(); !erased) return erased;
    if (auto done = replace(block, own, *insert, replaced); !done) return done;
  }
  return {};
}

// Inserts the leaves of a block that was deleted, with the edits applied.
Result<void> MergedBlocks::replace(std::string_view block, std::span<const Edit> edits, Statement& insert,
                                   See replaced) {
  Result<void> done;
  std::string made;
  std::string_view last;
  const auto flush = [&] {
    if (done && !made.empty()) done = insert_block(insert, last, made);
    made.clear();
  };
  const auto add = [&](std::string_view leaf, std::string_view value) {
    if (made.size() >= merged_block_bytes) flush();
    put_merged_leaf(made, leaf, value);
    last = leaf;
  };
  auto next = edits.begin();
  const auto add_next = [&] {
    if (const Edit& edit = *next++; edit.second) add(edit.first, *edit.second);
  };
  const auto parsed = parse(block, [&](std::string_view leaf, std::string_view value) {
    while (next != edits.end() && next->first < leaf) add_next();
    if (next != edits.end() && next->first == leaf) {
      replaced(leaf, value);
      add_next();
    } else {
      add(leaf, value);
    }
    return true;
  });
  if (!parsed) return tl::unexpected(parsed.error());
  while (next != edits.end()) add_next();
  flush();
  return done;
}

Result<void> MergedBlocks::append(std::string_view packed) {
  auto insert = connection_.prepare(inserting_block);
  if (!insert) return tl::unexpected(insert.error());
  while (!packed.empty()) {
    std::string_view last, block;
    const auto parsed = parse(packed, [&](std::string_view leaf, std::string_view value) {
      last = leaf;
      block = packed.substr(0, static_cast<std::size_t>(value.data() - packed.data()) + value.size());
      return block.size() < merged_block_bytes;
    });
    if (!parsed) return tl::unexpected(parsed.error());
    if (auto done = insert_block(*insert, last, block); !done) return done;
    packed.remove_prefix(block.size());
  }
  return {};
}

Result<void> MergedBlocks::insert_block(Statement& insert, std::string_view last, std::string_view block) {
  const std::string shortened_block = shorten_keys(block);
  Compressor::Stored stored = compressor_.compress(shortened_block);
  if (stored.size == 0) stored.bytes = block;
  return insert.bind(keyspace_, last, block_checksum(keyspace_, last, stored), stored.bytes, stored.size)
      .run();
}

Result<void> MergedBlocks::clear() {
  return connection_.execute(fmt::format("DELETE FROM merged WHERE keyspace = {}", keyspace_));
}

}  // namespace syncline

#include "store/disk/file/leaves/block_rows.h"

#include <algorithm>

namespace syncline {

Result<void> BlockRows::begin(std::int64_t keyspace) {
  keyspace_ = keyspace;
  return database_.last_block().map([this](std::int64_t number) { last_number_ = number; });
}

Result<void> BlockRows::put(Block::Records records, Cut cut, std::int64_t kept) {
  if (cut == Cut::shrunk) fitting_bytes_ = Block::expanded_bytes_max;
  while (!records.empty()) {
    const Encoded block = encode_first(records, cut);
    std::size_t leaves = 0;
    for (const BlockRecord& each : records.first(block.records)) leaves += each.leaves;
    const std::string last_leaf = records[block.records - 1].last_leaf();
    records = records.subspan(block.records);
    const bool is_new = kept == 0 || !records.empty();
    if (is_new) last_number_ = last_number_ == 0 ? first_number : last_number_ + 1;
    if (is_new) database_.note_block(last_number_);
    const LeafRow stub{.keyspace = keyspace_, .leaf = last_leaf, .bundle = is_new ? last_number_ : kept};
    Result<void> done = is_new ? put_row(database_, stub) : Result<void>();
    if (done)
      done = put_bundle(database_, stub, leaves, block.bytes, is_new ? Sql::add_bundle : Sql::update_bundle);
    if (!done) return done;
  }
  return {};
}

BlockRows::Encoded BlockRows::encode_first(Block::Records records, Cut cut) {
  std::size_t count = Block::count_within(records, Block::plain_bytes_max);
  if (cut >= Cut::cold || (cut == Cut::compressed && count < records.size()))
    if (auto compressed = compress_first(records)) return std::move(*compressed);
  if (cut == Cut::even) count = records.size() / ((records.size() + count - 1) / count);
  return {count, Block::encode(records.first(count))};
}

// Returns nothing if the records don't compress.
std::optional<BlockRows::Encoded> BlockRows::compress_first(Block::Records records) {
  constexpr std::size_t aimed_bytes = Block::compressed_bytes_max / 100 * 97;
  for (;;) {
    const std::size_t count = Block::count_within(records, fitting_bytes_);
    const std::string plain = Block::encode(records.first(count));
    std::string bytes = Block::compress(plain, database_.compressor());
    if (!Block::is_compressed(bytes)) return std::nullopt;
    const bool fits = bytes.size() <= Block::compressed_bytes_max;  // A single record always does.
    if (!fits || count < records.size())
      fitting_bytes_ = std::min(plain.size() * aimed_bytes / bytes.size(), Block::expanded_bytes_max);
    if (fits) return Encoded{count, std::move(bytes)};
  }
}

}  // namespace syncline

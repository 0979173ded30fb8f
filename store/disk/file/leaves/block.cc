#include "store/disk/file/leaves/block.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "crdt/leaf_key.h"
#include "store/disk/file/leaves/value_coder.h"

namespace syncline {
namespace {

// No size or count in a block takes more.
constexpr std::size_t block_number_bytes = 2;

void put_sized_part(ByteWriter& out, std::string_view bytes) {
  out.varint(bytes.size());
  out.raw(bytes);
}

// The different lists of names among some records.
class BlockShapes {
 public:
  std::size_t number_of(std::string_view names) {
    if (names.data() == last_names_.data() && names.size() == last_names_.size()) return last_number_;
    last_names_ = names;
    last_number_ = static_cast<std::size_t>(std::find(all_.begin(), all_.end(), names) - all_.begin());
    if (last_number_ == all_.size()) all_.push_back(names);
    return last_number_;
  }
  // Returns how many bytes the record adds to a block at most.
  std::size_t add(const BlockRecord& record) {
    const std::size_t known = all_.size();
    const std::size_t shape = number_of(record.names) == known ? block_number_bytes + record.names.size() : 0;
    return shape + 3 * block_number_bytes + record.prefix.size() + record.values.size();
  }
  std::span<const std::string_view> all() const { return all_; }

 private:
  absl::InlinedVector<std::string_view, 8> all_;
  std::string_view last_names_;
  std::size_t last_number_ = 0;
};

// Returns 0 unless the names ascend, and are few enough.
std::size_t count_names(std::string_view names) {
  std::size_t count = 0;
  std::string_view before;
  for (ByteReader in(names); in.left() > 0; ++count) {
    const auto name = take_sized(in);
    if (!name || (count > 0 && *name <= before) || count == Bundle::leaves_max) return 0;
    before = *name;
  }
  return count;
}

}  // namespace

std::string_view record_prefix(std::string_view leaf) {
  const std::string_view prefix = bundle_prefix(leaf);
  return prefix.ends_with(static_cast<char>(Type::document)) ? prefix : std::string_view();
}

bool begins_record(std::string_view leaf) {
  const std::size_t size = record_prefix(leaf).size();
  return size > 0 && leaf.size() == size + 2;
}

// ---- records ----

[[gnu::flatten]] std::optional<BlockRecord> BlockRecord::pack(std::span<const LeafBytes> leaves,
                                                              std::string& buffer) {
  if (leaves.empty() || leaves.size() > Bundle::leaves_max) return std::nullopt;
  const std::string_view prefix = record_prefix(leaves.front().leaf);
  std::size_t room = prefix.size();
  for (const LeafBytes& each : leaves) {
    if (each.value.size() > bytes_max) return std::nullopt;
    room += each.leaf.size() - prefix.size() + each.value.size() + leaf_numbers_bytes_max;
  }
  ByteWriter out(buffer, room);
  out.raw(prefix);
  BlockRecord record{.prefix = out.view(), .names = {}, .values = {}, .leaves = leaves.size()};
  for (const LeafBytes& each : leaves) put_sized_part(out, each.leaf.substr(prefix.size()));
  record.names = out.view().substr(prefix.size());
  ValueCoder values(record.key());
  for (const LeafBytes& each : leaves) values.put(out, each.value);
  record.values = out.view().substr(prefix.size() + record.names.size());
  return out.view().size() <= bytes_max ? std::optional(record) : std::nullopt;
}

std::string BlockRecord::last_leaf() const {
  std::string_view name;
  for (ByteReader in(names); in.left() > 0;) name = take_sized(in).value_or("");
  return std::string(prefix).append(name);
}

// ---- writing ----

std::size_t Block::count_within(Records records, std::size_t bytes) {
  BlockShapes shapes;
  std::size_t count = 0;
  for (std::size_t size = 1 + block_number_bytes; count < records.size(); ++count) {
    size += shapes.add(records[count]);
    if (size > bytes) break;
  }
  return std::max<std::size_t>(count, 1);
}

[[gnu::flatten]] std::string Block::encode(Records records) {
  BlockShapes shapes;
  std::size_t room = 1 + block_number_bytes;
  for (const BlockRecord& record : records) room += shapes.add(record);
  std::string bytes;
  ByteWriter out(bytes, room);
  out.byte(0);
  out.varint(shapes.all().size());
  for (const std::string_view names : shapes.all()) put_sized_part(out, names);
  for (const BlockRecord& record : records) {
    put_sized_part(out, record.prefix);
    out.varint(shapes.number_of(record.names));
    put_sized_part(out, record.values);
  }
  bytes.resize(out.view().size());
  return bytes;
}

std::string Block::compress(std::string_view plain, Compressor& compressor) {
  const Compressor::Stored stored = compressor.compress(plain.substr(1), Compressor::Effort::lasting);
  std::string bytes;
  put_varint(bytes, static_cast<std::uint64_t>(stored.size));
  return bytes.append(stored.bytes);
}

// ---- reading ----

bool Block::decode(std::string_view bytes, Compressor& compressor) {
  ByteReader in(bytes);
  const auto size = in.varint();
  if (bytes.size() > plain_bytes_max || !size || *size > expanded_bytes_max) return false;
  auto expanded = compressor.expand({in.rest(), static_cast<std::int64_t>(*size)});
  if (!expanded) return false;
  bytes_ = std::move(*expanded);
  was_compressed_ = *size != 0;
  records_.clear();
  if (!read_records() || records_.empty()) return false;
  last_leaf_ = records_.back().last_leaf();
  return true;
}

bool Block::read_records() {
  constexpr std::size_t usual_record_bytes = 100;
  ByteReader in(bytes_);
  absl::InlinedVector<std::pair<std::string_view, std::size_t>, 8> shapes;
  for (std::uint64_t left = in.varint().value_or(0); left > 0; --left) {
    const std::string_view names = take_sized(in).value_or("");
    if (shapes.emplace_back(names, count_names(names)).second == 0) return false;
  }
  records_.reserve(in.left() / usual_record_bytes);
  for (std::string_view before; in.left() > 0; before = records_.back().prefix) {
    const std::string_view prefix = take_sized(in).value_or("");
    const auto shape = in.varint();
    const auto values = take_sized(in);
    if (prefix <= before || record_prefix(prefix).size() != prefix.size() || !shape ||
        *shape >= shapes.size() || !values)
      return false;
    const auto [names, leaves] = shapes[clamped_size(*shape)];
    if (values->size() < leaves || prefix.size() + names.size() + values->size() > BlockRecord::bytes_max)
      return false;
    records_.push_back({prefix, names, *values, leaves});
  }
  return true;
}

Block::Records Block::records_from(std::string_view key) const {
  const auto is_below = [key](const BlockRecord& each) {
    return each.prefix < key.substr(0, each.prefix.size());
  };
  return {std::partition_point(records_.begin(), records_.end(), is_below), records_.end()};
}

}  // namespace syncline

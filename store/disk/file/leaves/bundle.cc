#include "store/disk/file/leaves/bundle.h"

#include <algorithm>
#include <cstdint>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "store/disk/file/leaves/block.h"
#include "store/disk/file/leaves/value_coder.h"

namespace syncline {
namespace {

constexpr std::string_view element_end{"\0\1", 2};

void put_bundled_name(ByteWriter& out, std::string_view name, std::string_view before) {
  const auto shared = static_cast<std::size_t>(
      std::mismatch(name.begin(), name.end(), before.begin(), before.end()).first - name.begin());
  name.remove_prefix(shared);
  const bool has_end = name.ends_with(element_end);
  if (has_end) name.remove_suffix(element_end.size());
  out.varint(shared);
  out.varint(name.size() << 1 | (has_end ? 1U : 0U));
  out.raw(name);
}

bool take_bundled_name(ByteReader& in, std::string_view before, ByteWriter& out) {
  const auto shared = in.varint();
  const auto size = in.varint();
  const auto rest = size ? in.take(*size >> 1) : std::nullopt;
  if (!shared || *shared > before.size() || !rest) return false;
  out.raw(before.substr(0, clamped_size(*shared)));
  out.raw(*rest);
  if ((*size & 1) != 0) out.raw(element_end);
  return true;
}

}  // namespace

std::string_view bundle_prefix(std::string_view leaf) {
  const std::size_t key_end = leaf.find(element_end);
  if (key_end == std::string_view::npos || key_end + element_end.size() == leaf.size()) return {};
  const std::string_view prefix = leaf.substr(0, key_end + element_end.size() + 1);
  return traits_of(Type{static_cast<std::uint8_t>(prefix.back())}).is_bundled ? prefix : std::string_view();
}

[[gnu::flatten]] std::optional<std::string_view> Bundle::encode(std::span<const LeafBytes> leaves,
                                                                std::string& buffer) {
  if (leaves.empty() || leaves.size() > leaves_max) return std::nullopt;
  const std::size_t prefix_size = bundle_prefix(leaves.front().leaf).size();
  ByteWriter out(buffer, 2 * bytes_max + leaf_numbers_bytes_max);
  std::string_view before;
  ValueCoder values;
  for (const LeafBytes& each : leaves) {
    const std::string_view name = each.leaf.substr(prefix_size);
    if (name.size() + each.value.size() > bytes_max) return std::nullopt;
    put_bundled_name(out, name, before);
    values.put(out, each.value);
    if (out.view().size() > bytes_max) return std::nullopt;
    before = name;
  }
  return out.view();
}

bool Bundle::decode(std::string_view prefix, std::string_view bytes) {
  Decoded decoded = Decoded::malformed;
  while ((decoded = decode_leaves(prefix, bytes)) == Decoded::without_room)
    buffer_.resize(2 * std::max(buffer_.size(), bytes_max));
  if (decoded == Decoded::malformed) leaves_.clear();
  return !leaves_.empty();
}

[[gnu::flatten]] Bundle::Decoded Bundle::decode_leaves(std::string_view prefix, std::string_view bytes) {
  if (bytes.size() > bytes_max) return Decoded::malformed;
  leaves_.clear();
  ByteWriter out(buffer_.data());
  std::string_view before;
  ValueCoder values;
  for (ByteReader in(bytes); in.left() > 0;) {
    const std::size_t leaf_at = out.view().size();
    if (leaf_at + prefix.size() + before.size() + in.left() + leaf_numbers_bytes_max > buffer_.size())
      return Decoded::without_room;
    out.raw(prefix);
    if (leaves_.size() == leaves_max || !take_bundled_name(in, before, out)) return Decoded::malformed;
    const std::string_view leaf = out.view().substr(leaf_at);
    const std::string_view name = leaf.substr(prefix.size());
    if ((!leaves_.empty() && name <= before) || !values.take(in, out)) return Decoded::malformed;
    leaves_.push_back({leaf, out.view().substr(leaf_at + leaf.size())});
    before = name;
  }
  return Decoded::whole;
}

[[gnu::flatten]] bool Bundle::unpack(std::span<const BlockRecord> records) {
  std::size_t room = 0;
  for (const BlockRecord& each : records)
    room += each.names.size() + each.values.size() +
            each.leaves * (2 * each.prefix.size() + leaf_numbers_bytes_max);
  ByteWriter out(buffer_, room);
  leaves_.clear();
  const auto add_leaves = [&](const BlockRecord& record) {
    ValueCoder values(record.key());
    ByteReader in(record.values);
    for (ByteReader names(record.names); names.left() > 0;) {
      const std::size_t leaf_at = out.view().size();
      out.raw(record.prefix);
      out.raw(take_sized(names).value_or(""));
      const std::string_view leaf = out.view().substr(leaf_at);
      if (!values.take(in, out)) return false;
      leaves_.push_back({leaf, out.view().substr(leaf_at + leaf.size())});
    }
    return in.left() == 0;
  };
  if (!std::all_of(records.begin(), records.end(), add_leaves)) leaves_.clear();
  return !leaves_.empty();
}

std::span<const LeafBytes> Bundle::leaves_from(std::string_view from) const {
  const auto is_before = [from](const LeafBytes& each) { return each.leaf < from; };
  return {std::partition_point(leaves_.begin(), leaves_.end(), is_before), leaves_.end()};
}

}  // namespace syncline

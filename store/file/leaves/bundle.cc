#include "store/file/leaves/bundle.h"

#include <algorithm>
#include <cstdint>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"

namespace syncline {
namespace {

constexpr std::string_view element_end{"\0\1", 2};
// What the numbers of one leaf take at most, in a bundle or outside.
constexpr std::size_t leaf_numbers_bytes_max = 6 * varint_bytes_max;

// A value with a single dot, as sync/state/leaf_value.h describes it.
struct BundledDot {
  std::uint64_t head = 0;
  std::uint64_t counter = 0;
  std::uint64_t stamp = 0;

  bool has_stamp() const { return (head & 1) != 0; }
  bool follows(const BundledDot& before) const {
    return head == before.head && counter == before.counter + 1 && stamp == before.stamp;
  }
};

enum class BundledForm : std::uint8_t { unchanged, next_dot, other_dot };

// Reads the dot, and returns the payload. Returns nothing if the value has another form.
std::optional<std::string_view> split_single_dot(std::string_view value, BundledDot& dot) {
  ByteReader in(value);
  const auto head = in.varint();
  const auto counter = in.varint();
  if (!head || !counter) return std::nullopt;
  const auto stamp = (*head & 1) != 0 ? in.varint() : dot.stamp;
  const auto size = in.varint();
  if (!stamp || size != in.left()) return std::nullopt;
  dot = {*head, *counter, *stamp};
  return in.rest();
}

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

void put_bundled_value(ByteWriter& out, std::string_view value, BundledDot& dot) {
  const BundledDot before = dot;
  const auto payload = split_single_dot(value, dot);
  const BundledForm form = !payload              ? BundledForm::unchanged
                           : dot.follows(before) ? BundledForm::next_dot
                                                 : BundledForm::other_dot;
  const std::string_view bytes = payload.value_or(value);
  out.varint(bytes.size() << 2 | static_cast<std::size_t>(form));
  out.raw(bytes);
  if (form != BundledForm::other_dot) return;
  out.varint(dot.head);
  out.varint(zigzag(dot.counter - before.counter));
  if (dot.has_stamp()) out.varint(zigzag(dot.stamp - before.stamp));
}

bool take_other_dot(ByteReader& in, BundledDot& dot) {
  const auto head = in.varint();
  const auto counter = in.varint();
  const auto stamp = head && (*head & 1) != 0 ? in.varint() : 0;
  if (!head || !counter || !stamp) return false;
  dot = {*head, dot.counter + unzigzag(*counter), dot.stamp + unzigzag(*stamp)};
  return true;
}

bool take_bundled_value(ByteReader& in, BundledDot& dot, ByteWriter& out) {
  const auto size = in.varint();
  const auto bytes = size ? in.take(*size >> 2) : std::nullopt;
  if (!bytes) return false;
  const auto form = static_cast<BundledForm>(*size & 3);
  if (form == BundledForm::unchanged) {
    out.raw(*bytes);
    return !bytes->empty();
  }
  if (form == BundledForm::next_dot) {
    ++dot.counter;
  } else if (form != BundledForm::other_dot || !take_other_dot(in, dot)) {
    return false;
  }
  out.varint(dot.head);
  out.varint(dot.counter);
  if (dot.has_stamp()) out.varint(dot.stamp);
  out.varint(bytes->size());
  out.raw(*bytes);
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
  BundledDot dot;
  for (const LeafBytes& each : leaves) {
    const std::string_view name = each.leaf.substr(prefix_size);
    if (name.size() + each.value.size() > bytes_max) return std::nullopt;
    put_bundled_name(out, name, before);
    put_bundled_value(out, each.value, dot);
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
  BundledDot dot;
  for (ByteReader in(bytes); in.left() > 0;) {
    const std::size_t leaf_at = out.view().size();
    if (leaf_at + prefix.size() + before.size() + in.left() + leaf_numbers_bytes_max > buffer_.size())
      return Decoded::without_room;
    out.raw(prefix);
    if (leaves_.size() == leaves_max || !take_bundled_name(in, before, out)) return Decoded::malformed;
    const std::string_view leaf = out.view().substr(leaf_at);
    const std::string_view name = leaf.substr(prefix.size());
    if ((!leaves_.empty() && name <= before) || !take_bundled_value(in, dot, out)) return Decoded::malformed;
    leaves_.push_back({leaf, out.view().substr(leaf_at + leaf.size())});
    before = name;
  }
  return Decoded::whole;
}

std::span<const LeafBytes> Bundle::leaves_from(std::string_view from) const {
  const auto is_before = [from](const LeafBytes& each) { return each.leaf < from; };
  return {std::partition_point(leaves_.begin(), leaves_.end(), is_before), leaves_.end()};
}

}  // namespace syncline

#include "store/disk/journal/packed_leaves.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "sync/state/step_back.h"

namespace syncline {
namespace {

struct ListedLeaf {
  std::string_view key, value;
};

[[gnu::always_inline]] inline std::string_view listed_text_at(const char* at) {
  std::size_t size = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<unsigned char>(*at++);
    size |= std::size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return {at, size};
  }
}

// Reads a leaf that LeafList::from_bytes() has accepted.
[[gnu::always_inline]] inline ListedLeaf listed_leaf_at(const char* start) {
  const std::string_view key = listed_text_at(start);
  return {key, listed_text_at(key.data() + key.size())};
}

// Returns the size of a leaf in a LeafList, or 0 if it is deleted.
std::size_t listed_bytes(std::string_view key, std::string_view value) {
  return value.empty() ? 0 : LeafList::size_of(key, value);
}

}  // namespace

void LeafList::append(std::string& bytes, std::string_view key, std::string_view value) {
  put_varint(bytes, key.size());
  bytes += key;
  put_varint(bytes, value.size());
  bytes += value;
}

std::size_t LeafList::size_of(std::string_view key, std::string_view value) {
  char buffer[varint_bytes_max];
  return write_varint(buffer, key.size()) + key.size() + write_varint(buffer, value.size()) + value.size();
}

std::optional<LeafList> LeafList::from_bytes(std::string_view bytes) {
  constexpr std::uint64_t impossible = ~std::uint64_t{0};
  LeafList list;
  list.bytes_ = bytes;
  std::string_view before;
  for (ByteReader in(bytes); in.left() > 0;) {
    list.starts_.push_back(in.rest().data());
    const auto key = in.take(in.varint().value_or(impossible));
    const auto value = in.take(in.varint().value_or(impossible));
    if (!key || !value || *key <= before) return std::nullopt;
    list.deletes_ = list.deletes_ || value->empty();
    before = *key;
  }
  return list;
}

PackedLeaves::Starts::const_iterator PackedLeaves::first_from(Starts::const_iterator begin,
                                                              std::string_view key) const {
  return std::partition_point(begin, starts_.end(),
                              [&](const char* start) { return listed_text_at(start) < key; });
}

// Puts the leaves among the packed ones. Only their addresses move. `newer_` must be empty.
void PackedLeaves::merge(LeafList leaves, const SharedBytes& owner) {
  buffers_.push_back(owner);
  merged_bytes_ += leaves.bytes_.size();
  if (starts_.empty() && !leaves.deletes_) {
    starts_ = std::move(leaves.starts_);
    size_bytes_ = packed_bytes_ = leaves.bytes_.size();
    return;
  }
  Starts merged(starts_.size() + leaves.starts_.size());
  auto out = merged.begin();
  auto old = starts_.cbegin();
  for (const char* const start : leaves.starts_) {
    const ListedLeaf leaf = listed_leaf_at(start);
    if (old != starts_.end() && listed_text_at(*old) < leaf.key) {
      const auto place = first_from(old, leaf.key);
      out = std::copy(std::exchange(old, place), place, out);
    }
    if (old != starts_.end() && listed_text_at(*old) == leaf.key)
      packed_bytes_ -= listed_bytes(leaf.key, listed_leaf_at(*old++).value);
    packed_bytes_ += listed_bytes(leaf.key, leaf.value);
    if (!leaf.value.empty()) *out++ = start;
  }
  merged.erase(std::copy(old, starts_.cend(), out), merged.end());
  starts_ = std::move(merged);
  size_bytes_ = packed_bytes_;
}

void PackedLeaves::merge_bytes(std::string listed) {
  const auto owner = std::make_shared<std::string>();
  owner->swap(listed);
  merge(*LeafList::from_bytes(*owner), owner);
}

void PackedLeaves::pack() {
  if (newer_.empty()) return;
  std::string listed;
  for (const auto& [key, value] : newer_) LeafList::append(listed, key, value);
  listed.shrink_to_fit();
  newer_.clear();
  newer_bytes_ = 0;
  merge_bytes(std::move(listed));
}

void PackedLeaves::write(LeafList leaves, const SharedBytes& owner) {
  // Packing moves the addresses of all leaves, so it waits until the newer leaves are worth that.
  const std::size_t newer_bytes_max = starts_.size() / 2 + std::size_t{64} * 1024;
  const bool is_large = leaves.bytes_.size() > newer_bytes_max;
  if (is_large || (size_bytes_ == 0 && !leaves.bytes_.empty())) {
    pack();
    is_large&& owner ? merge(std::move(leaves), owner) : merge_bytes(std::string(leaves.bytes_));
  } else {
    for (const char* const start : leaves.starts_) {
      const auto [key, value] = listed_leaf_at(start);
      size_bytes_ += listed_bytes(key, value);
      size_bytes_ -= listed_bytes(key, find(key).value_or(std::string_view()));
      newer_[std::string(key)] = value;
    }
    newer_bytes_ += leaves.bytes_.size();
    if (newer_bytes_ > newer_bytes_max) pack();
  }
  if (merged_bytes_ <= size_bytes_ + size_bytes_ / 2 + newer_bytes_max) return;
  // Replaced leaves take much of the buffers, so the others move to a new one.
  std::string listed;
  listed.reserve(size_bytes_);
  append_to(listed);
  *this = {};
  merge_bytes(std::move(listed));
}

std::optional<std::string_view> PackedLeaves::find(std::string_view key) const {
  if (const auto newer = newer_.find(key); newer != newer_.end())
    return newer->second.empty() ? std::nullopt : std::optional<std::string_view>(newer->second);
  const auto packed = first_from(starts_.begin(), key);
  if (packed == starts_.end()) return std::nullopt;
  const ListedLeaf leaf = listed_leaf_at(*packed);
  return leaf.key == key ? std::optional(leaf.value) : std::nullopt;
}

// A newer leaf hides a packed one with its key.
void PackedLeaves::scan(std::string_view from, Visit visit) const {
  auto packed = first_from(starts_.begin(), from);
  for (auto newer = newer_.lower_bound(from);; ++newer) {
    const auto end = newer == newer_.end() ? starts_.end() : first_from(packed, newer->first);
    for (; packed != end; ++packed)
      if (const ListedLeaf leaf = listed_leaf_at(*packed); !visit(leaf.key, leaf.value)) return;
    if (newer == newer_.end()) return;
    if (packed != starts_.end() && listed_text_at(*packed) == newer->first) ++packed;
    if (!newer->second.empty() && !visit(newer->first, newer->second)) return;
  }
}

std::string_view PackedLeaves::step_back(std::string_view end, std::size_t count) const {
  const auto below = static_cast<std::size_t>(first_from(starts_.begin(), end) - starts_.begin());
  const std::string_view packed = below < count ? std::string_view() : listed_text_at(starts_[below - count]);
  return std::max(packed, step_back_in(newer_, end, count));
}

void PackedLeaves::append_to(std::string& out) const {
  scan({}, [&](std::string_view key, std::string_view value) {
    LeafList::append(out, key, value);
    return true;
  });
}

}  // namespace syncline

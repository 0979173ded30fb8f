#include "store/journal/packed_leaves.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"

namespace syncline {
namespace {

// Returns the size of a leaf in a LeafList, or 0 if it is deleted.
std::size_t listed_bytes(std::string_view key, std::string_view value) {
  char buffer[varint_bytes_max];
  if (value.empty()) return 0;
  return write_varint(buffer, key.size()) + key.size() + write_varint(buffer, value.size()) + value.size();
}

}  // namespace

void LeafList::append(std::string& bytes, std::string_view key, std::string_view value) {
  put_varint(bytes, key.size());
  bytes += key;
  put_varint(bytes, value.size());
  bytes += value;
}

LeafList::Leaf LeafList::read(std::string_view bytes) {
  ByteReader in(bytes);
  const std::string_view key = *in.take(*in.varint());
  return {key, *in.take(*in.varint())};
}

std::optional<LeafList> LeafList::from_bytes(std::string_view bytes) {
  constexpr std::uint64_t impossible = ~std::uint64_t{0};
  LeafList list;
  list.bytes_ = bytes;
  std::string_view before;
  for (ByteReader in(bytes); in.left() > 0;) {
    list.starts_.push_back(static_cast<std::uint32_t>(bytes.size() - in.left()));
    const auto key = in.take(in.varint().value_or(impossible));
    const auto value = in.take(in.varint().value_or(impossible));
    if (!key || !value || *key <= before) return std::nullopt;
    list.deletes_ = list.deletes_ || value->empty();
    before = *key;
  }
  return list;
}

LeafList::Leaf PackedLeaves::packed_at(std::uint32_t start) const {
  return LeafList::read(std::string_view(packed_).substr(start));
}

PackedLeaves::Starts::const_iterator PackedLeaves::first_from(std::string_view key) const {
  return std::partition_point(starts_.begin(), starts_.end(),
                              [&](std::uint32_t start) { return packed_at(start).first < key; });
}

// Visits the packed leaves and the newer ones in one order. A newer leaf hides a packed one with its key.
template <class Iterator>
void PackedLeaves::scan_with(Starts::const_iterator packed, Iterator newer, Iterator end, Visit visit) const {
  for (; packed != starts_.end(); ++packed) {
    const LeafList::Leaf old = packed_at(*packed);
    bool is_hidden = false;
    for (; newer != end && newer->first <= old.first; ++newer) {
      is_hidden = newer->first == old.first;
      if (!newer->second.empty() && !visit(newer->first, newer->second)) return;
    }
    if (!is_hidden && !visit(old.first, old.second)) return;
  }
  for (; newer != end; ++newer)
    if (!newer->second.empty() && !visit(newer->first, newer->second)) return;
}

template <class Leaves>
void PackedLeaves::pack_with(const Leaves& newer) {
  std::string packed;
  Starts starts;
  packed.reserve(size_bytes_);
  starts.reserve(starts_.size() + newer.size());
  scan_with(starts_.begin(), newer.begin(), newer.end(), [&](std::string_view key, std::string_view value) {
    starts.push_back(static_cast<std::uint32_t>(packed.size()));
    LeafList::append(packed, key, value);
    return true;
  });
  packed_ = std::move(packed);
  starts_ = std::move(starts);
  size_bytes_ = packed_.size();
}

void PackedLeaves::pack() {
  if (!newer_.empty()) pack_with(newer_);
  newer_.clear();
  newer_bytes_ = 0;
}

void PackedLeaves::write(LeafList leaves) {
  if (starts_.empty() && newer_.empty() && !leaves.deletes_) {
    packed_ = leaves.bytes_;
    starts_ = std::move(leaves.starts_);
    size_bytes_ = packed_.size();
    return;
  }
  // Packing copies all leaves, so it waits until the newer ones are a good part of them.
  const std::size_t newer_bytes_max = packed_.size() / 8 + std::size_t{64} * 1024;
  std::vector<LeafList::Leaf> written;
  written.reserve(leaves.starts_.size());
  for (const std::uint32_t start : leaves.starts_)
    written.push_back(LeafList::read(leaves.bytes_.substr(start)));
  if (leaves.bytes_.size() > newer_bytes_max) {
    pack();
    size_bytes_ += leaves.bytes_.size();
    return pack_with(written);
  }
  for (const auto& [key, value] : written) {
    size_bytes_ += listed_bytes(key, value);
    size_bytes_ -= listed_bytes(key, find(key).value_or(std::string_view()));
    newer_[std::string(key)] = value;
  }
  newer_bytes_ += leaves.bytes_.size();
  if (newer_bytes_ > newer_bytes_max) pack();
}

std::optional<std::string_view> PackedLeaves::find(std::string_view key) const {
  if (const auto newer = newer_.find(key); newer != newer_.end())
    return newer->second.empty() ? std::nullopt : std::optional<std::string_view>(newer->second);
  const auto packed = first_from(key);
  if (packed == starts_.end()) return std::nullopt;
  const LeafList::Leaf leaf = packed_at(*packed);
  return leaf.first == key ? std::optional(leaf.second) : std::nullopt;
}

void PackedLeaves::scan(std::string_view from, Visit visit) const {
  scan_with(first_from(from), newer_.lower_bound(from), newer_.end(), visit);
}

std::string PackedLeaves::to_bytes() const {
  if (newer_.empty()) return packed_;
  std::string bytes;
  bytes.reserve(size_bytes_);
  scan({}, [&](std::string_view key, std::string_view value) {
    LeafList::append(bytes, key, value);
    return true;
  });
  return bytes;
}

}  // namespace syncline

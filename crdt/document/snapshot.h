// A copy of the leaves at and below one place of a document. One scan makes it, so reading a whole document
// needs no further lookups.
#pragma once

#include <array>
#include <cstddef>
#include <memory_resource>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/document/leaves.h"

namespace syncline::document {

class SYNCLINE_EXPORT Snapshot {
 public:
  struct Leaf {
    std::string_view key;
    std::span<const LiveDotView> live;
  };
  using Leaves = std::span<const Leaf>;

  Snapshot();
  Snapshot(Source& source, std::string_view path);
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;
  ~Snapshot() = default;

  // Copies the next leaf. Leaves out the pages of texts, which are read through their indexes.
  void add(std::string_view leaf, std::span<const LiveDotView> live);
  // Like add(), for any leaf.
  void add_any(std::string_view leaf, std::span<const LiveDotView> live);

  // Sorted by key.
  Leaves leaves() const { return leaves_; }
  // Returns how many bytes the payloads have together.
  std::size_t payload_bytes() const { return payload_bytes_; }

  // Returns those of `leaves` whose keys begin with `prefix`. O(log leaves).
  static Leaves below(Leaves leaves, std::string_view prefix);
  // Takes the leaves that begin with `prefix` from the front.
  static Leaves take(Leaves& leaves, std::string_view prefix) {
    std::size_t count = 0;
    while (count < leaves.size() && leaves[count].key.starts_with(prefix)) ++count;
    return std::exchange(leaves, leaves.subspan(count)).first(count);
  }

 private:
  std::string_view copy(std::string_view bytes);
  template <class T>
  T* allocate(std::size_t count) {
    return static_cast<T*>(memory_.allocate(count * sizeof(T), alignof(T)));
  }

  std::array<std::byte, 4096> first_block_;  // Enough for a record, which then needs no other memory.
  std::pmr::monotonic_buffer_resource memory_{first_block_.data(), first_block_.size()};
  std::pmr::vector<Leaf> leaves_{&memory_};
  std::size_t payload_bytes_ = 0;
};

}  // namespace syncline::document

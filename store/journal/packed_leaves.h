// The leaves of one keyspace in a journal. Most of them stay in the bytes in which they were saved, so that
// opening a store allocates nothing for each leaf. Newer writes cover them.
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

namespace syncline {

// Keys with their values, sorted, as a journal has them. An empty value deletes its leaf. Borrows the bytes.
class LeafList {
 public:
  struct Leaf {
    std::string_view first;   // The key.
    std::string_view second;  // The value.
  };

  static void append(std::string& bytes, std::string_view key, std::string_view value);
  // Returns the leaf at the start of bytes that from_bytes() has accepted.
  static Leaf read(std::string_view bytes);
  // Returns nothing unless the bytes are whole leaves in strict order. They must be fewer than 2^32.
  static std::optional<LeafList> from_bytes(std::string_view bytes);

 private:
  friend class PackedLeaves;

  std::string_view bytes_;
  std::vector<std::uint32_t> starts_;
  bool deletes_ = false;
};

class PackedLeaves {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;

  // Takes O(log leaves) for each leaf on average.
  void write(LeafList leaves);
  std::optional<std::string_view> find(std::string_view key) const;
  // Visits the leaves from this key on, in order, until `visit` returns false.
  void scan(std::string_view from, Visit visit) const;
  // Returns all leaves as the bytes of a LeafList.
  std::string to_bytes() const;
  // Returns the size of to_bytes().
  std::size_t size_bytes() const { return size_bytes_; }

 private:
  using Starts = std::vector<std::uint32_t>;

  LeafList::Leaf packed_at(std::uint32_t start) const;
  Starts::const_iterator first_from(std::string_view key) const;
  template <class Iterator>
  void scan_with(Starts::const_iterator packed, Iterator newer, Iterator end, Visit visit) const;
  template <class Leaves>
  void pack_with(const Leaves& newer);
  void pack();

  std::string packed_;  // The bytes of a LeafList without deletions.
  Starts starts_;
  std::map<std::string, std::string, std::less<>> newer_;  // An empty value hides a packed leaf.
  std::size_t newer_bytes_ = 0;                            // What was written to `newer_` since pack().
  std::size_t size_bytes_ = 0;
};

}  // namespace syncline

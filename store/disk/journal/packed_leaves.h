// The leaves of one keyspace in a journal. Most of them stay in the bytes in which they were saved, so that
// opening a store allocates nothing for each leaf. Newer writes cover them.
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

namespace syncline {

using SharedBytes = std::shared_ptr<const std::string>;

// Keys with their values, sorted, as a journal has them. An empty value deletes its leaf. Borrows the bytes.
class LeafList {
 public:
  static void append(std::string& bytes, std::string_view key, std::string_view value);
  // Returns how many bytes append() appends.
  static std::size_t size_of(std::string_view key, std::string_view value);
  // Returns nothing unless the bytes are whole leaves in strict order.
  static std::optional<LeafList> from_bytes(std::string_view bytes);

 private:
  friend class PackedLeaves;

  std::string_view bytes_;
  std::vector<const char*> starts_;
  bool deletes_ = false;
};

class PackedLeaves {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;

  // Takes O(log leaves) for each leaf on average. Copies the leaves, unless they are many and `owner` has
  // them.
  void write(LeafList leaves, const SharedBytes& owner);
  std::optional<std::string_view> find(std::string_view key) const;
  // Visits the leaves from this key on, in order, until `visit` returns false.
  void scan(std::string_view from, Visit visit) const;
  // Like LeafSource::step_back().
  std::string_view step_back(std::string_view end, std::size_t count) const;
  // Appends all leaves as the bytes of a LeafList.
  void append_to(std::string& out) const;
  // Returns how many bytes append_to() appends.
  std::size_t size_bytes() const { return size_bytes_; }

 private:
  using Starts = std::vector<const char*>;

  Starts::const_iterator first_from(Starts::const_iterator begin, std::string_view key) const;
  void merge(LeafList leaves, const SharedBytes& owner);
  void merge_bytes(std::string listed);
  void pack();

  Starts starts_;  // Of the packed leaves, sorted by their keys. They point into `buffers_`.
  std::vector<SharedBytes> buffers_;
  std::size_t merged_bytes_ = 0;  // The size of all lists in `buffers_`, with the leaves that were replaced.
  std::size_t packed_bytes_ = 0;  // The size of the packed leaves.
  std::map<std::string, std::string, std::less<>> newer_;  // An empty value hides a packed leaf.
  std::size_t newer_bytes_ = 0;                            // What was written to `newer_` since pack().
  std::size_t size_bytes_ = 0;
};

}  // namespace syncline

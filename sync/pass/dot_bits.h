// A set of dots with one bit for each, for the dots that are live in a large pass. Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "wire/message.h"

namespace syncline {

class DotBits {
 public:
  // Once the set takes about `bytes_max`, it leaves out dots that would need more.
  explicit DotBits(std::size_t bytes_max) : words_max_(bytes_max / word_bytes) {}

  void add(const IndexedDot& dot) {
    if (words_.size() < words_max_ || words_.contains(place_of(dot))) words_[place_of(dot)] |= bit_of(dot);
  }
  bool contains(const IndexedDot& dot) const {
    const auto word = words_.find(place_of(dot));
    return word != words_.end() && (word->second & bit_of(dot)) != 0;
  }

 private:
  using Place = std::pair<std::uint32_t, std::uint64_t>;
  static constexpr std::size_t word_bytes = 64;  // With the table's empty places.

  static Place place_of(const IndexedDot& dot) { return {dot.actor, dot.counter / 64}; }
  static std::uint64_t bit_of(const IndexedDot& dot) { return std::uint64_t{1} << (dot.counter % 64); }

  std::size_t words_max_;
  absl::flat_hash_map<Place, std::uint64_t> words_;
};

}  // namespace syncline

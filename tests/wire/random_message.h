// Creates random messages for tests of the codec.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/rng.h"
#include "wire/message.h"

namespace syncline::test {

class Random : public sim::Rng {
 public:
  using Rng::Rng;

  // Returns mostly small numbers, and sometimes any number of 64 bits.
  std::uint64_t skewed() { return next() >> below(64); }
  std::string bytes(std::size_t count);
};

// Owns the data to which the views in messages point.
class MessageBox {
 public:
  std::string_view keep(std::string bytes) { return texts_.emplace_back(std::move(bytes)); }
  std::span<const IndexedDot> keep(std::vector<IndexedDot> dots) {
    return dots_.emplace_back(std::move(dots));
  }
  std::span<const IndexedRange> keep(std::vector<IndexedRange> ranges) {
    return ranges_.emplace_back(std::move(ranges));
  }
  std::span<const RowView> keep(std::vector<RowView> rows) { return rows_.emplace_back(std::move(rows)); }
  std::span<const IndexedLiveDot> keep(std::vector<IndexedLiveDot> live) {
    return live_.emplace_back(std::move(live));
  }

 private:
  std::deque<std::string> texts_;
  std::deque<std::vector<IndexedDot>> dots_;
  std::deque<std::vector<IndexedRange>> ranges_;
  std::deque<std::vector<RowView>> rows_;
  std::deque<std::vector<IndexedLiveDot>> live_;
};

// Returns a message of the type at `index` of Message. It has any content within the limits, and about `size`
// rows or leaves.
Message random_message(Random& random, MessageBox& box, std::size_t index, std::size_t size);

}  // namespace syncline::test

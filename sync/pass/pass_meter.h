// Measures how much of a pass has arrived, and how fast. Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace syncline {

// Turn a number of leaves into Chunk::round_size, and back. The result is at most 0.1% too small.
constexpr unsigned round_size_digits = 11;
inline std::uint16_t to_round_size(std::uint64_t leaves) {
  leaves = std::min(leaves, (std::uint64_t{1} << 42) - 1);
  unsigned shift = 0;
  while ((leaves >> shift >> round_size_digits) != 0) ++shift;
  return static_cast<std::uint16_t>(shift << round_size_digits | leaves >> shift);
}
inline std::uint64_t from_round_size(std::uint16_t size) {
  return std::uint64_t{size & ((1U << round_size_digits) - 1)} << (size >> round_size_digits);
}

class PassMeter {
 public:
  using Millis = std::chrono::milliseconds;

  // Counts a chunk.
  void add(std::uint64_t bytes, std::uint64_t leaves, bool new_round) {
    bytes_ += bytes;
    round_leaves_ = (new_round ? 0 : round_leaves_) + leaves;
  }
  // Notes how many leaves the sender expects in the current round. 0 means that it doesn't say.
  void expect(std::uint64_t leaves) { round_expected_ = leaves; }
  // Forgets the chunks.
  void clear() { bytes_ = bytes_before_ = round_leaves_ = round_expected_ = 0; }
  // Measures the rate from now on.
  void start(Millis now) {
    since_ = now;
    bytes_before_ = bytes_;
  }

  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t round_leaves() const { return round_leaves_; }
  std::uint64_t bytes_per_second(Millis now) const {
    if (now <= since_) return 0;
    return (bytes_ - bytes_before_) * 1'000 / static_cast<std::uint64_t>((now - since_).count());
  }
  std::optional<double> share() const {
    if (round_expected_ == 0) return std::nullopt;
    return std::min(1.0, static_cast<double>(round_leaves_) / static_cast<double>(round_expected_));
  }

 private:
  std::uint64_t bytes_ = 0;
  std::uint64_t bytes_before_ = 0;  // At `since_`.
  Millis since_{0};
  std::uint64_t round_leaves_ = 0;
  std::uint64_t round_expected_ = 0;
};

}  // namespace syncline

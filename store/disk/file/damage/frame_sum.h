// SQLite's checksum of its write-ahead log: https://sqlite.org/fileformat2.html#walcksm
//
// The sum is linear. So its error shows how each pair of words would have to change to explain it. Internal
// to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "store/disk/file/cell_reader.h"

namespace syncline {

class FrameSum {
 public:
  FrameSum() = default;
  static FrameSum stored_at(std::string_view bytes, std::size_t at) {
    return {number32(bytes, at), number32(bytes, at + 4)};
  }
  std::string to_bytes() const {
    std::string bytes;
    for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(bits() >> shift));
    return bytes;
  }
  std::uint64_t bits() const { return std::uint64_t{first_} << 32 | second_; }
  bool operator==(const FrameSum &) const = default;

  // Returns the sum after these pairs of little-endian words.
  FrameSum after(std::string_view bytes) const {
    FrameSum sum = *this;
    for (const char *at = bytes.data(), *const end = at + bytes.size(); at < end; at += 8) {
      std::uint32_t words[2];
      std::memcpy(words, at, sizeof words);
      sum.first_ += words[0] + sum.second_;
      sum.second_ += words[1] + sum.first_;
    }
    return sum;
  }

  // ---- for the error of a sum, which is the stored one less the computed one ----
  FrameSum operator-(const FrameSum &other) const { return {first_ - other.first_, second_ - other.second_}; }
  // Returns the error as it was one pair earlier.
  FrameSum before_pair() const { return {2 * first_ - second_, second_ - first_}; }
  // Returns the eight bytes that this pair must have had if it caused the error.
  std::string corrected(std::string_view pair) const {
    std::uint32_t words[2];
    std::memcpy(words, pair.data(), sizeof words);
    words[0] += first_;
    words[1] += second_ - first_;
    return {reinterpret_cast<const char *>(words), sizeof words};
  }

 private:
  FrameSum(std::uint32_t first, std::uint32_t second) : first_(first), second_(second) {}

  std::uint32_t first_ = 0, second_ = 0;
};

}  // namespace syncline

// Counts numbers by their size, to tell quantiles such as the median.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "export.h"

namespace syncline {

// The counts of 64 neighbouring buckets of a Distribution, which share a leaf. They divide the numbers
// between two powers of two. A count stops at 2^64 - 1.
struct SYNCLINE_EXPORT BucketGroup {
  static constexpr std::size_t size = 64;

  std::array<std::uint64_t, size> counts{};

  void add(const BucketGroup& other);
  // Returns what this group has and `other` lacks.
  BucketGroup without(const BucketGroup& other) const;

  // Appends at most 641 bytes, and nothing if all counts are 0.
  void append_bytes(std::string& out) const;
  // Returns the group, or nothing unless append_bytes() could have made the bytes.
  static std::optional<BucketGroup> from_bytes(std::string_view bytes);

  friend bool operator==(const BucketGroup&, const BucketGroup&) = default;
};

// How often numbers of each size occurred. It is what a Histogram has counted. Use it to ask several
// questions about one moment, to add the counts of several histograms, or to collect numbers before you write
// them.
//
// Each number that it returns, except count(), is at most 0.8 % off. It counts negative numbers, too. Numbers
// closer to zero than 2.3e-308 count as 0.
class SYNCLINE_EXPORT Distribution {
 public:
  static constexpr std::uint16_t groups_end = 4093;
  using Groups = std::map<std::uint16_t, BucketGroup>;

  // Where a number counts.
  struct Bucket {
    std::uint16_t group = 0;
    std::uint8_t index = 0;
  };
  // Returns nothing for a NaN or an infinity.
  static std::optional<Bucket> bucket_of(double number);

  // Counts a number. Returns false for a NaN or an infinity, which it doesn't count.
  bool add(double number);
  // Counts all numbers of the other distribution.
  void add(const Distribution& other);
  // Counts the numbers of one leaf. `number` is below `groups_end`.
  void add(std::uint16_t number, const BucketGroup& group);
  // Returns what this distribution has and `other` lacks.
  Distribution without(const Distribution& other) const;

  // Returns how many numbers were counted, at most 2^63 - 1.
  std::int64_t count() const;
  // Returns the number below which the share `q` of all numbers lies: the median for 0.5, the least for 0,
  // the greatest for 1. Returns nothing if nothing was counted.
  std::optional<double> quantile(double q) const;
  std::optional<double> min() const { return quantile(0); }
  std::optional<double> max() const { return quantile(1); }
  // Returns the average, or nothing if nothing was counted. If positive and negative numbers nearly cancel
  // out, it may be far off.
  std::optional<double> mean() const;

  const Groups& groups() const { return groups_; }

  std::string to_bytes() const;
  // Returns the distribution, or nothing unless to_bytes() could have made the bytes.
  static std::optional<Distribution> from_bytes(std::string_view bytes);

  friend bool operator==(const Distribution&, const Distribution&) = default;

 private:
  template <class Fn>
  void for_each_bucket(Fn&& fn) const;

  Groups groups_;  // In the order of their numbers. Without those whose counts are all 0.
};

}  // namespace syncline

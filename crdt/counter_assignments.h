// The numbers that were assigned to a counter in a document. Each means "this many, as of what I saw".
//
// The latest assignment counts, plus each addition that it hasn't seen. Its writer adds the difference to its
// share, so that a reader without these rules is right unless two assignments meet. Such differences must
// not count as additions, so two further kinds of leaves stand beside the shares, with varints as content:
//
//   'a'            a register: the offset, the number, and the turnover with the end of the number before
//   "aa" + actor   what the actor's assignments have added to its share, and what they have subtracted
//
// The offset is the assigned number minus the additions that its writer had seen. So the counter reads
// shares − differences + the winning offset. The *turnover* is the sum of all that the shares have added and
// subtracted, as far as the assignment has seen it. All of these numbers wrap around at 64 bits. The turnover
// keeps only 48 bits and the number before 16, because a schema of 0.8 allows a counter's leaf three varints.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bytes.h"
#include "leaf_access.h"

namespace syncline::counter {

inline constexpr std::string_view assignment_element = "a";
inline constexpr std::string_view differences_mark = "aa";

inline std::uint64_t distance(std::uint64_t a, std::uint64_t b) { return std::min(a - b, b - a); }

struct Assignment {
  std::string leaf;
  Dot dot;
  std::uint64_t stamp = 0;
  std::uint64_t offset = 0;
  std::uint64_t after = 0;
  std::uint64_t turnover = 0;
  std::uint16_t before = 0;

  bool may_begin_with(std::uint64_t number) const { return before == static_cast<std::uint16_t>(number); }
  // Returns what was added and subtracted since, if the counter has this turnover now.
  std::uint64_t turnover_until(std::uint64_t now) const {
    return (now - turnover) << before_bits >> before_bits;
  }
  // Returns whether the counter may have read this number since. It now has this value and this turnover.
  bool may_have_led_to(std::uint64_t number, std::uint64_t value, std::uint64_t turnover_now) const {
    return distance(after, number) + distance(number, value) <= turnover_until(turnover_now);
  }

  std::string to_payload() const {
    std::string payload;
    for (const std::uint64_t number : {offset, after})
      put_varint(payload, number << 1 ^ (0 - (number >> 63)));  // Small negative numbers stay short.
    put_varint(payload, turnover << before_bits | before);
    return payload;
  }
  // Returns false for a payload that no writer makes.
  bool read(std::string_view payload) {
    ByteReader in(payload);
    for (std::uint64_t* const number : {&offset, &after}) {
      const auto folded = in.varint();
      if (!folded) return false;
      *number = *folded >> 1 ^ (0 - (*folded & 1));
    }
    const auto both = in.varint();
    turnover = both.value_or(0) >> before_bits;
    before = static_cast<std::uint16_t>(both.value_or(0));
    return both && in.left() == 0;
  }

  static constexpr unsigned before_bits = 16;
};

// What one actor's assignments have put into its share.
struct Differences {
  std::uint64_t plus = 0;
  std::uint64_t minus = 0;

  static Differences from(std::string_view payload) {
    ByteReader in(payload);
    return {in.varint().value_or(0), in.varint().value_or(0)};
  }
  std::string to_payload() const {
    std::string payload;
    put_varint(payload, plus);
    put_varint(payload, minus);
    return payload;
  }
};

struct Assignments {
  std::vector<Assignment> live;  // The winner comes last.
  std::uint64_t differences = 0;

  // Adds those of the counter, or of its branch, with this leaf_prefix().
  template <LeafReader R>
  void read(R& reader, const std::string& object) {
    const std::string prefix = object + std::string(assignment_element);
    reader.scan(
        std::string_view(prefix), [&](std::string_view leaf, std::span<const LiveDotView> dots) -> bool {
          if (leaf.substr(object.size()).starts_with(differences_mark)) {
            const Differences own = Differences::from(dots.back().bytes);
            differences += own.plus - own.minus;
            return true;
          }
          for (const LiveDotView& dot : dots)
            if (Assignment found{std::string(leaf), dot.dot, dot.stamp}; found.read(dot.bytes))
              live.insert(std::upper_bound(live.begin(), live.end(), found, loses_to), std::move(found));
          return true;
        });
  }
  std::uint64_t offset() const { return live.empty() ? differences : live.back().offset; }
  // Returns what readers add to the shares.
  std::int64_t correction() const { return static_cast<std::int64_t>(offset() - differences); }

 private:
  static bool loses_to(const Assignment& a, const Assignment& b) {
    return register_less({a.dot, a.stamp, {}}, {b.dot, b.stamp, {}});
  }
};

}  // namespace syncline::counter

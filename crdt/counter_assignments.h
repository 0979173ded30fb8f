// The numbers that were assigned to a counter in a document. Each means "this many, as of what I saw".
//
// The latest assignment counts, plus each addition that it hasn't seen. Its writer adds the difference to its
// share, so that a reader without these rules is right unless two assignments meet. Such differences must
// not count as additions, so two further kinds of leaves stand beside the shares, with varints as content:
//
//   'a'            a register: the offset, the number before, the number after
//   "aa" + actor   what the actor's assignments have added to its share, and what they have subtracted
//
// The offset is the assigned number minus the additions that its writer had seen. So the counter reads
// shares − differences + the winning offset. All of these numbers wrap around at 64 bits.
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

struct Assignment {
  std::string leaf;
  Dot dot;
  std::uint64_t stamp = 0;
  std::uint64_t offset = 0;
  std::uint64_t before = 0;
  std::uint64_t after = 0;

  std::string to_payload() const {
    std::string payload;
    for (const std::uint64_t number : {offset, before, after})
      put_varint(payload, number << 1 ^ (0 - (number >> 63)));  // Small negative numbers stay short.
    return payload;
  }
  // Returns false for a payload that no writer makes.
  bool read(std::string_view payload) {
    ByteReader in(payload);
    for (std::uint64_t* const number : {&offset, &before, &after}) {
      const auto folded = in.varint();
      if (!folded) return false;
      *number = *folded >> 1 ^ (0 - (*folded & 1));
    }
    return in.left() == 0;
  }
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

// Runs: live dots of one actor with consecutive counters, which are stored, sent and merged together.
//
// A run of one dot has any payload. In a longer run there are no stamps, and each payload is a *unit*: its
// first byte says how long it is. So the payloads stand one after the other, without lengths. Every UTF-8
// character is a unit. How dots are cut into runs never changes what a state means.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>
#include <string_view>

#include "bytes.h"
#include "dot.h"

namespace syncline {

// Returns the size of the unit that begins with this byte. UTF-8 begins no character with 10xxxxxx. The low
// five bits of such a byte count the bytes that follow.
constexpr std::size_t unit_size(char first) {
  const auto byte = static_cast<std::uint8_t>(first);
  return byte < 0x80 ? 1 : byte < 0xc0 ? 1 + (byte & 0x1fU) : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
}

// Returns whether the byte is 10xxxxxx.
constexpr bool continues_character(char byte) { return (static_cast<std::uint8_t>(byte) & 0xc0) == 0x80; }

// Returns how many bytes at the front are below 0x80.
inline std::size_t ascii_prefix(std::string_view bytes) {
  constexpr std::uint64_t high_bits = 0x8080'8080'8080'8080;
  constexpr std::size_t step = sizeof high_bits;
  const auto place_in = [](std::uint64_t found) {
    return static_cast<std::size_t>(std::countr_zero(found)) / 8;
  };
  const char* const from = bytes.data();
  const std::size_t size = bytes.size();
  if (size < step) return std::min(place_in(first_word(bytes) & high_bits), size);
  for (std::size_t at = 0; at + step < size; at += step)
    if (const std::uint64_t found = first_word({from + at, step}) & high_bits) return at + place_in(found);
  return size - step + place_in(first_word({from + size - step, step}) & high_bits);
}

// Returns the size of the first `count` units. The result exceeds bytes.size() if there are fewer.
inline std::size_t units_size(std::string_view bytes, std::uint64_t count) {
  std::size_t at = 0;
  while (count > 0 && at < bytes.size()) {
    if (static_cast<std::uint8_t>(bytes[at]) >= 0x80) {
      at += unit_size(bytes[at]);
      --count;
    } else {
      const std::size_t ascii = ascii_prefix(bytes.substr(at, clamped_size(count)));
      at += ascii;
      count -= ascii;
    }
  }
  return count > 0 ? bytes.size() + 1 : at;
}

struct PayloadView {
  std::uint64_t stamp = 0;
  std::string_view bytes;

  friend auto operator<=>(const PayloadView&, const PayloadView&) = default;
};

// Returns whether a run of `count` dots can have these payloads.
inline bool is_run(const PayloadView& payloads, std::uint64_t count) {
  return count == 1 ||
         (count > 1 && payloads.stamp == 0 && units_size(payloads.bytes, count) == payloads.bytes.size());
}

// Returns whether the payloads of a run of `count` dots can be part of a longer run.
inline bool are_units(const PayloadView& payloads, std::uint64_t count) {
  return count > 1 || (payloads.stamp == 0 && !payloads.bytes.empty() &&
                       unit_size(payloads.bytes.front()) == payloads.bytes.size());
}

// A run that borrows its payloads. `D` has an `actor` and a `counter`.
template <class D>
struct BasicRun {
  D dot;                // The first one.
  PayloadView payload;  // Of all dots.
  std::uint64_t count = 1;

  // Returns the counter after the last dot.
  std::uint64_t end() const { return dot.counter + count; }
  // Returns whether these dots can be part of a longer run.
  bool has_units() const { return are_units(payload, count); }
  // Cuts off at most `dots` dots at the front, and returns them.
  BasicRun take(std::uint64_t dots) {
    BasicRun front = *this;
    if (dots < count) {
      front.count = dots;
      const bool is_ascii = payload.bytes.size() == count;
      front.payload.bytes =
          payload.bytes.substr(0, is_ascii ? clamped_size(dots) : units_size(payload.bytes, dots));
    }
    dot.counter += front.count;
    count -= front.count;
    payload.bytes.remove_prefix(front.payload.bytes.size());
    return front;
  }
};

using DotRun = BasicRun<Dot>;

// Cuts the runs of two states of a leaf into pieces that match, and calls fn(const R* a, const R* b) for each
// piece in dot order. A side that lacks the piece is null. If both sides have it, then their payloads are
// equal or the piece is a single dot. Both states must be sorted by dot.
template <class R, class Fn>
void align_runs(std::span<const R> left, std::span<const R> right, Fn&& fn) {
  const auto has_more = [](R& run, std::span<const R>& rest) {
    if (run.count == 0 && !rest.empty()) run = rest.front(), rest = rest.subspan(1);
    return run.count > 0;
  };
  const auto take_before = [](R& run, const R& other) {
    const bool meets = other.count > 0 && other.dot.actor == run.dot.actor;
    return run.take(meets ? other.dot.counter - run.dot.counter : run.count);
  };
  const R* const none = nullptr;
  for (R a{{}, {}, 0}, b = a;;) {
    const bool has_a = has_more(a, left);
    const bool has_b = has_more(b, right);
    if (!has_a && !has_b) return;
    if (!has_b || (has_a && a.dot < b.dot)) {
      const R piece = take_before(a, b);
      fn(&piece, none);
    } else if (!has_a || b.dot < a.dot) {
      const R piece = take_before(b, a);
      fn(none, &piece);
    } else {
      R common_a = a.take(b.count);
      R common_b = b.take(common_a.count);
      const std::uint64_t step = common_a.payload == common_b.payload ? common_a.count : 1;
      while (common_a.count > 0) {
        const R piece_a = common_a.take(step);
        const R piece_b = common_b.take(step);
        fn(&piece_a, &piece_b);
      }
    }
  }
}

}  // namespace syncline

// The parts of the bytes of a type that is used alone, for LeafMap and for the compact forms.
//
// A state is its context, the number of leaves, and each leaf. causal_context.cc and leaf_map.cc describe
// them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "crdt/bytes.h"
#include "crdt/causal_context.h"
#include "crdt/run.h"

namespace syncline::detail {

using Interval = IntervalSet::Interval;

struct StoredDot {
  std::uint64_t place;  // The position of its actor in the context.
  std::uint64_t counter;
  PayloadView payload;
};

constexpr std::size_t actor_bytes_max(std::size_t intervals) {
  return ActorId::size_bytes + (1 + 2 * intervals) * varint_bytes_max;
}
constexpr std::size_t leaf_bytes_max(std::size_t key_bytes) { return key_bytes + 2 * varint_bytes_max; }
constexpr std::size_t dot_bytes_max(std::size_t payload_bytes) {
  return payload_bytes + 4 * varint_bytes_max;
}

inline void write_actor(ByteWriter& out, const ActorId& actor, std::span<const Interval> intervals) {
  out.raw(actor.view());
  out.varint(intervals.size());
  std::uint64_t least = 1;
  for (const Interval& interval : intervals) {
    out.varint(interval.first - least);
    out.varint(interval.last - interval.first);
    least = interval.last + 2;
  }
}

inline void write_leaf_start(ByteWriter& out, std::string_view key, std::size_t dots) {
  out.varint(key.size());
  out.raw(key);
  out.varint(dots);
}

inline void write_dot(ByteWriter& out, const StoredDot& dot) {
  out.varint(dot.place);
  out.varint(dot.counter);
  out.varint(dot.payload.stamp);
  out.varint(dot.payload.bytes.size());
  out.raw(dot.payload.bytes);
}

// Reads bytes of unknown origin. After a failure, all reads return 0 or no bytes.
class StateReader {
 public:
  explicit StateReader(std::string_view bytes) : in_(bytes) {}

  bool has_failed() const { return has_failed_; }
  // Returns whether all reads have succeeded, and no bytes are left.
  bool is_done() const { return !has_failed_ && in_.left() == 0; }
  std::size_t left() const { return in_.left(); }

  std::uint64_t number() { return checked(in_.varint()); }
  std::string_view sized() { return checked(in_.take(number())); }
  StoredDot dot() { return {number(), number(), {number(), sized()}}; }

  // Calls take(actor, interval) for each interval of the context. Returns false if `take` does, or if the
  // context is malformed. It also refuses counters from 2^62 on, so that no writes can lead a compact form
  // to counters that a LeafMap doesn't decode.
  template <class Take>
  bool context(const Take& take) {
    constexpr std::uint64_t limit = std::uint64_t{1} << 62;
    ActorId before;
    for (std::uint64_t place = 0, actors = number(); place < actors; ++place) {
      const std::optional<ActorId> actor = ActorId::from(checked(in_.take(ActorId::size_bytes)));
      std::uint64_t intervals = number();
      if (!actor || intervals == 0 || (place > 0 && *actor <= before)) return false;
      for (std::uint64_t least = 1; intervals > 0; --intervals) {
        const std::uint64_t gap = number();
        const std::uint64_t length = number();
        const Interval interval{least + gap, least + gap + length};
        if (has_failed_ || (gap | length | interval.last) >= limit || !take(*actor, interval)) return false;
        least = interval.last + 2;
      }
      before = *actor;
    }
    return !has_failed_;
  }

 private:
  template <class T>
  T checked(const std::optional<T>& read) {
    if (read) return *read;
    has_failed_ = true;
    in_ = ByteReader({});
    return T();
  }

  ByteReader in_;
  bool has_failed_ = false;
};

}  // namespace syncline::detail

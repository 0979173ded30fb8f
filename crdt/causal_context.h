// A causal context: the dots that a type used alone has seen.
//
// Its deltas may be merged in any order, so an actor's counters can have gaps. They are kept as intervals. A
// keyspace has no gaps and uses a Version instead.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dot.h"
#include "error.h"
#include "export.h"

namespace syncline {

// A set of counters. Its closed intervals are sorted, and there is a gap between any two.
class SYNCLINE_EXPORT IntervalSet {
 public:
  struct Interval {
    std::uint64_t first, last;
    friend bool operator==(const Interval&, const Interval&) = default;
  };

  // O(log intervals).
  bool contains(std::uint64_t counter) const;
  // Returns whether the set has every counter of [first, last]. True if first > last.
  bool contains(std::uint64_t first, std::uint64_t last) const;
  // Adds [first, last], or nothing if first > last. O(log intervals) at the end of the set, else
  // O(intervals).
  void insert(std::uint64_t first, std::uint64_t last);
  // Like insert(), if `first` is above all counters in the set and not above `last`. O(1).
  void append(std::uint64_t first, std::uint64_t last) {
    if (intervals_.empty() || intervals_.back().last + 1 != first) return insert(first, last);
    intervals_.back().last = last;
  }
  // Removes [first, last].
  void erase(std::uint64_t first, std::uint64_t last);
  void merge(const IntervalSet& other);

  const std::vector<Interval>& intervals() const& { return intervals_; }
  std::vector<Interval> intervals() && { return std::move(intervals_); }
  bool empty() const { return intervals_.empty(); }
  std::uint64_t last() const { return intervals_.empty() ? 0 : intervals_.back().last; }

  friend bool operator==(const IntervalSet&, const IntervalSet&) = default;

 private:
  std::vector<Interval> intervals_;
};

class SYNCLINE_EXPORT CausalContext {
 public:
  bool contains(const Dot& dot) const;
  void insert(const Dot& dot);
  // Inserts the dots of one actor, from `first` up to the counter `last`.
  void insert(const Dot& first, std::uint64_t last);
  // Inserts the actor's next dot, and returns its counter.
  std::uint64_t insert_next(const ActorId& actor);
  void erase(const Dot& dot);
  void merge(const CausalContext& other);
  // Returns the counter of the actor's next dot: one more than the greatest seen.
  std::uint64_t next_counter(const ActorId& actor) const;

  const std::map<ActorId, IntervalSet>& actors() const& { return actors_; }
  std::map<ActorId, IntervalSet> actors() && { return std::move(actors_); }

  void append_bytes(std::string& out) const;
  // Reads a context from the front of `bytes` and removes it there. Fails with `malformed` unless it is
  // canonical.
  [[nodiscard]] static Result<CausalContext> take(std::string_view& bytes);

  friend bool operator==(const CausalContext&, const CausalContext&) = default;

 private:
  std::map<ActorId, IntervalSet> actors_;  // Without empty sets.
};

}  // namespace syncline

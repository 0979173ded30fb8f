// A causal context: the dots that a type used alone has seen.
//
// Its deltas may be merged in any order, so an actor's counters can have gaps. They are kept as intervals. A
// keyspace has no gaps and uses a Version instead.
#pragma once

#include <cstddef>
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
  // Adds [first, last], or nothing if first > last. O(log intervals), amortized.
  void insert(std::uint64_t first, std::uint64_t last);
  // Like insert(), if `first` is above all counters in the set and not above `last`. O(1).
  void append(std::uint64_t first, std::uint64_t last) {
    if (tail_.empty() || tail_.back().last + 1 != first) return insert(first, last);
    tail_.back().last = last;
  }
  // Removes [first, last].
  void erase(std::uint64_t first, std::uint64_t last);
  // Inserts each interval of `other`.
  void merge(const IntervalSet& other);

  // Calls visit(const Interval&) for each interval, in order. `visit` must not change the set.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Block& block : blocks_)
      for (const Interval& interval : block) visit(interval);
    for (const Interval& interval : tail_) visit(interval);
  }
  // Returns a copy of the intervals.
  std::vector<Interval> intervals() const;
  std::size_t interval_count() const;
  // Returns for how many intervals the set has memory.
  std::size_t capacity() const;
  bool empty() const { return tail_.empty(); }
  // Return the least and the greatest counter, or 0 if the set is empty.
  std::uint64_t first() const { return empty() ? 0 : block(0).front().first; }
  std::uint64_t last() const { return empty() ? 0 : tail_.back().last; }

  friend bool operator==(const IntervalSet& a, const IntervalSet& b) {
    return a.blocks_.empty() && b.blocks_.empty() ? a.tail_ == b.tail_ : a.intervals() == b.intervals();
  }

 private:
  using Block = std::vector<Interval>;

  // The tail counts as the last block.
  const Block& block(std::size_t at) const { return at < blocks_.size() ? blocks_[at] : tail_; }
  Block& block(std::size_t at) { return at < blocks_.size() ? blocks_[at] : tail_; }
  // Returns the first block that ends at `counter` or later, or else the tail.
  std::size_t block_reaching(std::uint64_t counter) const;
  void drop_if_empty(std::size_t at);
  void split_if_long(std::size_t at);

  // The intervals lie in blocks, so that a change in the middle moves only a few. Most sets have only a tail.
  std::vector<Block> blocks_;  // None is empty.
  Block tail_;                 // Empty only if the set is.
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

// Remembers the deadlines of one rule's keys in brief, so that a sweep reads only the keys that may matter.
//
// The keys are cut into stretches of neighbours. The index keeps the first key of each, and a summary. A
// sweep reads a stretch again if one of its keys has changed, is over, or may be erased.
//
// Internal to store/. It reads nothing itself.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/export.h"
#include "sync/rules/rules_file.h"

namespace syncline::expiring {

// A time for each kind of key.
struct Times {
  std::chrono::seconds renewable;
  std::chrono::seconds timed;  // The key has its time in its name.

  std::chrono::seconds of(const ExpiryRule& rule) const { return rule.at.empty() ? timed : renewable; }
};

// The deadlines of some keys that a sweep has left in place.
struct SYNCLINE_EXPORT Remains {
  using Seconds = std::chrono::seconds;

  std::uint64_t expired = 0;
  Times oldest{Seconds::max(), Seconds::max()};  // Of the deadlines that have come.
  Seconds newest = Seconds::min();
  Seconds next = Seconds::max();  // No other key is over before this time.

  // Returns the summary of one key.
  static Remains of(const ExpiryRule& rule, std::optional<Seconds> deadline, Seconds now);
  void add(const Remains& other);
  // Returns whether a key has ended since, is no longer over, or may be erased at these horizons.
  bool is_due(Seconds now, const Times& horizons) const;
};

class SYNCLINE_EXPORT DeadlineIndex {
 public:
  static constexpr std::size_t stretch_keys_max = 32;

  struct Range {
    std::string from;
    std::optional<std::string> end;  // The first key after the range.
  };

  // Begins like after note_all().
  DeadlineIndex() { note_all(); }

  // Note that this key may have changed, or any.
  void note_change(std::string_view key);
  void note_all();

  // Forgets the stretches that must be read again, and returns them in order. Then add() all their keys in
  // order, and call finish(), or else note_all(). Takes no time for the other stretches, unless a key is due.
  std::vector<Range> take_ranges(std::chrono::seconds now, const Times& horizons);
  void add(std::string_view key, const Remains& its);
  void finish(const std::vector<Range>& ranges);

  // Returns the summary of all keys. Its `next` may be too early.
  const Remains& total() const { return total_; }
  std::size_t stretch_count() const { return stretches_.size(); }

 private:
  struct Stretch {
    std::size_t keys = 0;
    Remains remains;
  };
  using Stretches = std::map<std::string, Stretch, std::less<>>;

  Stretches::iterator stretch_of(std::string_view key) { return std::prev(stretches_.upper_bound(key)); }

  Stretches stretches_;            // By their first keys. One begins at the empty key.
  std::set<std::string> changed_;  // A key of each stretch that has changed.
  Remains total_;
  bool is_total_outdated_ = false;  // Until finish().
};

}  // namespace syncline::expiring

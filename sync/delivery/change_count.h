// Counts the changes that have some dots. Each count builds on the one before, so a growing or shrinking
// backlog isn't read again for each change.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "sync/state/recent_log.h"

namespace syncline {

class ChangeCount {
 public:
  // A range whose beginning the log lacks counts as one change.
  std::uint64_t of(const std::vector<IndexedRange>& dots, const RecentLog& log) {
    std::vector<Known> counted;
    std::uint64_t sum = 0;
    for (const IndexedRange& range : dots) {
      if (!log.covers(range.actor, range.counter, range.last().counter)) {
        ++sum;
        continue;
      }
      counted.push_back({range, count(range, log)});
      sum += counted.back().changes;
    }
    known_ = std::move(counted);
    return sum;
  }

 private:
  struct Known {
    IndexedRange dots;
    std::uint64_t changes = 0;
  };

  // Returns how many entries end from `first` on and before `end`. The log must have these dots.
  static std::uint64_t read(const RecentLog& log, std::uint32_t actor, std::uint64_t first,
                            std::uint64_t end) {
    std::uint64_t changes = 0;
    while (first < end) {
      first = log.find(actor, first)->last() + 1;
      if (first <= end) ++changes;
    }
    return changes;
  }

  std::uint64_t count(const IndexedRange& range, const RecentLog& log) const {
    const auto known = std::find_if(known_.begin(), known_.end(), [&](const Known& each) {
      return each.dots.actor == range.actor && each.dots.counter <= range.counter &&
             range.counter < each.dots.end() && each.dots.end() <= range.end() &&
             log.covers(range.actor, each.dots.counter, range.counter);
    });
    if (known == known_.end()) return read(log, range.actor, range.counter, range.end());
    return known->changes - read(log, range.actor, known->dots.counter, range.counter) +
           read(log, range.actor, known->dots.end(), range.end());
  }

  std::vector<Known> known_;
};

}  // namespace syncline

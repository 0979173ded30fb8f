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
  // Changes that the log dropped before they were counted are estimated by the size of the later ones.
  std::uint64_t of(const std::vector<IndexedRange>& dots, const RecentLog& log) {
    std::vector<Known> counted;
    std::uint64_t sum = 0;
    for (const IndexedRange& range : dots) {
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

  static std::uint64_t count_anew(const IndexedRange& range, const RecentLog& log) {
    std::uint64_t logged = range.counter;  // The first dot from which the log has all.
    for (std::uint64_t end = range.end(); logged < end;) {
      const std::uint64_t middle = logged + (end - logged) / 2;
      if (log.covers(range.actor, middle, range.end() - 1)) {
        end = middle;
      } else {
        logged = middle + 1;
      }
    }
    const std::uint64_t changes = read(log, range.actor, logged, range.end());
    if (logged == range.counter) return changes;
    if (changes == 0) return 1;
    return changes + std::max<std::uint64_t>(1, (logged - range.counter) * changes / (range.end() - logged));
  }

  std::uint64_t count(const IndexedRange& range, const RecentLog& log) const {
    const auto known = std::find_if(known_.begin(), known_.end(), [&](const Known& each) {
      return each.dots.actor == range.actor && each.dots.counter <= range.counter &&
             range.counter < each.dots.end() && each.dots.end() <= range.end() &&
             log.covers(range.actor, each.dots.counter, range.counter - 1) &&
             (each.dots.counter == range.counter || log.covers(range.actor, range.counter, range.counter)) &&
             log.covers(range.actor, each.dots.end(), range.end() - 1);
    });
    if (known == known_.end()) return count_anew(range, log);
    return known->changes - read(log, range.actor, known->dots.counter, range.counter) +
           read(log, range.actor, known->dots.end(), range.end());
  }

  std::vector<Known> known_;
};

}  // namespace syncline

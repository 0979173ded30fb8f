// Ranges of leaf keys in which an open transaction has no live dot.
//
// A scan notes where it passed many leaves that the transaction had emptied, and later scans jump over them.
// Otherwise, n removals with a scan after each would take O(n²). Internal to sync/.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace syncline {

class EmptyRanges {
 public:
  bool empty() const { return begins_.empty(); }
  void clear() { begins_.clear(); }

  // Returns the first key behind the range that has this leaf, or nothing if no range has it.
  std::optional<std::string> end_of(std::string_view leaf) const {
    const auto range = begins_.upper_bound(leaf);
    return range != begins_.end() && range->second <= leaf ? std::optional(range->first) : std::nullopt;
  }
  // Like end_of(), but returns the first key of the range.
  std::optional<std::string_view> begin_of(std::string_view leaf) const {
    const auto range = begins_.upper_bound(leaf);
    if (range == begins_.end() || range->second > leaf) return std::nullopt;
    return range->second;
  }
  // Notes that the leaves from `first` to `last` are empty. Joins the ranges that this one meets.
  void add(std::string_view first, std::string_view last) {
    std::string begin(first);
    std::string end = behind(last);
    for (auto met = begins_.lower_bound(begin); met != begins_.end() && met->second <= end;) {
      if (met->second < begin) begin = met->second;
      if (met->first > end) end = met->first;
      met = begins_.erase(met);
    }
    begins_.emplace(std::move(end), std::move(begin));
  }
  // Takes a leaf out of its range, because it gets a dot.
  [[gnu::noinline]] void remove(std::string_view leaf) {
    const auto range = begins_.upper_bound(leaf);
    if (range == begins_.end() || range->second > leaf) return;
    if (range->second < leaf) begins_.emplace(leaf, range->second);
    range->second = behind(leaf);
    if (range->second == range->first) begins_.erase(range);
  }

 private:
  static std::string behind(std::string_view leaf) { return std::string(leaf) + '\0'; }

  std::map<std::string, std::string, std::less<>> begins_;  // Of each range [begin, end), by its end.
};

}  // namespace syncline

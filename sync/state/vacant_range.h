// A range of leaf keys in which nothing is stored, and in which the open transaction has opened nothing.
//
// A writer scans a new object's place, finds nothing, and then opens dozens of leaves there in ascending
// order. None of them needs a search. Internal to sync/.
#pragma once

#include <string>
#include <string_view>

namespace syncline {

class VacantRange {
 public:
  // Makes it the range of all keys that start with `prefix`.
  void assign(std::string_view prefix) {
    prefix_ = prefix;
    taken_ = {};
  }
  void clear() { prefix_.clear(); }

  // Returns whether the range has this key. It then also has all keys that start with it.
  bool contains(std::string_view key) const {
    return !prefix_.empty() && key.starts_with(prefix_) && key > taken_;
  }
  // Cuts off a leaf of the range, and all keys before it. Borrows the bytes of `leaf`.
  void take(std::string_view leaf) { taken_ = leaf; }

 private:
  std::string prefix_;  // Empty if there is no range.
  std::string_view taken_;
};

}  // namespace syncline

// Ranges of leaf keys in which a store has lost all leaves. Internal to sync/ and store/.
#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace syncline {

// The keys from `from` on that are below `end`. An empty `end` is above all keys.
struct LeafRange {
  std::string from, end;

  bool ends_after(std::string_view key) const { return end.empty() || key < end; }
  bool contains(std::string_view key) const { return from <= key && ends_after(key); }
};

// Ranges that don't overlap. Each has one of its keys as its name.
class LeafRanges {
 public:
  using Map = std::map<std::string, LeafRange, std::less<>>;
  using Named = Map::value_type;

  const Map& all() const { return ranges_; }
  // Returns the first range that ends after this key, or null.
  const Named* first_from(std::string_view key) const {
    auto next = ranges_.lower_bound(key);
    if (next != ranges_.begin() && std::prev(next)->second.ends_after(key)) --next;
    return next == ranges_.end() ? nullptr : &*next;
  }
  // Returns the range that contains this key, or null.
  const Named* at(std::string_view key) const {
    const Named* const first = first_from(key);
    return first != nullptr && first->second.from <= key ? first : nullptr;
  }

  // Adds the part of `range` around `name` that no other range has. Returns false if another one has `name`.
  bool add(std::string_view name, LeafRange range) {
    if (at(name) != nullptr) return false;
    const auto next = ranges_.lower_bound(name);
    if (next != ranges_.begin()) range.from = std::max(range.from, std::prev(next)->second.end);
    if (next != ranges_.end() && range.ends_after(next->second.from)) range.end = next->second.from;
    ranges_.emplace_hint(next, name, std::move(range));
    return true;
  }
  void erase(const std::string& name) { ranges_.erase(name); }

 private:
  Map ranges_;
};

}  // namespace syncline

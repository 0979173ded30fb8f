// Remembers a few ranges of keys in which the store has no leaf.
//
// An update that creates an object looks for dozens of leaves beside each other, and finds none. After the
// first search, these need no statement.
//
// Internal to store/. Use it under the replica's lock, and clear it when the store's leaves change.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace syncline {

class KnownGaps {
 public:
  static constexpr std::size_t gaps_max = 4;
  static constexpr std::size_t value_bytes_max = 4'096;

  // The keyspace has no leaf from `from` on that is below `next`.
  struct Gap {
    std::int64_t keyspace = 0;
    std::string from;
    std::string next;   // The leaf after the gap. Empty if the keyspace ends.
    std::string value;  // Of that leaf.
  };

  // Remembers that `next` is the first leaf from `from` on, unless its value is large. May forget another
  // gap.
  void add(std::int64_t keyspace, std::string_view from, std::string_view next, std::string_view value) {
    if (from == next || value.size() > value_bytes_max) return;
    auto gap =
        std::make_shared<const Gap>(Gap{keyspace, std::string(from), std::string(next), std::string(value)});
    for (std::shared_ptr<const Gap>& known : gaps_) {
      if (!known || known->keyspace != keyspace || known->next != next) continue;
      known = std::move(gap);
      return;
    }
    gaps_[added_++ % gaps_max] = std::move(gap);
  }
  // Returns the gap that has this key, or null.
  std::shared_ptr<const Gap> find(std::int64_t keyspace, std::string_view key) const {
    for (const std::shared_ptr<const Gap>& gap : gaps_)
      if (gap && gap->keyspace == keyspace && gap->from <= key && (gap->next.empty() || key < gap->next))
        return gap;
    return nullptr;
  }
  void clear() { gaps_ = {}; }

 private:
  std::array<std::shared_ptr<const Gap>, gaps_max> gaps_;
  std::size_t added_ = 0;
};

}  // namespace syncline

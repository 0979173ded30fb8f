// The leaves that one round of a pass sends, with the dots that touched them. Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/message.h"

namespace syncline {

class NamedLeaves {
 public:
  // A leaf, and dots that touched it. The counter is 0 if no dot is known.
  using Name = std::pair<std::string_view, IndexedRange>;
  using Names = std::vector<Name>;  // Sorted.

  NamedLeaves() = default;
  // Copies the bytes of each leaf once.
  explicit NamedLeaves(Names names) : names_(std::move(names)) {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < names_.size(); ++i)
      if (i == 0 || names_[i].first != names_[i - 1].first) bytes += names_[i].first.size();
    keys_.reserve(bytes);  // Reserved, so that views into it stay valid.
    std::string_view kept;
    for (auto& [leaf, dots] : names_) {
      if (leaves_ == 0 || leaf != kept) {
        ++leaves_;
        keys_.insert(keys_.end(), leaf.begin(), leaf.end());
        kept = {keys_.data() + keys_.size() - leaf.size(), leaf.size()};
      }
      leaf = kept;
    }
  }
  NamedLeaves(NamedLeaves&&) = default;  // A copy would point into the original.
  NamedLeaves& operator=(NamedLeaves&&) = default;

  const Names& names() const { return names_; }
  // Returns how many different leaves there are.
  std::size_t leaves() const { return leaves_; }
  // Returns the place of the first name whose leaf is above this one.
  std::size_t place_after(std::string_view leaf) const {
    const auto is_up_to = [leaf](const Name& name) { return name.first <= leaf; };
    return static_cast<std::size_t>(std::ranges::partition_point(names_, is_up_to) - names_.begin());
  }
  // Returns whether a name from this place on has the leaf.
  bool has(std::string_view leaf, std::size_t from = 0) const {
    const std::size_t after = place_after(leaf);
    return after > from && names_[after - 1].first == leaf;
  }

 private:
  std::vector<char> keys_;
  Names names_;  // Views into `keys_`.
  std::size_t leaves_ = 0;
};

}  // namespace syncline

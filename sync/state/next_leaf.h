// Steps from one possible leaf key to the next. Internal to sync/ and store/.
#pragma once

#include <string>
#include <string_view>

#include "crdt/leaf_key.h"

namespace syncline {

// No leaf key is smaller.
inline constexpr std::string_view least_leaf{"\0\1\1\0\1", 5};

// Returns the smallest leaf key above this one: its first possible child, or else its next sibling.
inline std::string next_leaf(std::string_view leaf) {
  std::string child = std::string(leaf).append(least_leaf.substr(2));
  if (is_leaf_key(child)) return child;
  return std::string(leaf.substr(0, leaf.size() - 1)).append("\xff\0\1", 3);
}

}  // namespace syncline

// Values under prefixes, found by a key that starts with them.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

namespace syncline {

template <class T>
using PrefixMap = std::map<std::string, T, std::less<>>;

// Returns whether matches(const T&) is true for some prefix of `key`. Takes one search for each prefix of
// `key` at which the map branches.
template <class T, class Matches>
bool any_prefix_of(const PrefixMap<T>& map, std::string_view key, const Matches& matches) {
  for (auto above = map.upper_bound(key); above != map.begin(); above = map.upper_bound(key)) {
    const auto& [prefix, value] = *std::prev(above);
    if (key.starts_with(prefix)) {
      if (matches(value)) return true;
      if (prefix.empty()) return false;
      key = key.substr(0, prefix.size() - 1);
    } else {
      const auto differs = std::mismatch(key.begin(), key.end(), prefix.begin(), prefix.end()).first;
      key = key.substr(0, static_cast<std::size_t>(differs - key.begin()));
    }
  }
  return false;
}

}  // namespace syncline

// Sorts by a number of 64 bits, in linear time.
#pragma once

#include <array>
#include <cstdint>
#include <numeric>
#include <utility>
#include <vector>

namespace syncline::sequence {

// Sorts by one byte after the other, and skips the bytes in which all keys are equal. If keys come in no
// order, comparing them takes several times as long.
template <class T>
void radix_sort(std::vector<T>& all, std::uint64_t T::*key) {
  constexpr std::size_t few = 32;
  if (all.size() <= few) {  // Sorts by insertion, because each pass below has 256 counters.
    for (std::size_t end = 1; end < all.size(); ++end)
      for (std::size_t at = end; at > 0 && all[at].*key < all[at - 1].*key; --at)
        std::swap(all[at], all[at - 1]);
    return;
  }
  std::uint64_t differing = 0;
  for (const T& each : all) differing |= each.*key ^ all.front().*key;
  std::vector<T> sorted;
  sorted.reserve(all.capacity());
  sorted.resize(all.size());
  for (unsigned shift = 0; shift < 64; shift += 8) {
    if ((differing >> shift & 0xff) == 0) continue;
    std::array<std::size_t, 256> places{};
    for (const T& each : all) ++places[each.*key >> shift & 0xff];
    std::exclusive_scan(places.begin(), places.end(), places.begin(), std::size_t{0});
    for (const T& each : all) sorted[places[each.*key >> shift & 0xff]++] = each;
    all.swap(sorted);
  }
}

// A key to sort by, and the place of what it belongs to.
struct KeyedPlace {
  std::uint64_t key;
  std::size_t place;
};

}  // namespace syncline::sequence

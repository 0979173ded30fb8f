#include "bindings/js/module/compact/sort.h"

#include <numeric>
#include <utility>
#include <vector>

namespace syncline::web {

void sort_positions(std::size_t count, absl::FunctionRef<bool(std::size_t, std::size_t)> is_less,
                    absl::FunctionRef<void(std::size_t, std::size_t)> exchange) {
  constexpr std::size_t few = 8;  // So many are sorted faster without allocating.
  std::size_t sorted = 1;
  while (sorted < count && !is_less(sorted, sorted - 1)) ++sorted;
  if (sorted >= count) return;
  if (count <= few) {
    for (; sorted < count; ++sorted)
      for (std::size_t at = sorted; at > 0 && is_less(at, at - 1); --at) exchange(at, at - 1);
    return;
  }
  std::vector<std::size_t> sources(count);  // For each position, where its element is now.
  std::iota(sources.begin(), sources.end(), std::size_t{0});
  std::ranges::stable_sort(sources, is_less);
  for (std::size_t start = 0; start < count; ++start) {
    std::size_t at = start;
    for (; sources[at] != start; at = std::exchange(sources[at], at)) exchange(at, sources[at]);
    sources[at] = at;
  }
}

}  // namespace syncline::web

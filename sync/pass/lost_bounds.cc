#include "sync/pass/lost_bounds.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "sync/state/next_leaf.h"

namespace syncline {
namespace {

// Returns the smallest leaf key that isn't below the edge of a range, for the edges that stores choose.
std::optional<std::string> leaf_at_edge(std::string_view edge) {
  if (edge.empty()) return std::string(least_leaf);
  if (is_leaf_key(edge)) return std::string(edge);
  const std::string_view before = edge.substr(0, edge.size() - 1);
  if (edge.back() == '\0') return is_leaf_key(before) ? std::optional(next_leaf(before)) : std::nullopt;
  std::string first_of_object = std::string(edge).append("\0\1", 2);
  return is_leaf_key(first_of_object) ? std::optional(std::move(first_of_object)) : std::nullopt;
}

bool is_within_bounds(const std::vector<std::string>& bounds, std::string_view leaf) {
  return (std::upper_bound(bounds.begin(), bounds.end(), leaf) - bounds.begin()) % 2 == 1;
}

bool begins_range_within(const std::vector<std::string>& bounds, const std::vector<std::string>& others) {
  for (std::size_t i = 0; i < bounds.size(); i += 2)
    if (is_within_bounds(others, bounds[i])) return true;
  return false;
}

}  // namespace

std::vector<std::string> lost_bounds(const LostLeaves& lost) {
  std::vector<std::string> bounds;
  for (const std::string& leaf : lost.list()) {
    const LeafRange range = lost.range_around(leaf);
    auto from = leaf_at_edge(range.from);
    auto end = leaf_at_edge(range.end);
    if (!from || !end) return {};
    if (!bounds.empty() && *from <= bounds.back()) {
      bounds.pop_back();
    } else {
      bounds.push_back(std::move(*from));
    }
    if (range.end.empty()) break;
    bounds.push_back(std::move(*end));
  }
  return bounds;
}

Result<std::vector<std::string>> leaves_within(const KeyspaceState& keyspace,
                                               const std::vector<std::string>& bounds) {
  const LeafStore& store = keyspace.leaves();
  if (keyspace.is_showing_pass()) return failure(Errc::aborted, "a large pass isn't on disk yet");
  if (std::adjacent_find(bounds.begin(), bounds.end(), std::greater_equal()) != bounds.end())
    return failure(Errc::malformed, "the bounds of the lost leaves don't ascend");
  std::vector<std::string> leaves;
  for (std::size_t i = 0; i < bounds.size(); i += 2) {
    const auto scanned = store.scan_sound(bounds[i], [&](std::string_view leaf, std::string_view) {
      if (i + 1 < bounds.size() && leaf >= bounds[i + 1]) return false;
      leaves.emplace_back(leaf);
      return true;
    });
    if (!scanned) return tl::unexpected(scanned.error());
  }
  // The scan has left out what only a pending record erases.
  store.for_each_pending([&](std::string_view leaf, std::string_view) {
    if (is_within_bounds(bounds, leaf)) leaves.emplace_back(leaf);
  });
  const std::vector<std::string> own = lost_bounds(store.lost());  // The scan may have found more.
  if (own.empty() || begins_range_within(own, bounds) || begins_range_within(bounds, own))
    return failure(Errc::damaged, "this replica may have lost the same leaves");
  return leaves;
}

}  // namespace syncline

#include "sync/state/step_back.h"

#include <algorithm>
#include <utility>

#include "sync/leaf_source.h"

namespace syncline {
namespace {

// Returns the mean of two keys, whose bytes count as the digits of a fraction.
std::string key_between(std::string_view low, std::string_view high) {
  const auto digit = [](std::string_view key, std::size_t at) -> unsigned {
    return at < key.size() ? static_cast<unsigned char>(key[at]) : 0U;
  };
  std::string mean(std::max(low.size(), high.size()), '\0');
  unsigned carry = 0;
  for (std::size_t at = mean.size(); at-- > 0; carry >>= 8) {
    carry += digit(low, at) + digit(high, at);
    mean[at] = static_cast<char>(carry);
  }
  for (std::size_t at = 0; at < mean.size(); ++at, carry &= 1) {
    carry = carry << 8 | digit(mean, at);
    mean[at] = static_cast<char>(carry >> 1);
  }
  if (carry != 0) mean.push_back('\x80');
  return mean;
}

}  // namespace

// Too many leaves lie between `low` and `end`, and too few between `high` and `end`.
std::string step_back_by_bisection(ForwardScan scan, std::string_view end, std::size_t count) {
  std::string low;
  std::string high(end);
  std::string from;
  std::size_t longest = end.size();
  for (std::size_t bit = 0; bit <= 8 * (longest + 1); ++bit, from = key_between(low, high)) {
    std::size_t found = 0;
    std::string first;
    const Result<void> scanned = scan(from, [&](std::string_view leaf, std::string_view) {
      if (leaf >= end) return false;
      if (found == 0) first = leaf;
      longest = std::max(longest, leaf.size());
      return ++found <= 2 * count;
    });
    if (!scanned) break;
    if (found > 2 * count) {
      low = std::move(first);
    } else if (found >= count) {
      return first;
    } else if (from.empty()) {
      break;
    } else {
      high = from;
    }
  }
  return low;
}

std::string LeafSource::step_back(std::string_view keyspace, std::string_view end, std::size_t count) {
  return step_back_by_bisection(
      [&](std::string_view from, auto visit) { return scan(keyspace, from, visit); }, end, count);
}

}  // namespace syncline

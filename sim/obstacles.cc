#include "sim/obstacles.h"

#include <algorithm>

namespace syncline::sim {

void Obstacles::resize(std::uint32_t count) {
  if (count <= hosts()) return;
  held_until_.resize(count);
  blocked_until_.resize(count);
  for (auto& row : blocked_until_) row.resize(count);
}

void Obstacles::hold(std::uint32_t host, Micros until) {
  resize(host + 1);
  held_until_[host] = std::max(held_until_[host], until);
}

void Obstacles::block(std::uint32_t from, std::uint32_t to, Micros until) {
  resize(std::max(from, to) + 1);
  blocked_until_[from][to] = std::max(blocked_until_[from][to], until);
}

void Obstacles::clear() {
  std::fill(held_until_.begin(), held_until_.end(), 0);
  for (auto& row : blocked_until_) std::fill(row.begin(), row.end(), 0);
}

Micros Obstacles::blocked_until(std::uint32_t from, std::uint32_t to) const {
  if (std::max(from, to) >= hosts()) return held_until(to);
  return std::max(held_until_[to], blocked_until_[from][to]);
}

}  // namespace syncline::sim

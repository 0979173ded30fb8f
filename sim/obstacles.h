// Hosts of a simulated network that are stopped, and directions between hosts that are blocked. Each obstacle
// ends at some moment.
#pragma once

#include <cstdint>
#include <vector>

#include "schedule.h"

namespace syncline::sim {

class Obstacles {
 public:
  // Adds hosts until there are `count`. Nothing stops a new host.
  void resize(std::uint32_t count);
  std::uint32_t hosts() const { return static_cast<std::uint32_t>(held_until_.size()); }

  // Stops a host. Never shortens an earlier obstacle.
  void hold(std::uint32_t host, Micros until);
  // Lets nothing pass in one direction. Never shortens an earlier obstacle.
  void block(std::uint32_t from, std::uint32_t to, Micros until);
  // Ends all obstacles.
  void clear();

  // Returns until when the host is stopped, or 0.
  Micros held_until(std::uint32_t host) const { return host < hosts() ? held_until_[host] : 0; }
  // Returns until when `to` receives nothing from `from`, or 0. A stopped host receives nothing either.
  Micros blocked_until(std::uint32_t from, std::uint32_t to) const;

 private:
  std::vector<Micros> held_until_;
  std::vector<std::vector<Micros>> blocked_until_;  // [from][to].
};

}  // namespace syncline::sim

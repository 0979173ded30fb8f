// Searches all short sequences of steps, breadth first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_set>
#include <utility>
#include <vector>

#include "tests/support/scale.h"

namespace syncline {

// Takes each sequence of up to `depth` steps in a World of its own, and calls check(world, steps) if its
// state wasn't seen before. Goes on from there if that returns true. Returns the number of states.
//
// A World is made from `scope`. It has take(step), next_steps(), and a hash() of 128 bits. If it can tell
// that hash before a step, it has hash_after(step) instead. Then the search plays no path to a known state.
template <class World, class Step, class Scope, class Check>
std::size_t search_worlds(const Scope& scope, unsigned depth, Check&& check) {
  struct Hash {
    std::size_t operator()(const std::pair<std::uint64_t, std::uint64_t>& hash) const { return hash.first; }
  };
  using Path = std::vector<Step>;
  constexpr bool foresees = requires(const World& world, const Step& step) { world.hash_after(step); };
  std::unordered_set<std::pair<std::uint64_t, std::uint64_t>, Hash> seen;
  std::vector<Path> frontier{{}};
  for (unsigned at = 0; at < depth; ++at) {
    std::vector<Path> next;
    for (const Path& path : frontier) {
      std::vector<Step> steps;
      {
        World world(scope);
        for (const Step& step : path) world.take(step);
        for (const Step& step : world.next_steps()) {
          if constexpr (foresees)
            if (!seen.insert(world.hash_after(step)).second) continue;
          steps.push_back(step);
        }
      }
      for (const Step& step : steps) {
        World world(scope);
        for (const Step& before : path) world.take(before);
        world.take(step);
        if constexpr (!foresees)
          if (!seen.insert(world.hash()).second) continue;
        Path longer = path;
        longer.push_back(step);
        if (!check(world, longer)) return seen.size();
        next.push_back(std::move(longer));
      }
    }
    frontier.swap(next);
  }
  return seen.size();
}

}  // namespace syncline

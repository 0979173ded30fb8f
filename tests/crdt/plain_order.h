// The order of a text, in the plainest form: slow, but obviously what crdt/sequence/README.md says.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "crdt/sequence/pages.h"

namespace syncline {

struct PlainOrder {
  std::map<Dot, sequence::Header> headers;
  std::map<Dot, std::string> characters;

  // One step down from a bunch: a counter in it, left (0), at (1) or right (2) of it, and the child there.
  using Path = std::vector<std::tuple<std::uint64_t, int, Dot>>;

  Dot bunch_of(const Dot& dot) const {
    const auto above = headers.upper_bound(dot);
    const bool is_stored = above != headers.begin() && std::prev(above)->first.actor == dot.actor;
    return is_stored ? std::prev(above)->first : Dot{dot.actor, 0};
  }
  bool is_least_of_a_circle(const Dot& bunch) const {
    Dot at = bunch;
    for (std::size_t steps = 0; steps < headers.size() && headers.contains(at) && at >= bunch; ++steps)
      if ((at = bunch_of(headers.at(at).parent)) == bunch) return true;
    return false;
  }
  // Returns the way from the start to a live or deleted character. Characters stand in the order of their
  // ways.
  Path path_to(const Dot& dot) const {
    Path path{{dot.counter, 1, Dot()}};
    Dot bunch = bunch_of(dot);
    while (bunch.counter != 0 && headers.at(bunch).parent.counter != 0 && !is_least_of_a_circle(bunch)) {
      const sequence::Header& header = headers.at(bunch);
      path.emplace_back(header.parent.counter, header.side == Side::left ? 0 : 2, bunch);
      bunch = bunch_of(header.parent);
    }
    path.emplace_back(0, 2, bunch);
    return {path.rbegin(), path.rend()};
  }

  std::vector<Dot> dots() const {
    std::map<Path, Dot> sorted;
    for (const auto& [dot, character] : characters) sorted.emplace(path_to(dot), dot);
    std::vector<Dot> all;
    for (const auto& [path, dot] : sorted) all.push_back(dot);
    return all;
  }
  std::string text() const {
    std::string all;
    for (const Dot& dot : dots()) all += characters.at(dot);
    return all;
  }
  std::optional<std::size_t> find(const Anchor& anchor) const {
    if (anchor.character.counter == 0) return anchor.side == Side::left ? 0 : characters.size();
    if (!characters.contains(anchor.character) && bunch_of(anchor.character).counter != anchor.header)
      return std::nullopt;
    const Path path = path_to(anchor.character);
    return std::count_if(characters.begin(), characters.end(), [&](const auto& each) {
      return each.first == anchor.character ? anchor.side == Side::left : path_to(each.first) < path;
    });
  }
};

}  // namespace syncline

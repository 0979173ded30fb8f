// Finds the leaves of a LeafMap at which dots are live.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "crdt/leaf_map.h"

namespace syncline::detail {

// Dots whose counters differ only in the lowest byte share a page. So the tree is small, and few dots need
// new memory. A reused dot has several places. Calls take O(log dots), plus the time for the dots that they
// visit.
class DotPlaces {
 public:
  DotPlaces() = default;
  DotPlaces(const DotPlaces&) = delete;
  DotPlaces& operator=(const DotPlaces&) = delete;

  void add(const Dot& dot, ChainedLeaf& leaf) {
    if (const Dot name{dot.actor, dot.counter >> 8}; recent_ == nullptr || name != recent_name_) {
      recent_ = &actors_[name.actor][name.counter];
      recent_name_ = name;
    }
    Page& page = *recent_;
    page.low_bytes.push_back(static_cast<char>(dot.counter));
    page.leaves.push_back(&leaf);
  }

  // Removes the places of the dot for which `removes(leaf)` returns true.
  template <class Removes>
  void remove_if(const Dot& dot, const Removes& removes) {
    Pages& pages = actors_[dot.actor];
    const auto found = pages.find(dot.counter >> 8);
    if (found == pages.end()) return;
    Page& page = found->second;
    for (std::size_t at = 0; (at = page.find(dot.counter, at)) != std::string::npos;)
      removes(*page.leaves[at]) ? page.erase(at) : void(++at);
    if (!page.leaves.empty()) return;
    recent_ = nullptr;
    pages.erase(found);
  }

  // Calls visit(dot, leaf) for the dots of one actor, from `first` up to the counter `last`.
  template <class Visit>
  void for_each(const Dot& first, std::uint64_t last, const Visit& visit) const {
    const auto actor = actors_.find(first.actor);
    if (actor == actors_.end()) return;
    const Pages& pages = actor->second;
    for (auto it = pages.lower_bound(first.counter >> 8); it != pages.end() && it->first <= last >> 8; ++it) {
      const Page& page = it->second;
      const auto next_from = [&](std::size_t at) { return first.counter == last ? page.find(last, at) : at; };
      for (std::size_t at = next_from(0); at < page.leaves.size(); at = next_from(at + 1)) {
        const std::uint64_t counter = it->first << 8 | static_cast<std::uint8_t>(page.low_bytes[at]);
        if (first.counter <= counter && counter <= last) visit(Dot{first.actor, counter}, *page.leaves[at]);
      }
    }
  }

 private:
  // The lowest byte of the counter, and the leaf, for each place. They aren't sorted.
  struct Page {
    std::size_t find(std::uint64_t counter, std::size_t from) const {
      return low_bytes.find(static_cast<char>(counter), from);
    }
    // Fills the gap with the last place.
    void erase(std::size_t at) {
      low_bytes[at] = low_bytes.back();
      leaves[at] = leaves.back();
      low_bytes.pop_back();
      leaves.pop_back();
      if (leaves.size() >= leaves.capacity() / 4) return;
      low_bytes.shrink_to_fit();
      leaves = std::vector(leaves);  // Without exceptions, shrink_to_fit() of a vector may do nothing.
    }

    std::string low_bytes;
    std::vector<ChainedLeaf*> leaves;
  };
  using Pages = std::map<std::uint64_t, Page>;  // By the counter without its lowest byte. None is empty.

  std::map<ActorId, Pages> actors_;
  Page* recent_ = nullptr;  // The page of the last add(), which usually serves the next.
  Dot recent_name_;
};

}  // namespace syncline::detail

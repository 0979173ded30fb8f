// Counters under writers that hand their ids on: the steps, their checks, and their place in stories.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

// Each count also inserts its number into a set, and each erasure takes the counter and the set together. So
// the set shows which counts a replica must add up, whatever was lost. Only this class knows their amounts.
class Counting {
 public:
  Counting(const Story& story, Site& site, Oracle& oracle);

  void count(Host& host);
  void erase(Host& host);
  // Checks that the host knows so many writers at most.
  void check_ids(Host& host, std::size_t ids_max);
  // Checks the total on each host that runs, and that none has met two changes with one dot.
  void observe();

 private:
  void check(Host& host);

  Site& site_;
  Oracle& oracle_;
  const bool has_damage_;  // A damaged disk may lose a share, or the newest dots.
  std::vector<std::int64_t> amounts_;
  Version made_;  // All dots that some replica has had.
};

// Adds counts and further deployments to about half of the stories, which then mostly reuse ids.
void add_counting(Story& story, std::uint64_t seed);

}  // namespace syncline::lives

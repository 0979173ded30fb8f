// Counts instructions in a process that runs under Callgrind.
#pragma once

#include <valgrind/callgrind.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <string_view>

#include "bench/record.h"

namespace syncline::bench {

// Adds what this thread executes in `work` to the count.
inline void count(const std::function<void()>& work) {
  CALLGRIND_TOGGLE_COLLECT;
  work();
  CALLGRIND_TOGGLE_COLLECT;
}

// Returns the count, and begins a new one.
inline double take_count() {
  static int dumps = 0;
  CALLGRIND_DUMP_STATS;
  const std::string path = fmt::format("counts.{}", ++dumps);
  std::ifstream dump(path);
  std::string line;
  while (!line.starts_with("totals:"))
    require(!std::getline(dump, line).fail(), "Callgrind writes its totals");
  std::filesystem::remove(path);
  return std::stod(line.substr(line.find(' ')));
}

inline double instructions_of(const std::function<void()>& work) {
  count(work);
  return take_count();
}

// Prints a figure beside its limit.
inline bool keeps_limit(std::string_view what, double figure, double limit) {
  fmt::print("{:<57} {:>9.{}f}  at most {}{}\n", what, figure, figure < 1 ? 4 : 0, limit,
             figure > limit ? ": missed" : "");
  return figure <= limit;
}

}  // namespace syncline::bench

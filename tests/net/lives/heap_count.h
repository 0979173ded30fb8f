// Counts what each machine allocates with `new`. The counts are equal in all runs of one life, so they can
// stand for its work and its memory.
#pragma once

#include <cstdint>

#include "tests/net/virtual/machine.h"

namespace syncline::lives {

struct HeapCount {
  std::uint64_t allocations = 0;
  std::int64_t bytes = 0;  // In blocks of at least 256 bytes that aren't freed yet.
};

// Counting slows a life down, so it begins with the first call. It lasts until the life's process ends.
HeapCount heap_count_of(const virt::Machine& machine);

}  // namespace syncline::lives

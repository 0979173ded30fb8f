// How much memory the process has allocated.
#pragma once

#include <cstddef>
#include <fstream>

#include "tests/support/sanitizer.h"

#ifdef SYNCLINE_SANITIZED
extern "C" std::size_t __sanitizer_get_current_allocated_bytes();  // g++ has no header for it.
#elif defined(__APPLE__)
#include <malloc/malloc.h>
#else
#include <malloc.h>
#include <unistd.h>
#endif

namespace syncline {

inline std::size_t heap_bytes() {
#ifdef SYNCLINE_SANITIZED
  return __sanitizer_get_current_allocated_bytes();
#elif defined(__APPLE__)
  malloc_statistics_t heap{};
  ::malloc_zone_statistics(nullptr, &heap);  // Adds up all zones.
  return heap.size_in_use;
#elif defined(__GLIBC__)
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;  // Large blocks are mapped one by one.
#else
  // musl tells nothing about its heap. The sixth number counts all pages of data, also those not yet used.
  std::ifstream sizes("/proc/self/statm");
  std::size_t pages = 0;
  for (int i = 0; i < 6; ++i) sizes >> pages;
  return pages * static_cast<std::size_t>(::getpagesize());
#endif
}

}  // namespace syncline

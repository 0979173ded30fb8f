// Tells a forked child from the process that made an object. Internal to the library.
#pragma once

#include <atomic>
#include <cstdint>

#include "crdt/export.h"

namespace syncline::os {

// Remembers the process that constructs it. A copy remembers the same process.
class SYNCLINE_EXPORT ProcessMark {
 public:
  ProcessMark();

  // Returns true in a child of that process, and in the child's children. Makes no system call.
  bool is_inherited() const { return forks_->load(std::memory_order_relaxed) != forks_at_start_; }

 private:
  const std::atomic<std::uint32_t>* forks_;  // Counts the forks that led to the running process.
  std::uint32_t forks_at_start_;
};

}  // namespace syncline::os

// Tells a forked child from the process that made an object. Internal to the library.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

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

// Like std::make_shared(), but a forked child never destroys the object.
template <class T, class... Arguments>
std::shared_ptr<T> make_for_this_process(Arguments&&... arguments) {
  return {new T(std::forward<Arguments>(arguments)...), [process = ProcessMark()](T* object) {
            if (!process.is_inherited()) delete object;
          }};
}

// Returns a pointer whose last copy calls `end`. A forked child neither calls nor destroys `end`.
template <class End>
std::shared_ptr<void> call_at_end(End end) {
  return {new End(std::move(end)), [process = ProcessMark()](End* kept) {
            if (!process.is_inherited()) (*std::unique_ptr<End>(kept))();
          }};
}

}  // namespace syncline::os

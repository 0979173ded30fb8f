// Tells whether the names in a folder may have changed, in less time than looking them up. Internal to
// store/.
#pragma once

#include <chrono>
#include <optional>

#include "store/system/files.h"

namespace syncline::os {

// Each new, removed or renamed file sets the folder's change time. But that time moves in steps, so it proves
// nothing until its step has passed.
class FolderChanges {
 public:
  // Takes the folder's present facts. Returns false if no name has changed since it last returned true.
  bool are_possible(const std::optional<FileFacts>& folder, std::chrono::steady_clock::time_point now) {
    // Whole milliseconds come from a file system whose steps may take seconds.
    if (!folder || (folder->changed % std::chrono::milliseconds(1)).count() == 0) return true;
    if (folder->changed != changed_) {
      changed_ = folder->changed;
      step_end_ = now + step_max;
      return true;
    }
    if (!step_end_) return false;
    if (now > *step_end_) step_end_.reset();
    return true;
  }

 private:
  static constexpr std::chrono::milliseconds step_max{50};  // Linux's steps take up to 10 ms.

  std::chrono::nanoseconds changed_{0};
  std::optional<std::chrono::steady_clock::time_point> step_end_;  // Empty once a call has come after it.
};

}  // namespace syncline::os

// Takes the room for a database's new pages before their commit. Internal to store/.
//
// A commit only writes to the log. If the disk then had no room for these pages in the database, the log
// could never be merged, and no later commit could free anything.
#pragma once

#include <algorithm>
#include <cstdint>

#include "store/system/files.h"

namespace syncline {

class FileRoom {
 public:
  // Lets the file grow to `size` later. Returns false if the disk is too full for that.
  bool secure(const os::File& file, std::int64_t size) {
    if (size <= secured_) return true;
    if (const auto facts = file.facts()) secured_ = std::max(secured_, facts->size);
    if (size <= secured_) return true;
    has_excess_ = true;  // Even a call that fails may keep some room.
    for (const std::int64_t end : {size + std::clamp(size / 64, ahead_bytes_min, ahead_bytes_max), size}) {
      if (os::is_lack_of_space(file.allocate(secured_, end - secured_))) continue;
      secured_ = end;
      return true;
    }
    return false;
  }
  // Notes that the file was truncated, which frees the room behind its end.
  void note_truncated() { *this = {}; }
  // Frees the room behind the file's end. Call it only when the log is merged.
  void trim(const os::File& file) {
    if (!has_excess_) return;
    if (const auto facts = file.facts()) static_cast<void>(file.resize(facts->size));
    note_truncated();
  }

 private:
  // Taking more than is needed saves most commits a call of the system.
  static constexpr std::int64_t ahead_bytes_min = 16 << 10;
  static constexpr std::int64_t ahead_bytes_max = 1 << 20;

  std::int64_t secured_ = 0;
  bool has_excess_ = false;
};

}  // namespace syncline

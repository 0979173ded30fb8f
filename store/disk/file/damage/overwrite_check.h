// Notices that another program has copied a file over the open database or its log, as `cp` does.
//
// All checksums of such a copy are right. So this remembers eight bytes of each file that an earlier copy
// doesn't have. Wrong bytes alone are damage, which the checksums handle.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "store/disk/file/damage/log_frames.h"
#include "store/disk/file/deferred_io.h"

namespace syncline {

class OverwriteCheck {
 public:
  enum class Found { nothing, database, log };
  static constexpr std::chrono::milliseconds period{10};

  OverwriteCheck(DeferredIo& io, const LogFrames& frames) : io_(io), frames_(frames) {}

  // Takes both files for right as they are now. Until then, the check reads and finds nothing.
  void begin();

  // ---- for each of SQLite's calls ----
  void note_log_write(std::string_view bytes, std::int64_t offset);
  void note_database_write(std::int64_t offset);
  void note_database_sync();

  // Reads both files. Call it before each merge, which would hide a copy.
  Found run();
  // Returns whether a commit should call run(). The commits of a burst share one call.
  bool is_due(std::chrono::steady_clock::time_point now) const { return now >= due_; }

 private:
  bool is_database_overwritten() const;
  bool is_frame_overwritten(std::size_t frame) const;
  void watch_page(std::int64_t offset);
  std::optional<std::uint64_t> sum_of_whole_page(std::int64_t offset) const;
  int read_salts(std::size_t frame, std::uint64_t& salts) const;

  DeferredIo& io_;
  const LogFrames& frames_;
  bool has_begun_ = false;
  std::optional<LogFrames::Page> page_;        // The watched page. There is none during a merge.
  std::optional<std::int64_t> first_written_;  // The first page of a table that the running merge wrote.
  std::uint64_t salts_ = 0;                    // All frames since the last merge have these.
  std::size_t checked_frame_ = 0;              // The newest frame at the last run.
  std::chrono::steady_clock::time_point due_;
};

}  // namespace syncline

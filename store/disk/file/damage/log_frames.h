// Remembers the checksum of each page in the write-ahead log.
//
// SQLite checks its log only when it opens it. These checksums cover each later read, and go into the
// database with their pages. So a page that was damaged in the log never gets a right checksum.
//
// The format of the log: https://sqlite.org/fileformat2.html#walformat. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/damage/page_sum.h"

namespace syncline {

class LogFrames {
 public:
  static constexpr std::int64_t header_bytes = 32;
  static constexpr std::int64_t frame_header_bytes = 24;
  static constexpr std::int64_t frame_bytes = frame_header_bytes + file_page_bytes;
  static constexpr std::int64_t offset_of(std::size_t frame) {
    return header_bytes + static_cast<std::int64_t>(frame) * frame_bytes;
  }

  struct Page {
    std::int64_t offset = 0;  // In the database.
    std::uint64_t sum = 0;
  };

  explicit LogFrames(std::vector<Page> committed = {})
      : pages_(std::move(committed)), committed_(pages_.size()) {}

  // Call it for each of SQLite's writes to the log.
  void note_write(std::string_view bytes, std::int64_t offset) {
    if (offset < header_bytes) return clear();
    const std::size_t frame = frame_at(offset);
    if (frame >= pages_.size()) pages_.resize(frame + 1);
    if (offset == offset_of(frame) && std::ssize(bytes) == frame_header_bytes) {
      pages_[frame].offset = offset_of_page(number32(bytes, 0));
    } else if (bytes.size() == file_page_bytes) {
      pages_[frame].sum = page_sum(bytes, pages_[frame].offset);
    } else if (frame > 0) {
      pages_[frame] = pages_[frame - 1];  // SQLite splits only the repeated frames that pad a commit.
    }
  }
  void note_commit(std::size_t frames) { committed_ = frames; }
  void clear() { *this = LogFrames(); }

  std::size_t committed() const { return committed_; }
  // Returns nothing unless this part of the log is exactly the page of a known frame.
  std::optional<Page> page_at(std::int64_t offset, std::size_t size) const {
    const std::size_t frame = frame_at(offset);
    const bool is_page = size == file_page_bytes && offset == offset_of(frame) + frame_header_bytes;
    return is_page && frame < pages_.size() ? std::optional(pages_[frame]) : std::nullopt;
  }

 private:
  static std::size_t frame_at(std::int64_t offset) {
    return static_cast<std::size_t>((offset - header_bytes) / frame_bytes);
  }

  std::vector<Page> pages_;
  std::size_t committed_;
};

}  // namespace syncline

// One file that arrives from one peer. Internal to sync/attachments/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sync/attachments/file_entry.h"

namespace syncline::attaching {

// Each byte is asked for, received, and then written. At most one job runs at a time.
class Pull {
 public:
  // `opening` is the number of the job that opens the partial file.
  Pull(Entry& entry, std::string partial, std::uint64_t opening)
      : entry_(&entry), partial_(std::move(partial)), job_(opening) {}

  Entry& entry() const { return *entry_; }
  const std::string& partial() const { return partial_; }
  std::uint64_t job() const { return job_; }
  bool was_resumed() const { return start_.value_or(0) > 0; }
  bool is_complete() const { return start_ && unwritten() == 0; }
  std::uint64_t received() const { return received_; }
  std::uint64_t unasked() const { return start_ ? entry_->file().size - asked_ : 0; }
  std::uint64_t under_way() const { return asked_ - received_; }
  std::uint64_t in_memory() const { return received_ - written_; }
  std::uint64_t unwritten() const { return entry_->file().size - written_; }

  void handle_opened(std::uint64_t length) {
    start_ = asked_ = received_ = written_ = std::min(length, entry_->file().size);
    job_ = 0;
  }
  FileMessage ask(std::uint64_t length) {
    return {FileMessage::Kind::want, entry_->file(), std::exchange(asked_, asked_ + length), length};
  }
  // Takes the part of a piece that comes next, and returns its size. An earlier pull's pieces may still come.
  std::size_t take(std::uint64_t offset, std::string_view bytes) {
    if (offset > received_ || received_ - offset >= bytes.size()) return 0;
    bytes = bytes.substr(static_cast<std::size_t>(received_ - offset), static_cast<std::size_t>(under_way()));
    buffer_.append(bytes);
    received_ += bytes.size();
    return bytes.size();
  }

  bool has_to_write() const { return job_ == 0 && !buffer_.empty(); }
  FileJob write(std::uint64_t number) {
    job_ = number;
    return {number, FileJob::Kind::append, entry_->file(), partial_, written_, 0, std::exchange(buffer_, {})};
  }
  void handle_written() {
    written_ = received_ - buffer_.size();
    job_ = 0;
  }

  // Returns how much has come since the last call, if the peer has owed bytes at both calls.
  std::optional<std::uint64_t> take_gain() {
    const std::optional<std::uint64_t> before = std::exchange(owing_at_, std::nullopt);
    if (under_way() == 0) return std::nullopt;
    owing_at_ = received_;
    if (!before) return std::nullopt;
    return received_ - *before;
  }

 private:
  Entry* entry_;
  std::string partial_;
  std::uint64_t job_;
  std::optional<std::uint64_t> start_;  // The partial file's length at first. Empty until it is open.
  std::uint64_t asked_ = 0, received_ = 0, written_ = 0;
  std::optional<std::uint64_t> owing_at_;
  std::string buffer_;
};

}  // namespace syncline::attaching

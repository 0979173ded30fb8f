// Turns the wants of one peer into reads, and these into pieces. Internal to sync/attachments/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <utility>

#include "sync/attachments/file_job.h"

namespace syncline::attaching {

class Supply {
 public:
  static constexpr std::size_t wants_max = 1'024;

  bool is_idle() const { return wants_.empty() && blocks_.empty() && job_ == 0; }
  // Returns false if too many wants wait.
  bool add(const FileMessage& want) {
    if (wants_.size() >= wants_max) return false;
    wants_.push_back(want);
    return true;
  }
  void cancel(const FileId& file) {
    wants_.remove_if([&](const FileMessage& each) { return each.file == file; });
  }
  void cancel_all(std::string_view keyspace) {
    wants_.remove_if([&](const FileMessage& each) { return each.file.keyspace == keyspace; });
  }

  // Reads only one block ahead, so a peer that takes nothing costs little memory.
  bool has_to_read() const { return job_ == 0 && !wants_.empty() && blocks_.size() < 2; }
  FileJob read(std::uint64_t number, std::uint64_t bytes_max) {
    FileMessage& want = wants_.front();
    FileJob job{
        job_ = number, FileJob::Kind::read, want.file, {}, want.offset, std::min(want.length, bytes_max)};
    want.offset += job.length;
    want.length -= job.length;
    if (want.length == 0) wants_.pop_front();
    return job;
  }
  // `bytes` is empty if the read has failed.
  void handle_read(const FileJob& job, std::string bytes) {
    job_ = 0;
    if (bytes.empty()) return cancel(job.file);
    blocks_.push_back({FileMessage::Kind::piece, job.file, job.offset, 0, std::move(bytes)});
  }

  bool has_piece() const { return !blocks_.empty(); }
  FileMessage take_piece() {
    const FileMessage& block = blocks_.front();
    FileMessage piece{FileMessage::Kind::piece, block.file, block.offset + taken_, 0,
                      block.bytes.substr(taken_, FileMessage::piece_bytes_max)};
    taken_ += piece.bytes.size();
    if (taken_ == block.bytes.size()) {
      blocks_.pop_front();
      taken_ = 0;
    }
    return piece;
  }

 private:
  std::list<FileMessage> wants_;
  std::uint64_t job_ = 0;
  std::list<FileMessage> blocks_;
  std::size_t taken_ = 0;  // Of the first block.
};

}  // namespace syncline::attaching

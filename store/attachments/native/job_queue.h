// The jobs that wait or run. Those of one file take turns in their order.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>

#include "crdt/error.h"
#include "sync/attachments/file_job.h"

namespace syncline {

class FileJobQueue {
 public:
  // The jobs that a thread does or waits for.
  struct Share {
    const FileId* file = nullptr;  // Null for all files.
    std::uint64_t last = UINT64_MAX;
    std::optional<FileJob::Kind> kind{};  // An error of a job of this kind becomes the outcome.
    Result<void> outcome{};

    bool has(const FileJob& job) const {
      return job.number <= last &&
             (file == nullptr || (file->hash == job.file.hash && file->keyspace == job.file.keyspace));
    }
  };

  void add(FileJob job) {
    last_ = job.number;
    waiting_.push_back(std::move(job));
  }
  // Limits the share to the jobs so far, and notes their errors in it until leave().
  void join(Share& share) {
    share.last = last_;
    shares_.push_back(&share);
  }
  void leave(Share& share) { shares_.remove(&share); }

  bool can_begin(const Share& share) const { return next(share) != waiting_.end(); }
  bool is_done(const Share& share) const {
    const auto is_in = [&](const FileJob& job) { return share.has(job); };
    return std::none_of(running_.begin(), running_.end(), is_in) &&
           std::none_of(waiting_.begin(), waiting_.end(), is_in);
  }
  // Returns the next job that may run, or null. It needs no lock, and lives until end().
  const FileJob* begin(const Share& share) {
    const auto found = next(share);
    if (found == waiting_.end()) return nullptr;
    running_.splice(running_.end(), waiting_, found);
    return &running_.back();
  }
  void end(const FileJob& job, const Error* error) {
    for (Share* const share : shares_)
      if (error != nullptr && share->kind == job.kind && share->has(job))
        share->outcome = tl::unexpected(*error);
    running_.remove_if([number = job.number](const FileJob& each) { return each.number == number; });
  }
  // Removes and returns the jobs that wait.
  std::list<FileJob> take_waiting() { return std::exchange(waiting_, {}); }

 private:
  std::list<FileJob>::const_iterator next(const Share& share) const {
    return std::find_if(waiting_.begin(), waiting_.end(), [&](const FileJob& job) {
      const auto blocks = [&](const FileJob& other) { return Share{&job.file}.has(other); };
      return share.has(job) && std::none_of(running_.begin(), running_.end(), blocks);
    });
  }

  std::list<FileJob> waiting_;
  std::list<FileJob> running_;
  std::list<Share*> shares_;
  std::uint64_t last_ = 0;
};

}  // namespace syncline

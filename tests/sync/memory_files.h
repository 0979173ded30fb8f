// Does the jobs of a FileExchange in memory, with the faults that a test sets.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sync/attachments/file_job.h"
#include "sync/state/sha256.h"

namespace syncline::test {

inline FileId file_of(std::string keyspace, std::string_view bytes) {
  return {std::move(keyspace), Sha256::of(bytes), bytes.size()};
}

struct MemoryFiles {
  std::map<FileId, std::string> files;
  std::map<std::string, std::string> partials;  // And drafts.
  std::map<FileId, FileRecord> records;
  bool is_full = false;
  bool is_unreachable = false;  // Only whole files are, as with a bucket.
  bool lies = false;            // Reads give wrong bytes, and checks don't notice.

  FileJobResult run(const FileJob& job) {
    using Kind = FileJob::Kind;
    FileJobResult result{job.number};
    if (job.kind == Kind::discard) {
      partials.erase(job.partial);
    } else if (job.kind == Kind::open || job.kind == Kind::append) {
      if (is_full) return {job.number, FileObstacle::disk_full};
      std::string& partial = partials[job.partial];
      SYNCLINE_ASSERT(job.kind == Kind::open || job.offset == partial.size());
      result.length = partial.append(job.bytes).size();
    } else if (is_unreachable) {
      result.obstacle = FileObstacle::storage;
    } else if (job.kind == Kind::finish || job.kind == Kind::adopt) {
      if (file_of(job.file.keyspace, partials[job.partial]) != job.file)
        return {job.number, FileObstacle::wrong_hash};
      files[job.file] = std::move(partials[job.partial]);
      partials.erase(job.partial);
    } else if (job.kind == Kind::remove) {
      files.erase(job.file);
    } else if (!files.contains(job.file)) {
      result.is_absent = true;
    } else if (job.kind == Kind::read) {
      result.bytes =
          files[job.file].substr(static_cast<std::size_t>(job.offset), static_cast<std::size_t>(job.length));
      if (lies) result.bytes.front() ^= 1;
    } else if (Sha256::of(files[job.file]) != job.file.hash) {
      result.obstacle = FileObstacle::wrong_hash;
    }
    return result;
  }

  void save(const std::vector<FileRecord>& changed) {
    for (const FileRecord& record : changed) {
      records.erase(record.file);
      if (!record.is_void()) records.emplace(record.file, record);
    }
  }
  std::vector<FileRecord> load() const {
    std::vector<FileRecord> all;
    all.reserve(records.size());
    for (const auto& [file, record] : records) all.push_back(record);
    return all;
  }
};

}  // namespace syncline::test

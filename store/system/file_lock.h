// Locks a database against all other users, also those in this process. Internal to store/.
//
// SQLite's POSIX locks belong to the process, which loses them when it closes any descriptor of the file.
// This lock belongs to one descriptor. It conflicts with SQLite's locks, so it must take their place.
#pragma once

#include <memory>
#include <string>

#include "store/system/files.h"

namespace syncline::os {

// A forked child neither holds its parent's lock nor can release it.
class FileLock {
 public:
  // Fails if the file is locked. Returns null where SQLite's own lock must serve: on file systems without
  // such locks, for a file that can't be written, and on Windows, where each lock belongs to a handle.
  //
  // If the parent had the lock at fork(), waits up to two seconds: daemon() returns before the parent has
  // ended.
  static OrError<std::unique_ptr<FileLock>> take(const std::string& path);
  ~FileLock();
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  // Returns the file, which is open for writing.
  const File& file() const { return file_; }

 private:
  explicit FileLock(File file) : file_(std::move(file)) {}
  static OrError<std::unique_ptr<FileLock>> try_take(const std::string& path);

  File file_;
};

}  // namespace syncline::os

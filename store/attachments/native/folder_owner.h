// Keeps two stores from using one folder for their files, where each would delete those of the other.
//
// The file `owner` in the folder is locked while a store uses it, and names that store. Another store may
// take the folder only if the first one is gone from its path. So a store can be moved or restored, but not
// copied.
//
// Internal to store/. Any thread may call it.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "crdt/error.h"
#include "store/system/file_lock.h"

namespace syncline {

class FolderOwner {
 public:
  // `store` is the path of the database, or empty if there is none.
  void set_store(const std::string& store);
  // Takes the folder if it exists. Fails with `storage` if it belongs to another store.
  Result<void> take(const std::string& folder);
  void release();

 private:
  bool is_other_store(const std::string& path) const;

  std::mutex mutex_;  // Guards the fields below.
  std::string store_;
  std::unique_ptr<os::FileLock> lock_;
  bool is_settled_ = false;
};

}  // namespace syncline

// The side database in the folder of files. sync/attachments/format.md has its format.
//
// Internal to store/. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sync/attachments/file_job.h"

namespace syncline {

class FileLedger {
 public:
  // Returns the records in this folder. Deletes a database that is damaged, and then fails with `damaged`.
  // Fails with `unsupported` for one of a newer release. Here and in save(), `rights` are for a new database.
  static Result<std::vector<FileRecord>> load(const std::string& folder, unsigned rights);

  void add(std::vector<FileRecord> records);
  bool has_unsaved() const { return !unsaved_.empty(); }
  // Commits what was added. On error, the next call tries again.
  Result<void> save(const std::string& folder, unsigned rights);

 private:
  std::map<FileId, FileRecord> unsaved_;
};

}  // namespace syncline

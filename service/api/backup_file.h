// The backups that a daemon is making, and the file that has one until its download.
#pragma once

#include <atomic>
#include <filesystem>
#include <string>
#include <system_error>

namespace syncline::service {

// Counts the callers that keep files from being deleted, because they back those up themselves.
inline std::atomic<int> file_backups{0};

inline std::string backup_file_in(const std::string& folder) { return folder + "/unfinished-backup"; }

// Deletes that file. Earlier versions have left a folder of this name.
inline void remove_backup_file(const std::string& folder) {
  std::error_code ignored;
  for (const char* const end : {"", ".part"})
    std::filesystem::remove_all(backup_file_in(folder) + end, ignored);
}

}  // namespace syncline::service

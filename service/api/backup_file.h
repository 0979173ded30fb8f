// Where a daemon has a backup for the moment between its end and its download.
#pragma once

#include <filesystem>
#include <string>
#include <system_error>

namespace syncline::service {

inline std::string backup_file_in(const std::string& folder) { return folder + "/unfinished-backup"; }

// Deletes that file. Earlier versions have left a folder of this name.
inline void remove_backup_file(const std::string& folder) {
  std::error_code ignored;
  for (const char* const end : {"", ".part"})
    std::filesystem::remove_all(backup_file_in(folder) + end, ignored);
}

}  // namespace syncline::service

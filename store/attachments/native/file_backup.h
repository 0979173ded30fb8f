// Copies attached files to the folder beside a backup, where a replica that opens the backup finds them.
//
// Internal to store/. Call it without the replica's lock.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/attachments/native/file_folder.h"

namespace syncline {

// Copies these files and their records. Skips a file that is gone, unless the replica still `counts_on` it.
// Goes on after an error, so that it rescues the other files, and returns the first error.
Result<void> copy_files_beside(const std::string& backup, const FileFolder& from,
                               std::vector<FileRecord> files,
                               absl::FunctionRef<bool(const FileId&)> counts_on);

}  // namespace syncline

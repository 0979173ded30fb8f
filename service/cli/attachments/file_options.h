// The options of `syncline serve` for attached files. Both functions throw a Refusal.
#pragma once

#include "service/cli/command_line.h"
#include "store/file_storage.h"

namespace syncline::service {

// Checks the options and their files, and returns warnings. Opens no socket, and doesn't touch the data
// folder.
std::vector<std::string> check_file_options(const CommandLine& line);
// Returns the options. With a bucket, keeps this hub's name for it in the data folder, which must exist.
FileOptions prepare_file_options(const CommandLine& line);

}  // namespace syncline::service

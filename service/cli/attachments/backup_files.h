// The part of `syncline backup` that concerns attached files.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>

#include "service/cli/command_line.h"

namespace syncline::service {

// Counts the files that a backup refers to.
struct BackedUpFiles {
  std::uint64_t added = 0;
  std::uint64_t present = 0;  // The folder had them already.
  std::uint64_t missing = 0;  // The daemon has no sound copy. Standard error names the first ones.
};

// Calls `copy_store`, which writes the backup, and then adds its files to the folder of --files. The daemon
// deletes no garbage meanwhile. Throws a Failure or a Refusal.
BackedUpFiles back_up_with_files(const CommandLine& line, absl::FunctionRef<void()> copy_store);
// Returns how many files the daemon has or seeks. If it has stopped, counts those of the written backup.
std::uint64_t count_files_of_daemon(const CommandLine& line);

}  // namespace syncline::service

// Checks a write-ahead log before SQLite reads it.
//
// SQLite stops at the first bad frame, and silently drops all later commits. That is right only for a commit
// that a power failure has torn. store/disk/file/damage/README.md has the rules. Internal to store/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/disk/file/damage/log_frames.h"

namespace syncline {

// By their offsets in the log, the bytes that SQLite must see instead of the stored ones.
using LogPatches = std::map<std::int64_t, std::string>;
void apply_patches(const LogPatches& patches, std::span<char> bytes, std::int64_t offset);

struct CheckedLog {
  std::vector<LogFrames::Page> pages;  // Of the commits that SQLite finds with the patches.
  LogPatches patches;
  bool drops_commits = false;  // Whole commits lie behind a bad frame, and the database lacks them.
  bool is_foreign = false;     // The database or the log is an earlier copy, so they would mix two states.
};

// Fills the bytes from this offset of a file on. Returns false if it can't.
using ReadFileAt = absl::FunctionRef<bool(std::span<char> bytes, std::int64_t offset)>;

// Changes no file. `is_synced` says that each commit was on disk before the next one began. Returns nothing
// if the log can't be read.
std::optional<CheckedLog> check_log(ReadFileAt log, std::int64_t log_bytes, ReadFileAt database,
                                    bool is_synced);

}  // namespace syncline

// Shows that a store has all its votes after another program changed the owner or the rights of its files.
// Internal to store/.
//
// The proof of continuation.h and the seal of vote_seal.h rely on the change times of files. chmod and chgrp
// set these times, too, and Kubernetes does that at each start of a pod with `fsGroup`.
//
// So a store with votes also keeps an empty file, the witness, and renames it after each commit. Its name is
// a hash of the store's state, and of the inode and the time of birth of the witness itself. A program that
// copies old files back makes a new file under the old name, and no program can choose a time of birth.
//
// Renames aren't synced to disk. So after a restart of the machine, only the witness of a closed store
// counts.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "crdt/error.h"
#include "store/system/files.h"

namespace syncline {

class VoteWitness {
 public:
  // The witnesses beside a database.
  struct Found {
    std::size_t count = 0;
    std::optional<os::FileFacts> file{};  // Empty unless there is exactly one.
    bool is_closed = false;
  };
  static Found find(const std::string& path);

  // Looks at the database at `path` before SQLite opens it. `start` identifies the machine and its last
  // start.
  VoteWitness(const std::string& path, std::uint64_t start);

  // Returns whether the last run left its witness in this state. Then no later state has left that process.
  bool shows(std::uint64_t state) const;
  // Returns whether the last run closed the store in this state since the machine's start, and left the
  // database with another time of modification.
  bool has_other_time(std::uint64_t state, std::chrono::nanoseconds modified) const;

  // The functions below fail with `storage` if an outdated witness can't be removed. Then nothing of the
  // commit may leave the process.

  // Replaces all earlier witnesses. Call it before the first vote of a run; later calls do nothing.
  Result<void> begin(std::uint64_t state);
  // Records that the store is in this state. Call it before anything of this state leaves the process.
  Result<void> confirm(std::uint64_t state);
  // Records that the database's own file has this state on disk, and that this run has ended.
  Result<void> close(std::uint64_t state);
  // Removes all witnesses, and makes none in this run.
  Result<void> give_up();

 private:
  // reading -> writing -> given_up, or reading -> given_up.
  enum class Phase { reading, writing, given_up };
  // What no copy of a witness has.
  struct Identity {
    std::uint64_t lasting = 0;  // Stays when the machine restarts.
    std::uint64_t device = 0;   // Tells a clone of the disk from its original while the machine runs.
  };

  std::optional<Identity> identity_of(const std::string& name) const;
  std::uint64_t modification_time() const;
  std::optional<std::vector<std::string>> list() const;
  std::string running_name(const Identity& witness, std::uint64_t state) const;
  static std::string closed_suffix(const Identity& witness, std::uint64_t state, std::uint64_t modified);
  Result<void> rename(std::string name);

  std::string database_;  // The name of the database in its folder.
  os::Folder folder_;
  unsigned rights_;  // Of a new witness.
  std::uint64_t start_;
  std::uint64_t modified_ = 0;  // When the database was last written before this run.
  Phase phase_ = Phase::reading;
  std::string name_;  // Of this run's witness, like the next field.
  Identity identity_;
};

}  // namespace syncline

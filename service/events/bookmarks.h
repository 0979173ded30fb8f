// Versions that belong to some cursors of one keyspace. They let a reader go on after a restart.
//
// Bookmarks only save work: without one, a reader gets a snapshot. So a file that is lost or damaged does no
// harm. Not thread-safe.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "service/events/cursor.h"
#include "store/replica.h"

namespace syncline::service {

class Bookmarks {
 public:
  // Beyond these limits, every second bookmark goes.
  static constexpr std::size_t count_max = 64;
  static constexpr std::size_t bytes_max = std::size_t{4} << 20;

  // Notes in all files of the folder how much of their runs the replica still has. Call it when the daemon
  // starts, before anything is written. A store that was restored from an old copy has less than readers saw.
  static void end_runs(const std::filesystem::path& folder, Replica& replica);

  // Loads the bookmarks of a keyspace. If `folder` is empty, they are only in memory.
  Bookmarks(const std::filesystem::path& folder, std::string keyspace);

  // Returns Keyspace::repairs() at the time of all bookmarks. They are useless if that number has changed.
  std::uint64_t repairs() const { return repairs_; }

  // These two also write the file.
  void add(const Cursor& cursor, const Version& version);
  // Drops all bookmarks if they have another number of repairs. Returns whether the number differed.
  bool follow_repairs(std::uint64_t repairs);
  // Drops all bookmarks.
  void clear();
  // Returns a version whose changes the reader with this cursor has all received. Returns nothing if there is
  // none, or if the reader has seen data that the store has lost.
  std::optional<Version> find(const Cursor& cursor) const;

 private:
  struct Mark {
    std::uint64_t run, number;
    std::uint64_t dots_kept;  // The size of the version with which a later daemon started.
    std::string version;
  };

  explicit Bookmarks(std::filesystem::path file);
  void save() const;

  std::filesystem::path file_;
  std::string keyspace_;
  std::uint64_t repairs_ = 0;
  std::vector<Mark> marks_;  // The oldest first.
};

}  // namespace syncline::service

// Proves that a store is the only continuation of its last run. Only then may it write under its old ids,
// because a dot must never be used twice (I5). Internal to store/.
//
// The store keeps a note beside its file. The note says in which state the store is, and when a second small
// file, a stamp, last changed. To copy, restore, move or link a file sets its change time, and no program can
// set that time back.
//
// There are two stamps. With each commit, the note moves to the other stamp, and then the store touches the
// stamp on which the previous note relied. So an older note is never valid, wherever it comes from. The
// process can be killed between any two of these steps, because the newest note and its stamp still match.
//
// This works after a clean close and after a crash. It doesn't depend on clocks or on how long a write takes.
// The files aren't synced to disk, so they prove nothing after a restart of the machine.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/error.h"

namespace syncline {

// Identifies a stamp and says when it last changed.
struct FileStamp {
  std::uint64_t file_system = 0;
  std::uint64_t inode = 0;
  std::int64_t changed = 0;  // The file's ctime in nanoseconds. The system sets it at each change.
  std::int64_t touched = 0;  // The file's mtime in nanoseconds. The store sets a new one each time.

  bool operator==(const FileStamp&) const = default;
};

// Returns false for file systems that count in steps of 10 ms, 1 s or 2 s (FAT, HFS+, old ext4). There, two
// changes can have the same time.
inline bool has_fine_time(const FileStamp& stamp) { return stamp.changed % 1'000'000 != 0; }

struct ContinuationNote {
  std::uint64_t number = 0;     // Grows with each note of a store.
  std::uint64_t start = 0;      // Identifies the machine and its last start.
  std::uint64_t state = 0;      // The newest state of the store that may have left the process.
  std::uint64_t next = 0;       // The state after the running commit, or `state` if there is none.
  std::uint64_t relies_on = 0;  // The stamp on which this note relies, 0 or 1.
  FileStamp stamp;              // That stamp when the note was written.

  bool operator==(const ContinuationNote&) const = default;
  // Returns one line, which always has the same length.
  std::string to_line() const;
  // Returns nothing if `text` doesn't begin with a whole note.
  static std::optional<ContinuationNote> from_text(std::string_view text);
};

// What a store finds in its side files when it is opened.
struct ContinuationFacts {
  std::optional<ContinuationNote> note;
  std::array<std::optional<FileStamp>, 2> stamps;
};

// Returns whether a store in this state is the only continuation of the store that wrote the note. `start`
// identifies the current start of the machine. Returns false when in doubt.
bool is_only_continuation(const ContinuationFacts& facts, std::uint64_t start, std::uint64_t state);

// The side files: the note, and the stamps 0 and 1.
class SideFiles {
 public:
  virtual ~SideFiles() = default;
  virtual std::string read_note() = 0;
  // Overwrites the note in place. Returns false on failure.
  virtual bool write_note(std::string_view line) = 0;
  virtual std::optional<FileStamp> stamp(std::size_t which) = 0;
  // Changes both times of a stamp. `number` must differ each time. Returns false on failure.
  virtual bool touch(std::size_t which, std::uint64_t number) = 0;
};

// Checks the proof when a store is opened, and keeps it up to date while the store is written.
class Continuation {
 public:
  // `start` identifies the machine and its last start. Without it, nothing is ever proven.
  Continuation(std::unique_ptr<SideFiles> files, std::optional<std::uint64_t> start);

  // Returns whether the store, which is in this state, is the only continuation of its last run.
  bool is_proven(std::uint64_t state);
  // Returns whether the note names this state, and no program has copied or replaced its stamp. Unlike
  // is_proven(), this holds across restarts of the machine, on another device, and with coarse file times.
  bool has_same_files(std::uint64_t state);
  // Returns whether the note is the last run's, and proves another state than this one.
  bool proves_other_than(std::uint64_t state) { return !is_proven(state) && is_proven(note_.state); }
  // Returns whether the note was written after `time` by the clock of the files, and names another state than
  // this one. A restart of the machine may leave an old note, but no later one. Call it after is_proven().
  bool names_later_state(std::uint64_t state, std::chrono::milliseconds time) const {
    const std::chrono::nanoseconds noted(note_.stamp.changed);
    return !noted_state(state) && std::chrono::floor<std::chrono::milliseconds>(noted) > time;
  }
  // Returns the newest state that the last run confirmed, if its note fits a store in `state`. Call it after
  // is_proven() and before begin(). Without a proof, the note may be an old one.
  std::optional<std::uint64_t> noted_state(std::uint64_t state) const {
    return state == note_.state || state == note_.next ? std::optional(note_.state) : std::nullopt;
  }

  // The functions below fail with `storage` if the side files can't be written at all. Then an older note may
  // prove something wrong, so nothing of the commit may leave the process.

  // Starts to write notes. The store has been opened and is in this state.
  Result<void> begin(std::uint64_t state);
  // Records that a commit will bring the store to the state `next`.
  Result<void> announce(std::uint64_t next);
  // Records that the store is in this state. Call it before anything of this state leaves the process.
  Result<void> confirm(std::uint64_t state);
  // Withdraws the proof for the rest of this run. The next run then writes under fresh ids.
  Result<void> give_up();

 private:
  // reading -> writing -> given_up. The note of the last run stays as it is until begin().
  enum class Phase { reading, writing, given_up };

  bool write(std::uint64_t state, std::uint64_t next);
  bool move_to_other_stamp(std::uint64_t state);

  std::unique_ptr<SideFiles> files_;
  std::optional<std::uint64_t> start_;
  ContinuationNote note_;  // The newest one.
  Phase phase_ = Phase::reading;
};

}  // namespace syncline

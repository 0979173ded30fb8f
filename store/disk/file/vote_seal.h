// Shows that a store has all its votes after a restart of the machine. Internal to store/.
//
// The proof of continuation.h ends with a restart. A writer then takes a fresh id at little cost. But a voter
// with a fresh id has no vote, so a power failure of most voters would stop their keyspace for good.
//
// So a store with votes keeps a seal in its database. The seal names the file, and says until when this run
// may write to it. Putting old files back sets their change time, which is then later than their seal allows.
// The seal is a part of ordinary commits, so a vote waits for no second write.
//
// sync/agreed/README.md has the rules, and docs/apps/agreed.md their gaps.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/disk/file/sqlite_database.h"

namespace syncline {

// What the system says about the files of a store before SQLite opens them.
struct SealedFiles {
  std::uint64_t place = 0;               // Identifies the machine and the database's file.
  std::chrono::milliseconds changed{0};  // The later ctime of the database and its write-ahead log.
  bool has_log = false;

  // Returns nothing if there is no database.
  static std::optional<SealedFiles> of(const std::string& path);
};

struct VoteSeal {
  // How long a commit and a merge of the log may take. A new seal lasts twice as long.
  static constexpr std::chrono::milliseconds margin{2'000};

  std::uint64_t start = 0;  // Identifies the machine's last start.
  std::uint64_t place = 0;
  std::chrono::milliseconds until{0};  // By the system's wall clock.
  bool is_closed = false;              // The run ended, so a write-ahead log may be absent.

  // Returns whether the store may vote under its old ids. Without a restart of the machine it returns false,
  // because the exact proof decides then.
  bool holds(const SealedFiles& files, std::uint64_t start_now) const;
  // Returns whether a commit at `now` must renew the seal.
  bool is_due(std::chrono::milliseconds now) const {
    return until < now + margin || until > now + 2 * margin;
  }

  std::string to_bytes() const;
  static std::optional<VoteSeal> from_bytes(std::string_view bytes);
};

// Checks the seal when a store is opened, and renews it while the store is written.
class VoteSealer {
 public:
  // Without this call, the store has no seal that holds, and gets none.
  void use(std::optional<SealedFiles> found, std::optional<std::uint64_t> start);
  const std::optional<SealedFiles>& found() const { return found_; }
  // Reads the seal of the last run. Returns whether it holds.
  Result<bool> load(SqliteDatabase& database);
  // Returns the seal that load() has read.
  const std::optional<VoteSeal>& old() const { return old_; }
  // Writes no seal in this run, because the store has ids that it couldn't forget.
  void give_up() { start_.reset(); }

  // Returns whether the store has a seal of this run or an earlier one.
  bool is_used() const { return has_old_ || state_ != State::idle; }
  // Returns whether begin() has succeeded.
  bool has_begun() const { return state_ == State::begun; }
  // Brings this run's seal into the database's own file, so that a deleted log shows. A store that can't have
  // a seal removes the old one. Call it outside of transactions, and before a vote is written.
  Result<void> begin(SqliteDatabase& database);
  // Renews the seal if that is due. Call it in each transaction, and call undo() if that one fails.
  Result<void> renew(SqliteDatabase& database);
  void undo() { seal_.until = {}; }
  // Notes that this run writes no more votes. Call it before the log is merged for the last time.
  Result<void> close(SqliteDatabase& database);

 private:
  // idle -> beginning -> begun. It stays at `beginning` while the disk is full.
  enum class State { idle, beginning, begun };

  std::optional<SealedFiles> found_;
  std::optional<std::uint64_t> start_;  // Empty if this run writes no seal.
  std::optional<VoteSeal> old_;
  VoteSeal seal_;
  State state_ = State::idle;
  bool has_old_ = false;
};

}  // namespace syncline

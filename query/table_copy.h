// One database with the rows of a declaration, which follows the replica step by step.
//
// All steps up to one that reaches the replica's present state are one transaction. So each commit shows one
// moment. If SQLite fails, the database is deleted and built again.
//
// Internal to query/. One thread at a time may use it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "query/context.h"
#include "query/guard.h"
#include "query/row_reader.h"
#include "store/core/watch/stale_keys.h"

namespace syncline::querying {

// Where a database is.
struct Location {
  Storage storage = Storage::memory;
  std::string path;  // Only for Storage::file.
  std::size_t cache_bytes = 0;
  bool is_main = false;  // It has the rows of all keyspaces, so the warnings come from it.
};

class TableCopy {
 public:
  // absent -> building -> settled <-> updating. Each state may turn into `absent` or `building`.
  enum class State {
    absent,    // There is no database.
    building,  // A transaction is open, and whole keyspaces or indexes are missing.
    updating,  // A transaction is open, and only some keys are stale.
    settled,   // The database shows one moment of the replica.
  };
  // What commits have changed.
  struct Changes {
    bool is_all = false;  // It is another database.
    bool has_search = false;
    PageList pages;
  };

  // `context` and `declaration` must outlive the copy. `wake` is that of StaleKeys::Options.
  TableCopy(Context& context, const Declaration& declaration, Location location, std::function<void()> wake);
  TableCopy(const TableCopy&) = delete;
  TableCopy& operator=(const TableCopy&) = delete;
  ~TableCopy();

  State state() const { return state_; }
  bool is_current() const { return state_ == State::settled && !stale_.signs().has_keys; }
  const StaleSigns& signs() const { return stale_.signs(); }
  // Makes is_current() false if a key has expired.
  void note_time() { stale_.note_time(); }

  // Continues with the file if it is sound and fits, and begins an empty database otherwise.
  Result<void> open();
  // Reads a slice of keys, or builds an index. If the state is `settled` afterwards, the database has all
  // that the replica had before the call. Fails like StaleKeys::take() and SqlConnection::error().
  Result<void> step(bool renews_cursors);
  // Returns what has changed since the last call. The state must be `settled`.
  Changes take_changes();
  // Deletes the database. Fails with `storage`.
  Result<void> discard();
  // Frees the pages in SQLite's cache that no transaction has changed.
  void trim_memory();

  // The state must be `settled`.
  Guard& guard();

 private:
  struct Sql;

  Result<void> connect();
  Result<void> write(const RowReader::Slice& slice);
  Result<void> index_or_commit();
  Result<void> commit();
  void apply_survey();
  Result<void> leave_full_disk();
  Result<void> recover(const Error& error);

  Context& context_;
  const Declaration& declaration_;
  Location location_;
  bool has_left_disk_ = false;  // The disk of the store was full.
  RowReader reader_;
  StaleKeys stale_;
  State state_ = State::absent;
  std::unique_ptr<Sql> sql_;
};

}  // namespace syncline::querying

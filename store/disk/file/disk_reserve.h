// Room on the disk that a store keeps for itself, because even removing data needs room for its commit.
//
// The reserve is the file "<store>-reserve". Removals don't shrink the database, so what the file lacks after
// them is made up by free pages in the database. Other commits must leave these pages free.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstdint>
#include <optional>

#include "store/disk/file/sqlite_database.h"
#include "store/system/files.h"

namespace syncline {

class DiskReserve {
 public:
  // The reserve has this size plus an eighth of the database's, in whole steps.
  static constexpr std::int64_t step_bytes = 256 << 10;
  static constexpr std::int64_t bytes_max = 32 << 20;

  explicit DiskReserve(SqliteDatabase& database) : database_(database) {}

  // Opens the file, and fills it as far as the disk allows. Without this call, the store has no reserve.
  void open();
  bool exists() const { return state_ != State::absent; }
  bool is_lent() const { return state_ == State::lent; }
  // Lets the file follow the size of the database.
  void fit();
  // Gives the file's room to the disk, until take_back().
  void lend();
  void take_back();

  // Returns whether the running transaction leaves the reserve whole.
  bool is_whole();
  // Returns whether the database can grow by so much without the reserve.
  bool has_room_for(std::int64_t bytes);
  std::int64_t database_bytes() const;
  std::int64_t wanted_bytes() const;

 private:
  // absent -> kept -> lent <-> shared. When it is shared, free pages may replace half of the file. That
  // leaves room for the write-ahead log on a disk that the database has filled.
  enum class State { absent, kept, lent, shared };

  std::int64_t free_page_bytes();
  void grow_to(std::int64_t bytes);
  bool add(std::int64_t bytes);

  SqliteDatabase& database_;
  State state_ = State::absent;
  std::optional<os::File> file_;
  std::int64_t bytes_ = 0;         // The size of the file. While it is lent, the size that it had.
  std::int64_t opened_bytes_ = 0;  // The size of the database when it was opened.
};

}  // namespace syncline

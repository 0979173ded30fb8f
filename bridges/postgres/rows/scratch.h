// What a bridge must remember about each row. It is on disk, so that memory doesn't grow with the tables.
//
// Internal to bridges/postgres/. All calls give up with `disk_full` or `storage` if the disk fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"

struct sqlite3;
struct sqlite3_stmt;

namespace syncline::postgres {

// A database without a name, which ends with this object or with the process.
class Scratch {
 public:
  // Makes its file beside the store with this path. Without a path, it stays in memory like the replica.
  explicit Scratch(const std::string& store_path);

  // ---- places: which keyspaces may have a document under a key ----
  // PostgreSQL doesn't say where a deleted or moved row was. A place is *doubtful* until a sweep has
  // confirmed it, or queue_doubtful() has queued its key.
  std::vector<std::string> keyspaces_of(std::string_view key);
  void add_place(std::string_view key, std::string_view keyspace);
  void confirm_place(std::string_view key, std::string_view keyspace);
  void doubt_place(std::string_view key, std::string_view keyspace);
  void remove_place(std::string_view key, std::string_view keyspace);
  // `table` is the beginning of keys, without its slash.
  void doubt_table(const std::string& table);
  void doubt_keyspaces(const std::vector<std::string>& keyspaces);
  void doubt_all();
  std::uint64_t count_places(const std::string& table);
  bool has_doubtful() const { return has_doubtful_; }
  void queue_doubtful();

  // ---- the queue of keys that wait to be read ----
  void push(std::string_view key);
  std::vector<std::string> pop(std::size_t count);
  void clear_queue();
  std::uint64_t queued() const { return queued_; }

 private:
  struct Close {
    void operator()(sqlite3* database) const;
    void operator()(sqlite3_stmt* statement) const;
  };

  // Returns the first column of each row. `sql` must be a literal.
  std::vector<std::string> run(const char* sql, std::initializer_list<std::string_view> values = {});
  void check(int code) const;

  std::unique_ptr<sqlite3, Close> database_;
  absl::flat_hash_map<const char*, std::unique_ptr<sqlite3_stmt, Close>> statements_;
  std::uint64_t queued_ = 0;
  bool has_doubtful_ = false;
};

}  // namespace syncline::postgres

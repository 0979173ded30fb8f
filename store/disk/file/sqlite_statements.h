// The statements of a store, prepared once. Internal to store/.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "store/disk/file/sqlite.h"

namespace syncline {

// The table of sqlite_statements.cc has the SQL, in this order.
enum class Sql : std::size_t {
  begin_writing,
  begin_reading,
  commit,
  put_meta,
  put_leaf,
  add_leaf,
  erase_leaf,
  find_leaf,
  seek_leaf,
  walk_back,
  erase_leaves,
  find_bundle,
  last_bundle,
  add_bundle,
  update_bundle,
  erase_bundle,
  free_pages,
  put_keyspace,
  update_keyspace,
  put_actor,
  put_prints,
  put_quarantined,
  release_quarantined,
  append_log,
  cut_log,
  append_staged,
  clear_staged,
  append_token,
  cut_tokens,
  count,
};

class Statements {
 public:
  // Call it once the tables exist.
  Result<void> prepare(Connection& connection);
  Statement& operator[](Sql which) { return all_[static_cast<std::size_t>(which)]; }

  // Returns a statement that scans the leaves of a keyspace from a leaf on. Each scan needs its own, because
  // its visitor may scan, too. Prepares one only if none was given back.
  Result<Statement> take_scan(Connection& connection);
  void give_back_scan(Statement scan);

 private:
  std::array<Statement, static_cast<std::size_t>(Sql::count)> all_;
  std::vector<Statement> idle_scans_;  // At most as many as scans were nested.
};

}  // namespace syncline

// Remembers the writers' ids that a store has given up, because they may hold rights of bounded counters.
//
// Internal to store/. The store calls the functions that write inside its transactions.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "store/disk/file/sqlite_database.h"
#include "sync/record.h"

namespace syncline {

class FormerHolders {
 public:
  explicit FormerHolders(SqliteDatabase& database) : database_(database) {}

  Result<void> load();
  // Returns whether the store has written where bounded counters are. It then keeps a seal like a voter, so
  // that it can prove its rights after a reboot.
  bool has_rights() const { return has_rights_; }
  // Returns whether the record makes has_rights() true. Then call the next two functions.
  bool brings_first_rights(const Record& record) const;
  Result<void> write_rights();
  void handle_rights_written() { has_rights_ = true; }

  // Stores the writer's id of the keyspace with this number. Call it before the store gives that id up.
  Result<void> keep_writer_of(std::int64_t keyspace);
  // Notes that this opening gives that id up, although it has proven that no copy continues the store.
  void note_continued(std::int64_t keyspace);
  bool continues(const ActorId& id) const { return continued_.contains(id); }
  // Returns the ids that the store has given up, as far as it can read them.
  std::vector<ActorId> all() const;
  Result<void> forget();

 private:
  SqliteDatabase& database_;
  std::set<ActorId> continued_;
  bool has_rights_ = false;
};

}  // namespace syncline

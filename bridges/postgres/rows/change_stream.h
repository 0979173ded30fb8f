// Follows PostgreSQL's logical replication, and marks the keys of changed rows. It takes no values from it.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/database/catalog.h"
#include "bridges/postgres/rows/marks.h"

namespace syncline::postgres {

// Its slot is temporary, so PostgreSQL keeps no WAL for a bridge that has ended or froze.
class ChangeStream {
 public:
  // Creates the slot, which waits for transactions that have written. `alarm` and `marks` must outlive this.
  ChangeStream(Connection connection, Alarm& alarm, Marks& marks);

  // Call it before the first read, and after each change of the catalog. `catalog` must stay valid till then.
  void use(const Catalog& catalog);
  // Reads all that was committed before this call. `writer` commits a marker for that. Keeps the
  // transaction of `reader` alive meanwhile.
  //
  // A backlog beyond Marks::keys_max can't show whole anyway. Then this reads only what has arrived, so that
  // the server decodes the rest while the bridge writes.
  void catch_up(Connection& writer, Connection& reader);
  // Returns whether the last catch_up() has left a part of a backlog unread.
  bool is_behind() const { return !awaited_marker_.empty(); }
  // Reads until a row of the bridge has changed, the alarm rings, or `until` has come.
  void await_change(Clock::time_point until);

 private:
  struct Relation {
    std::vector<std::string> columns;
    const Table* table = nullptr;    // Null if it isn't one of the bridge.
    std::vector<std::size_t> key{};  // The places of its primary key among the columns.
  };

  bool read_next();
  void handle(const StreamMessage::Change& change);
  void match(TableId id, Relation& relation) const;
  void release_wal(Connection& writer);
  void acknowledge(std::uint64_t flushed = 0);

  Connection connection_;
  Alarm& alarm_;
  Marks& marks_;
  const Catalog* catalog_ = nullptr;
  std::string slot_;
  std::map<TableId, Relation> relations_;
  TransactionId transaction_ = 0;
  std::uint64_t position_ = 0;
  Clock::time_point acknowledged_at_ = Clock::now();
  Clock::time_point released_at_;
  std::uint64_t markers_ = 0;
  std::string awaited_marker_;  // Empty once it has come.
  bool has_changed_ = false;
};

}  // namespace syncline::postgres

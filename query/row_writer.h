// Writes rows to one table, and to its search.
//
// Internal to query/. One thread at a time may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/connection.h"
#include "query/declaration.h"
#include "query/row_reader.h"

namespace syncline::querying {

class RowWriter {
 public:
  // Both must outlive the writer.
  RowWriter(SqlConnection& connection, const DeclaredTable& table);

  // These fail like SqlConnection::error(). Then the transaction is of no use.
  Result<void> write(std::string_view keyspace, const RowUpdate& row);
  Result<void> erase_keyspace(std::string_view keyspace);

  // Returns whether the search has changed since the last call.
  bool take_search_changed() { return std::exchange(has_changed_search_, false); }

 private:
  // Prepares the statement at its first use.
  template <class MakeSql>
  Result<void> need(SqlStatement& statement, const MakeSql& make_sql);
  Result<void> insert(std::string_view keyspace, const RowUpdate& row);
  // These change the row that `select_` stands on, and reset `select_`.
  Result<void> update(const RowUpdate& row);
  Result<void> erase();
  Result<void> unsearch(std::int64_t id);
  Result<void> search(std::int64_t id, const RowUpdate& row);
  std::string search_insertion(bool has_command) const;

  SqlConnection* connection_;
  const DeclaredTable* table_;
  std::string name_;                   // Quoted.
  std::vector<std::size_t> searched_;  // The places of the searched columns.
  SqlStatement select_, insert_, erase_, search_, unsearch_;
  std::map<std::vector<std::size_t>, SqlStatement> updates_;  // By the columns that they set.
  bool has_changed_search_ = false;
};

}  // namespace syncline::querying

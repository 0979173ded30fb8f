// A connection to the database of some tables, and its statements.
//
// Internal to query/. One thread at a time may use it.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/value.h"
#include "query/page_files.h"

namespace syncline::querying {

struct FinalizeStatement {
  void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
};
using SqlStatement = std::unique_ptr<sqlite3_stmt, FinalizeStatement>;

// These return SQLite's code. The statement borrows the bytes until it is bound again.
int bind_text(sqlite3_stmt* statement, int number, std::string_view text);
int bind_value(sqlite3_stmt* statement, int number, const Value& value);
// Returns the bytes of a text or a blob. They are valid until the next step.
std::string_view column_bytes(sqlite3_stmt* statement, int column);

class SqlConnection {
 public:
  // `path` only matters for Storage::file. Fails like error().
  static Result<std::unique_ptr<SqlConnection>> open(Storage storage, const std::string& path,
                                                     std::size_t cache_bytes);
  explicit SqlConnection(Storage storage) : files_(storage) {}
  SqlConnection(const SqlConnection&) = delete;
  SqlConnection& operator=(const SqlConnection&) = delete;
  // Undoes an open transaction. All statements must have ended.
  ~SqlConnection() { sqlite3_close(connection_); }

  sqlite3* get() const { return connection_; }
  PageFiles& files() { return files_; }

  Result<void> execute(const std::string& sql);
  Result<SqlStatement> prepare(const std::string& sql);
  // Runs a statement that returns no rows, and resets it.
  Result<void> finish(sqlite3_stmt* statement);
  // Turns a code of SQLite into `damaged`, `disk_full`, `closed` or `storage`. No message names a path.
  tl::unexpected<Error> error(int code) const;

 private:
  PageFiles files_;
  sqlite3* connection_ = nullptr;
};

}  // namespace syncline::querying

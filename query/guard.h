// Runs the SQL of callers: one SELECT at a time, on listed tables and functions, and within the limits.
//
// It keeps SQL from writing and from leaving the database. It doesn't hide a row or a table inside the
// database, because SQLite can't do that. So the database is the unit of rights.
//
// Internal to query/. One thread at a time may use it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "query/connection.h"
#include "query/tables.h"
#include "query/time_limit.h"

namespace syncline::querying {

// A query that borrows its parts.
struct QueryView {
  std::string_view sql;
  const std::vector<Value>* parameters = nullptr;
  const std::map<std::string, Value, std::less<>>* named = nullptr;  // May be null.
  const std::string* keyspace = nullptr;                             // May be null.
  RowSink* sink = nullptr;                                           // If set, it takes the rows.
};

// Returns when a wait of this length ends if it begins now.
std::chrono::steady_clock::time_point end_of_wait(std::chrono::milliseconds length);

class Guard {
 public:
  // Everything must outlive the guard. While `stops` is set, all statements of the connection fail.
  Guard(SqlConnection& connection, const Declaration& declaration, const TablesOptions& options,
        const std::atomic<bool>& stops);
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;
  ~Guard();

  // Uses each virtual table once, which needs rights that a query doesn't have. Call it when the tables
  // exist.
  Result<void> connect_tables();

  // Raises the limits on bytes, so that a query can read, sort and return a row of this size.
  void make_room_for_row(std::uint64_t bytes);

  // These fail like the functions of Tables.
  Result<Rows> run(const QueryView& query);
  // Like run(), but refuses results that depend on more than the pages that it read, and returns those.
  // Only processor time counts towards the time limit, because a timeout ends a live query for good.
  Result<Rows> run_live(const QueryView& query, PageList& pages);
  Result<QueryShape> describe(std::string_view sql);
  Result<std::string> explain(const QueryView& query);

 private:
  enum class Phase { trusted, preparing, stepping };
  class Turn;
  struct Prepared {
    SqlStatement statement;
    QueryShape shape;
    bool is_volatile = false;     // It uses chance or the current time.
    bool has_slow_calls = false;  // The time limit must be checked after each row.
    std::size_t terms = 0;        // About how many computed values SQLite may hold at once.
  };
  // What the authorizer has seen.
  struct Findings {
    std::string refusal;
    bool is_volatile = false;
    bool has_dates = false;
    bool has_slow_calls = false;
    std::size_t selects = 0;
    std::size_t calls = 0;
    bool is_late = false;
  };

  int authorize(int action, std::string_view first, std::string_view second);
  void check_every(int steps);
  int refuse(std::string why);
  bool is_late() { return time_limit_.is_over(std::chrono::steady_clock::now()); }

  Result<Prepared*> prepared(std::string_view sql);
  Result<Prepared> prepare(std::string_view sql);
  Result<void> bind(const Prepared& prepared, const QueryView& query, bool needs_all);
  Result<Rows> pour(const Prepared& prepared, RowSink& sink);
  Result<Rows> collect(const Prepared& prepared);
  Result<Rows> run(const QueryView& query, bool is_live);
  tl::unexpected<Error> error(int code, const std::string& place = {}) const;
  void name_cause(Error& failed, sqlite3_stmt* statement, const QueryView& query);
  std::string place_of_error(std::string_view sql) const;

  SqlConnection& connection_;
  const Declaration& declaration_;
  TablesOptions options_;
  const std::atomic<bool>& stops_;
  std::set<std::string, std::less<>> tables_;  // Those that a query may read, folded.

  Phase phase_ = Phase::trusted;
  TimeLimit time_limit_;
  Findings findings_;

  absl::flat_hash_map<std::string, Prepared> cache_;  // By their SQL.
  std::size_t cached_bytes_ = 0;
};

}  // namespace syncline::querying

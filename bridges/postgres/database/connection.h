// A connection to PostgreSQL through libpq. No call blocks beyond its timeout or a stop of the bridge.
//
// Internal to bridges/postgres/. All calls give up (failure.h) if the connection breaks.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bridges/postgres/database/alarm.h"
#include "bridges/postgres/postgres.h"
#include "bridges/secrets.h"

struct pg_conn;
struct pg_result;

namespace syncline::postgres {

struct Statement {
  std::string sql;
  std::vector<std::string> values{};  // For $1, $2 and so on. They have no zero byte.

  // Adds a value, and returns its place in the SQL, such as "$1::text".
  std::string bind(std::string value, std::string_view type) {
    values.push_back(std::move(value));
    return "$" + std::to_string(values.size()) + "::" + std::string(type);
  }
};

// It lacks the error's DETAIL on purpose, because that may show other columns and other rows.
struct SqlError {
  std::string state;    // The SQLSTATE, such as "23505".
  std::string message;  // It may quote a value.
  std::string constraint, column;
  std::string routine;        // The function of the server that has reported it.
  bool has_position = false;  // It points into the text of a statement.

  // Returns whether the team's own code has chosen the message.
  bool is_raised() const { return routine == "exec_stmt_raise"; }
};

// What one statement returned.
class Rows {
 public:
  explicit Rows(pg_result* result) : result_(result) {}

  int size() const;
  bool is_null(int row, int column) const;
  // Returns an empty text for NULL.
  std::string_view text(int row, int column) const;
  bool flag(int row, int column) const { return text(row, column) == "t"; }
  std::int64_t number(int row, int column) const;
  // Returns whether the statement has written or returned a row.
  bool has_effect() const;

 private:
  friend class Connection;
  struct Clear {
    void operator()(pg_result* result) const;
  };
  std::unique_ptr<pg_result, Clear> result_;
};

struct Answers {
  std::vector<Rows> rows;  // Of the statements before the error.
  std::optional<SqlError> error;
};

class Connection {
 public:
  // Only `edits` keeps the database's time zone and style of dates, which defaults and triggers use.
  enum class Kind { sql, edits, stream };

  // Connects to the first of the servers that takes writes. Both arguments must outlive the connection.
  static Connection open(const PostgresOptions& options, Alarm& alarm);
  // Makes another connection to the same server.
  Connection sibling(Kind kind) const;

  // Runs statements in one round trip, until one fails. Unless they begin a transaction, they form one.
  Answers attempt(std::span<const Statement> statements);
  // Like attempt(), but gives up if one fails.
  std::vector<Rows> run(std::span<const Statement> statements);
  Rows ask(const Statement& statement) { return std::move(run({&statement, 1}).front()); }
  // Like ask(), but holds only one row at a time, as row 0.
  void for_each_row(const Statement& statement, absl::FunctionRef<void(const Rows&)> visit);
  // Returns the error's message for operators.
  std::string describe(const SqlError& error) const;
  // Gives up with a message for operators.
  [[noreturn]] void fail(const SqlError& error) const;

  // Returns when a transaction that idles from now on needs a statement, so that the server doesn't end it.
  Clock::time_point idling_ends() const;

  // ---- for Kind::stream ----
  // Runs a command of the replication protocol, however long it takes.
  void command(const std::string& text);
  // Calls `visit` with the next message, if one has arrived. Returns whether one had.
  bool receive(absl::FunctionRef<void(std::string_view)> visit);
  void send(std::string_view message);
  int socket() const;

  // Returns when a server that stays silent from now on counts as gone.
  Clock::time_point silence_ends() const;
  [[noreturn]] void fail_silent() const;

 private:
  struct Finish {
    void operator()(pg_conn* connection) const;
  };

  using Handle = std::unique_ptr<pg_conn, Finish>;

  // Takes the first of these addresses of the server that completes a login.
  Connection(const PostgresOptions& options, Alarm& alarm, std::string server, Kind kind,
             std::span<const std::string> addresses);
  Handle start_connecting(Kind kind, const std::string& address) const;
  [[noreturn]] void fail_connecting(const pg_conn* failed) const;
  const std::string* send_statement(const Statement& statement);
  // Returns the next result, or nothing at the end of a statement.
  std::optional<Rows> next_result(bool is_patient = false);
  void await_input(bool is_patient);
  [[noreturn]] void fail_broken() const;

  const PostgresOptions* options_;
  Alarm* alarm_;
  std::string server_;
  bridges::Secrets secrets_;
  Handle connection_;
  std::map<std::string, std::string, std::less<>> prepared_;  // The names of statements, by their SQL.
  std::size_t names_given_ = 0;
};

}  // namespace syncline::postgres

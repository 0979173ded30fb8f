#include "bridges/postgres/database/connection.h"

#include <fmt/core.h>
#include <libpq-fe.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

#include "bridges/postgres/failure.h"

namespace syncline::postgres {
namespace {

// Edits choose their columns, so there is no end of different statements. Further ones are planned each time.
constexpr std::size_t prepared_statements_max = 512;

// These override what the team has set for the database or the role. They fix the text of values, and end a
// frozen bridge's locks and its slot. A bridge gives up a lock before PostgreSQL looks for deadlocks, so it
// never makes the team's own transaction fail.
std::string session_settings(const PostgresOptions& options, Connection::Kind kind) {
  std::string formats = "-c intervalstyle=iso_8601 -c extra_float_digits=1 -c bytea_output=hex -c jit=off ";
  if (kind != Connection::Kind::edits) formats += "-c timezone=UTC -c datestyle=ISO ";
  if (kind == Connection::Kind::stream)
    return formats +
           "-c wal_sender_timeout=60s -c idle_session_timeout=60s -c statement_timeout=0 -c lock_timeout=0";
  return formats + fmt::format(
                       "-c row_security=off -c lock_timeout=250ms -c idle_session_timeout=0 "
                       "-c statement_timeout={0} -c idle_in_transaction_session_timeout={0}",
                       options.timeout.count());
}

// Splits "db:5432", "[::1]:5432" or "/run/postgresql". The port is optional.
std::pair<std::string, std::string> host_and_port(std::string_view server) {
  std::string_view port = "5432";
  if (const std::size_t colon = server.rfind(':');
      colon != std::string_view::npos && !server.ends_with(']')) {
    port = server.substr(colon + 1);
    server = server.substr(0, colon);
  }
  if (server.starts_with('[') && server.ends_with(']')) server = server.substr(1, server.size() - 2);
  return {std::string(server), std::string(port)};
}

std::vector<const char*> pointers_to(const std::vector<std::string>& values) {
  std::vector<const char*> pointers;
  pointers.reserve(values.size());
  for (const std::string& value : values) pointers.push_back(value.c_str());
  return pointers;
}

SqlError sql_error_of(const PGresult* result) {
  const auto field = [result](int code) {
    const char* const text = PQresultErrorField(result, code);
    return std::string(text != nullptr ? text : "");
  };
  return {field(PG_DIAG_SQLSTATE),
          field(PG_DIAG_MESSAGE_PRIMARY),
          field(PG_DIAG_CONSTRAINT_NAME),
          field(PG_DIAG_COLUMN_NAME),
          field(PG_DIAG_SOURCE_FUNCTION),
          !field(PG_DIAG_STATEMENT_POSITION).empty() || !field(PG_DIAG_INTERNAL_POSITION).empty()};
}

}  // namespace

void Rows::Clear::operator()(pg_result* result) const { PQclear(result); }
int Rows::size() const { return PQntuples(result_.get()); }
bool Rows::is_null(int row, int column) const { return PQgetisnull(result_.get(), row, column) != 0; }
bool Rows::has_effect() const { return std::string_view(PQcmdTuples(result_.get())) != "0"; }

std::string_view Rows::text(int row, int column) const {
  if (row >= size()) give_up(Errc::malformed, "PostgreSQL has returned fewer rows than it must");
  return {PQgetvalue(result_.get(), row, column),
          static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

std::int64_t Rows::number(int row, int column) const {
  const std::string_view digits = text(row, column);
  std::int64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

// ---- connecting ----

void Connection::Finish::operator()(pg_conn* connection) const { PQfinish(connection); }

Connection::Connection(const PostgresOptions& options, Alarm& alarm, std::string server, Kind kind,
                       const char* address)
    : options_(&options), alarm_(&alarm), server_(std::move(server)) {
  secrets_.add(options.password);
  const auto [host, port] = host_and_port(server_);
  const std::string settings = session_settings(options, kind);
  // libpq takes an empty value from its own variables, such as PGSSLMODE.
  const std::vector<std::pair<const char*, const char*>> words = {
      {"host", host.c_str()},
      {"hostaddr", address},
      {"port", port.c_str()},
      {"dbname", options.database.c_str()},
      {"user", options.user.c_str()},
      {"password", options.password.c_str()},
      {"sslmode", options.authority.empty() ? "" : "verify-full"},
      {"sslrootcert", options.authority.c_str()},
      {"sslcert", options.certificate.c_str()},
      {"sslkey", options.key.c_str()},
      {"replication", kind == Kind::stream ? "database" : "false"},
      {"target_session_attrs", kind == Kind::stream ? "any" : "read-write"},
      {"application_name", "syncline"},
      {"client_encoding", "UTF8"},
      {"keepalives_idle", "15"},
      {"keepalives_interval", "5"},
      {"options", settings.c_str()},
      {nullptr, nullptr}};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : words) {
    names.push_back(name);
    values.push_back(value);
  }
  connection_.reset(PQconnectStartParams(names.data(), values.data(), 0));
  if (!connection_) give_up(Errc::limit, "there is no memory for a connection to PostgreSQL");
  PQsetNoticeReceiver(
      connection_.get(), [](void*, const PGresult*) {}, nullptr);
  finish_connecting();
}

void Connection::finish_connecting() {
  PGconn* const connection = connection_.get();
  PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);  // Only this form has the SQLSTATE of a refused login.
  const Clock::time_point until = Clock::now() + options_->timeout;
  auto state = PQstatus(connection) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  for (; state == PGRES_POLLING_READING || state == PGRES_POLLING_WRITING; state = PQconnectPoll(connection))
    if (!alarm_->wait(socket(), state == PGRES_POLLING_READING ? Alarm::Need::input : Alarm::Need::output,
                      until))
      fail_silent();
  if (state != PGRES_POLLING_OK) {
    std::string_view why = PQerrorMessage(connection);
    const bool is_refused =
        why.find(":  28") != std::string_view::npos || PQconnectionNeedsPassword(connection) != 0;
    // Each address of the name has an entry. One at which nothing listens says least.
    for (std::size_t next = why.find("\nconnection to server");
         next != std::string_view::npos && why.find("Connection refused") < next;
         next = why.find("\nconnection to server"))
      why.remove_prefix(next + 1);
    why = why.substr(0, why.find('\n'));
    if (const std::size_t begin = why.find("failed: "); begin != std::string_view::npos)
      why.remove_prefix(begin + 8);
    give_up(is_refused ? Errc::denied : Errc::network,
            fmt::format("can't connect to PostgreSQL at {}: {}", server_, secrets_.quote(why)));
  }
  PQsetErrorVerbosity(connection, PQERRORS_TERSE);
  if (PQsetnonblocking(connection, 1) != 0) fail_broken();
}

Connection Connection::open(const PostgresOptions& options, Alarm& alarm) {
  Error all{Errc::network, {}};
  for (const std::string& server : options.servers) {
    try {
      return {options, alarm, server, Kind::sql};
    } catch (const Failure& failure) {
      if (all.code != Errc::denied) all.code = failure.error.code;
      all.detail += (all.detail.empty() ? "" : "; ") + failure.error.detail;
    }
  }
  throw Failure{all};
}

Connection Connection::sibling(Kind kind) const {
  return {*options_, *alarm_, server_, kind, PQhostaddr(connection_.get())};
}

int Connection::socket() const { return PQsocket(connection_.get()); }

// ---- failing ----

void Connection::fail(const SqlError& error) const {
  if (error.state.empty()) fail_broken();
  const Errc code = error.state == "42501"          ? Errc::denied
                    : error.state == "57014"        ? Errc::timeout
                    : error.state.starts_with("42") ? Errc::invalid_argument
                                                    : Errc::network;
  give_up(code, fmt::format("PostgreSQL at {} answered: {}", server_, describe(error)));
}

// The message about a wrong value quotes that value.
std::string Connection::describe(const SqlError& error) const {
  const bool has_value = error.state.starts_with("22") && error.state != "2200H";
  return fmt::format("{} ({})", has_value ? "a value is wrong" : secrets_.quote(error.message), error.state);
}

void Connection::fail_broken() const {
  const std::string_view why = PQerrorMessage(connection_.get());
  give_up(Errc::network, fmt::format("the connection to PostgreSQL at {} has ended: {}", server_,
                                     secrets_.quote(why.substr(0, why.find('\n')))));
}

void Connection::fail_silent() const {
  give_up(Errc::timeout, fmt::format("PostgreSQL at {} doesn't answer", server_));
}

// The server reports a slow statement itself, so it gets more time than the statement has.
Clock::time_point Connection::silence_ends() const {
  return Clock::now() + 2 * options_->timeout + std::chrono::seconds(5);
}

// ---- statements ----

void Connection::await_input(bool is_patient) {
  const int unsent = PQflush(connection_.get());
  if (unsent < 0) fail_broken();
  const auto until = is_patient ? Clock::time_point::max() : silence_ends();
  if (!alarm_->wait(socket(), unsent > 0 ? Alarm::Need::either : Alarm::Need::input, until)) fail_silent();
  if (PQconsumeInput(connection_.get()) == 0) fail_broken();
}

std::optional<Rows> Connection::next_result(bool is_patient) {
  while (PQisBusy(connection_.get()) != 0) await_input(is_patient);
  Rows rows(PQgetResult(connection_.get()));
  if (PQstatus(connection_.get()) == CONNECTION_BAD) fail_broken();
  if (!rows.result_) return std::nullopt;
  return rows;
}

// Returns the SQL if the statement is prepared now, which gives a result of its own.
const std::string* Connection::send_statement(const Statement& statement) {
  PGconn* const connection = connection_.get();
  const std::vector<const char*> values = pointers_to(statement.values);
  const int count = static_cast<int>(values.size());
  auto known = prepared_.find(statement.sql);
  const bool is_new = known == prepared_.end() && prepared_.size() < prepared_statements_max;
  if (is_new) {
    known = prepared_.emplace(statement.sql, fmt::format("s{}", ++names_given_)).first;
    if (PQsendPrepare(connection, known->second.c_str(), statement.sql.c_str(), 0, nullptr) == 0)
      fail_broken();
  }
  const int sent = known == prepared_.end() ? PQsendQueryParams(connection, statement.sql.c_str(), count,
                                                                nullptr, values.data(), nullptr, nullptr, 0)
                                            : PQsendQueryPrepared(connection, known->second.c_str(), count,
                                                                  values.data(), nullptr, nullptr, 0);
  if (sent == 0) fail_broken();
  return is_new ? &statement.sql : nullptr;
}

Answers Connection::attempt(std::span<const Statement> statements) {
  if (PQenterPipelineMode(connection_.get()) == 0) fail_broken();
  std::vector<const std::string*> preparing;
  for (const Statement& statement : statements) preparing.push_back(send_statement(statement));
  if (PQpipelineSync(connection_.get()) == 0) fail_broken();

  Answers answers;
  const auto take = [&]() -> std::optional<Rows> {
    std::optional<Rows> rows = next_result();
    if (!rows || next_result()) fail_broken();
    if (PQresultStatus(rows->result_.get()) == PGRES_FATAL_ERROR)
      answers.error = sql_error_of(rows->result_.get());
    if (answers.error) return std::nullopt;
    return rows;
  };
  for (const std::string* const sql : preparing) {
    if (sql != nullptr && !take()) prepared_.erase(*sql);
    if (std::optional<Rows> rows = take()) answers.rows.push_back(std::move(*rows));
  }
  // The commit of statements without a transaction of their own can fail here.
  for (bool is_done = false; !is_done;) {
    const std::optional<Rows> last = next_result();
    const ExecStatusType status = last ? PQresultStatus(last->result_.get()) : PGRES_EMPTY_QUERY;
    if (status == PGRES_FATAL_ERROR) fail(sql_error_of(last->result_.get()));
    is_done = status == PGRES_PIPELINE_SYNC;
  }
  if (PQexitPipelineMode(connection_.get()) == 0) fail_broken();
  return answers;
}

std::vector<Rows> Connection::run(std::span<const Statement> statements) {
  Answers answers = attempt(statements);
  if (answers.error) fail(*answers.error);
  return std::move(answers.rows);
}

void Connection::for_each_row(const Statement& statement, absl::FunctionRef<void(const Rows&)> visit) {
  const std::vector<const char*> values = pointers_to(statement.values);
  if (PQsendQueryParams(connection_.get(), statement.sql.c_str(), static_cast<int>(values.size()), nullptr,
                        values.data(), nullptr, nullptr, 0) == 0 ||
      PQsetSingleRowMode(connection_.get()) == 0)
    fail_broken();
  while (const std::optional<Rows> rows = next_result()) {
    const ExecStatusType status = PQresultStatus(rows->result_.get());
    if (status == PGRES_SINGLE_TUPLE) {
      visit(*rows);
    } else if (status != PGRES_TUPLES_OK) {
      fail(sql_error_of(rows->result_.get()));
    }
  }
}

// ---- the stream ----

void Connection::command(const std::string& text) {
  if (PQsendQuery(connection_.get(), text.c_str()) == 0) fail_broken();
  while (const std::optional<Rows> rows = next_result(true)) {
    const ExecStatusType status = PQresultStatus(rows->result_.get());
    if (status == PGRES_COPY_BOTH) return;
    if (status == PGRES_FATAL_ERROR) fail(sql_error_of(rows->result_.get()));
  }
}

bool Connection::receive(absl::FunctionRef<void(std::string_view)> visit) {
  char* bytes = nullptr;
  int size = PQgetCopyData(connection_.get(), &bytes, 1);
  if (size == 0) {
    if (PQflush(connection_.get()) < 0 || PQconsumeInput(connection_.get()) == 0) fail_broken();
    size = PQgetCopyData(connection_.get(), &bytes, 1);
  }
  if (size == 0) return false;
  if (size < 0) {
    if (const std::optional<Rows> end = next_result()) fail(sql_error_of(end->result_.get()));
    fail_broken();
  }
  const std::unique_ptr<char, void (*)(void*)> owner(bytes, PQfreemem);
  visit({bytes, static_cast<std::size_t>(size)});
  return true;
}

void Connection::send(std::string_view message) {
  if (PQputCopyData(connection_.get(), message.data(), static_cast<int>(message.size())) < 0 ||
      PQflush(connection_.get()) < 0)
    fail_broken();
}

}  // namespace syncline::postgres

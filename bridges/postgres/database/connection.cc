#include "bridges/postgres/database/connection.h"

#include <fmt/core.h>
#include <libpq-fe.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "bridges/postgres/database/failure.h"
#include "net/names/address.h"
#include "net/tcp/dial_order.h"
#include "store/system/authority_bundle.h"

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

// Returns the addresses to try, in their order. One empty text leaves all to libpq, which also explains
// errors.
std::vector<std::string> addresses_of(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const bool is_name =
      !host.empty() && host[0] != '/' && host[0] != '@' && std::getenv("PGHOSTADDR") == nullptr;
  if (!is_name || ::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {""};
  std::vector<sockaddr_storage> all;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next)
    std::memcpy(&all.emplace_back(), each->ai_addr, each->ai_addrlen);
  ::freeaddrinfo(found);
  alternate_families(all);
  std::vector<std::string> texts;
  for (const sockaddr_storage& each : all) {
    std::array<char, NI_MAXHOST> text{};
    const socklen_t size = each.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    if (::getnameinfo(reinterpret_cast<const sockaddr*>(&each), size, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0)
      texts.emplace_back(text.data());
  }
  return texts.empty() ? std::vector<std::string>{""} : texts;
}

// Returns whether an attempt may leave this machine. `address` is a result of addresses_of().
bool is_remote_server(const std::string& host, std::string address) {
  if (const char* const set = std::getenv("PGHOSTADDR"); address.empty() && set != nullptr) address = set;
  if (address.empty()) return !host.starts_with('/') && !host.starts_with('@');
  const auto number = numeric({address, 0});
  return !number || !is_loopback(*number);
}

// Returns the file with the authorities for a server that must prove its name. Empty leaves it to libpq.
std::string authorities_for(const PostgresOptions& options) {
  if (!options.authority.empty() || std::getenv("PGSSLROOTCERT") != nullptr) return options.authority;
  const char* const bundle = os::authority_bundle();
  return bundle != nullptr ? bundle : "";
}

// How far a failed attempt came. The one that came furthest tells an operator most.
enum class Setback { none, nobody_listens, unreachable, answered, login_refused };

Setback setback_of(const PGconn* failed) {
  if (failed == nullptr) return Setback::none;
  const auto says = [failed](const char* text) {
    return std::strstr(PQerrorMessage(failed), text) != nullptr;
  };
  if (says(":  28") || PQconnectionNeedsPassword(failed) != 0) return Setback::login_refused;
  if (says("Connection refused")) return Setback::nobody_listens;
  return says("Is the server running") ? Setback::unreachable : Setback::answered;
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

// libpq tries the addresses of a name in turn, and would wait at the first silent one until the timeout.
Connection::Connection(const PostgresOptions& options, Alarm& alarm, std::string server, Kind kind,
                       std::span<const std::string> addresses)
    : options_(&options), alarm_(&alarm), server_(std::move(server)) {
  secrets_.add(options.password);
  std::vector<Handle> running;
  std::vector<Alarm::Watch> watches;  // One for each that runs.
  Handle failed;
  Clock::time_point next_at = Clock::now();
  Clock::time_point until = next_at;
  const auto follow = [&](Handle attempt, PostgresPollingStatusType state) {
    if (state == PGRES_POLLING_OK) {
      connection_ = std::move(attempt);
    } else if (state == PGRES_POLLING_FAILED) {
      if (setback_of(attempt.get()) > setback_of(failed.get())) failed = std::move(attempt);
      next_at = Clock::now();
    } else {
      // A server that has answered gets more time for the login.
      next_at =
          Clock::now() + (PQstatus(attempt.get()) == CONNECTION_STARTED ? attempt_delay : fallback_delay);
      watches.push_back({PQsocket(attempt.get()),
                         state == PGRES_POLLING_READING ? Alarm::Need::input : Alarm::Need::output});
      running.push_back(std::move(attempt));
    }
  };
  while (!connection_ && !(addresses.empty() && running.empty())) {
    if (!addresses.empty() && Clock::now() >= next_at) {
      Handle attempt = start_connecting(kind, addresses.front());
      addresses = addresses.subspan(1);
      until = Clock::now() + options.timeout;
      const auto state =
          PQstatus(attempt.get()) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
      follow(std::move(attempt), state);
    } else if (const auto ready = alarm.wait_for_any(watches, addresses.empty() ? until : next_at)) {
      Handle attempt = std::move(running[*ready]);
      running.erase(running.begin() + static_cast<std::ptrdiff_t>(*ready));
      watches.erase(watches.begin() + static_cast<std::ptrdiff_t>(*ready));
      const PostgresPollingStatusType state = PQconnectPoll(attempt.get());
      follow(std::move(attempt), state);
    } else if (addresses.empty()) {
      if (setback_of(failed.get()) < Setback::answered) fail_silent();
      break;
    }
  }
  if (!connection_) fail_connecting(failed.get());
  PQsetErrorVerbosity(connection_.get(), PQERRORS_TERSE);
  if (PQsetnonblocking(connection_.get(), 1) != 0) fail_broken();
}

Connection::Handle Connection::start_connecting(Kind kind, const std::string& address) const {
  const PostgresOptions& options = *options_;
  const auto [host, port] = host_and_port(server_);
  const std::string settings = session_settings(options, kind);
  const bool checks_tls =
      !options.authority.empty() || (!options.insecure_plaintext && is_remote_server(host, address));
  const std::string authorities = checks_tls ? authorities_for(options) : "";
  // libpq takes an empty value from its own variables, such as PGSSLMODE.
  const std::vector<std::pair<const char*, const char*>> words = {
      {"host", host.c_str()},
      {"hostaddr", address.c_str()},
      {"port", port.c_str()},
      {"dbname", options.database.c_str()},
      {"user", options.user.c_str()},
      {"password", options.password.c_str()},
      {"sslmode", checks_tls ? "verify-full" : ""},
      {"sslrootcert", authorities.c_str()},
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
  Handle attempt(PQconnectStartParams(names.data(), values.data(), 0));
  if (!attempt) give_up(Errc::limit, "there is no memory for a connection to PostgreSQL");
  PQsetNoticeReceiver(
      attempt.get(), [](void*, const PGresult*) {}, nullptr);
  PQsetErrorVerbosity(attempt.get(),
                      PQERRORS_VERBOSE);  // Only this form has the SQLSTATE of a refused login.
  return attempt;
}

void Connection::fail_connecting(const pg_conn* failed) const {
  std::string_view why = PQerrorMessage(failed);
  why = why.substr(0, why.find('\n'));
  if (const std::size_t begin = why.find("failed: "); begin != std::string_view::npos)
    why.remove_prefix(begin + 8);
  const bool lacks_tls = options_->authority.empty() && setback_of(failed) == Setback::answered &&
                         (why.find("SSL") != why.npos || why.find("certificate") != why.npos);
  give_up(setback_of(failed) == Setback::login_refused ? Errc::denied : Errc::network,
          fmt::format("can't connect to PostgreSQL at {}: {}{}", server_, secrets_.quote(why),
                      lacks_tls ? "; a server beyond loopback needs TLS: name the authority of its "
                                  "certificate, or set insecure-plaintext"
                                : ""));
}

Connection Connection::open(const PostgresOptions& options, Alarm& alarm) {
  Error all{Errc::network, {}};
  for (const std::string& server : options.servers) {
    try {
      return {options, alarm, server, Kind::sql, addresses_of(host_and_port(server).first)};
    } catch (const Failure& failure) {
      if (all.code != Errc::denied) all.code = failure.error.code;
      all.detail += (all.detail.empty() ? "" : "; ") + failure.error.detail;
    }
  }
  throw Failure{all};
}

Connection Connection::sibling(Kind kind) const {
  return {*options_, *alarm_, server_, kind, std::array{std::string(PQhostaddr(connection_.get()))}};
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
Clock::time_point Connection::idling_ends() const { return Clock::now() + options_->timeout / 4; }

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

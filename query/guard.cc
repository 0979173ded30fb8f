#include "query/guard.h"

#include <algorithm>
#include <climits>
#include <utility>

#include "query/failing_row.h"
#include "query/schema.h"
#include "store/core/access/guarded.h"

namespace syncline::querying {
namespace {

// Each list has a space before and after every name.
constexpr std::string_view steady_functions =
    " -> ->> abs acos acosh all_words asin asinh atan atan2 atanh avg bm25 ceil ceiling char coalesce concat"
    " concat_ws cos fold"
    " cosh count cume_dist degrees dense_rank exp first_value floor format glob group_concat hex highlight if"
    " ifnull iif instr json json_array json_array_length json_error_position json_extract json_group_array"
    " json_group_object json_insert json_object json_patch json_pretty json_quote json_remove json_replace"
    " json_set json_type json_valid lag last_value lead length like likelihood likely ln log log10 log2 lower"
    " ltrim match max min mod nth_value ntile nullif octet_length percent_rank pi pow power printf quote "
    "radians"
    " rank replace round row_number rtrim sign sin sinh snippet sqrt string_agg substr substring sum tan tanh"
    " total trim trunc typeof unhex unicode unlikely upper zeroblob ";
constexpr std::string_view date_functions = " date datetime julianday strftime time timediff unixepoch ";
constexpr std::string_view volatile_functions =
    " current_date current_time current_timestamp random randomblob ";
// One call of these may take the product of the sizes of its arguments, or looks up each character.
constexpr std::string_view slow_functions =
    " all_words fold glob instr json_patch like ltrim replace rtrim snippet trim ";

constexpr std::size_t cached_statements_max = 256;
constexpr std::size_t cached_sql_bytes_max = std::size_t{256} << 10;
constexpr std::size_t usual_selects_max = 100;
constexpr int steps_between_checks = 200;
constexpr int like_pattern_bytes_max = 1'024;  // LIKE takes the product of both sizes in the worst case.
constexpr int result_columns_max = 1'024;
constexpr int program_steps_max = 250'000;
constexpr std::size_t largest_values_max = 256;  // So many terms of a query may each have `value_bytes_max`.
constexpr std::size_t value_overhead_bytes = 8;

const char* const only_select = "a query must be one SELECT statement";

tl::unexpected<Error> wrong_query(std::string why) { return failure(Errc::invalid_argument, std::move(why)); }

tl::unexpected<Error> volatile_query() {
  return wrong_query("a live query can't use chance or the current time: pass the value as a parameter");
}

tl::unexpected<Error> beyond_limit(const std::string& what, std::size_t limit, const std::string& unit) {
  return failure(Errc::too_large, what + " exceeds the limit of " + std::to_string(limit) + " " + unit);
}

Value column_value(sqlite3_stmt* statement, int column) {
  switch (sqlite3_column_type(statement, column)) {
    case SQLITE_INTEGER:
      return std::int64_t{sqlite3_column_int64(statement, column)};
    case SQLITE_FLOAT:
      return sqlite3_column_double(statement, column);
    case SQLITE_TEXT:
      return column_bytes(statement, column);
    case SQLITE_BLOB:
      return Blob{std::string(column_bytes(statement, column))};
    default:
      return {};
  }
}

QueryShape shape_of_statement(sqlite3_stmt* statement) {
  QueryShape shape;
  for (int number = 1; number <= sqlite3_bind_parameter_count(statement); ++number) {
    const char* const name = sqlite3_bind_parameter_name(statement, number);
    shape.parameters.emplace_back(name == nullptr || *name == '?' ? "" : name + 1);
  }
  for (int column = 0; column < sqlite3_column_count(statement); ++column) {
    const char* const name = sqlite3_column_name(statement, column);
    shape.columns.emplace_back(name != nullptr ? name : "");
  }
  return shape;
}

}  // namespace

std::chrono::steady_clock::time_point end_of_wait(std::chrono::milliseconds length) {
  constexpr std::chrono::milliseconds longest = std::chrono::hours(24 * 365);
  return std::chrono::steady_clock::now() + std::clamp(length, std::chrono::milliseconds(0), longest);
}

// The limits and the authorizer are in force while this exists. That includes the steps, because SQLite may
// prepare a statement again.
class Guard::Turn {
 public:
  explicit Turn(Guard& guard) : guard_(guard) {
    const TablesOptions& options = guard.options_;
    guard.phase_ = Phase::stepping;
    guard.time_limit_ = {std::chrono::steady_clock::now(), end_of_wait(options.time_max)};
    guard.findings_.refusal.clear();
    guard.connection_.files().limit_temporary(
        static_cast<std::int64_t>(std::min<std::uint64_t>(options.temporary_bytes_max, INT64_MAX)));
    length_ = sqlite3_limit(guard.connection_.get(), SQLITE_LIMIT_LENGTH,
                            static_cast<int>(std::min<std::size_t>(options.value_bytes_max, INT_MAX)));
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  ~Turn() {
    if (statement_ != nullptr) {
      sqlite3_reset(statement_);
      sqlite3_clear_bindings(statement_);
    }
    if (has_slow_calls_) guard_.check_every(steps_between_checks);
    sqlite3_limit(guard_.connection_.get(), SQLITE_LIMIT_LENGTH, length_);
    guard_.connection_.files().limit_temporary(INT64_MAX);
    guard_.phase_ = Phase::trusted;
  }

  // Resets this statement at the end.
  void use(const Prepared& prepared) {
    statement_ = prepared.statement.get();
    has_slow_calls_ = prepared.has_slow_calls;
    if (has_slow_calls_) guard_.check_every(1);
    if (prepared.terms <= largest_values_max) return;
    // Nothing interrupts SQLite while it computes one row, so the terms of a long query share the room.
    const std::size_t room = std::min<std::size_t>(guard_.options_.value_bytes_max, INT_MAX);
    sqlite3_limit(guard_.connection_.get(), SQLITE_LIMIT_LENGTH,
                  static_cast<int>(std::uint64_t{room} * largest_values_max / prepared.terms));
  }

 private:
  Guard& guard_;
  int length_ = 0;
  sqlite3_stmt* statement_ = nullptr;
  bool has_slow_calls_ = false;
};

Guard::Guard(SqlConnection& connection, const Declaration& declaration, const TablesOptions& options,
             const std::atomic<bool>& stops)
    : connection_(connection),
      declaration_(declaration),
      options_(options),
      stops_(stops),
      tables_{"json_each", "json_tree"} {
  for (const DeclaredTable& table : declaration.tables())
    for (const std::string& name : names_of(table)) tables_.insert(folded(name));
  sqlite3* const db = connection.get();
  sqlite3_limit(db, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, like_pattern_bytes_max);
  sqlite3_limit(db, SQLITE_LIMIT_COLUMN, result_columns_max);
  sqlite3_limit(db, SQLITE_LIMIT_VDBE_OP, program_steps_max);
  sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
  // Setting an authorizer makes SQLite prepare all statements again, so this one stays.
  const auto authorizer = [](void* self, int action, const char* first, const char* second, const char*,
                             const char*) {
    return static_cast<Guard*>(self)->authorize(action, first != nullptr ? first : "",
                                                second != nullptr ? second : "");
  };
  sqlite3_set_authorizer(db, authorizer, this);
  check_every(steps_between_checks);
}

void Guard::check_every(int steps) {
  const auto must_stop = [](void* pointer) -> int {
    Guard& self = *static_cast<Guard*>(pointer);
    return self.stops_.load(std::memory_order_relaxed) || (self.phase_ != Phase::trusted && self.is_late());
  };
  sqlite3_progress_handler(connection_.get(), steps, must_stop, this);
}

Guard::~Guard() {
  cache_.clear();
  sqlite3_set_authorizer(connection_.get(), nullptr, nullptr);
  sqlite3_progress_handler(connection_.get(), 0, nullptr, nullptr);
}

Result<void> Guard::connect_tables() {
  std::string sql = "SELECT 1 FROM json_each('[]'), json_tree('[]');";
  for (const DeclaredTable& table : declaration_.tables())
    if (!table.search.empty()) sql += "SELECT 1 FROM " + quoted_name(names_of(table)[1]) + " LIMIT 0;";
  return connection_.execute(sql);
}

// To sort by a value, SQLite makes a record that has it twice. Quoting may double it, too.
void Guard::make_room_for_row(std::uint64_t bytes) {
  const auto room = static_cast<std::size_t>(4 * std::min<std::uint64_t>(bytes, INT_MAX / 4));
  const TablesOptions defaults;
  for (const auto limit : {&TablesOptions::value_bytes_max, &TablesOptions::result_bytes_max,
                           &TablesOptions::temporary_bytes_max})
    if (options_.*limit >= defaults.*limit) options_.*limit = std::max(options_.*limit, room);
}

// ---- what a query may do ----

int Guard::authorize(int action, std::string_view first, std::string_view second) {
  if (phase_ == Phase::trusted || action == SQLITE_RECURSIVE) return SQLITE_OK;
  // Nothing else can end the preparation of a statement with very many subqueries.
  if (action == SQLITE_SELECT) {
    findings_.is_late = phase_ == Phase::preparing && ++findings_.selects > usual_selects_max && is_late();
    return findings_.is_late ? SQLITE_DENY : SQLITE_OK;
  }
  if (action == SQLITE_READ) {
    const std::string table = folded(first);
    // Without a column, the name may be that of a WITH clause.
    if (tables_.contains(table) || (second.empty() && !is_reserved_table(table))) return SQLITE_OK;
    return refuse("a query can't read the table " + std::string(first));
  }
  if (action == SQLITE_FUNCTION) {
    ++findings_.calls;
    const std::string name = " " + folded(second) + " ";
    const auto is_in = [&name](std::string_view list) { return list.find(name) != std::string_view::npos; };
    findings_.is_volatile = findings_.is_volatile || is_in(volatile_functions);
    findings_.has_slow_calls = findings_.has_slow_calls || is_in(slow_functions);
    findings_.has_dates = findings_.has_dates || is_in(date_functions);
    if (is_in(steady_functions) || is_in(date_functions) || is_in(volatile_functions)) return SQLITE_OK;
    return refuse("a query can't call the function " + std::string(second));
  }
  // A search asks for this one.
  if (action == SQLITE_PRAGMA && phase_ == Phase::stepping && first == "data_version") return SQLITE_OK;
  return refuse(only_select);
}

int Guard::refuse(std::string why) {
  if (findings_.refusal.empty()) findings_.refusal = std::move(why);
  return SQLITE_DENY;
}

// ---- statements ----

Result<Guard::Prepared*> Guard::prepared(std::string_view sql) {
  const auto found = cache_.find(absl::string_view(sql.data(), sql.size()));
  if (found != cache_.end()) return &found->second;
  Result<Prepared> made = prepare(sql);
  phase_ = Phase::stepping;
  if (!made) return tl::unexpected(std::move(made.error()));
  while (!cache_.empty() &&
         (cache_.size() >= cached_statements_max || cached_bytes_ > cached_sql_bytes_max)) {
    cached_bytes_ -= cache_.begin()->first.size();
    cache_.erase(cache_.begin());
  }
  cached_bytes_ += sql.size();
  return &cache_.emplace(std::string(sql), std::move(*made)).first->second;
}

Result<Guard::Prepared> Guard::prepare(std::string_view sql) {
  if (sql.size() > options_.sql_bytes_max) return beyond_limit("the SQL", options_.sql_bytes_max, "bytes");
  if (const std::size_t zero = sql.find('\0'); zero != std::string_view::npos)
    return wrong_query(place_in(sql, zero) + "SQL can't have a zero byte");
  phase_ = Phase::preparing;
  findings_ = {};
  const std::string text(sql);
  sqlite3_stmt* statement = nullptr;
  const char* rest = nullptr;
  const int code =
      sqlite3_prepare_v3(connection_.get(), text.c_str(), -1, SQLITE_PREPARE_PERSISTENT, &statement, &rest);
  Prepared made{SqlStatement(statement), {}, false, false};
  if (code != SQLITE_OK) return error(findings_.is_late ? SQLITE_INTERRUPT : code, place_of_error(sql));
  if (statement == nullptr || sqlite3_stmt_readonly(statement) == 0 || sqlite3_column_count(statement) == 0 ||
      sqlite3_stmt_isexplain(statement) != 0)
    return wrong_query(only_select);
  made.shape = shape_of_statement(statement);
  made.has_slow_calls = findings_.has_slow_calls;
  const auto concatenations = static_cast<std::size_t>(std::ranges::count(sql, '|')) / 2;
  made.terms = made.shape.columns.size() + findings_.calls + concatenations;
  made.is_volatile =
      findings_.is_volatile || (findings_.has_dates && folded(sql).find("'now'") != std::string::npos);
  if (*rest == '\0') return made;
  const int rest_code = sqlite3_prepare_v2(connection_.get(), rest, -1, &statement, nullptr);
  if (const SqlStatement second(statement); rest_code == SQLITE_OK && second == nullptr) return made;
  const std::size_t offset = sql.find_first_not_of(" \t\r\n;", static_cast<std::size_t>(rest - text.c_str()));
  return wrong_query(place_in(sql, offset) + only_select);
}

Result<void> Guard::bind(const Prepared& prepared, const QueryView& query, bool needs_all) {
  const std::vector<std::string>& names = prepared.shape.parameters;
  sqlite3_stmt* const statement = prepared.statement.get();
  if (query.named != nullptr)
    for (const auto& [name, value] : *query.named)
      if (name.empty() || std::find(names.begin(), names.end(), name) == names.end())
        return wrong_query("the query has no parameter :" + name);
  std::size_t used = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const int number = static_cast<int>(i + 1);
    int code = SQLITE_OK;
    if (query.keyspace != nullptr && names[i] == "keyspace") {
      code = bind_text(statement, number, *query.keyspace);
    } else if (query.named != nullptr && query.named->contains(names[i])) {
      code = bind_value(statement, number, query.named->find(names[i])->second);
    } else if (used < query.parameters->size()) {
      code = bind_value(statement, number, (*query.parameters)[used++]);
    } else if (needs_all) {
      return wrong_query("the parameter " +
                         (names[i].empty() ? "?" + std::to_string(number) : ":" + names[i]) +
                         " has no value");
    }
    if (code != SQLITE_OK) return error(code);
  }
  if (used == query.parameters->size()) return {};
  return wrong_query("the query takes " + std::to_string(used) + " values by their position, but got " +
                     std::to_string(query.parameters->size()));
}

Result<Rows> Guard::collect(const Prepared& prepared) {
  sqlite3_stmt* const statement = prepared.statement.get();
  Rows result{prepared.shape.columns, {}};
  const std::size_t columns = result.columns.size();
  std::size_t bytes = 0;
  for (int code = 0; (code = sqlite3_step(statement)) != SQLITE_DONE;) {
    if (code != SQLITE_ROW) return error(code);
    if (result.rows.size() == options_.rows_max) return beyond_limit("the result", options_.rows_max, "rows");
    std::vector<Value>& row = result.rows.emplace_back();
    row.reserve(columns);
    for (std::size_t column = 0; column < columns; ++column) {
      const Value& value = row.emplace_back(column_value(statement, static_cast<int>(column)));
      bytes += value_overhead_bytes;
      if (value.text() != nullptr) bytes += value.text()->size();
      if (value.blob() != nullptr) bytes += value.blob()->bytes.size();
      if (bytes > options_.result_bytes_max)
        return beyond_limit("the result", options_.result_bytes_max, "bytes");
    }
  }
  return result;
}

namespace {

template <class Call>
auto ask_sink(const Call& call) {
  decltype(call()) answer;
  if (const auto thrown = guarded([&] { answer = call(); }))
    answer = failure(Errc::aborted, "the RowSink threw: " + *thrown);
  return answer;
}

}  // namespace

// Returns no rows, because the sink has them.
Result<Rows> Guard::pour(const Prepared& prepared, RowSink& sink) {
  sqlite3_stmt* const statement = prepared.statement.get();
  std::vector<Value> row(prepared.shape.columns.size());
  Result<void> taken = ask_sink([&] { return sink.begin(prepared.shape.columns); });
  for (int code = 0; taken && (code = sqlite3_step(statement)) != SQLITE_DONE;) {
    if (code != SQLITE_ROW) return error(code);
    for (std::size_t column = 0; column < row.size(); ++column)
      row[column] = column_value(statement, static_cast<int>(column));
    taken = ask_sink([&] { return sink.add(row); });
  }
  if (!taken) return tl::unexpected(std::move(taken.error()));
  return Rows();
}

// ---- the calls ----

Result<Rows> Guard::run(const QueryView& query, bool is_live) {
  Turn turn(*this);
  if (is_live) time_limit_.count_processor_time();
  const Result<Prepared*> found = prepared(query.sql);
  if (!found) return tl::unexpected(found.error());
  const Prepared& statement = **found;
  if (is_live && statement.is_volatile) return volatile_query();
  turn.use(statement);
  if (auto bound = bind(statement, query, true); !bound) return tl::unexpected(std::move(bound.error()));
  Result<Rows> rows = query.sink != nullptr ? pour(statement, *query.sink) : collect(statement);
  if (!rows) name_cause(rows.error(), statement.statement.get(), query);
  if (rows && is_live && connection_.files().has_read_clock()) return volatile_query();
  return rows;
}

Result<Rows> Guard::run(const QueryView& query) {
  if (query.sink == nullptr) return run(query, false);
  const TablesOptions usual = options_;
  const auto limits = ask_sink([&] { return Result<RowSink::Limits>(query.sink->limits()); });
  if (!limits) return tl::unexpected(limits.error());
  options_.time_max = std::max(usual.time_max, limits->time_max);
  options_.temporary_bytes_max = std::max(usual.temporary_bytes_max, limits->temporary_bytes_max);
  Result<Rows> rows = run(query, false);
  options_ = usual;
  return rows;
}

Result<Rows> Guard::run_live(const QueryView& query, PageList& pages) {
  sqlite3_db_release_memory(connection_.get());  // The cache would hide reads.
  connection_.files().record_reads();
  Result<Rows> rows = run(query, true);
  pages = connection_.files().take_read();
  return rows;
}

Result<QueryShape> Guard::describe(std::string_view sql) {
  const Turn turn(*this);
  const Result<Prepared*> found = prepared(sql);
  if (!found) return tl::unexpected(found.error());
  return (*found)->shape;
}

Result<std::string> Guard::explain(const QueryView& query) {
  Prepared plan;
  Turn turn(*this);
  if (const Result<Prepared*> found = prepared(query.sql); !found) return tl::unexpected(found.error());
  const std::size_t begin = query.sql.find_first_not_of(" \t\r\n;");
  auto statement = connection_.prepare("EXPLAIN QUERY PLAN " + std::string(query.sql.substr(begin)));
  if (!statement) return wrong_query(only_select);
  plan.shape = shape_of_statement(statement->get());
  plan.statement = std::move(*statement);
  turn.use(plan);
  const Result<Rows> steps = bind(plan, query, false).and_then([&] { return collect(plan); });
  if (!steps) return tl::unexpected(steps.error());
  // Each row has its id, the id of its parent, an unused column, and the text.
  std::map<Value, std::size_t> indents;
  std::string text;
  for (const std::vector<Value>& step : steps->rows) {
    const std::size_t indent = indents[step[1]];
    indents[step[0]] = indent + 2;
    text.append(indent, ' ').append(to_string(step[3])).push_back('\n');
  }
  return text;
}

// ---- errors ----

tl::unexpected<Error> Guard::error(int code, const std::string& place) const {
  const int primary = code & 0xff;
  if (primary == SQLITE_INTERRUPT && !stops_) {
    return failure(Errc::timeout, "the query ran for more than " + std::to_string(options_.time_max.count()) +
                                      " ms: narrow it, or declare an index");
  }
  if (!findings_.refusal.empty()) return wrong_query(place + findings_.refusal);
  if (connection_.files().has_hit_limit())
    return beyond_limit("the query's sorting", options_.temporary_bytes_max, "bytes in temporary files");
  if (primary == SQLITE_TOOBIG) {
    const int limit = sqlite3_limit(connection_.get(), SQLITE_LIMIT_LENGTH, -1);
    return beyond_limit("a value", static_cast<std::size_t>(limit), "bytes");
  }
  if (primary == SQLITE_NOMEM)
    return failure(Errc::too_large, "the query is too complex, or needs too much memory");
  // A search calls it corrupt if it can't match a text, although all pages are sound.
  if (primary == SQLITE_ERROR || primary == SQLITE_MISMATCH || primary == SQLITE_CONSTRAINT ||
      primary == SQLITE_RANGE || primary == SQLITE_AUTH || code == SQLITE_CORRUPT_VTAB)
    return wrong_query(place + sqlite3_errmsg(connection_.get()));
  return connection_.error(code);
}

// Adds the row that made the statement fail, if the rest of the query's time is enough to find it.
void Guard::name_cause(Error& failed, sqlite3_stmt* statement, const QueryView& query) {
  const int code = sqlite3_reset(statement);
  if (code != SQLITE_ERROR && code != SQLITE_TOOBIG) return;
  const std::string reason = sqlite3_errmsg(connection_.get());
  const auto fails_alike = [&](const std::string& sql) {
    if (is_late()) return false;
    const Result<Prepared> trial = prepare(sql);
    phase_ = Phase::stepping;
    if (!trial || !bind(*trial, query, true)) return false;
    int last = SQLITE_ROW;
    while (last == SQLITE_ROW) last = sqlite3_step(trial->statement.get());
    return last == code && reason == sqlite3_errmsg(connection_.get());
  };
  // These are about the text of a search, whatever row it was tried for.
  if (reason.starts_with("fts5: ") || reason.starts_with("no such column") ||
      reason.starts_with("unknown special query") || reason == "unterminated string") {
    failed.detail += ": to search for what a person typed, use all_words(?)";
    return;
  }
  failed.detail += name_failing_rows(connection_, declaration_, sqlite3_sql(statement), fails_alike);
  if (reason == "malformed JSON")
    failed.detail += R"(: if a place may have plain text, read it with -> or declare it with "as": "json")";
}

std::string Guard::place_of_error(std::string_view sql) const {
#if SQLITE_VERSION_NUMBER >= 3038000
  if (const int offset = sqlite3_error_offset(connection_.get()); offset >= 0)
    return place_in(sql, static_cast<std::size_t>(offset));
#endif
  const std::string_view message = sqlite3_errmsg(connection_.get());
  if (message == "incomplete input") return place_in(sql, sql.size());
  // SQLite has no offset for these. The name tells the place if it occurs only once.
  for (const std::string_view start : {"no such table: ", "no such column: "}) {
    if (!message.starts_with(start)) continue;
    const std::size_t offset = sql.find(message.substr(start.size()));
    if (offset != std::string_view::npos && offset == sql.rfind(message.substr(start.size())))
      return place_in(sql, offset);
  }
  return {};
}

}  // namespace syncline::querying

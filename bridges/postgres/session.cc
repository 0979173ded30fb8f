#include "bridges/postgres/session.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "bridges/postgres/database/checks.h"
#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/database/quoting.h"

namespace syncline::postgres {
namespace {

using std::chrono::milliseconds;

// A round judges only so much, so that rows keep flowing.
constexpr std::size_t keyspaces_per_round = 64;
constexpr std::size_t edits_per_keyspace = 1'024;
constexpr milliseconds judging_time{500};

constexpr std::size_t shown_names_max = 5;
constexpr const char* begin_reading_sql = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
constexpr const char* snapshot_sql = "SELECT pg_current_snapshot()";

}  // namespace

BridgeSession::BridgeSession(Replica& replica, const PostgresOptions& options, const Layout& layout,
                             Alarm& alarm, SharedProgress& progress)
    : replica_(replica),
      options_(options),
      layout_(layout),
      alarm_(alarm),
      progress_(progress),
      reader_(Connection::open(options, alarm)),
      writer_(reader_.sibling(Connection::Kind::edits)),
      catalog_(open_catalog()),
      scratch_(CompanionHost(replica).store_path()),
      claims_(replica, options, database_, catalog_, {replica, reader_, catalog_, layout, marks_}),
      stream_(open_stream()) {
  note_names(writer_, database_, catalog_);
  stream_.use(catalog_);
  sweep_all();
}

Catalog BridgeSession::open_catalog() {
  Problems problems;
  if (!check_server(reader_, options_, problems)) demand_no(problems);
  reader_.ask({begin_reading_sql});
  std::optional<Catalog> catalog = read_checked_catalog(reader_, options_, problems);
  demand_no(problems);
  shapes_ = Catalog::shapes_from(reader_.ask(catalog.value().shapes_statement()));
  database_ = database_identity(reader_);
  recall_key_names(reader_, database_, catalog.value());
  reader_.ask({"COMMIT"});
  return std::move(catalog.value());
}

ChangeStream BridgeSession::open_stream() {
  Connection connection = reader_.sibling(Connection::Kind::stream);
  show_obstacle("PostgreSQL creates its replication slot only when the open transactions have ended");
  ChangeStream stream(std::move(connection), alarm_, marks_);
  show_obstacle({});
  return stream;
}

void BridgeSession::show_obstacle(std::string obstacle) {
  progress_.change([&](Progress& progress) { progress.status.obstacle = std::move(obstacle); });
}

bool BridgeSession::run_round() {
  const Clock::time_point began = Clock::now();
  changes_.follow();
  claims_.verify();
  Judged judged = locked_since_ ? Judged() : judge_waiting_edits();
  if (!begin_snapshot()) return false;
  stream_.catch_up(writer_, reader_);
  plan_sweeps();
  RowSource source(reader_, catalog_, layout_, marks_);
  source.read_marked(marks_.take(sweep_.page_rows()),
                     [this](const std::string& key, const Row& row) { return may_have_moved(key, row); });
  was_behind_ = marks_.is_behind() || stream_.is_behind();
  // A sweep would confirm places that the first look at the documents then doubts.
  if (!changes_.is_scanning()) sweep_.read(catalog_, source);
  reader_.ask({"COMMIT"});
  sweep_.fit_page_to(source);

  claims_.verify();
  const RowWriter::Tally tally = rows_.write(source.rows(), std::move(judged));
  for (const std::string& key : source.odd_keys())
    rows_.skip(key, "its primary key can't be written as the key of a document");
  if (sweep_.is_done() && !changes_.is_scanning() && scratch_.has_doubtful()) scratch_.queue_doubtful();
  publish(began, tally);
  return true;
}

void BridgeSession::rest() {
  Clock::time_point until = Clock::now() + round_period_max;
  if (locked_since_) {
    alarm_.wait(-1, Alarm::Need::input, Clock::now() + milliseconds(200));
    return;
  }
  if (marks_.has_ready() || stream_.is_behind() || !sweep_.is_done() || !changes_.is_current()) return;
  // A held mark is usually seen at once, but a commit may wait long for its standby.
  if (marks_.has_held()) until = Clock::now() + milliseconds(20);
  stream_.await_change(std::min({until, backlog_.due(), next_sweep_}));
}

// ---- judging ----

// A PL/pgSQL trigger keeps its plans for as long as the connection, even if a column gets another type. Its
// error then looks like a fault of the setup.
void BridgeSession::renew_writer() {
  if (!doubts_writer_ || Clock::now() < next_renewal_) return;
  writer_ = reader_.sibling(Connection::Kind::edits);
  doubts_writer_ = false;
  next_renewal_ = Clock::now() + round_period_max;
}

BridgeSession::Judged BridgeSession::judge_waiting_edits() {
  const std::vector<std::string> names = backlog_.next(keyspaces_per_round);
  // After a change of the catalog, the plans of edits could lack a check.
  if (names.empty() || Catalog::shapes_from(reader_.ask(catalog_.shapes_statement())) != shapes_) return {};
  renew_writer();
  Judged judged;
  Judge judge({writer_, reader_, options_, catalog_}, shapes_, backlog_);
  const Clock::time_point until = Clock::now() + judging_time;
  for (const std::string& name : names) {
    JudgedRecords& records = judged[name];
    if (!backlog_.is_delayed(name)) judge_keyspace(judge, name, until, records);
    if (Clock::now() < until) continue;
    backlog_.continue_after(name);
    break;
  }
  judge.flush();
  return judged;
}

void BridgeSession::judge_keyspace(Judge& judge, const std::string& name, Clock::time_point until,
                                   JudgedRecords& judged) {
  std::optional<Keyspace> keyspace = replica_.find_keyspace(name);
  if (!keyspace) return;
  // Stalled edits, and those that they block, must not crowd out the others.
  const std::size_t count =
      backlog_.has_stalls(name) ? std::numeric_limits<std::size_t>::max() : edits_per_keyspace;
  std::vector<StoredEdit> edits;
  or_give_up(keyspace->read([&](Reader& reader) { edits = JudgeAccess::edits(reader, count); }));
  if (edits.empty()) return;
  const Version arrived = keyspace->version();
  or_give_up(keyspace->flush());  // Otherwise a crash could give a judged counter to another edit.

  const bool retries = backlog_.retries_stalls(name);
  StalledEdits earlier(catalog_);
  std::set<std::string> stalled;
  bool has_tried_all = edits.size() < count;
  for (const StoredEdit& edit : edits) {
    const EditRecord record = record_of(edit, catalog_);
    const bool is_blocked = earlier.blocks(record);
    if (is_blocked || (!retries && backlog_.is_stalled(name, edit.key))) {
      if (!is_blocked) stalled.insert(edit.key);
      earlier.add(edit, record);
      continue;
    }
    const std::variant<Judge::Verdict, Later> outcome = judge.judge(name, edit, record, arrived, earlier);
    const Later* const later = std::get_if<Later>(&outcome);
    if (later == nullptr) {
      take_verdict(name, edit, std::get<Judge::Verdict>(outcome), judged);
    } else {
      postpone(name, edit, record, *later);
      stalled.insert(edit.key);
      earlier.add(edit, record);
    }
    if ((later == nullptr || later->stalls) && Clock::now() < until) continue;
    has_tried_all = false;
    break;
  }
  if (has_tried_all && judged.empty()) backlog_.rest(name, stalled);
  judge.release_locks();  // The next keyspace may wait for the hub's disk.
}

void BridgeSession::take_verdict(const std::string& name, const StoredEdit& edit,
                                 const Judge::Verdict& verdict, JudgedRecords& judged) {
  backlog_.note_progress(name, edit.key);
  progress_.change([&](Progress& progress) {
    if (verdict.is_new)
      ++(verdict.code.empty() ? progress.status.edits_accepted : progress.status.edits_rejected);
  });
  judged.emplace(edit.key, JudgedRecord{{edit.actor, edit.counter}, verdict.code});
  marks_.insist(rejection_key(name, edit));
  const auto mark = [&](const std::string& key) {
    scratch_.add_place(key, name);
    marks_.add(key);
  };
  for (const EditRow& row : parse_edit_record(edit.text).value_or(EditRecord()).rows) {
    mark(row.key);
    if (const std::string key = catalog_.present_key(row.key); key != row.key) mark(key);
  }
}

void BridgeSession::postpone(const std::string& name, const StoredEdit& edit, const EditRecord& record,
                             const Later& later) {
  doubts_writer_ = doubts_writer_ || later.blames_setup;
  const PostgresStatus::Stalled shown{later.blames_setup ? stall_id(name, edit) : "", shortened(name),
                                      record.rows.empty() ? "" : shortened(record.rows.front().key),
                                      later.reason};
  if (later.stalls ? backlog_.stall(name, edit.key, shown) : backlog_.delay(name, later.reason))
    replica_.log(LogLevel::warning, "edits wait for PostgreSQL",
                 {{"keyspace", shown.keyspace}, {"reason", later.reason}});
}

// ---- reading ----

// The locks come before the snapshot. Otherwise a table that ALTER has just rewritten would read as empty.
//
// LOCK needs a right on the whole table. A query locks with a right on any column, but it takes the snapshot.
// So the other connection holds those tables until this one has them.
Answers BridgeSession::lock_and_look() {
  std::string tables;
  std::vector<Statement> queries;
  for (const Table& table : catalog_.tables()) {
    if (!table.is_mirrored()) continue;
    if (table.is_lockable) {
      append_item(tables, table.sql);
    } else {
      queries.push_back({"SELECT FROM " + table.sql + " LIMIT 0"});
    }
  }
  std::vector<Statement> statements{{begin_reading_sql},
                                    {"LOCK " + tables + " IN ACCESS SHARE MODE NOWAIT"},
                                    {snapshot_sql},
                                    catalog_.shapes_statement()};
  if (queries.empty()) return reader_.attempt(statements);
  statements.insert(statements.end(), queries.begin(), queries.end());
  queries.insert(queries.begin(), {"BEGIN"});
  Answers answers = writer_.attempt(queries);
  if (!answers.error) answers = reader_.attempt(statements);
  writer_.ask({"ROLLBACK"});
  return answers;
}

bool BridgeSession::begin_snapshot() {
  const Answers answers = lock_and_look();
  if (!answers.error) {
    if (std::exchange(locked_since_, std::nullopt)) show_obstacle({});
    take_snapshot(answers.rows[2]);
    follow_catalog(answers.rows[3]);
    return true;
  }
  if (answers.error->state != "55P03") reader_.fail(*answers.error);
  // The stream goes on meanwhile, so that PostgreSQL keeps no WAL for it.
  reader_.ask({"ROLLBACK"});
  take_snapshot(reader_.ask({snapshot_sql}));
  stream_.catch_up(writer_, reader_);
  locked_since_ = locked_since_.value_or(Clock::now());
  if (Clock::now() > *locked_since_ + std::chrono::seconds(1))
    show_obstacle("another transaction has locked a table");
  return false;
}

void BridgeSession::take_snapshot(const Rows& text) {
  std::optional<Snapshot> snapshot = Snapshot::parse(text.text(0, 0));
  if (!snapshot) give_up(Errc::malformed, "PostgreSQL has named a snapshot that the bridge can't read");
  marks_.see_from(std::move(*snapshot));
}

void BridgeSession::follow_catalog(const Rows& shapes) {
  const std::vector<TableShape> former = std::exchange(shapes_, Catalog::shapes_from(shapes));
  if (former == shapes_) return;
  Problems problems;
  std::optional<Catalog> catalog = read_checked_catalog(reader_, options_, problems);
  demand_no(problems);
  if (catalog.value().shapes_statement().values != catalog_.shapes_statement().values)
    give_up(Errc::aborted, "a table's name now means one in another schema");
  const Catalog older = std::exchange(catalog_, std::move(catalog.value()));
  recall_key_names(reader_, database_, catalog_);
  note_names(writer_, database_, catalog_);
  stream_.use(catalog_);
  for (const Table& table : catalog_.tables()) {
    const std::size_t place = catalog_.place_of(table);
    if (former[place].rows == shapes_[place].rows &&
        older.keyspace_sql(older.tables()[place], "t") == catalog_.keyspace_sql(table, "t"))
      continue;
    marks_.distrust_held(table.id);
    sweep(table);
  }
}

// While marks wait, a child may be read without its parent. That parent may have moved there and back since.
bool BridgeSession::may_have_moved(const std::string& key, const Row& row) {
  if (was_behind_ || row.state == Row::State::unread) return true;
  const std::vector<std::string> places = scratch_.keyspaces_of(key);
  return row.state == Row::State::absent ? !places.empty() : places != std::vector{row.keyspace};
}

void BridgeSession::sweep(const Table& table) {
  rows_.forget_skipped(table);
  const std::size_t tables = sweep_.add(catalog_, table);
  progress_.change([&](Progress& progress) { progress.status.sweeps += tables; });
}

void BridgeSession::sweep_all() {
  for (const Table& table : catalog_.tables())
    if (!table.via) sweep(table);
  next_sweep_ = Clock::now() + options_.check_period;
}

void BridgeSession::plan_sweeps() {
  // A sweep of all tables doesn't interrupt another one, so that each table gets its turn.
  if (sweep_.is_done() && (marks_.take_overflow() || Clock::now() >= next_sweep_)) sweep_all();
  for (const TableId id : marks_.take_tables())
    if (const Table* const table = catalog_.find(id)) sweep(*table);
}

// ---- reporting ----

bool BridgeSession::is_behind() const {
  return marks_.is_behind() || stream_.is_behind() || !sweep_.is_done() || scratch_.has_doubtful() ||
         !changes_.is_current();
}

void BridgeSession::publish(Clock::time_point began, const RowWriter::Tally& tally) {
  const std::uint64_t rejections = scratch_.count_places(catalog_.tables().front().prefix);
  progress_.change([&](Progress& progress) {
    if (!is_behind()) progress.current_at = began;
    if (!is_behind() && backlog_.empty()) progress.settled_at = began;
    PostgresStatus& status = progress.status;
    status.copying = sweep_.progress();
    status.edits_waiting = backlog_.edits_waiting();
    status.delayed = backlog_.delays(shown_names_max);
    status.stalled = backlog_.stalls(shown_names_max);
    status.rejections = rejections;
    status.rows_written += tally.written;
    status.writes_undone += tally.undone;
    status.rows_skipped = rows_.skipped().size();
    status.skipped.clear();
    for (const auto& [key, reason] : rows_.skipped()) {
      if (status.skipped.size() == shown_names_max) break;
      status.skipped.emplace(shortened(key), reason);
    }
    status.unbridged.clear();
    for (const std::string& keyspace : changes_.unbridged()) status.unbridged.push_back(shortened(keyspace));
  });
}

}  // namespace syncline::postgres

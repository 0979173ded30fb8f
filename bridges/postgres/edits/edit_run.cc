#include "bridges/postgres/edits/edit_run.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "bridges/postgres/database/quoting.h"
#include "bridges/postgres/database/references.h"
#include "net/names/users.h"

namespace syncline::postgres {
namespace {

constexpr std::size_t statements_per_trip = 1'024;  // Each answer takes memory until it is read.

// Policies for PostgREST and Supabase find the user there.
constexpr const char* set_claims_sql = R"(
  SELECT set_config('request.jwt.claims',
    CASE $1::text WHEN '' THEN '{}' ELSE json_build_object('sub', $1::text, 'role', $2::text)::text END, true))";

// Taking a role doesn't bring its settings, unlike a login. Those for one database win.
constexpr const char* role_formats_sql = R"(
  SELECT set_config(name, value, true) FROM (
    SELECT DISTINCT ON (1) lower(split_part(item, '=', 1)) AS name, substr(item, strpos(item, '=') + 1) AS value
    FROM pg_db_role_setting, unnest(setconfig) item
    WHERE setrole = (SELECT oid FROM pg_roles WHERE rolname = $1::name) AND item ~* '^(timezone|datestyle)='
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    ORDER BY 1, setdatabase DESC) formats)";

// The team grants some columns to keep edits from the others. Without any, the grant is missing.
constexpr const char* withheld_column_sql = R"(
  SELECT FROM pg_attribute WHERE attrelid = $2::oid AND attname = ANY ($4::name[])
    AND has_any_column_privilege($1::name, attrelid, $3::text) AND NOT has_column_privilege($1::name, attrelid, attnum, $3::text))";

// `place` is the answer to Step::locate after all writes.
std::optional<Refusal> misplacement(const Step& step, bool has_written, const Rows& place,
                                    const std::string& keyspace) {
  const bool exists = place.size() > 0;
  const bool is_here = exists && place.text(0, 0) == keyspace;
  if (step.verb == Step::Verb::remove ? !exists || has_written : is_here && has_written) return std::nullopt;
  if (is_here && step.is_guarded) return Refusal{"changed", step.key + " was changed in between"};
  if (is_here || (step.verb == Step::Verb::insert && !has_written))
    return Refusal{"denied", step.key + " wasn't written, because a trigger or row security prevented it"};
  if (has_written) return Refusal{"denied", step.key + " wouldn't belong to this keyspace"};
  return Refusal{"gone", step.key + " was deleted, or has left this keyspace"};
}

// Returns the values of each of Step::references in the answer to Step::locate.
auto referenced_in(const Rows& place, const Step& step) {
  std::vector<std::optional<std::vector<std::string>>> all(step.references.size());
  int column = 1;
  for (std::size_t i = 0; i < all.size() && place.size() > 0; ++i) {
    const std::size_t count = step.references[i]->columns.size();
    std::vector<std::string> values;
    for (std::size_t part = 0; part < count; ++part, ++column)
      if (!place.is_null(0, column)) values.emplace_back(place.text(0, column));
    if (values.size() == count) all[i] = std::move(values);
  }
  return all;
}

Refusal reaches_outside(const Step& step, const Reference& reference) {
  return {"denied", fmt::format("{} references a row outside of this keyspace in \"{}\"", step.key,
                                reference.columns.back())};
}

}  // namespace

EditRun::EditRun(const JudgeContext& context, const std::string& keyspace, std::string author,
                 std::vector<Step> steps)
    : context_(context),
      keyspace_(keyspace),
      author_(std::move(author)),
      user_(author_.starts_with(user_prefix) ? author_.substr(user_prefix.size()) : "") {
  for (Step& step : steps) rows_.push_back({std::move(step)});
}

Objection EditRun::run() {
  Objection objection = write();
  if (objection && !failed_ && !missed_.empty()) objection = write_traced();
  if (!objection) objection = check_cascades();
  if (!objection) objection = check_references();
  if (!objection) objection = write_notes();
  return failed_ && failed_->runs_team_code ? blame(*failed_) : objection;
}

Objection EditRun::write_notes() {
  Notes notes;
  for (const Progress& row : rows_) {
    if (row.has_written && !row.step.note.empty()) notes.insert(row.step.note);
    for (const Statement& rewrite : row.step.rewrites) queue_.push_back({rewrite});
  }
  if (!notes.empty()) queue_.push_back({add_notes(keyspace_, notes)});
  return send(context_.writer);
}

Objection EditRun::write() {
  queue_opening();
  for (Progress& row : rows_) queue_write(row);
  queue_checks();
  Objection objection = send(context_.writer);
  if (!failed_ || failed_->step == nullptr || rows_.size() == 1 || !may_depend_on_order(failed_->error))
    return objection;
  const Failed obstacle = *failed_;
  objection = write_in_any_order();
  // If a delete has cascaded to a row while its update was postponed, that order was no way around.
  const auto is_lost = [](const Progress* row) {
    return row->was_postponed && row->step.verb == Step::Verb::update;
  };
  if (objection && !failed_ && std::ranges::any_of(missed_, is_lost)) failed_ = obstacle;
  return objection;
}

// A statement that counts no row has succeeded if a trigger has skipped it, as for a soft delete. A second
// run tells that from row security and guards. A concurrent commit can still turn a statement away after its
// trace.
Objection EditRun::write_traced() {
  const std::vector<Progress*> traced = missed_;
  for (Progress* const row : traced) {
    const auto remember = [row](const Rows& version) {
      row->traced_version = version.text(0, 0);
      return Objection();
    };
    queue_.push_back({row->step.version, remember});
  }
  if (Objection objection = send(context_.onlooker)) return objection;
  queue_.push_back({{"ROLLBACK TO edit"}});
  if (Objection objection = write()) return objection;
  for (const Progress* const row : traced) {
    const auto compare = [row](const Rows& version) -> Objection {
      if (row->traced_version == version.text(0, 0)) return std::nullopt;
      return Later{"another transaction is changing a row"};
    };
    queue_.push_back({row->step.version, compare});
  }
  return send(context_.onlooker);
}

// ---- the statements ----

void EditRun::queue_opening() {
  has_write_role_ = false;
  added_.clear();
  missed_.clear();
  queue_.push_back({{"SET CONSTRAINTS ALL DEFERRED"}});
  for (Progress& row : rows_) {
    queue_conditions(row.step);
    row.referenced.resize(row.step.references.size());
    if (row.step.verb != Step::Verb::update || row.step.references.empty()) continue;
    const auto remember = [&row](const Rows& place) {
      row.referenced = referenced_in(place, row.step);
      return Objection();
    };
    queue_.push_back({row.step.locate, remember});
  }
  const auto is_dismissal = [](const Progress& row) {
    return row.step.table->kind == Table::Kind::rejections;
  };
  if (!std::ranges::all_of(rows_, is_dismissal)) queue_identity();
}

void EditRun::queue_conditions(const Step& step) {
  for (const Step::Condition& condition : step.conditions) {
    const auto count_miss = [&step, &condition,
                             misses = std::make_shared<std::size_t>()](const Rows& found) -> Objection {
      if (found.size() > 0 || ++*misses < condition.any_of.size()) return std::nullopt;
      return Refusal{condition.code, step.key + " " + condition.denial};
    };
    for (const Statement& statement : condition.any_of)
      queue_.push_back({statement, count_miss, condition.reads_values});
  }
}

// The function runs as the bridge's user, so that the team needn't let the app's role call it.
void EditRun::queue_identity() {
  const PostgresOptions& options = context_.options;
  queue_.push_back({{"SELECT set_config('syncline.user', $1::text, true)", {author_}}});
  if (!options.write_role.empty()) {
    queue_.push_back({{set_claims_sql, {user_, options.write_role}}});
    queue_.push_back({{role_formats_sql, {options.write_role}}});
  }
  if (options.before_edit.empty()) return;
  const std::string call =
      fmt::format("SELECT {}(nullif($1::text, ''), $2::text)", quoted_path(options.before_edit));
  queue_.push_back({.statement = {call, {user_, keyspace_}}, .runs_team_code = true});
}

void EditRun::queue_role(bool is_write_role) {
  const std::string& role = context_.options.write_role;
  if (role.empty() || std::exchange(has_write_role_, is_write_role) == is_write_role) return;
  queue_.push_back({{"SELECT set_config('role', $1::text, true), set_config('row_security', $2::text, true)",
                     {is_write_role ? role : "none", is_write_role ? "on" : "off"}}});
}

void EditRun::queue_write(Progress& row) {
  queue_role(row.step.table->kind == Table::Kind::team);
  const auto remember = [this, &row](const Rows& answer) {
    row.has_written = answer.has_effect();
    if (!row.has_written && row.step.verb != Step::Verb::insert) missed_.push_back(&row);
    return Objection();
  };
  const Statement& write = row.step.write;
  if (!row.traced_version) return queue_.push_back({write, remember, true, &row.step});
  queue_.push_back({{"SELECT set_config($1::text, '', true)", {reached_setting}}});
  queue_.push_back({{write.sql + row.step.tracer_sql, write.values}, {}, true, &row.step});
  queue_.push_back({{"SELECT WHERE current_setting($1::text) <> ''", {reached_setting}}, remember});
}

// Defaults, triggers and computed columns also set references, so the rows tell which have changed.
void EditRun::queue_checks() {
  queue_role(true);  // Deferred triggers run now.
  queue_.push_back({.statement = {"SET CONSTRAINTS ALL IMMEDIATE"}, .runs_team_code = true});
  queue_role(false);  // Row security must not hide a row from the checks.
  for (Progress& row : rows_) {
    const auto check = [this, &row](const Rows& place) -> Objection {
      row.is_gone = place.size() == 0;
      std::size_t i = 0;
      for (Values& values : referenced_in(place, row.step)) {
        if (values && values != row.referenced[i])
          added_.push_back({&row.step, row.step.references[i], std::move(*values)});
        ++i;
      }
      return misplacement(row.step, row.has_written, place, keyspace_);
    };
    queue_.push_back({row.step.locate, check});
  }
}

Objection EditRun::send(Connection& connection) {
  failed_.reset();
  std::vector<Line> lines = std::exchange(queue_, {});
  for (std::size_t answered = 0; answered < lines.size();) {
    std::vector<Statement> statements;
    for (std::size_t i = answered; i < std::min(lines.size(), answered + statements_per_trip); ++i)
      statements.push_back(std::move(lines[i].statement));
    const Answers answers = connection.attempt(statements);
    for (const Rows& rows : answers.rows) {
      const Line& line = lines[answered++];
      if (Objection objection = line.handle ? line.handle(rows) : std::nullopt) return objection;
    }
    if (!answers.error) continue;
    failed_ = {*answers.error, lines[answered].runs_team_code, lines[answered].step};
    return later_for(*answers.error, connection);
  }
  return std::nullopt;
}

// Postpones each step that fails, for as long as another one succeeds. Each pass turns around, so rows that
// each move into the place of the next need only two.
Objection EditRun::write_in_any_order() {
  queue_.push_back({{"ROLLBACK TO edit"}});
  queue_opening();
  std::vector<Progress*> open;
  open.reserve(rows_.size());
  for (Progress& row : rows_) open.push_back(&row);
  for (std::size_t failures = 0; !open.empty();) {
    std::vector<Progress*> postponed;
    std::optional<Failed> cause;  // That of the earliest step, because its children fail with it.
    for (Progress* const row : open) {
      queue_role(row->step.table->kind == Table::Kind::team);
      queue_.push_back({{"SAVEPOINT step"}});
      queue_write(*row);
      if (Objection objection = send(context_.writer)) {
        if (!failed_ || failed_->step == nullptr || !may_depend_on_order(failed_->error)) return objection;
        if (!cause || failed_->step < cause->step) cause = failed_;
        postponed.push_back(row);
        row->was_postponed = true;
        if (postponed.size() == open.size() || ++failures > rows_.size() + retries_max) {
          failed_ = cause;
          return objection;
        }
        queue_.push_back({{"ROLLBACK TO step"}});
      }
      queue_.push_back({{"RELEASE step"}});
    }
    open.assign(postponed.rbegin(), postponed.rend());
  }
  queue_checks();
  return send(context_.writer);
}

// ---- references ----

// The onlooker still sees the rows that the deletes have reached, and the writer's locks keep those as they
// are.
Objection EditRun::check_cascades() {
  for (const Progress& row : rows_) {
    if (!row.is_gone || row.step.cascades.empty()) continue;
    const auto check = [&step = row.step](const Rows& crossed) -> Objection {
      if (crossed.size() == 0) return std::nullopt;
      const Cascade& cascade = step.cascades.at(static_cast<std::size_t>(crossed.number(0, 0)));
      return Refusal{"denied",
                     fmt::format("{} can't be deleted, because {} would change a row of another keyspace",
                                 step.key, name_of(*cascade.table, *cascade.reference))};
    };
    queue_.push_back({row.step.crossing, check});
  }
  return send(context_.onlooker);
}

Statement EditRun::select_parent(const NewReference& added, const std::string& what) const {
  const Reference& reference = *added.reference;
  Statement select;
  std::string where;
  for (std::size_t i = 0; i < added.values.size(); ++i) {
    const std::string value =
        select.bind(added.values[i], "text::" + added.step->table->column(reference.columns[i])->type);
    append_item(where, fmt::format("p.{} = {}", quoted_name(reference.parent_columns[i]), value), " AND ");
  }
  select.sql = fmt::format("SELECT {} FROM {} p WHERE {}", what, reference.parent_sql, where);
  return select;
}

// A foreign key alone would let a row reference that of another tenant. The bridge's user takes the locks,
// because FOR SHARE would apply the policies for updates to the author.
Objection EditRun::check_references() {
  std::vector<const NewReference*> outside;
  for (const NewReference& added : added_) {
    const Reference& reference = *added.reference;
    if (reference.rule == Reference::Rule::missing)
      return Later{
          .reason = "the database isn't ready: " + name_of(*added.step->table, reference) + " has no rule",
          .blames_setup = true};
    if (!reference.reads_parent()) return reaches_outside(*added.step, reference);
    const Catalog& catalog = context_.catalog;
    Statement lock = select_parent(
        added, reference.parent ? catalog.keyspace_sql(catalog.tables()[*reference.parent], "p") : "''");
    lock.sql += " FOR SHARE OF p";
    const auto check = [this, &added, &reference, &outside](const Rows& homes) -> Objection {
      const bool has_own = reference.rule == Reference::Rule::same_or_own && !user_.empty();
      bool is_inside = homes.size() > 0;
      for (int i = 0; i < homes.size(); ++i)
        is_inside = is_inside && (homes.text(i, 0) == keyspace_ ||
                                  (has_own && homes.text(i, 0) == "user/" + escaped_part(user_)));
      if (is_inside) return std::nullopt;
      if (reference.rule != Reference::Rule::visible) return reaches_outside(*added.step, reference);
      outside.push_back(&added);
      return std::nullopt;
    };
    queue_.push_back({std::move(lock), check});
  }
  if (Objection objection = send(context_.writer)) return objection;
  return outside.empty() ? std::nullopt : check_visible(outside);
}

// Looks from outside of the edit. Otherwise a new row of members would make its own project visible.
Objection EditRun::check_visible(const std::vector<const NewReference*>& references) {
  queue_.push_back({{"BEGIN"}});
  queue_identity();
  queue_role(true);
  for (const NewReference* const added : references) {
    const auto check = [added](const Rows& found) -> Objection {
      if (found.size() > 0) return std::nullopt;
      return reaches_outside(*added->step, *added->reference);
    };
    queue_.push_back({select_parent(*added, "1"), check, true});
  }
  Objection objection = send(context_.onlooker);
  context_.onlooker.ask({"ROLLBACK"});
  return objection;
}

// ---- errors ----

Objection EditRun::blame(const Failed& failed) {
  const SqlError& error = failed.error;
  const Fault fault = fault_of(error);
  Refusal refusal = refusal_for(error, failed.step != nullptr ? failed.step->key : "");
  Later later = later_for(error, context_.writer);
  if (fault == Fault::moment) return later;
  if (error.state == "57014") {
    later.in_the_end = {"timeout", "this edit has repeatedly timed out in the database"};
    return later;
  }
  if (may_await_parent(failed))
    return Later{"a referenced row is missing, and may still arrive in another keyspace", refusal};
  if (fault == Fault::edit || (failed.step != nullptr && is_fault_of_step(error, *failed.step)))
    return refusal;
  if (fault == Fault::unknown) later.in_the_end = refusal;
  return later;
}

// Keyspaces arrive and are judged in any order. So an edit may come before the insert of a row that it names.
bool EditRun::may_await_parent(const Failed& failed) const {
  if (failed.error.state != "23503" || failed.error.is_raised()) return false;
  const Catalog& catalog = context_.catalog;
  const auto leads_elsewhere = [&](const Reference& reference) {
    if (reference.name != failed.error.constraint || !reference.parent) return false;
    const Table& parent = catalog.tables()[*reference.parent];
    const std::optional<KeyspacePattern>& homes = catalog.root_of(parent).pattern;
    if (!parent.options->allows_insert || !homes) return false;
    if (reference.rule == Reference::Rule::any || reference.rule == Reference::Rule::visible)
      return !parent.is_shared || !homes->matches(keyspace_);
    const std::string own = "user/" + escaped_part(user_);
    return reference.rule == Reference::Rule::same_or_own && !user_.empty() && own != keyspace_ &&
           homes->matches(own);
  };
  return std::ranges::any_of(rows_, [&](const Progress& row) {
    // A deferred constraint fails after all steps.
    return (failed.step == nullptr || failed.step == &row.step) && row.step.verb != Step::Verb::remove &&
           std::ranges::any_of(row.step.table->references, leads_elsewhere);
  });
}

// A type may refuse a value with any code, and a grant may leave out a column on purpose.
bool EditRun::is_fault_of_step(const SqlError& error, const Step& step) {
  const std::optional<SqlError> alone = context_.onlooker.attempt({&step.decode, 1}).error;
  if (alone && alone->state == error.state && !alone->has_position) return true;
  if (error.state != "42501") return false;
  ArrayValue columns;
  for (const std::string& name : step.columns) columns.add(name);
  const PostgresOptions& options = context_.options;
  const Statement withheld{
      withheld_column_sql,
      {options.write_role.empty() ? options.user : options.write_role, std::to_string(step.table->id),
       step.verb == Step::Verb::insert ? "INSERT" : "UPDATE", columns.text()}};
  return context_.onlooker.ask(withheld).size() > 0;
}

}  // namespace syncline::postgres

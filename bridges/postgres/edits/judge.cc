#include "bridges/postgres/edits/judge.h"

#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <utility>

#include "bridges/postgres/database/quoting.h"
#include "net/crypto/identity.h"

namespace syncline::postgres {
namespace {

constexpr std::size_t statements_per_trip = 1'024;  // Each answer takes memory until it is read.

// Locks the cursor, so that two bridges take turns.
constexpr const char* lock_cursor_sql = R"(
  INSERT INTO syncline.cursors AS c (keyspace, actor, counter) VALUES ($1, $2, 0)
  ON CONFLICT (keyspace, actor) DO UPDATE SET counter = c.counter RETURNING counter)";
constexpr const char* raise_cursor_sql =
    "UPDATE syncline.cursors SET counter = $3 WHERE keyspace = $1 AND actor = $2";
constexpr const char* reject_sql = R"(
  INSERT INTO syncline.rejected (id, keyspace, actor, counter, edit_key, code, reason, edit)
  VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT DO NOTHING)";

bool means_later(const SqlError& error) {
  constexpr std::array<std::string_view, 8> classes = {"08", "25", "40", "53", "55", "57", "58", "XX"};
  return error.state == "42P01" || std::ranges::find(classes, error.state.substr(0, 2)) != classes.end();
}

// Another order of the rows may satisfy a foreign key or a unique index.
bool may_depend_on_order(const SqlError& error) {
  return error.state == "23001" || error.state == "23503" || error.state == "23505";
}

// PostgreSQL's own message may quote values of other rows, so only that of a RAISE is passed on.
Refusal refusal_for(const SqlError& error, const std::string& key) {
  if (error.is_raised) return {error.state, shortened(error.message)};
  const std::string subject = key.empty() ? "the edit" : key;
  if (!error.constraint.empty())
    return {error.state, fmt::format("{} breaks the constraint \"{}\"", subject, error.constraint)};
  if (error.state == "23502" && !error.column.empty())
    return {error.state, fmt::format("{} needs a value in \"{}\"", subject, error.column)};
  const char* const why = error.state.starts_with("22") ? "has a value that doesn't fit its column"
                          : error.state == "42501"      ? "is forbidden by a grant or by row security"
                                                        : "was refused by the database";
  return {error.state, fmt::format("{} {}", subject, why)};
}

// `place` is the answer to Step::locate after all writes.
std::optional<Refusal> refusal_for(const Step& step, bool has_written, const Rows& place,
                                   const std::string& keyspace) {
  const bool exists = place.size() > 0;
  const bool is_here = exists && place.text(0, 0) == keyspace;
  if (step.verb == Step::Verb::remove ? !exists || has_written : is_here && has_written) return std::nullopt;
  if (is_here && step.is_guarded) return Refusal{"changed", step.key + " was changed in between"};
  if (is_here || (step.verb == Step::Verb::insert && !has_written))
    return Refusal{"denied", step.key + " is kept from this edit by a trigger or by row security"};
  if (has_written) return Refusal{"denied", step.key + " wouldn't belong to this keyspace"};
  return Refusal{"gone", step.key + " was deleted, or has left this keyspace"};
}

// The statements of one order of an edit's steps, and what their answers mean.
class EditScript {
 public:
  EditScript(const PostgresOptions& options, const std::string& keyspace, const std::string& author,
             const std::vector<Step>& steps)
      : keyspace_(keyspace), steps_(steps), has_written_(steps.size()), role_(options.write_role) {
    own_ = {{"SAVEPOINT edit"},
            {"SET CONSTRAINTS ALL DEFERRED"},
            {"SELECT set_config('syncline.user', $1::text, true)", {author}},
            {"SET CONSTRAINTS ALL IMMEDIATE"},
            {"SELECT set_config('role', $1::text, true), set_config('row_security', 'on', true)", {role_}},
            {"SELECT set_config('role', 'none', true), set_config('row_security', 'off', true)"}};
    for (const std::size_t each : {savepoint, defer, name_author}) lines_.push_back({&own_[each]});
    for (std::size_t i = 0; i < steps.size(); ++i) {
      use_write_role(!steps[i].table->is_rejections);
      lines_.push_back({&steps[i].write, Purpose::write, i});
    }
    use_write_role(true);  // Deferred triggers run now.
    lines_.push_back({&own_[check_constraints], Purpose::constraints});
    use_write_role(false);  // Row security must not hide a row from the checks.
    for (std::size_t i = 0; i < steps.size(); ++i) {
      lines_.push_back({&steps[i].locate, Purpose::locate, i});
      for (const Statement& parent : steps[i].parents) lines_.push_back({&parent, Purpose::parent, i});
    }
  }

  // Returns the statements for the next round trip, and nothing at the end.
  std::vector<Statement> next() const {
    std::vector<Statement> statements;
    for (std::size_t i = answered_; i < std::min(lines_.size(), answered_ + statements_per_trip); ++i)
      statements.push_back(*lines_[i].statement);
    return statements;
  }

  // Takes the answer to the next statement.
  std::optional<Refusal> handle(const Rows& rows) {
    const Line& line = lines_[answered_++];
    if (line.purpose == Purpose::write) has_written_[line.step] = rows.has_effect();
    if (line.purpose == Purpose::locate)
      return refusal_for(steps_[line.step], has_written_[line.step], rows, keyspace_);
    if (line.purpose != Purpose::parent || rows.size() == 0 || rows.text(0, 0) == keyspace_)
      return std::nullopt;
    return Refusal{"denied", steps_[line.step].key + " references a row outside of this keyspace"};
  }

  // These describe the statement that has failed.
  bool is_fault_of_edit() const {
    return lines_[answered_].purpose == Purpose::write || lines_[answered_].purpose == Purpose::constraints;
  }
  std::optional<std::size_t> failed_step() const {
    if (lines_[answered_].purpose != Purpose::write) return std::nullopt;
    return lines_[answered_].step;
  }

 private:
  enum class Purpose { setting, write, constraints, locate, parent };
  enum : std::size_t { savepoint, defer, name_author, check_constraints, take_role, leave_role };
  struct Line {
    const Statement* statement;
    Purpose purpose = Purpose::setting;
    std::size_t step = 0;
  };

  void use_write_role(bool is_wanted) {
    if (!role_.empty() && std::exchange(has_role_, is_wanted) != is_wanted)
      lines_.push_back({&own_[is_wanted ? take_role : leave_role]});
  }

  const std::string& keyspace_;
  const std::vector<Step>& steps_;
  std::vector<bool> has_written_;
  const std::string& role_;
  bool has_role_ = false;
  std::vector<Statement> own_;
  std::vector<Line> lines_;
  std::size_t answered_ = 0;
};

// Only a forged counter exceeds a bigint.
std::string counter_value(std::uint64_t counter) {
  return std::to_string(static_cast<std::int64_t>(counter));
}

std::string rejection_id(const std::string& keyspace, const StoredEdit& edit) {
  // An actor writes in one keyspace, but a forger could use one id in two.
  const std::uint64_t hash = XXH3_64bits(keyspace.data(), keyspace.size());
  return fmt::format("{:016x}{}-{}", hash, to_string(edit.actor), edit.counter);
}

Statement rejection_statement(const std::string& keyspace, const StoredEdit& edit, const Refusal& refusal) {
  std::string text = edit.text;
  std::ranges::replace(text, '\0', ' ');
  return {reject_sql,
          {rejection_id(keyspace, edit), keyspace, to_string(edit.actor), counter_value(edit.counter),
           shortened(edit.key), refusal.code, refusal.reason, std::move(text)}};
}

}  // namespace

std::string rejection_key(const std::string& keyspace, const StoredEdit& edit) {
  return std::string(rejection_prefix) + rejection_id(keyspace, edit);
}

Answers Judge::send(std::vector<Statement> statements) {
  const std::size_t earlier = pending_.size();
  std::vector<Statement> all = std::exchange(pending_, {});
  std::ranges::move(statements, std::back_inserter(all));
  Answers answers = connection_.attempt(all);
  if (answers.error && answers.rows.size() < earlier) connection_.fail(*answers.error);
  answers.rows.erase(answers.rows.begin(), answers.rows.begin() + static_cast<std::ptrdiff_t>(earlier));
  return answers;
}

void Judge::delay(const std::string& keyspace, const SqlError& error) {
  const char* const why = error.state == "55P03"   ? "another transaction has locked a row or a table"
                          : error.state == "57014" ? "a statement takes too long"
                                                   : "the database can't take it now";
  backlog_.delay(keyspace, fmt::format("{} ({})", why, error.state));
}

Judge::Tally Judge::judge(const std::string& keyspace, std::span<const StoredEdit> edits) {
  edits = edits.first(std::min(edits.size(), edits_per_commit));
  const auto roll_back = [&](const SqlError& error) {
    connection_.ask({"ROLLBACK"});
    if (!means_later(error)) connection_.fail(error);
    delay(keyspace, error);
    return Tally();
  };

  std::map<std::string, std::uint64_t> cursors;  // Sorted, so two bridges lock them in one order.
  for (const StoredEdit& edit : edits) cursors.emplace(to_string(edit.actor), 0);
  std::vector<Statement> opening{{"BEGIN ISOLATION LEVEL READ COMMITTED"}};
  for (const auto& [actor, counter] : cursors) opening.push_back({lock_cursor_sql, {keyspace, actor}});
  const Answers opened = send(std::move(opening));
  if (opened.error) return roll_back(*opened.error);
  auto answer = opened.rows.begin();
  for (auto& [actor, counter] : cursors) counter = static_cast<std::uint64_t>((++answer)->number(0, 0));

  Tally tally;
  std::optional<SqlError> obstacle;
  for (const StoredEdit& edit : edits) {
    std::uint64_t& cursor = cursors[to_string(edit.actor)];
    if (edit.counter > cursor) {
      const Verdict verdict = decide(keyspace, edit);
      if (const auto* const later = std::get_if<Later>(&verdict)) {
        obstacle = later->error;
        break;
      }
      const auto* const refusal = std::get_if<Refusal>(&verdict);
      if (refusal != nullptr) pending_.push_back(rejection_statement(keyspace, edit, *refusal));
      ++(refusal != nullptr ? tally.rejected : tally.accepted);
      cursor = edit.counter;
    }
    ++tally.done;
  }

  // A column or a right that has just been changed must stop the bridge, and not reject an edit.
  if (tally.rejected > 0) {
    const Answers shapes = send({catalog_.shapes_statement()});
    if (shapes.error) return roll_back(*shapes.error);
    if (Catalog::shapes_from(shapes.rows.front()) != shapes_) {
      connection_.ask({"ROLLBACK"});
      backlog_.delay(keyspace, "a table is being altered");
      return {};
    }
  }

  std::vector<Statement> closing;
  closing.reserve(cursors.size() + 1);
  for (const auto& [actor, counter] : cursors)
    closing.push_back({raise_cursor_sql, {keyspace, actor, counter_value(counter)}});
  closing.push_back({"COMMIT"});
  if (const Answers closed = send(std::move(closing)); closed.error) return roll_back(*closed.error);
  if (obstacle) {
    delay(keyspace, *obstacle);
  } else {
    backlog_.note_progress(keyspace);
  }
  return tally;
}

// A name counts only if the actor's id proves it. Hubs take no other ids from a device with that name.
std::string Judge::author_of(const StoredEdit& edit, const std::string& claimed) const {
  const bool is_proven = !claimed.empty() && claimed.find('\0') == std::string::npos &&
                         actors_of(options_.cluster, claimed).begins(edit.actor);
  return is_proven ? claimed : std::string();
}

Judge::Verdict Judge::decide(const std::string& keyspace, const StoredEdit& edit) {
  const Result<EditRecord> record = parse_edit_record(edit.text);
  if (!edit.sound || !record) return Refusal{"invalid", "the record of the edit is malformed"};
  auto plan = plan_edit(catalog_, keyspace, *record);
  if (auto* const refusal = std::get_if<Refusal>(&plan)) return std::move(*refusal);
  auto& steps = std::get<std::vector<Step>>(plan);
  const std::string author = author_of(edit, record->by);

  Trial trial = attempt(keyspace, author, steps);
  Verdict first = trial.verdict;
  for (std::size_t orders = 1; trial.step_to_postpone && orders < std::min(orders_max, steps.size());
       ++orders) {
    const auto step = steps.begin() + static_cast<std::ptrdiff_t>(*trial.step_to_postpone);
    std::rotate(step, step + 1, steps.end());
    trial = attempt(keyspace, author, steps);
  }
  if (std::holds_alternative<Refusal>(trial.verdict)) return first;
  const auto* const later = std::get_if<Later>(&trial.verdict);
  if (later != nullptr && later->error.state == "57014" &&
      backlog_.count_timeout(keyspace, edit.key) >= timeouts_max)
    return Refusal{"timeout", "the database has taken too long for this edit, again and again"};
  return std::move(trial.verdict);
}

Judge::Trial Judge::attempt(const std::string& keyspace, const std::string& author,
                            const std::vector<Step>& steps) {
  const auto undone = [this](Trial trial) {
    pending_ = {{"ROLLBACK TO edit"}, {"RELEASE edit"}};
    return trial;
  };
  EditScript script(options_, keyspace, author, steps);
  for (std::vector<Statement> next = script.next(); !next.empty(); next = script.next()) {
    const Answers answers = send(std::move(next));
    for (const Rows& rows : answers.rows)
      if (std::optional<Refusal> refusal = script.handle(rows)) return undone({std::move(*refusal)});
    if (!answers.error) continue;
    const SqlError& error = *answers.error;
    if (error.state.empty()) connection_.fail(error);
    if (means_later(error) || !script.is_fault_of_edit()) return undone({Later{error}});
    const std::optional<std::size_t> step = script.failed_step();
    const bool may_postpone = step && *step + 1 < steps.size() && may_depend_on_order(error);
    return undone({refusal_for(error, step ? steps[*step].key : ""), may_postpone ? step : std::nullopt});
  }
  pending_ = {{"RELEASE edit"}};
  return {Accepted()};
}

}  // namespace syncline::postgres

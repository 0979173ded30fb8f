#include "bridges/postgres/edits/judge.h"

#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "bridges/binding.h"
#include "bridges/postgres/database/failure.h"
#include "bridges/postgres/edits/step_order.h"
#include "net/crypto/identity.h"

namespace syncline::postgres {
namespace {

// Also locks the cursor, so that two bridges take turns. It compares the counters without their signs.
constexpr const char* raise_cursor_sql = R"(
  INSERT INTO syncline.cursors AS c (keyspace, actor, counter) VALUES ($1, $2, $3)
  ON CONFLICT (keyspace, actor) DO UPDATE SET counter = $3 WHERE (c.counter < 0, c.counter) < ($3 < 0, $3))";
// Locks and compares the cursor in that way, but leaves it as it is.
constexpr const char* keep_cursor_sql = R"(
  INSERT INTO syncline.cursors AS c (keyspace, actor, counter) VALUES ($1, $2, 0)
  ON CONFLICT (keyspace, actor) DO UPDATE SET counter = c.counter
  WHERE (c.counter < 0, c.counter) < ($3::int8 < 0, $3::int8))";
constexpr const char* reject_sql = R"(
  INSERT INTO syncline.rejected (id, keyspace, actor, counter, edit_key, code, reason, edit)
  VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT DO NOTHING)";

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

// Says that the edit was rejected, also after its row in syncline.rejected is gone.
std::string rejection_note(const StoredEdit& edit) {
  return "rejected " + rejection_code_field({edit.actor, edit.counter});
}

// Says that the edit was accepted, although its cursor may be lower.
std::string acceptance_note(const StoredEdit& edit) {
  return "accepted " + rejection_code_field({edit.actor, edit.counter});
}

// Says that an edit waits for a fault of the setup. Its number is 1 once an operator wants it rejected.
std::string stall_note(const std::string& id) { return "stalled " + id; }

}  // namespace

std::string rejection_key(const std::string& keyspace, const StoredEdit& edit) {
  return std::string(rejection_prefix) + rejection_id(keyspace, edit);
}

std::string stall_id(const std::string& keyspace, const StoredEdit& edit) {
  return bridges::Binding::tag(rejection_id(keyspace, edit));
}

std::string request_rejection(Connection& connection, const std::string& id) {
  // A bridge locks the note while it tries the edit, and removes it with a verdict.
  const std::vector<Statement> request{{"SELECT set_config('lock_timeout', '0', true)"},
                                       raise_note(stall_note(shortened(id)))};
  const std::vector<Rows> found = connection.run(request);
  if (found.back().size() == 0)
    give_up(
        Errc::invalid_argument,
        fmt::format("no edit with the id {} waits for a fault of the setup: it may have its verdict already",
                    bridges::quoted_key(id)));
  return shortened(found.back().text(0, 0));
}

EditRecord record_of(const StoredEdit& edit, const Catalog& catalog) {
  EditRecord record = edit.sound ? parse_edit_record(edit.text).value_or(EditRecord()) : EditRecord();
  std::set<std::string_view> keys;
  for (EditRow& row : record.rows) {
    row.key = catalog.present_key(row.key);
    if (!keys.insert(row.key).second) return {};  // It has one row under two names.
  }
  return record;
}

Answers Judge::send(std::vector<Statement> statements) {
  const std::size_t earlier = pending_.size();
  std::vector<Statement> all = std::exchange(pending_, {});
  std::ranges::move(statements, std::back_inserter(all));
  Answers answers = context_.writer.attempt(all);
  if (answers.error && answers.rows.size() < earlier) context_.writer.fail(*answers.error);
  answers.rows.erase(answers.rows.begin(), answers.rows.begin() + static_cast<std::ptrdiff_t>(earlier));
  return answers;
}

std::variant<Judge::Verdict, Later> Judge::judge(const std::string& keyspace, const StoredEdit& edit,
                                                 const EditRecord& record, const Version& arrived,
                                                 const StalledEdits& earlier) {
  Premises premises(context_.catalog, keyspace, edit, record);
  const bool keeps_cursor = earlier.has_actor(edit.actor);
  const std::string stalled = stall_note(stall_id(keyspace, edit));
  Notes first_questions = premises.row_questions();
  first_questions.insert({acceptance_note(edit), rejection_note(edit), stalled});
  std::vector<Statement> opening{{"BEGIN ISOLATION LEVEL READ COMMITTED"},
                                 {keeps_cursor ? keep_cursor_sql : raise_cursor_sql,
                                  {keyspace, to_string(edit.actor), counter_value(edit.counter)}},
                                 {"SAVEPOINT edit"},
                                 find_notes(keyspace, first_questions)};
  const Answers opened = send(std::move(opening));
  if (opened.error) return roll_back(later_for(*opened.error, context_.writer));
  if (!opened.rows[1].has_effect()) return commit(earlier_verdict(keyspace, edit));
  premises.learn(opened.rows.back());
  if (premises.number_of(acceptance_note(edit)) || premises.number_of(rejection_note(edit)))
    return commit(earlier_verdict(keyspace, edit));
  if (const Notes questions = premises.value_questions(); !questions.empty()) {
    const Answers found = send({find_notes(keyspace, questions)});
    if (found.error) return roll_back(later_for(*found.error, context_.writer));
    premises.learn(found.rows.front());
  }

  const bool was_stalled = premises.number_of(stalled).has_value();
  Objection objection = was_stalled ? take_stall_note(keyspace, stalled) : std::nullopt;
  if (!objection) objection = apply(keyspace, edit, record, premises, earlier);
  if (!objection) {
    if (keeps_cursor) pending_.push_back(add_notes(keyspace, {acceptance_note(edit)}));
    if (const Notes notes = premises.disproved(); !notes.empty())
      pending_.push_back(remove_notes(keyspace, notes));
    return commit({});
  }
  const Later* const later = std::get_if<Later>(&*objection);
  if (later == nullptr)
    return reject(keyspace, edit, std::get<Refusal>(*objection), premises.note_rejection(arrived));
  if (later->in_the_end && !earlier.may_explain(*later->in_the_end) &&
      backlog_.count_try(keyspace, edit.key) >= tries_max)
    return reject(keyspace, edit, *later->in_the_end, premises.note_rejection(arrived));
  if (!later->stalls && !later->blames_setup && !later->in_the_end) return roll_back(*later);
  return stall(*later, keyspace, later->blames_setup && !was_stalled ? stalled : "");
}

// The removal comes before the savepoint, so that it commits with each verdict.
Objection Judge::take_stall_note(const std::string& keyspace, const std::string& note) {
  Statement take = remove_notes(keyspace, {note});
  take.sql += " RETURNING counter";
  const Answers taken = send({{"RELEASE edit"}, std::move(take), {"SAVEPOINT edit"}});
  if (taken.error) return later_for(*taken.error, context_.writer);
  if (taken.rows[1].size() == 0 || taken.rows[1].number(0, 0) == 0) return std::nullopt;
  return Refusal{"denied", "an operator has rejected this edit, because the database couldn't take it"};
}

Later Judge::stall(Later later, const std::string& keyspace, const std::string& note) {
  later = roll_back(std::move(later));
  later.stalls = true;
  if (note.empty()) return later;
  const Answers noted =
      send({{"SELECT set_config('synchronous_commit', 'local', true)"}, add_notes(keyspace, {note})});
  return noted.error ? later_for(*noted.error, context_.writer) : later;
}

Objection Judge::apply(const std::string& keyspace, const StoredEdit& edit, const EditRecord& record,
                       const Premises& premises, const StalledEdits& earlier) {
  if (record.rows.empty()) return Refusal{"invalid", "the record of the edit is malformed"};
  auto plan = plan_edit(context_.catalog, keyspace, record, premises);
  if (auto* const refusal = std::get_if<Refusal>(&plan)) return std::move(*refusal);
  EditRun run(context_, keyspace, author_of(edit, record.by),
              in_order_of_references(std::get<std::vector<Step>>(std::move(plan))));
  Objection objection = run.run();
  const Refusal* const refusal = objection ? std::get_if<Refusal>(&*objection) : nullptr;
  if (refusal == nullptr || !earlier.may_explain(*refusal)) return objection;
  return Later{.reason = "it may need an earlier edit that waits", .stalls = true};
}

std::variant<Judge::Verdict, Later> Judge::reject(const std::string& keyspace, const StoredEdit& edit,
                                                  const Refusal& refusal, std::vector<Statement> notes) {
  std::vector<Statement> statements{{"ROLLBACK TO edit"},
                                    rejection_statement(keyspace, edit, refusal),
                                    add_notes(keyspace, {rejection_note(edit)})};
  std::ranges::move(notes, std::back_inserter(statements));
  statements.push_back(context_.catalog.shapes_statement());
  const Answers answers = send(std::move(statements));
  if (answers.error) return roll_back(later_for(*answers.error, context_.writer));
  // A column or a right that has just been changed must stop the bridge, and not reject an edit.
  if (Catalog::shapes_from(answers.rows.back()) != shapes_) return roll_back({"a table is being altered"});
  return commit({refusal.code});
}

Judge::Verdict Judge::earlier_verdict(const std::string& keyspace, const StoredEdit& edit) {
  const std::vector<Statement> questions{
      {"SELECT code FROM syncline.rejected WHERE id = $1", {rejection_id(keyspace, edit)}},
      find_notes(keyspace, {rejection_note(edit)})};
  const std::vector<Rows> found = context_.writer.run(questions);
  if (found.front().size() > 0) return {std::string(found.front().text(0, 0)), false};
  return {found.back().size() > 0 ? "denied" : "", false};
}

// The team's code may have changed settings of the session, which the next author must not inherit.
Judge::Verdict Judge::commit(Verdict verdict) {
  pending_.insert(pending_.end(),
                  {{"RESET ALL"}, {"RESET ROLE"}, {"SET LOCAL synchronous_commit = off"}, {"COMMIT"}});
  has_verdicts_ = true;
  return verdict;
}

Later Judge::roll_back(Later later) {
  context_.writer.ask({"ROLLBACK"});
  return later;
}

// A commit that waits for the disk and the standbys also covers all earlier ones, even those of another
// bridge.
void Judge::flush() {
  if (!std::exchange(has_verdicts_, false)) return;
  pending_.push_back({"SELECT pg_logical_emit_message(true, 'syncline', 'flush')"});
  send({});
}

// A name counts only if the actor's id proves it. Hubs take no other ids from a device with that name.
std::string Judge::author_of(const StoredEdit& edit, const std::string& claimed) const {
  const bool is_proven = !claimed.empty() && claimed.find('\0') == std::string::npos &&
                         actors_of(context_.options.cluster, claimed).begins(edit.actor);
  return is_proven ? claimed : std::string();
}

}  // namespace syncline::postgres

// Runs the steps of one edit as its author, and checks where its rows and references end up.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/edits/edit_plan.h"

namespace syncline::postgres {

// What judging needs of a session.
struct JudgeContext {
  Connection& writer;
  Connection& onlooker;  // It is outside of a transaction, and so sees the database without the edit.
  const PostgresOptions& options;
  const Catalog& catalog;
};

class EditRun {
 public:
  // How often steps may fail in the search for an order, besides once each.
  static constexpr std::size_t retries_max = 20'000;

  // `author` is the proven name, or empty. `keyspace` must outlive this object.
  EditRun(const JudgeContext& context, const std::string& keyspace, std::string author,
          std::vector<Step> steps);

  // The writer must be in a transaction with the savepoint `edit`. Roll back to that after an objection.
  Objection run();

 private:
  // The values of a foreign key. It references nothing if one of them is NULL.
  using Values = std::optional<std::vector<std::string>>;
  struct Progress {
    Step step;
    bool has_written = false;  // Or a trigger has taken the place of the write.
    bool was_postponed = false;
    bool is_gone = false;                         // After all writes.
    std::optional<std::string> traced_version{};  // The answer to Step::version, if the write is traced.
    std::vector<Values> referenced{};             // Before the edit, for each of Step::references.
  };
  struct NewReference {
    const Step* step;
    const Reference* reference;
    std::vector<std::string> values;
  };
  // A statement in the queue.
  struct Line {
    Statement statement;
    std::function<Objection(const Rows&)> handle{};
    bool runs_team_code = false;  // Otherwise no error of it is the edit's fault.
    const Step* step = nullptr;
  };
  struct Failed {
    SqlError error;
    bool runs_team_code;
    const Step* step;
  };

  void queue_opening();
  void queue_conditions(const Step& step);
  void queue_identity();
  void queue_role(bool is_write_role);
  void queue_write(Progress& row);
  void queue_checks();
  // Runs the queue up to its first objection or error. An error stays in `failed_`.
  Objection send(Connection& connection);
  Objection write();
  Objection write_traced();
  Objection write_notes();
  Objection write_in_any_order();
  Objection check_cascades();
  Objection check_references();
  Objection check_visible(const std::vector<const NewReference*>& references);
  Statement select_parent(const NewReference& added, const std::string& what) const;
  Objection blame(const Failed& failed);
  bool may_await_parent(const Failed& failed) const;
  bool is_fault_of_step(const SqlError& error, const Step& step);

  JudgeContext context_;
  const std::string& keyspace_;
  std::string author_;
  std::string user_;  // The author's id, if that is a user.
  std::vector<Progress> rows_;
  std::vector<Progress*> missed_;  // The updates and deletes that have counted no row.
  std::vector<NewReference> added_;
  std::vector<Line> queue_;
  bool has_write_role_ = false;  // At the end of the queue.
  std::optional<Failed> failed_;
};

}  // namespace syncline::postgres

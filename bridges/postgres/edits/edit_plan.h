// Turns an edit record into SQL. Names come from the catalog, and values are bound.
//
// Internal to bridges/postgres/.
#pragma once

#include <map>
#include <string>
#include <variant>
#include <vector>

#include "bridges/postgres/database/cascades.h"
#include "bridges/postgres/edits/premises.h"
#include "bridges/postgres/edits/verdict.h"

namespace syncline::postgres {

// The setting by which a statement tells that it has come to its row.
inline constexpr const char* reached_setting = "syncline.reached";

// What an edit does to one row.
struct Step {
  enum class Verb { insert, update, remove };
  // The edit is rejected unless one of the statements returns a row before it writes.
  struct Condition {
    std::vector<Statement> any_of;
    std::string denial;
    const char* code = "denied";
    bool reads_values = false;  // Then an error may be the edit's fault.
  };

  std::string key;
  const Table* table = nullptr;
  Verb verb = Verb::update;
  bool is_guarded = false;
  std::vector<Condition> conditions{};
  Statement write{};
  // Appended to an update or a delete, it sets `reached_setting` if row security and the guards let it pass.
  std::string tracer_sql{};
  Statement version{};  // Returns a text that changes with the row.
  // Returns the row's keyspace, and then the columns of each of `references` as texts.
  Statement locate{};
  std::vector<const Reference*> references{};    // Those that need a check if they change.
  Statement decode{};                            // Only reads the values of `write`.
  std::vector<std::string> columns{};            // Those that `write` sets.
  std::map<std::string, std::string> scalars{};  // The short values of an inserted or deleted row, by column.
  std::string note{};                            // What to remember if `write` finds its row.
  std::vector<Statement> rewrites{};             // They note what has become of guarded values.
  std::vector<Cascade> cascades{};               // Those of a delete that need a check.
  Statement crossing{};                          // See crossing_sql(). It must run without the edit.
};

// Returns a step for each row, or a refusal if the bridge's options forbid one.
std::variant<std::vector<Step>, Refusal> plan_edit(const Catalog& catalog, const std::string& keyspace,
                                                   const EditRecord& record, const Premises& premises);

}  // namespace syncline::postgres

// Turns an edit record into SQL. Names come from the catalog, and values are bound.
//
// Internal to bridges/postgres/.
#pragma once

#include <map>
#include <string>
#include <variant>
#include <vector>

#include "bridges/postgres/edits/notes.h"
#include "bridges/postgres/edits/verdict.h"

namespace syncline::postgres {

// What an edit does to one row.
struct Step {
  enum class Verb { insert, update, remove };
  // The edit is denied unless one of the statements returns a row before it writes.
  struct Condition {
    std::vector<Statement> any_of;
    std::string denial;
  };

  std::string key;
  const Table* table = nullptr;
  Verb verb = Verb::update;
  bool is_guarded = false;
  std::vector<Condition> conditions{};
  Statement write{};
  // Returns the row's keyspace, and then the columns of each of `references` as texts.
  Statement locate{};
  std::vector<const Reference*> references{};    // Those that need a check if they change.
  Statement decode{};                            // Only reads the values of `write`.
  std::vector<std::string> columns{};            // Those that `write` sets.
  std::map<std::string, std::string> scalars{};  // The short values of an inserted or deleted row, by column.
  std::string note{};                            // What to remember if `write` finds its row.
};

// Returns a step for each row, or a refusal if the bridge's options forbid one. `rejected` are those of
// CounterValues::before that the keyspace has as notes.
std::variant<std::vector<Step>, Refusal> plan_edit(const Catalog& catalog, const std::string& keyspace,
                                                   const EditRecord& record, const Notes& rejected);

}  // namespace syncline::postgres

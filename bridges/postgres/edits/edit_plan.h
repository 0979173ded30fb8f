// Turns an edit record into SQL. Names come from the catalog, and values are bound.
//
// Internal to bridges/postgres/.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "bridges/postgres/database/catalog.h"
#include "sync/edits/edit_record.h"

namespace syncline::postgres {

// Why an edit is rejected. All readers of its keyspace see this.
struct Refusal {
  std::string code;
  std::string reason;
};

// What an edit does to one row.
struct Step {
  enum class Verb { insert, update, remove };

  std::string key;
  const Table* table = nullptr;
  Verb verb = Verb::update;
  bool is_guarded = false;
  Statement write{};
  Statement locate{};                // Returns the row's keyspace.
  std::vector<Statement> parents{};  // Each locks a row that it newly references, and returns its keyspace.
};

// Returns the steps in their order: inserts with parents first, then updates, then deletes with children
// first. Returns a refusal instead if the bridge's options forbid a row.
std::variant<std::vector<Step>, Refusal> plan_edit(const Catalog& catalog, const std::string& keyspace,
                                                   const EditRecord& record);

// Returns the beginning of a text from a device, as printable UTF-8.
std::string shortened(std::string_view text);

}  // namespace syncline::postgres

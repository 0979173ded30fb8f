// What an edit builds on. An offline writer sees the own earlier edits, and not what PostgreSQL has made of
// them. So the judge notes where the two differ.
//
// Internal to bridges/postgres/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/edits/notes.h"
#include "crdt/document/json_tree.h"
#include "store/edits/judge_access.h"
#include "sync/edits/edit_record.h"

namespace syncline::postgres {

// Returns the hash of a value's JSON. A missing value is null.
std::int64_t json_hash(const document::JsonNode* value);

class Premises {
 public:
  // All arguments must outlive this object.
  Premises(const Catalog& catalog, const std::string& keyspace, const StoredEdit& edit,
           const EditRecord& record);

  // Ask for the notes about rows first, and then for those about values. Give both answers to learn().
  Notes row_questions() const;
  Notes value_questions();
  void learn(const Rows& found);

  // Returns whether the writer's insert of this row was rejected, and no verdict can have told the writer.
  bool follows_rejected_insert(const std::string& key) const;
  // Returns whether a rejected edit has shown this value in a counter, or in a row that it has inserted.
  bool is_rejected(const std::string& key, const Column& column, const document::JsonNode* value) const;
  // Says that a guarded column has got another value than the writer gave it, such as its default.
  std::string rewrite_note(const std::string& key, const Column& column) const;
  std::optional<std::int64_t> number_of(const std::string& note) const;
  // Returns when the edit was made, since 1970 and by the writer's clock.
  std::chrono::milliseconds time() const;

  // Returns the notes that an acceptance disproves.
  Notes disproved() const;
  // Returns the statements that note a rejection. `arrived` is what the hub had before the verdict.
  std::vector<Statement> note_rejection(const Version& arrived) const;

 private:
  struct EditedRow {
    const EditRow* row;
    const Table* table;
  };
  // The notes for both sides of a column. A side that the row lacks is empty.
  struct ValueChange {
    std::string before, after;
    bool is_counter;
  };

  std::string insert_note(const std::string& key) const;
  std::string unaware_note(const std::string& key) const;
  std::string value_note(const std::string& key, const Column& column, const document::JsonNode* value) const;
  // Returns those of counters, or of all columns.
  std::vector<ValueChange> changes_of(const EditedRow& edited, bool wants_all) const;

  const std::string& keyspace_;
  const StoredEdit& edit_;
  std::string writer_;  // A name outlasts an actor.
  std::vector<EditedRow> rows_;
  std::vector<ValueChange> changes_;
  std::map<std::string, std::int64_t> found_;
};

}  // namespace syncline::postgres

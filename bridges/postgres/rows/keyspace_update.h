// One update that makes documents of a keyspace equal to their rows, and erases the records that have a
// verdict.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bridges/postgres/edits/backlog.h"
#include "bridges/postgres/rows/row_source.h"
#include "store/update.h"

namespace syncline::postgres {

struct JudgedRecord {
  Dot last;
  std::string code;  // Of its rejection. Empty if it was accepted.
};
// The records of one keyspace whose verdicts the round's snapshot sees, by their keys.
using JudgedRecords = std::map<std::string, JudgedRecord, std::less<>>;

class KeyspaceUpdate {
 public:
  // A document of the keyspace, and its row. If that isn't in this keyspace, the document goes.
  using Target = const RowsByKey::value_type*;
  static const std::string& key_of(Target target) { return target->first; }

  struct Outcome {
    Remainder remainder;
    Dot first;                      // The dot that its change begins with, if it has made one.
    std::uint64_t written = 0;      // Documents that differed from their rows.
    std::uint64_t unexplained = 0;  // Those of them that no record and no change of the row explains.
  };

  // All arguments must outlive this object. `rows` are all that the round has read, and `targets`
  // are sorted by key.
  KeyspaceUpdate(const std::string& keyspace, std::vector<Target> targets, const JudgedRecords& judged,
                 const RowsByKey& rows)
      : keyspace_(&keyspace), targets_(std::move(targets)), judged_(&judged), rows_(&rows) {}

  // Writes the update. Until split() is called, it also erases the records.
  void write(Update& tx);
  // Returns what write() has done. Use it only if the update has succeeded.
  Outcome take_outcome() { return std::move(outcome_); }
  // Returns two updates with half of the documents each, for a change that was too large. They erase nothing.
  std::pair<KeyspaceUpdate, KeyspaceUpdate> split() const;
  // Returns an update that only erases the records.
  KeyspaceUpdate without_documents() const { return {*keyspace_, {}, *judged_, *rows_}; }

  const std::string& keyspace() const { return *keyspace_; }
  const std::vector<Target>& targets() const { return targets_; }
  bool has_target(const std::string& key) const;
  bool erases_records() const { return erases_records_; }

 private:
  // What the waiting records do to one document.
  struct Waiting {
    bool is_whole = false;  // One inserts or deletes it.
    std::set<std::string, std::less<>> members;
  };

  void read_records(Update& tx);
  bool was_read(const std::string& key) const;
  void write_document(Update& tx, Target target);

  const std::string* keyspace_;
  std::vector<Target> targets_;
  const JudgedRecords* judged_;
  const RowsByKey* rows_;
  bool erases_records_ = true;
  std::map<std::string, Waiting, std::less<>> waiting_;
  Outcome outcome_;
};

}  // namespace syncline::postgres

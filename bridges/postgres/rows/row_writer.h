// Writes the rows of a round to their keyspaces, and erases them elsewhere. All updates share a commit.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bridges/postgres/rows/document_changes.h"
#include "bridges/postgres/rows/keyspace_update.h"

namespace syncline::postgres {

class RowWriter {
 public:
  static constexpr std::size_t skipped_max = 10'000;  // It names and counts no more rows.

  struct Tally {
    std::uint64_t written = 0;
    std::uint64_t undone = 0;
  };

  // All arguments must outlive this object.
  RowWriter(Replica& replica, Scratch& scratch, Marks& marks, Backlog& backlog, DocumentChanges& changes)
      : replica_(replica), scratch_(scratch), marks_(marks), backlog_(backlog), changes_(changes) {}

  // `judged` has an entry for each keyspace whose records must be looked at, even without a row.
  Tally write(const RowsByKey& rows, std::map<std::string, JudgedRecords> judged);
  void skip(const std::string& key, std::string reason);
  // Forgets the skipped rows of a table, for a sweep that finds them again.
  void forget_skipped(const Table& table);
  // Returns the keys of the rows that no document can hold, with the reasons.
  const std::map<std::string, std::string>& skipped() const { return skipped_; }

 private:
  using Targets = std::map<std::string, std::vector<KeyspaceUpdate::Target>>;

  void place(const RowsByKey::value_type& keyed, Targets& targets);
  // Makes the updates. Returns smaller ones for those that have failed, and adds those that come last.
  std::vector<KeyspaceUpdate> run(std::vector<KeyspaceUpdate> updates, std::vector<KeyspaceUpdate>& last);
  void finish(KeyspaceUpdate& update, const Version& version);

  Replica& replica_;
  Scratch& scratch_;
  Marks& marks_;
  Backlog& backlog_;
  DocumentChanges& changes_;
  std::map<std::string, std::string> skipped_;
  Tally tally_;
};

}  // namespace syncline::postgres

// Binds keyspaces to their database and tables, so that a slip in a hub's file erases nothing.
//
// Internal to bridges/postgres/. bridges/postgres/README.md has the format of the records.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "bridges/binding.h"
#include "bridges/postgres/binding/foreign_documents.h"

namespace syncline::postgres {

class Claims {
 public:
  // Records what the options bind. Gives up with `wrong_cluster` if that would lose documents or edits,
  // unless the options confirm it. `database` is its identity. `replica` and `options` must outlive this
  // object.
  Claims(Replica& replica, const PostgresOptions& options, std::string database, const Catalog& catalog,
         ForeignDocuments documents);

  // Gives up if another hub has bound the keyspaces in another way since.
  void verify();

 private:
  // The keyspaces of one pattern, as far as this replica holds them.
  struct Claim {
    KeyspacePattern pattern;
    std::string name;  // The pattern as the options spell it.
    std::string key;
    std::string scope;  // What follows the pattern's prefix in the names that this replica holds.
    std::set<std::string> tables{};
    std::string renaming{};  // Tells operators of a table whose keys had another name.
  };
  using Records = bridges::Binding::Records;

  void add_claims(const Catalog& catalog, const Table& table, const std::vector<std::string>& held);
  // Returns the records of the claim's keyspaces.
  Records records_of(const Claim& claim) const;
  // Returns an empty text if the claim loses nothing of what the record has bound.
  std::string mismatch(const Claim& claim, const bridges::BindingRecord& record) const;
  void write(const Claim& claim, const Records& earlier);
  // Returns what a confirmation would change; see Binding::Change.
  std::string identity() const;
  // Returns a phrase with the number of documents in the claimed keyspaces.
  std::string counted_documents() const;
  [[noreturn]] void stop(const std::string& reason) const;

  Replica& replica_;
  Keyspace records_;
  const PostgresOptions& options_;
  std::string database_;
  std::vector<Claim> claims_;
  Version verified_;
};

}  // namespace syncline::postgres

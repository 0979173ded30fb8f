// Binds keyspaces to their database and tables, so that a slip in a hub's file erases nothing.
//
// Internal to bridges/postgres/. docs/internals/postgres.md has the format of the records.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "bridges/postgres/binding/foreign_documents.h"

namespace syncline::postgres {

class Binding {
 public:
  // Records what the options bind. Gives up with `wrong_cluster` if that would lose documents or edits,
  // unless the options confirm it. `replica` and `options` must outlive this object.
  Binding(Replica& replica, const PostgresOptions& options, Connection& connection, const Catalog& catalog,
          ForeignDocuments documents);

  // Gives up if another hub has bound the keyspaces in another way since.
  void verify();
  // Returns a hash that a failover keeps, and that a dump doesn't copy.
  const std::string& database() const { return database_; }

 private:
  // The keyspaces of one pattern, as far as this replica holds them.
  struct Claim {
    KeyspacePattern pattern;
    std::string name;  // The pattern as the options spell it.
    std::string key;
    std::string scope;  // What follows the pattern's prefix in the names that this replica holds.
    std::set<std::string> tables{};
  };
  struct Record {
    std::string scope;
    std::uint64_t generation = 0;
    std::string database{};
    std::set<std::string> tables{};
  };

  void add_claims(const Catalog& catalog, const Table& table, const std::vector<std::string>& held);
  // Returns the records of the claim's keyspaces.
  std::vector<Record> records_of(const Claim& claim) const;
  // Returns an empty text if the claim loses nothing of what the record has bound.
  std::string mismatch(const Claim& claim, const Record& record) const;
  std::string text_of(const Claim& claim, std::uint64_t generation) const;
  void write(const Claim& claim, const std::vector<Record>& earlier);
  std::string confirmation() const;
  [[noreturn]] void stop(const std::string& reason) const;

  Keyspace records_;
  const PostgresOptions& options_;
  std::string database_;
  std::vector<Claim> claims_;
  Version verified_;
};

}  // namespace syncline::postgres

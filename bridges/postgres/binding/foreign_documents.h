// Looks for documents that the first binding of their keyspaces would erase or overwrite.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/rows/row_source.h"

namespace syncline::postgres {

// A bridge of 0.4 has left no record, and rows may have changed since it stopped. So in a database that 0.4
// has prepared, documents count as its work if all have keys of rows, and at least half of a sample have
// rows.
class ForeignDocuments {
 public:
  // All arguments must outlive this object.
  ForeignDocuments(Replica& replica, Connection& connection, const Catalog& catalog, const Layout& layout,
                   Marks& marks);

  // Returns the key and the keyspace of such a document, among the keyspaces that `is_new` accepts.
  std::optional<std::string> find(absl::FunctionRef<bool(const std::string&)> is_new);

 private:
  static constexpr std::size_t page_keys = 200;
  static constexpr std::size_t sample_keys = 10'000;

  // Returns false if a document is surely foreign.
  bool search(Keyspace keyspace);
  bool compare(Keyspace& keyspace, const MarkedKeys& keys);
  void suspect(const Keyspace& keyspace, const std::string& key);

  Replica& replica_;
  Connection& connection_;
  const Catalog& catalog_;
  const Layout& layout_;
  Marks& marks_;
  bool may_be_upgrade_;
  std::size_t compared_ = 0;
  std::size_t suspects_ = 0;
  std::string last_suspect_;
};

}  // namespace syncline::postgres

// Stores in a database what it is a copy of, and how far it has come. So it can go on after a restart.
//
// query/README.md describes the format. Internal to query/.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "query/connection.h"
#include "query/row_survey.h"
#include "store/core/watch/stale_keys.h"

namespace syncline::querying {

class StoredCursors {
 public:
  // A file with another number is built again.
  static constexpr int format = 2;

  // `identity` names the store and the declaration. The connection must outlive this object.
  StoredCursors(SqlConnection& connection, std::string identity)
      : connection_(connection), identity_(std::move(identity)) {}

  // Returns nothing if the database is empty. Fails with `damaged` if it has another format or identity.
  Result<std::optional<StaleKeys::Cursors>> load();
  // Fails with `damaged`, too.
  Result<void> load_survey(RowSurvey& survey);
  // These need an open transaction.
  Result<void> create();
  Result<void> put(std::string_view keyspace, const std::optional<CopyCursor>& cursor);
  Result<void> put_survey(const RowSurvey& survey);
  Result<void> erase(std::string_view keyspace);

 private:
  Result<bool> has_identity();

  SqlConnection& connection_;
  std::string identity_;
  SqlStatement put_;
};

}  // namespace syncline::querying

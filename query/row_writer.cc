#include "query/row_writer.h"

#include <algorithm>
#include <bit>

#include "query/schema.h"

namespace syncline::querying {
namespace {

constexpr std::size_t update_statements_max = 64;

int after(int first, std::size_t count) { return first + static_cast<int>(count); }

std::string more_parameters(std::size_t count) {
  std::string sql;
  for (std::size_t i = 0; i < count; ++i) sql += ", ?";
  return sql;
}

bool is_stored(sqlite3_stmt* row, int column, const Value& value) {
  switch (sqlite3_column_type(row, column)) {
    case SQLITE_INTEGER:
      return value.integer() != nullptr && *value.integer() == sqlite3_column_int64(row, column);
    case SQLITE_FLOAT:
      return value.real() != nullptr && std::bit_cast<std::uint64_t>(*value.real()) ==
                                            std::bit_cast<std::uint64_t>(sqlite3_column_double(row, column));
    case SQLITE_TEXT:
      return value.text() != nullptr && *value.text() == column_bytes(row, column);
    case SQLITE_BLOB:
      return value.blob() != nullptr && value.blob()->bytes == column_bytes(row, column);
    default:
      return value.is_null();
  }
}

}  // namespace

RowWriter::RowWriter(SqlConnection& connection, const DeclaredTable& table)
    : connection_(&connection), table_(&table), name_(quoted_name(table.name)) {
  for (const std::string& name : table.search)
    for (std::size_t i = 0; i < table.columns.size(); ++i)
      if (table.columns[i].name == name) searched_.push_back(i);
}

template <class MakeSql>
Result<void> RowWriter::need(SqlStatement& statement, const MakeSql& make_sql) {
  if (statement != nullptr) return {};
  Result<SqlStatement> made = connection_->prepare(make_sql());
  if (!made) return tl::unexpected(made.error());
  statement = std::move(*made);
  return {};
}

Result<void> RowWriter::write(std::string_view keyspace, const RowUpdate& row) {
  if (row.kind == RowUpdate::Kind::insert) return insert(keyspace, row);
  auto ready =
      need(select_, [&] { return "SELECT rowid, * FROM " + name_ + " WHERE keyspace = ? AND key = ?"; });
  if (!ready) return ready;
  bind_text(select_.get(), 1, keyspace);
  bind_text(select_.get(), 2, row.key);
  const int code = sqlite3_step(select_.get());
  if (code == SQLITE_ROW) return row.kind == RowUpdate::Kind::erase ? erase() : update(row);
  sqlite3_reset(select_.get());
  if (code != SQLITE_DONE) return connection_->error(code);
  return row.kind == RowUpdate::Kind::erase ? Result<void>() : insert(keyspace, row);
}

Result<void> RowWriter::insert(std::string_view keyspace, const RowUpdate& row) {
  auto done = need(insert_, [&] {
    return "INSERT INTO " + name_ + " VALUES(?, ?" + more_parameters(row.values.size()) + ")";
  });
  if (!done) return done;
  bind_text(insert_.get(), 1, keyspace);
  bind_text(insert_.get(), 2, row.key);
  for (std::size_t i = 0; i < row.values.size(); ++i) bind_value(insert_.get(), after(3, i), row.values[i]);
  done = connection_->finish(insert_.get());
  return done && !searched_.empty() ? search(sqlite3_last_insert_rowid(connection_->get()), row) : done;
}

// SQLite rewrites the index of each column that an UPDATE names. That would also make live queries run.
Result<void> RowWriter::update(const RowUpdate& row) {
  const std::int64_t id = sqlite3_column_int64(select_.get(), 0);
  std::vector<std::size_t> differing;
  for (std::size_t i = 0; i < row.values.size(); ++i)
    if (!is_stored(select_.get(), after(3, i), row.values[i])) differing.push_back(i);
  const bool is_searched = std::find_first_of(differing.begin(), differing.end(), searched_.begin(),
                                              searched_.end()) != differing.end();
  Result<void> done = is_searched ? unsearch(id) : Result<void>();
  sqlite3_reset(select_.get());
  if (!done || differing.empty()) return done;

  if (updates_.size() == update_statements_max && !updates_.contains(differing)) updates_.clear();
  SqlStatement& statement = updates_[differing];
  done = need(statement, [&] {
    std::string sql;
    for (const std::size_t i : differing) sql += ", " + quoted_name(table_->columns[i].name) + " = ?";
    return "UPDATE " + name_ + " SET" + sql.substr(1) + " WHERE rowid = ?";
  });
  if (!done) return done;
  for (std::size_t i = 0; i < differing.size(); ++i)
    bind_value(statement.get(), after(1, i), row.values[differing[i]]);
  sqlite3_bind_int64(statement.get(), after(1, differing.size()), id);
  done = connection_->finish(statement.get());
  return done && is_searched ? search(id, row) : done;
}

Result<void> RowWriter::erase() {
  const std::int64_t id = sqlite3_column_int64(select_.get(), 0);
  Result<void> done = searched_.empty() ? Result<void>() : unsearch(id);
  sqlite3_reset(select_.get());
  if (done) done = need(erase_, [&] { return "DELETE FROM " + name_ + " WHERE rowid = ?"; });
  if (!done) return done;
  sqlite3_bind_int64(erase_.get(), 1, id);
  return connection_->finish(erase_.get());
}

Result<void> RowWriter::erase_keyspace(std::string_view keyspace) {
  const auto run = [&](const std::string& sql) -> Result<void> {
    const Result<SqlStatement> statement =
        connection_->prepare(sql + " FROM " + name_ + " WHERE keyspace = ?");
    if (!statement) return tl::unexpected(statement.error());
    bind_text(statement->get(), 1, keyspace);
    return connection_->finish(statement->get());
  };
  if (searched_.empty()) return run("DELETE");
  has_changed_search_ = true;
  const auto done =
      run(search_insertion(true) + " SELECT 'delete', rowid" + quoted_after_commas(table_->search));
  return done ? run("DELETE") : done;
}

// ---- the search ----

// FTS5 takes a command in the column that has the name of its table.
std::string RowWriter::search_insertion(bool has_command) const {
  const std::string name = quoted_name(names_of(*table_)[1]);
  return "INSERT INTO " + name + "(" + (has_command ? name + ", " : "") + "rowid" +
         quoted_after_commas(table_->search) + ")";
}

// The search keeps no text, so it needs the former one to forget its words.
Result<void> RowWriter::unsearch(std::int64_t id) {
  auto ready = need(unsearch_, [&] {
    return search_insertion(true) + " VALUES('delete', ?" + more_parameters(searched_.size()) + ")";
  });
  if (!ready) return ready;
  has_changed_search_ = true;
  sqlite3_bind_int64(unsearch_.get(), 1, id);
  for (std::size_t i = 0; i < searched_.size(); ++i)
    sqlite3_bind_value(unsearch_.get(), after(2, i),
                       sqlite3_column_value(select_.get(), after(3, searched_[i])));
  return connection_->finish(unsearch_.get());
}

Result<void> RowWriter::search(std::int64_t id, const RowUpdate& row) {
  auto ready = need(search_, [&] {
    return search_insertion(false) + " VALUES(?" + more_parameters(searched_.size()) + ")";
  });
  if (!ready) return ready;
  has_changed_search_ = true;
  sqlite3_bind_int64(search_.get(), 1, id);
  for (std::size_t i = 0; i < searched_.size(); ++i)
    bind_value(search_.get(), after(2, i), row.values[searched_[i]]);
  return connection_->finish(search_.get());
}

}  // namespace syncline::querying

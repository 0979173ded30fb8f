#include "query/failing_row.h"

#include <cstdint>

#include "query/schema.h"

namespace syncline::querying {
namespace {

// A WITH clause hides a table behind a range of its rows. Halving the range costs about one more scan.
class RowBisection {
 public:
  RowBisection(SqlConnection& connection, std::string_view sql, const FailsAlike& fails)
      : connection_(connection), sql_(sql), folded_sql_(folded(sql)), fails_(fails) {}

  // Returns words for the row of this table, or "". Later calls see only that row of the table.
  std::string narrow(const std::string& table) {
    if (folded_sql_.find(folded(table.substr(0, table.find_first_of("\"'`")))) == std::string::npos)
      return {};
    const std::string name = quoted_name(table);
    const SqlStatement highest = first_row("SELECT max(rowid) FROM " + name);
    if (highest == nullptr || fails_with(range_of(name, 1, 0))) return {};
    std::int64_t first = 1;
    for (std::int64_t last = sqlite3_column_int64(highest.get(), 0); first < last;) {
      const std::int64_t middle = first + (last - first) / 2;
      if (fails_with(range_of(name, first, middle))) {
        last = middle;
      } else {
        first = middle + 1;
      }
    }
    if (!fails_with(range_of(name, first, first))) return {};
    const SqlStatement row =
        first_row("SELECT key, keyspace FROM " + name + " WHERE rowid = " + std::to_string(first));
    if (row == nullptr) return {};
    narrowed_ += range_of(name, first, first) + ", ";
    return "the key " + shown_text(column_bytes(row.get(), 0)) + " of " +
           shown_text(column_bytes(row.get(), 1));
  }

 private:
  std::string range_of(const std::string& name, std::int64_t first, std::int64_t last) const {
    const char* const rowid = folded_sql_.find("rowid") != std::string::npos ? ", rowid AS rowid" : "";
    return name + " AS NOT MATERIALIZED (SELECT *" + rowid + " FROM main." + name + " WHERE rowid BETWEEN " +
           std::to_string(first) + " AND " + std::to_string(last) + ")";
  }

  bool fails_with(const std::string& range) const {
    return fails_("WITH " + narrowed_ + range + " SELECT * FROM (" + sql_ + "\n)");
  }

  SqlStatement first_row(const std::string& sql) const {
    Result<SqlStatement> statement = connection_.prepare(sql);
    return statement && sqlite3_step(statement->get()) == SQLITE_ROW ? std::move(*statement) : nullptr;
  }

  SqlConnection& connection_;
  const std::string sql_, folded_sql_;
  const FailsAlike& fails_;
  std::string narrowed_;  // The clauses of the tables whose row is known.
};

}  // namespace

std::string name_failing_rows(SqlConnection& connection, const Declaration& declaration, std::string_view sql,
                              const FailsAlike& fails) {
  if (sql.ends_with(';')) sql.remove_suffix(1);
  RowBisection bisection(connection, sql, fails);
  std::string words;
  for (const DeclaredTable& table : declaration.tables()) {
    for (const std::string& name : names_with_rows(table)) {
      const std::string row = bisection.narrow(name);
      if (words.find(row) == std::string::npos) words.append(words.empty() ? ", at " : " with ").append(row);
    }
  }
  return words;
}

}  // namespace syncline::querying

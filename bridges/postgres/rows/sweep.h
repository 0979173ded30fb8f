// Reads all rows of tables, a page in each round.
//
// A sweep doubts the places of a table, and each row confirms its own. What stays doubtful has no row, or has
// it elsewhere.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "bridges/postgres/rows/row_source.h"

namespace syncline::postgres {

class Sweep {
 public:
  static constexpr std::size_t page_rows_max = 5'000;

  explicit Sweep(Scratch& scratch) : scratch_(scratch) {}

  // Begins the table again, and the tables that follow it by `via`. Returns how many tables that are.
  std::size_t add(const Catalog& catalog, const Table& table);
  // Reads the next page. Goes on with further tables while they are small.
  void read(const Catalog& catalog, RowSource& source);

  bool is_done() const { return tables_.empty(); }
  std::optional<PostgresStatus::Copying> progress() const;
  // Returns how many rows a round should read at most, so that they fit its memory.
  std::size_t page_rows() const { return page_rows_; }
  void fit_page_to(const RowSource& source);

 private:
  Scratch& scratch_;
  std::deque<std::size_t> tables_;  // Their places in the catalog.
  bool has_begun_ = false;          // The first table's places were doubted.
  std::vector<std::string> after_;  // The primary key of its last row that was read.
  PostgresStatus::Copying progress_;
  std::size_t page_rows_ = page_rows_max / 16;
};

}  // namespace syncline::postgres

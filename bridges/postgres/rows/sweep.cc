#include "bridges/postgres/rows/sweep.h"

#include <algorithm>

namespace syncline::postgres {

std::size_t Sweep::add(const Catalog& catalog, const Table& table) {
  if (!table.is_mirrored()) return 0;
  if (tables_.empty()) progress_ = {};
  const std::size_t place = catalog.place_of(table);
  if (!tables_.empty() && tables_.front() == place) has_begun_ = false;
  if (std::erase(tables_, place) == 0) progress_.rows_expected += table.rows_expected;
  tables_.push_back(place);
  std::size_t count = 1;
  for (const Table& other : catalog.tables())
    if (catalog.parent_of(other) == &table) count += add(catalog, other);
  return count;
}

void Sweep::read(const Catalog& catalog, RowSource& source) {
  for (std::size_t room = page_rows_; !tables_.empty() && room > 0 && !source.is_full();) {
    const Table& table = catalog.tables()[tables_.front()];
    if (!has_begun_) {
      scratch_.doubt_table(table.prefix);
      after_.clear();
    }
    const RowSource::Page page = source.read_page(table, after_, room);
    progress_.rows += page.rows;
    room -= page.rows;
    has_begun_ = !page.is_last;
    if (page.is_last) tables_.pop_front();
  }
}

std::optional<PostgresStatus::Copying> Sweep::progress() const {
  if (is_done()) return std::nullopt;
  return progress_;
}

void Sweep::fit_page_to(const RowSource& source) {
  if (source.is_full()) {
    page_rows_ = std::max<std::size_t>(1, page_rows_ / 4);
  } else if (source.bytes() < RowSource::round_bytes_max / 4) {
    page_rows_ = std::min(page_rows_max, page_rows_ * 4);
  }
}

}  // namespace syncline::postgres

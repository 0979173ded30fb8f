#include "service/import/csv_records.h"

#include <map>
#include <set>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "service/import/csv_guards.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

bool looks_like_totals(const CsvRow& row) {
  for (const CsvCell& cell : row.cells) {
    std::string_view label = without_padding(cell.text);
    if (label.ends_with(':')) label.remove_suffix(1);
    if (!label.empty())
      return is_any_of(ascii_lower(label), {"total", "totals", "grand total", "sum", "summe", "gesamt",
                                            "totale", "totaal", "Итого", "合计", "合計"});
  }
  return false;
}

// Returns whether each line of a cell would be a whole row if its quotes were ordinary characters.
bool encloses_rows(const CsvRow& row, std::size_t column, char separator) {
  if (row.line == row.last_line || row.cells.size() == 1) return false;
  std::size_t at = column, breaks = 0;
  for (const char c : row.cells[column].text) {
    if (c == separator) ++at;
    if ((c != '\r' && c != '\n') || (at == 0 && breaks > 0)) continue;
    if (std::exchange(at, 0) + 1 != row.cells.size()) return false;
    ++breaks;
  }
  // Two lines with a comma are ordinary, as in an address.
  return at == column && breaks > (separator == ',' ? 1U : 0U);
}

}  // namespace

CsvRecords::CsvRecords(ImportText& text, CsvLayout layout, const CsvOptions& options, ImportNotes& notes)
    : text_(text), layout_(std::move(layout)), options_(options), notes_(notes) {
  name_columns();
  see_rows();
  settle_types();
}

void CsvRecords::name_columns() {
  std::set<std::string> names;
  for (const std::string& given : layout_.names)
    if (!given.empty()) names.emplace(unguarded(given));
  for (const std::string& given : layout_.names) check_guard(given, layout_.header_line);
  std::map<std::string, std::size_t> uses;
  for (const std::string& given : layout_.names) {
    const std::string wanted =
        given.empty() ? fmt::format("column{}", columns_.size() + 1) : std::string(unguarded(given));
    std::string name = wanted;
    if (given.empty()) {
      while (!names.insert(name).second) name += '_';
    } else if (std::size_t& number = uses[wanted]; number++ > 0) {
      while (!names.insert(name = fmt::format("{}_{}", wanted, number)).second) ++number;
      notes_.add(fmt::format("column {} repeats the name {}, and is called {}", columns_.size() + 1,
                             cited(wanted), cited(name)));
    }
    columns_.emplace_back(name);
  }
  for (const std::string& name : options_.text_columns)
    if (name != "*" && !names.contains(name))
      throw invalid(fmt::format("--text-columns names {}, but the columns are {}", cited(name),
                                cited_list(layout_.names)));
}

void CsvRecords::start_rows() {
  rows_.emplace(text_, layout_.separator, options_.has_quotes, layout_.header_line);
}

void CsvRecords::see_cell(const CsvRow& row, std::size_t column) {
  const std::string_view cell = without_padding(row.cells[column].text);
  if (cell.empty() || means_null(cell)) return;
  CsvColumn& seen = columns_[column];
  if (layout_.names[column].empty() && seen.is_empty())
    notes_.add_once(row.line, fmt::format("the column of {} has no name, and is called {}", cited(cell),
                                          cited(seen.name())));
  if (encloses_rows(row, column, layout_.separator))
    notes_.add_once(row.line,
                    "quotes make one cell of lines that look like rows; if they are rows, pass --no-quotes");
  check_guard(row.cells[column].text, row.line);
  seen.see(cell, row.line);
}

void CsvRecords::see_rows() {
  start_rows();
  bool has_stray_quotes = false;
  std::size_t quoted_line = 0;  // The first.
  std::size_t last_line = 0;
  std::size_t totals_line = 0;  // The first. If there are several, "Total" is rather a value.
  while (const std::optional<CsvRow> row = next_row()) {
    last_line = row->line;
    if (totals_line == 0 && looks_like_totals(*row)) totals_line = row->line;
    has_stray_quotes = has_stray_quotes || row->has_stray_quote();
    if (quoted_line == 0 && std::ranges::any_of(row->cells, &CsvCell::is_quoted)) quoted_line = row->line;
    for (std::size_t i = 0; i < columns_.size(); ++i) see_cell(*row, i);
  }
  if (has_stray_quotes && quoted_line != 0)
    notes_.add_once(quoted_line,
                    "the quotes around cells are removed, although other cells have quotes as text; to keep "
                    "all, pass --no-quotes");
  if (totals_line != 0 && totals_line == last_line && !options_.last_line)
    throw wrong_line(last_line, fmt::format("this looks like a row of totals: leave it out with --last-line "
                                            "{}, or import it with --last-line {}",
                                            last_line - 1, last_line));
}

void CsvRecords::settle_types() {
  const std::set<std::string> texts(options_.text_columns.begin(), options_.text_columns.end());
  if (texts.contains("*")) return;
  std::set<char> shown;
  for (const CsvColumn& column : columns_)
    if (const auto mark = column.shown_mark(); mark && !texts.contains(column.name())) shown.insert(*mark);
  const CsvColumn::Marks marks{options_.decimal_mark,
                               shown.size() == 1 ? std::optional(*shown.begin()) : std::nullopt,
                               layout_.separator};
  for (CsvColumn& column : columns_)
    if (!texts.contains(column.name())) column.settle(marks, notes_);
}

bool CsvRecords::means_null(std::string_view cell) const {
  return std::find(options_.nulls.begin(), options_.nulls.end(), cell) != options_.nulls.end();
}

std::string_view CsvRecords::unguarded(std::string_view cell) const {
  return cell.substr(options_.has_guards && looks_guarded(cell) ? 1 : 0);
}

void CsvRecords::check_guard(std::string_view cell, std::size_t line) const {
  if (options_.has_guards || options_.keeps_apostrophes || !looks_guarded(cell)) return;
  throw wrong_line(line, fmt::format("the apostrophe of {} may only guard the text in spreadsheets, as after "
                                     "syncline query --csv: remove it with --guard-text, or keep it with "
                                     "--keep-apostrophes",
                                     cited(cell)));
}

// Even an empty cell too many may come from a separator inside a text, unless all rows have it.
void CsvRecords::check_width(const CsvRow& row) {
  const std::size_t width = columns_.size();
  const auto refuse = [&](const CsvRow& wrong) {
    throw wrong_line(
        wrong.line,
        fmt::format("the table has {} columns, but the row that begins with {} has {}: {}", width,
                    cited(wrong.cells.front().text), wrong.cells.size(),
                    wrong.cells.size() < width ? "fill it with --pad-rows, or end above it with --last-line"
                                               : "put quotes around cells that contain the separator, or "
                                                 "check --separator and --header-line"),
        Errc::malformed);
  };
  for (std::size_t i = width; i < row.cells.size(); ++i)
    if (!without_padding(row.cells[i].text).empty()) refuse(row);
  if (options_.pads_rows) return;
  for (std::size_t i = row.cells.size(); i < width; ++i)
    if (!layout_.names[i].empty()) refuse(row);
  if (!first_row_) first_row_ = row;
  const CsvRow& wider = row.cells.size() > first_row_->cells.size() ? row : *first_row_;
  if (row.cells.size() != first_row_->cells.size() && wider.cells.size() > width) refuse(wider);
}

// Returns a row of data, with one cell for each column.
std::optional<CsvRow> CsvRecords::next_row() {
  const auto is_name = [](const CsvCell& cell, const std::string& name) {
    return without_padding(cell.text) == name;
  };
  const std::size_t last_line = options_.last_line.value_or(SIZE_MAX);
  for (;;) {
    std::optional<CsvRow> row = rows_->next();
    if (const std::size_t line = rows_->skipped_line(); line > layout_.header_line && line <= last_line)
      notes_.add_once(line, "rows with only empty cells are left out");
    if (!row || row->line > last_line) return std::nullopt;
    if (!row->flaw.empty()) throw wrong_line(row->line, row->flaw, Errc::malformed);
    if (row->line <= layout_.header_line) continue;
    if (columns_.size() > 1 && std::equal(row->cells.begin(), row->cells.end(), layout_.names.begin(),
                                          layout_.names.end(), is_name)) {
      notes_.add_once(row->line, "rows that repeat the header are left out");
      continue;
    }
    check_width(*row);
    row->cells.resize(columns_.size());
    return row;
  }
}

void CsvRecords::rewind(bool /*is_last*/) { start_rows(); }

std::optional<SourceRecord> CsvRecords::next() {
  const std::optional<CsvRow> row = next_row();
  if (!row) return std::nullopt;
  std::string json = "{";
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const CsvColumn& column = columns_[i];
    if (layout_.names[i].empty() && column.is_empty()) continue;
    const CsvCell& cell = row->cells[i];
    const std::string_view bare = without_padding(cell.text);
    const std::string_view text = layout_.is_spaced && !cell.is_quoted ? bare : std::string_view(cell.text);
    const bool is_absent =
        column.type() == CsvColumn::Type::text ? text.empty() && !cell.is_quoted : bare.empty();
    if (json.size() > 1) json += ',';
    document::append_string(json, column.name());
    json.append(":").append(is_absent || means_null(bare) ? "null" : column.json_of(unguarded(text)));
  }
  auto tree = document::JsonTree::parse(json += '}');
  if (!tree)
    throw wrong_line(row->line, "this row or the header isn't UTF-8: check --encoding", Errc::malformed);
  SourceRecord record{*std::move(tree), nullptr, row->line};
  record.json = &record.tree.root();
  return record;
}

}  // namespace syncline::service

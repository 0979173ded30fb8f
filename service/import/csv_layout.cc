#include "service/import/csv_layout.h"

#include <map>
#include <tuple>
#include <utility>

#include "service/import/csv_column.h"
#include "service/import/csv_rows.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

using CsvSample = std::vector<CsvRow>;

// Returns the first rows from this line on.
CsvSample sample_rows(ImportText& text, char separator, const CsvOptions& options, std::size_t first_line) {
  constexpr std::size_t rows_max = 200;
  CsvSample sample;
  CsvRows rows(text, separator, options.has_quotes);
  for (std::size_t bytes = 0; sample.size() < rows_max && bytes < CsvRows::row_bytes_max;) {
    std::optional<CsvRow> row = rows.next();
    if (!row || row->line > options.last_line.value_or(SIZE_MAX)) break;
    if (row->line < first_line) continue;
    for (const CsvCell& cell : row->cells) bytes += sizeof cell + cell.text.size();
    sample.push_back(*std::move(row));
  }
  return sample;
}

// How well a separator cuts the rows.
struct SeparatorFit {
  std::size_t cut_rows = 0;
  std::size_t usual_rows = 0;  // They have the usual width.
  std::size_t usual_width = 1;
};

SeparatorFit fit_of_sample(const CsvSample& sample) {
  SeparatorFit fit;
  std::map<std::size_t, std::size_t> rows_by_width;
  std::size_t uncut_rows = 0;  // Titles don't count.
  for (const CsvRow& row : sample) {
    if (row.cells.size() > 1 && row.flaw.empty()) {
      ++fit.cut_rows;
      ++rows_by_width[row.cells.size()];
    } else if (fit.cut_rows > 0) {
      ++uncut_rows;
    }
  }
  // A single column may have the character in some of its cells.
  if (fit.cut_rows == 0 || (sample.front().cells.size() == 1 && fit.cut_rows <= uncut_rows + 1)) return {};
  for (const auto& [width, rows] : rows_by_width)
    if (rows >= fit.usual_rows) fit = {fit.cut_rows, rows, width};
  return fit;
}

char likely_separator(ImportText& text, const CsvOptions& options, std::size_t first_line) {
  std::tuple<std::size_t, bool, std::size_t> best;
  std::string winners;
  for (const char separator : {',', ';', '\t', '|'}) {
    const SeparatorFit fit = fit_of_sample(sample_rows(text, separator, options, first_line));
    const std::tuple rank(fit.cut_rows + fit.usual_rows, separator == '\t', fit.usual_width);
    if (fit.cut_rows == 0 || rank < best) continue;
    if (std::exchange(best, rank) != rank) winners.clear();
    winners += separator;
  }
  if (winners.size() > 1)
    throw invalid(fmt::format("both '{}' and '{}' may separate the cells: choose one with --separator",
                              winners[0], winners[1]));
  return winners.empty() ? ',' : winners.front();
}

// Reads the line "sep=;", with which a file tells Excel its separator.
std::optional<char> declared_separator(ImportText& text) {
  const std::optional<CsvRow> row = CsvRows(text, '\n', true).next();
  if (!row || row->line != 1) return std::nullopt;
  const std::string line = ascii_lower(row->cells.front().text);
  return line.size() == 5 && line.starts_with("sep=") ? std::optional(line.back()) : std::nullopt;
}

// Returns how many rows stand above the header. They fill clearly fewer cells than the table.
std::size_t count_titles(const CsvSample& sample) {
  const std::size_t width = fit_of_sample(sample).usual_width;
  std::size_t full = 0;
  for (const CsvRow& row : sample) full = std::max(full, std::min(width, row.filled()));
  std::size_t titles = 0;
  for (std::size_t i = 0; i + 1 < sample.size(); ++i) {
    const CsvRow& row = sample[i];
    const std::size_t filled = row.filled();
    const bool is_comment = row.cells.front().text.starts_with("# ") && row.cells.size() != width;
    // A column of row numbers often has no name.
    if (!is_comment && filled + (row.cells.front().text.empty() ? 1 : 0) >= full) break;
    const bool is_sparse = filled == 1 || (row.cells.size() >= width && 2 * filled <= full);
    const bool is_set_apart = filled <= 2 && sample[i + 1].line > row.line + 1;
    if (is_set_apart || (titles == i && (is_comment || is_sparse))) titles = i + 1;
    if (titles <= i && filled > 2) break;
  }
  return titles;
}

// Years are the only numbers that commonly name columns.
void check_is_header(const CsvRow& row) {
  for (const CsvCell& cell : row.cells) {
    const std::string_view name = without_padding(cell.text);
    const bool has_only_digits =
        !name.empty() && name.find_first_not_of("0123456789") == std::string_view::npos;
    if (has_only_digits && name.size() == 4 && name >= "1700" && name <= "2200") continue;
    if (has_only_digits || number_in_cell(name, '.') || number_in_cell(name, ','))
      throw wrong_line(row.line,
                       fmt::format("{} looks like data, and not like the name of a column: name the "
                                   "columns with --columns, or the header with --header-line",
                                   cited(name)));
  }
}

const CsvRow& header_in(const CsvSample& sample, const CsvOptions& options, ImportNotes& notes) {
  if (options.header_line) {
    if (!sample.empty() && sample.front().line == *options.header_line) return sample.front();
    throw wrong_line(*options.header_line, "no row begins here: check --header-line");
  }
  if (sample.empty()) throw invalid("the file is empty: check the program that wrote it");
  const std::size_t titles = count_titles(sample);
  const CsvRow& header = sample[titles];
  check_is_header(header);
  if (titles > 0)
    notes.add_once(header.line,
                   "this is read as the header, and the lines above it are left out; if that is wrong, pass "
                   "--header-line");
  return header;
}

}  // namespace

CsvLayout find_csv_layout(ImportText& text, const CsvOptions& options, ImportNotes& notes) {
  const std::optional<char> declared = declared_separator(text);
  const std::size_t first_line = options.header_line.value_or(declared ? 2 : 1);
  const char separator = options.separator ? *options.separator
                         : declared        ? *declared
                                           : likely_separator(text, options, first_line);
  if (!options.columns.empty())
    return {separator, options.header_line.value_or(first_line - 1), options.columns, false};
  const CsvSample sample = sample_rows(text, separator, options, first_line);
  const CsvRow& header = header_in(sample, options, notes);
  if (!header.flaw.empty()) throw wrong_line(header.line, header.flaw, Errc::malformed);
  CsvLayout layout{separator, header.line, {}, header.cells.size() > 1};
  for (const CsvCell& cell : header.cells) {
    if (!layout.names.empty() && !cell.text.starts_with(' ')) layout.is_spaced = false;
    layout.names.emplace_back(without_padding(cell.text));
  }
  return layout;
}

}  // namespace syncline::service

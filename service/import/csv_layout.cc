#include "service/import/csv_layout.h"

#include <map>
#include <tuple>
#include <utility>

#include "service/import/csv_header.h"
#include "service/import/csv_rows.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

using CsvSample = std::vector<CsvRow>;

// Returns the first rows from this line on.
CsvSample sample_rows(ImportText& text, char separator, const CsvOptions& options, std::size_t first_line) {
  constexpr std::size_t rows_max = 200;
  CsvSample sample;
  CsvRows rows(text, separator, options.has_quotes, first_line);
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
  bool is_regular = false;  // All rows have one width, and their quotes follow RFC 4180.
  // Counts the lines that it cuts, and those of the usual width twice. Rows would mislead, because a wrong
  // separator makes many rows of one quoted cell.
  std::size_t score = 0;
  std::size_t usual_width = 1;
};

SeparatorFit fit_of_sample(const CsvSample& sample) {
  std::map<std::size_t, std::size_t> lines_by_width;
  std::size_t cut_rows = 0, cut_lines = 0;
  std::size_t uncut_rows = 0;  // Titles don't count.
  for (const CsvRow& row : sample) {
    if (row.cells.size() > 1 && row.flaw.empty()) {
      const std::size_t lines = row.last_line - row.line + 1;
      ++cut_rows;
      cut_lines += lines;
      lines_by_width[row.cells.size()] += lines;
    } else if (cut_rows > 0) {
      ++uncut_rows;
    }
  }
  // A single column may have the character in some of its cells.
  if (cut_rows == 0 || (sample.front().cells.size() == 1 && cut_rows <= uncut_rows + 1)) return {};
  SeparatorFit fit{.is_regular = cut_rows == sample.size() && lines_by_width.size() == 1 &&
                                 std::ranges::none_of(sample, &CsvRow::has_stray_quote)};
  for (const auto& [width, lines] : lines_by_width)
    if (cut_lines + lines >= fit.score) fit = {fit.is_regular, cut_lines + lines, width};
  return fit;
}

// Returns whether each cut of the row lies before a space or between digits, as in "Tea, green" and "1,50".
bool cuts_phrases_or_numbers(const CsvRow& row) {
  for (std::size_t i = 1; i < row.cells.size(); ++i) {
    const std::string &before = row.cells[i - 1].text, &after = row.cells[i].text;
    if (before.empty() || after.empty()) return false;
    if (after.front() != ' ' && !has_only(std::string{before.back(), after.front()}, ascii_digits))
      return false;
  }
  return true;
}

struct SeparatorChoice {
  char separator;
  std::pair<bool, std::size_t> fit;
  std::tuple<bool, bool, std::size_t> preference;  // Decides between equal fits.

  std::string name() const { return separator == '\t' ? "tab" : fmt::format("'{}'", separator); }
};

char likely_separator(ImportText& text, const CsvOptions& options, std::size_t first_line, bool is_called_csv,
                      ImportNotes& notes) {
  std::vector<SeparatorChoice> choices;
  for (const char separator : {',', ';', '\t', '|'}) {
    const CsvSample sample = sample_rows(text, separator, options, first_line);
    const SeparatorFit fit = fit_of_sample(sample);
    if (fit.score == 0 ||
        (options.header_line && options.columns.empty() && sample.front().cells.size() == 1))
      continue;
    // One column of lists such as "Action|Drama" is likelier than a title above a table of pipes.
    if (separator != ',' && sample.front().cells.size() == 1 &&
        (options.has_guards || (is_called_csv && separator == '|'))) {
      notes.add("the first row has one cell, so only commas separate; if it is a title, pass --separator");
      continue;
    }
    const bool is_standard =
        is_called_csv && separator == ',' && fit.is_regular && !cuts_phrases_or_numbers(sample.back());
    choices.push_back(
        {separator, {fit.is_regular, fit.score}, {is_standard, separator == '\t', fit.usual_width}});
  }
  if (choices.empty()) return ',';
  std::stable_sort(choices.begin(), choices.end(), [](const SeparatorChoice& a, const SeparatorChoice& b) {
    return std::tie(a.fit, a.preference) > std::tie(b.fit, b.preference);
  });
  const SeparatorChoice& best = choices.front();
  if (choices.size() == 1 || choices[1].fit != best.fit) return best.separator;
  const std::string doubt =
      fmt::format("both {} and {} may separate the cells", best.name(), choices[1].name());
  if (choices[1].preference == best.preference) throw invalid(doubt + ": choose one with --separator");
  notes.add(fmt::format("{}, and {} is taken; if that is wrong, pass --separator", doubt, best.name()));
  return best.separator;
}

// Reads the line "sep=;", with which a file tells Excel its separator.
std::optional<char> declared_separator(ImportText& text) {
  const std::optional<CsvRow> row = CsvRows(text, '\n', true).next();
  if (!row || row->line != 1) return std::nullopt;
  const std::string line = ascii_lower(row->cells.front().text);
  return line.size() == 5 && line.starts_with("sep=") ? std::optional(line.back()) : std::nullopt;
}

const CsvRow& header_in(const CsvSample& sample, const CsvOptions& options, ImportNotes& notes) {
  if (!options.header_line) return find_csv_header(sample, fit_of_sample(sample).usual_width, notes);
  if (!sample.empty() && sample.front().line == *options.header_line) return sample.front();
  throw wrong_line(*options.header_line, "no row begins here: check --header-line");
}

}  // namespace

CsvLayout find_csv_layout(ImportText& text, const CsvOptions& options, bool is_called_csv,
                          ImportNotes& notes) {
  const std::optional<char> declared = declared_separator(text);
  const std::size_t first_line = options.header_line.value_or(declared ? 2 : 1);
  const char separator = options.separator ? *options.separator
                         : declared        ? *declared
                                    : likely_separator(text, options, first_line, is_called_csv, notes);
  if (!options.columns.empty())
    return {separator, options.header_line.value_or(first_line - 1), options.columns, false};
  const CsvSample sample = sample_rows(text, separator, options, first_line);
  const CsvRow& header = header_in(sample, options, notes);
  if (!header.flaw.empty()) throw wrong_line(header.line, header.flaw, Errc::malformed);
  CsvLayout layout{separator, header.line, {}, header.cells.size() > 1};
  for (const CsvCell& cell : header.cells) {
    if (!layout.names.empty() && (cell.is_quoted || !cell.text.starts_with(' '))) layout.is_spaced = false;
    layout.names.emplace_back(without_padding(cell.text));
    if (layout.names.back() != cell.text)
      notes.add_once(header.line, "the spaces around the names of columns are left out");
  }
  if (layout.is_spaced)
    notes.add_once(header.line,
                   "a space follows each separator, so the spaces around all cells are left out; to keep "
                   "them, pass --header-line and --columns");
  return layout;
}

}  // namespace syncline::service

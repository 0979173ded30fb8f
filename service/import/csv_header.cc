#include "service/import/csv_header.h"

#include "service/import/csv_column.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

std::string_view bare_cell(const CsvRow& row, std::size_t column) {
  return column < row.cells.size() ? without_padding(row.cells[column].text) : std::string_view();
}

bool is_year(std::string_view text) {
  return text.size() == 4 && has_only(text, ascii_digits) && text >= "1700" && text <= "2200";
}

// Returns the first number in a row. Years don't count, because they commonly name columns.
std::optional<std::string_view> number_in_row(const CsvRow& row) {
  for (const CsvCell& cell : row.cells) {
    const std::string_view text = without_padding(cell.text);
    if (is_year(text)) continue;
    if (has_only(text, ascii_digits) || number_in_cell(text, '.') || number_in_cell(text, ',')) return text;
  }
  return std::nullopt;
}

// Returns what values of one kind have in common, such as "9-9-9" for dates. Mere words have no shape.
std::string shape_of_cell(std::string_view text) {
  constexpr std::size_t id_digits_min = 12;
  const std::string lower = ascii_lower(text);
  if (is_any_of(lower, {"true", "false", "yes", "no"})) return "boolean";
  for (const char* const sign : {"://", "@"})
    if (lower.find(sign) != std::string::npos) return sign;
  if (lower.find_first_of(ascii_digits) == std::string::npos) return {};
  if (is_year(lower)) return "year";
  if (lower.size() >= id_digits_min && has_only(lower, "0123456789abcdef-:")) return "id";
  std::string shape;
  for (const char c : lower) {
    const bool is_of_words = (c >= 'a' && c <= 'z') || c == ' ' || (c & 0x80) != 0;
    const char kind = is_of_words ? 'a' : c >= '0' && c <= '9' ? '9' : c;
    if (!shape.ends_with(kind)) shape += kind;
  }
  return shape;
}

// Returns a name that is also a value of its column, or has the shape of most values.
std::optional<std::string_view> name_like_its_cells(const CsvRow& header, std::span<const CsvRow> rows) {
  const std::size_t width = header.cells.size();
  for (std::size_t column = 0; column < width; ++column) {
    const std::string_view name = bare_cell(header, column);
    const std::string shape = shape_of_cell(name);
    const std::size_t neighbour = (column + 1) % width;
    std::size_t filled = 0, alike = 0;
    for (const CsvRow& row : rows) {
      const std::string_view cell = bare_cell(row, column);
      if (cell.empty()) continue;
      // Files that were joined repeat the whole header.
      if (cell == name && bare_cell(row, neighbour) != bare_cell(header, neighbour)) return name;
      ++filled;
      if (!shape.empty() && shape_of_cell(cell) == shape) ++alike;
    }
    if (alike > 0 && 2 * alike >= filled) return name;
  }
  return std::nullopt;
}

// Returns how many rows stand above the header. They fill clearly fewer cells than the table.
std::size_t count_titles(std::span<const CsvRow> sample, std::size_t width) {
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

// Returns whether at least half of the rows fill only columns that `header` names.
bool names_most_rows(const CsvRow& header, std::span<const CsvRow> rows) {
  const auto named = std::count_if(rows.begin(), rows.end(), [&](const CsvRow& row) {
    for (std::size_t column = 0; column < row.cells.size(); ++column)
      if (bare_cell(header, column).empty() && !bare_cell(row, column).empty()) return false;
    return true;
  });
  return 2 * named >= std::ssize(rows);
}

// Remarks beside a table make its header look like a title, and the row with the remarks like the header.
std::size_t position_of_header(std::span<const CsvRow> sample, std::size_t width) {
  const std::size_t titles = count_titles(sample, width);
  const bool is_data = number_in_row(sample[titles]).has_value();
  std::size_t position = titles;
  for (std::size_t i = titles; i-- > 0;) {
    const CsvRow& row = sample[i];
    if (row.cells.size() != width || row.last_line + 1 != sample[i + 1].line) break;
    if (number_in_row(row)) continue;
    if (row.filled() > 1 ? is_data || names_most_rows(row, sample.subspan(titles + 1))
                         : is_data && i == 0 && position == titles)
      position = i;
  }
  return position;
}

}  // namespace

const CsvRow& find_csv_header(std::span<const CsvRow> sample, std::size_t width, ImportNotes& notes) {
  constexpr const char* advice = "name the columns with --columns, or the header with --header-line";
  if (sample.empty()) throw invalid("the file is empty: check the program that wrote it");
  const std::size_t position = position_of_header(sample, width);
  const CsvRow& header = sample[position];
  if (const auto number = number_in_row(header))
    throw wrong_line(header.line, fmt::format("{} looks like data, and not like the name of a column: {}",
                                              cited(*number), advice));
  if (const auto name = name_like_its_cells(header, sample.subspan(position + 1)))
    notes.add_once(header.line,
                   fmt::format("this is read as the header, but {} looks like the cells below it; {}",
                               cited(*name), advice));
  if (position > 0)
    notes.add_once(header.line,
                   "this is read as the header, and the lines above it are left out; if that is wrong, pass "
                   "--header-line");
  return header;
}

}  // namespace syncline::service

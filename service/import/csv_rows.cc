#include "service/import/csv_rows.h"

#include "service/import/letters.h"

namespace syncline::service {

std::size_t CsvRow::filled() const {
  return static_cast<std::size_t>(std::count_if(
      cells.begin(), cells.end(), [](const CsvCell& cell) { return !without_padding(cell.text).empty(); }));
}

bool CsvRow::has_stray_quote() const {
  return std::any_of(cells.begin(), cells.end(), [](const CsvCell& cell) {
    return !cell.is_quoted && cell.text.find('"') != std::string::npos;
  });
}

CsvRows::CsvRows(ImportText& text, char separator, bool has_quotes, std::size_t first_line)
    : text_(text), separator_(separator), has_quotes_(has_quotes), first_line_(first_line) {
  text_.rewind();
}

std::optional<char> CsvRows::take() {
  if (rest_.empty()) rest_ = text_.read();
  has_ended_ = rest_.empty();
  if (has_ended_) return std::nullopt;
  const char c = rest_.front();
  rest_.remove_prefix(1);
  if (c == '\r' || (c == '\n' && last_ != '\r')) ++line_;
  last_ = c;
  return c;
}

// Adds a character to the last cell, and returns the next state.
CsvRows::State CsvRows::add(char c, State state, CsvRow& row) const {
  CsvCell& cell = row.cells.back();
  if (c == '"' && state == State::quoted) return State::closed;
  if (c == '"' && state == State::opening && has_quotes_ && row.line >= first_line_) {
    cell = {"", true};
    return State::quoted;
  }
  const bool is_behind_quotes = state == State::closed || state == State::padded;
  if (is_behind_quotes && c == ' ') return State::padded;
  cell.text += c;
  if (state == State::quoted || (c == '"' && state == State::closed)) return State::quoted;
  if (is_behind_quotes)
    row.flaw = "text follows a closing quote: write each quote inside a cell twice, or pass --no-quotes";
  // Files that were joined have a byte order mark at each beginning.
  if (c == '\xbf' && row.cells.size() == 1 && cell.text == "\xef\xbb\xbf") cell.text.clear();
  return cell.text.empty() || (state == State::opening && c == ' ') ? State::opening : State::plain;
}

CsvRow CsvRows::take_row() {
  CsvRow row{std::vector<CsvCell>(1), line_, line_, {}};
  State state = State::opening;
  for (std::size_t bytes = 0; const std::optional<char> c = take(); ++bytes) {
    if (state != State::quoted && (*c == '\r' || *c == '\n')) return row;
    row.last_line = line_;
    const bool separates = state != State::quoted && *c == separator_;
    if (bytes == row_bytes_max || (separates && row.cells.size() == cells_max)) {
      row.flaw = "a row may have 16 MiB and 16,384 cells: look for a quote that never closes";
      has_ended_ = true;
      return row;
    }
    if (separates) row.cells.emplace_back();
    state = separates ? State::opening : add(*c, state, row);
  }
  if (state == State::quoted)
    row.flaw = "a quote never closes: check whether the file is cut off, or pass --no-quotes";
  // The `copy` of Windows appends Ctrl-Z.
  if (std::string& text = row.cells.back().text; state == State::plain && text.ends_with('\x1a'))
    text.pop_back();
  return row;
}

std::optional<CsvRow> CsvRows::next() {
  while (!has_ended_) {
    CsvRow row = take_row();
    if (!row.flaw.empty() || row.filled() > 0) return row;
    const CsvCell& first = row.cells.front();
    if (row.cells.size() > 1 || first.is_quoted || !first.text.empty()) skipped_line_ = row.line;
  }
  return std::nullopt;
}

}  // namespace syncline::service

// Cuts text into rows and cells, as RFC 4180 describes it, with any separator and any ends of lines.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "service/import/import_text.h"

namespace syncline::service {

struct CsvCell {
  std::string text;
  bool is_quoted = false;
};

struct CsvRow {
  std::vector<CsvCell> cells;  // At least one.
  std::size_t line = 0;        // Where it begins, from 1 on.
  std::size_t last_line = 0;   // Where it ends.
  std::string_view flaw;       // What is wrong with it, and what to do. Empty for a sound row.

  // Returns how many cells have more than spaces.
  std::size_t filled() const;
  // Returns whether a cell has a quote, but no quotes around it. RFC 4180 forbids that.
  bool has_stray_quote() const;
};

class CsvRows {
 public:
  static constexpr std::size_t row_bytes_max = std::size_t{16} << 20;
  static constexpr std::size_t cells_max = 16'384;

  // Rewinds `text`, which must outlive the rows. Above `first_line`, quotes are ordinary characters.
  CsvRows(ImportText& text, char separator, bool has_quotes, std::size_t first_line = 1);

  // Returns the next row that isn't empty, or nothing at the end. A row beyond a limit has a flaw, and is the
  // last. Throws what the text throws.
  std::optional<CsvRow> next();
  // Returns the line of the last empty row that next() has skipped, or 0. A line without any text is no row.
  std::size_t skipped_line() const { return skipped_line_; }

 private:
  // Where the reader is in a cell. Each cell begins at `opening`.
  enum class State {
    opening,  // Only spaces have come. A quote leads to `quoted`, and other text to `plain`.
    plain,    // The cell has no quotes around it.
    quoted,   // Inside quotes. The next quote leads to `closed`.
    closed,   // Behind a quote. A second one is text, and leads back to `quoted`.
    padded,   // Spaces follow the closing quote.
  };

  std::optional<char> take();
  CsvRow take_row();
  State add(char c, State state, CsvRow& row) const;

  ImportText& text_;
  char separator_;
  bool has_quotes_;
  std::size_t first_line_;
  std::size_t skipped_line_ = 0;
  std::string_view rest_;  // Of the text's last part.
  std::size_t line_ = 1;
  char last_ = '\0';
  bool has_ended_ = false;
};

}  // namespace syncline::service

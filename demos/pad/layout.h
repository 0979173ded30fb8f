// Breaks a text into the rows of a terminal.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace pad {

struct Size {
  std::size_t rows = 24;
  std::size_t columns = 80;
};

// A place for a cursor: a character with its combining marks, or the end of a line.
struct Cell {
  std::size_t begin = 0;  // The position of its first character.
  std::size_t end = 0;    // The position behind its last character.
  std::size_t row = 0;
  std::size_t column = 0;
  std::size_t width = 1;
};

class Layout {
 public:
  static constexpr std::size_t tab_columns = 4;
  static constexpr std::size_t cell_characters_max = 8;  // Further combining marks start a new cell.

  // O(size of the text).
  Layout(std::string_view text, std::size_t columns);

  std::size_t rows() const { return cells_.back().row + 1; }
  // Returns the cells of a row. A row below the text has none.
  std::span<const Cell> row(std::size_t number) const;
  // Returns the cell that contains the position, or else the last cell.
  const Cell& cell_of(std::size_t position) const;
  // Returns the cell that is nearest to this row and column.
  const Cell& cell_at(std::size_t row_number, std::size_t column) const;
  // Returns the bytes that draw the cell. They contain no control character.
  std::string glyph(const Cell& cell) const;

 private:
  std::u32string text_;
  std::vector<Cell> cells_;  // The last cell is the end of the text, and has no character.
};

}  // namespace pad

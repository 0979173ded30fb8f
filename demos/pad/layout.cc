#include "demos/pad/layout.h"

#include <algorithm>

#include "demos/pad/unicode.h"

namespace pad {

Layout::Layout(std::string_view text, std::size_t columns) : text_(decode(text)) {
  cells_.reserve(text_.size() + 1);
  Cell cell;
  const auto next_row = [&cell] { ++cell.row, cell.column = 0; };
  for (;; cell.begin = cell.end) {
    const char32_t first = text_[cell.begin];  // 0 at the end of the text.
    const auto width = width_of(first);
    cell.end = std::min(cell.begin + 1, text_.size());
    while (width && cell.end - cell.begin < cell_characters_max && width_of(text_[cell.end]) == 0U)
      ++cell.end;
    cell.width = std::max<std::size_t>(width.value_or(1), 1);
    if (cell.column > 0 && cell.column + cell.width > columns) next_row();
    if (first == '\t') cell.width = std::min(tab_columns - cell.column % tab_columns, columns - cell.column);
    cells_.push_back(cell);
    if (cell.begin == text_.size()) break;
    cell.column += cell.width;
    if (first == '\n') next_row();
  }
}

std::span<const Cell> Layout::row(std::size_t number) const {
  const auto [first, last] = std::equal_range(cells_.begin(), cells_.end(), Cell{.row = number},
                                              [](const Cell& a, const Cell& b) { return a.row < b.row; });
  return {first, last};
}

const Cell& Layout::cell_of(std::size_t position) const {
  return *std::partition_point(cells_.begin(), cells_.end() - 1,
                               [&](const Cell& cell) { return cell.end <= position; });
}

const Cell& Layout::cell_at(std::size_t row_number, std::size_t column) const {
  const auto cells = row(std::min(row_number, rows() - 1));
  return *std::partition_point(cells.begin(), cells.end() - 1,
                               [&](const Cell& cell) { return cell.column + cell.width <= column; });
}

std::string Layout::glyph(const Cell& cell) const {
  constexpr char32_t control_pictures = U'\u2400';
  const char32_t first = text_[cell.begin];
  if (cell.begin == cell.end || first == '\n' || first == '\t') return std::string(cell.width, ' ');
  const auto width = width_of(first);
  if (!width) return encode(std::u32string(1, first < ' ' ? control_pictures + first : replacement));
  std::string bytes = *width == 0 ? "◌" : "";  // A combining mark needs a character to stand on.
  return bytes.append(encode(text_.substr(cell.begin, cell.end - cell.begin)));
}

}  // namespace pad

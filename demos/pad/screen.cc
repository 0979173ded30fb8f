#include "demos/pad/screen.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

namespace pad {
namespace {

constexpr std::size_t name_columns_max = 14;

std::string move_to(std::size_t row, std::size_t column) {
  return fmt::format("\033[{};{}H", row + 1, column + 1);
}

std::string in_colour_of(std::size_t other, std::string_view glyphs) {
  constexpr int backgrounds[] = {43, 46, 42, 45, 41};
  return fmt::format("\033[30;{}m{}\033[m", backgrounds[other % std::size(backgrounds)], glyphs);
}

std::string status_line(const Scene& scene, std::string_view status, std::size_t room) {
  const auto fitted = [&room](std::string_view text, std::size_t columns_max) {
    const Layout layout(text, columns_max);
    std::string glyphs;
    for (const Cell& cell : layout.row(0)) {
      if (cell.width > room) break;
      room -= cell.width;
      glyphs += layout.glyph(cell);
    }
    return glyphs;
  };
  std::string line;
  for (std::size_t i = 0; i < scene.others.size(); ++i)
    line += in_colour_of(i, fitted(fmt::format(" {}", scene.others[i].name), name_columns_max));
  const std::string rest = fitted(fmt::format(" {}", status), room);
  return fmt::format("{}\033[7m{}{}\033[m", line, rest, std::string(room, ' '));
}

}  // namespace

std::string Screen::draw(const Scene& scene, std::string_view status, Size size) {
  const Layout layout(scene.text, size.columns);
  const std::size_t rows = std::max<std::size_t>(size.rows, 2) - 1;
  const Cell& own = layout.cell_of(scene.cursor);
  top_ = std::min({top_, own.row, std::max(layout.rows(), rows) - rows});
  if (own.row >= top_ + rows) top_ = own.row + 1 - rows;
  std::map<const Cell*, std::size_t> others;
  for (std::size_t i = 0; i < scene.others.size(); ++i) others[&layout.cell_of(scene.others[i].cursor)] = i;

  constexpr const char* clear_row = "\033[K";
  std::string bytes = "\033[?25l";  // Hides the cursor while it jumps.
  for (std::size_t row = 0; row < rows; ++row) {
    bytes += move_to(row, 0) + clear_row;
    for (const Cell& cell : layout.row(top_ + row)) {
      const auto other = others.find(&cell);
      bytes += other == others.end() ? layout.glyph(cell) : in_colour_of(other->second, layout.glyph(cell));
    }
  }
  if (size.rows > rows) bytes += move_to(rows, 0) + status_line(scene, status, size.columns);
  return bytes + move_to(own.row - top_, own.column) + "\033[?25h";
}

}  // namespace pad

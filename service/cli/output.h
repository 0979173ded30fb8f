// Prints results for people.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "service/cli/client.h"

namespace syncline::service {

using Table = std::vector<std::vector<std::string>>;  // The first row is the heading.

// Replaces control characters, by which a key that a stranger wrote could command the terminal.
inline std::string printable(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  // Terminals also obey U+0080 to U+009F.
  for (std::size_t at = 0; at + 1 < text.size(); ++at)
    if (text[at] == '\xc2' && (text[at + 1] & 0xe0) == 0x80) text.replace(at, 2, 1, '?');
  return text;
}

inline std::string table_text(const Table& table) {
  std::vector<std::size_t> widths(table.front().size());
  for (const auto& row : table)
    for (std::size_t i = 0; i + 1 < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size() + 2);
  std::string text;
  for (const auto& row : table) {
    for (std::size_t i = 0; i < row.size(); ++i) text += fmt::format("{:{}}", printable(row[i]), widths[i]);
    text.erase(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text;
}

// Prints the answer if the caller wants JSON, and otherwise the text. Returns `done`.
inline int show(const CommandLine& line, const Json& answer, const std::string& text = {}) {
  fmt::print("{}", line.has("json") ? json_text(answer) + "\n" : text);
  return done;
}

}  // namespace syncline::service

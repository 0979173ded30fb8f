// The parts of what the readers say about a file.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/text/printable.h"
#include "service/data/refusal.h"

namespace syncline::service {

// Returns the beginning of a text from the file, in quotes.
inline std::string cited(std::string_view text) {
  constexpr std::size_t bytes_max = 100;
  std::size_t size = 0;
  while (size < std::min(text.size(), bytes_max))
    size += std::max<std::size_t>(1, character_size(text.substr(size)));
  return fmt::format("\"{}{}\"", printable(text.substr(0, size)), size < text.size() ? "..." : "");
}

inline std::string cited_list(const std::vector<std::string>& texts) {
  constexpr std::size_t shown_max = 10;
  std::string list;
  for (std::size_t i = 0; i < std::min(texts.size(), shown_max); ++i)
    list.append(i == 0 ? "" : ", ").append(cited(texts[i]));
  return list.append(texts.size() > shown_max ? " and more" : "");
}

inline Refusal wrong_line(std::size_t line, std::string_view why, Errc code = Errc::invalid_argument) {
  return {code, fmt::format("line {}: {}", line, why)};
}

// Says what the readers have assumed or left out.
class ImportNotes {
 public:
  void add(std::string note) { notes_.push_back(std::move(note)); }
  // Adds the note only for the first line that needs it.
  void add_once(std::size_t line, const std::string& note) {
    if (said_.insert(note).second) add(fmt::format("line {}: {}", line, note));
  }
  const std::vector<std::string>& all() const { return notes_; }

 private:
  std::vector<std::string> notes_;
  std::set<std::string> said_;
};

}  // namespace syncline::service

// Compares the words of a file, whatever the locale is.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

namespace syncline::service {

inline constexpr std::string_view ascii_digits = "0123456789";

// Returns false for an empty text.
inline bool has_only(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

inline std::string ascii_lower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return lower;
}

inline std::string ending_of_file(std::string_view name) {
  return ascii_lower(name.substr(std::min(name.size(), name.rfind('.'))));
}

inline std::string_view without_padding(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

inline bool is_any_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

}  // namespace syncline::service

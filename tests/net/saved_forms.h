// Writes a text again in the forms in which editors, shells and web pages leave it.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace syncline::test {

inline std::string replaced(std::string_view text, char from, std::string_view to) {
  std::string result;
  for (const char each : text) result += each == from ? to : std::string_view(&each, 1);
  return result;
}

// The text must be ASCII.
inline std::string as_utf16(std::string_view text, bool is_big_endian) {
  std::string bytes;
  for (const char each : text) bytes += is_big_endian ? std::string{'\0', each} : std::string{each, '\0'};
  return bytes;
}

// Returns the forms by their names. The text must be ASCII.
inline std::map<std::string, std::string> saved_forms(const std::string& text) {
  const std::string crlf = replaced(text, '\n', "\r\n");
  return {{"plain", text},
          {"byte order mark", "\xef\xbb\xbf" + text},
          {"joined files with marks", replaced(text, '\n', "\n\xef\xbb\xbf")},
          {"CRLF", crlf},
          {"CR", replaced(text, '\n', "\r")},
          {"converted twice", replaced(text, '\n', "\r\r\n")},
          {"Ctrl-Z", crlf + "\x1a"},
          {"UTF-16 LE", "\xff\xfe" + as_utf16(crlf, false)},
          {"UTF-16 BE", "\xfe\xff" + as_utf16(crlf, true)},
          {"blanks", "  " + replaced(text, '\n', " \t\n\t ")},
          {"empty lines", "\n \n" + replaced(text, '\n', "\n\n")},
          {"non-breaking spaces", replaced(replaced(text, ' ', "\u00a0"), '\n', "\u00a0\n")},
          {"spaces without width", "\u200b" + replaced(text, ' ', "\u200b \u200b")},
          {"no last newline", text.substr(0, text.find_last_not_of('\n') + 1)}};
}

}  // namespace syncline::test

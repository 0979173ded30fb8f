#include "tests/tidy/type_names.h"

#include <algorithm>
#include <regex>

#include "tests/tidy/source_text.h"

namespace syncline::tidy {

std::vector<std::string> TypeNames::check(std::string_view path, std::string_view text) {
  static const std::regex opened("^namespace ([\\w:]+) \\{.*");
  // Nested types are indented. A specialisation has a '<' after its name.
  static const std::regex defined("^(?:class|struct|union) (?:[A-Z_]+ )?(\\w+)(?: final)?(?: :.*| \\{.*)");
  std::vector<std::string> found;
  if (!is_in_library(path) || !path.ends_with(".h")) return found;
  const std::string code = code_of(text);
  std::string space;
  std::size_t number = 0;
  for (std::size_t begin = 0; begin < code.size();) {
    const std::size_t end = std::min(code.find('\n', begin), code.size());
    const std::string line = code.substr(begin, end - begin);
    begin = end + 1;
    ++number;
    std::smatch match;
    if (std::regex_match(line, match, opened)) space = match[1].str() + "::";
    if (!std::regex_match(line, match, defined)) continue;
    const auto [known, is_new] = places_.emplace(space + match[1].str(), path);
    if (!is_new) found.push_back(at_line(path, number) + known->first + " is also in " + known->second);
  }
  return found;
}

}  // namespace syncline::tidy

#include "query/unicode/json_values.h"

#include <algorithm>
#include <cstddef>

namespace syncline::querying {
namespace {

// Returns the size of the canonical escape at the front, or 0.
std::size_t canonical_escape_size(std::string_view text) {
  if (text.size() >= 6 && (text.starts_with("\\u000") || text.starts_with("\\u001"))) return 6;
  return text.substr(1, 1).find_first_of("\"\\bfnrt") == 0 ? 2 : 0;
}

}  // namespace

std::optional<std::string> only_json_values(std::string_view json) {
  std::string values(json);
  const auto hide = [&values](std::size_t begin, std::size_t size) {
    std::fill_n(&values[begin], size, ' ');
  };
  // Each round takes one scalar or name, which may be empty, and the punctuation after it.
  for (std::size_t at = 0; at < json.size(); ++at) {
    const std::size_t begin = at;
    if (json[at] == '"') {
      for (++at; at < json.size() && json[at] != '"';) {
        const std::size_t size = json[at] == '\\' ? canonical_escape_size(json.substr(at)) : 1;
        if (size == 0) return std::nullopt;
        if (size > 1) hide(at, size);
        at += size;
      }
      if (at == json.size()) return std::nullopt;
      ++at;
      if (at < json.size() && json.substr(at, 1).find_first_of("]},:") != 0) return std::nullopt;
      if (json.substr(at).starts_with(':')) hide(begin, at - begin);
      continue;
    }
    at = std::min(json.find_first_of("[]{},", at), json.size());
    const std::string_view word = json.substr(begin, at - begin);
    if (word == "true" || word == "false" || word == "null") {
      hide(begin, word.size());
    } else if (word.find_first_not_of("0123456789+-.eE") != std::string_view::npos) {
      return std::nullopt;
    }
  }
  return values;
}

}  // namespace syncline::querying

// The placeholders in the keyspaces of a policy: "{user}", and claims such as "{org_id}".
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace syncline {

// A text, cut at its first placeholder.
struct Placeholder {
  std::string_view before, name, after;

  // The `sub` alone would give the users of two providers one keyspace, so it stands for the whole id, too.
  bool is_user() const { return name == "user" || name == "sub" || name == "/sub"; }
};

inline std::optional<Placeholder> first_placeholder(std::string_view text) {
  for (std::size_t open = text.find('{'); open != text.npos; open = text.find('{', open + 1)) {
    const std::size_t close = text.find_first_of("{},", open + 1);
    if (close != text.npos && text[close] == '}' && close > open + 1)
      return Placeholder{text.substr(0, open), text.substr(open + 1, close - open - 1),
                         text.substr(close + 1)};
  }
  return std::nullopt;
}

}  // namespace syncline

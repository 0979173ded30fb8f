// The placeholders in the keyspaces of a policy: "{user}", and claims such as "{org_id}".
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string_view>

namespace syncline {

// A text, cut at its first placeholder.
struct Placeholder {
  std::string_view before, name, after;

  // The `sub` alone would give the users of two providers one keyspace, so it stands for the whole id, too.
  bool is_user() const { return name == "user" || name == "sub" || name == "/sub"; }
  // Returns whether the name has the form that providers give to claims. Any other word in braces may be a
  // part of a keyspace's name, as it was before policies had claims.
  bool is_surely_claim() const {
    constexpr std::string_view usual[] = {"user",         "group", "groups", "role",     "roles",
                                          "team",         "teams", "tenant", "tenants",  "orgs",
                                          "organization", "email", "name",   "nickname", "scope"};
    const bool is_short = name.size() <= 3 && name.find_first_of("0123456789") == name.npos;
    return is_short || name.find_first_of("_/:.") != name.npos || name.ends_with("Id") ||
           std::find(std::begin(usual), std::end(usual), name) != std::end(usual);
  }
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

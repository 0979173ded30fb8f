// Finds the lines of a policy that were probably meant otherwise. Those that can give more access than was
// meant are errors. The others are warnings, because refusing them would only cause an outage.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>

#include "net/crypto/certified_name.h"
#include "net/names/placeholders.h"
#include "net/names/users.h"
#include "net/policy.h"
#include "net/text/line_warnings.h"
#include "net/text/saved_text.h"

namespace syncline {
namespace {

bool has_quotes(std::string_view word) {
  const auto marks = {"\"", "'", "`", "\u2018", "\u2019", "\u201c", "\u201d", "\u201e", "\u00ab", "\u00bb"};
  // An apostrophe may stand inside the name of a keyspace.
  return word.find('"') != std::string_view::npos ||
         std::any_of(marks.begin(), marks.end(),
                     [&](std::string_view mark) { return word.starts_with(mark) || word.ends_with(mark); });
}

// Returns what is suspicious about the characters of a name or a keyspace, which is UTF-8.
std::optional<std::string_view> doubt_about_word(std::string_view word) {
  for (std::string_view rest = word; !rest.empty(); rest.remove_prefix(character_size(rest))) {
    if (blank_size(rest) > 0 || static_cast<unsigned char>(rest.front()) < ' ')
      return "contains an invisible character: type it again";
  }
  if (has_quotes(word)) return "has quotes, which count as part of it: remove them";
  if (word.find_first_of(",;|") != std::string_view::npos)
    return "looks like a list, but counts as one word: write a line for each entry";
  if (word.find_first_of("?[]{}<>") != std::string_view::npos || word.starts_with('!') ||
      word.starts_with('$'))
    return "looks like a pattern, but only a star at the end has a meaning";
  if (word.ends_with('/')) return "ends with a slash: add a star to match all that begin like this";
  return std::nullopt;
}

bool looks_like_comment(std::string_view names) {
  return names.starts_with("//") || names.starts_with(';') || names.starts_with("--");
}

std::optional<std::string_view> doubt_about_names(std::string_view names) {
  if (names.starts_with(user_prefix)) {
    if (names.find(fmt::format("|{}", user_prefix)) != std::string_view::npos) return doubt_about_word(names);
    std::string plain(names);
    std::erase(plain, '|');  // Some logins have ids such as "auth0|123".
    return names == user_prefix ? "matches no user: add an id or a star" : doubt_about_word(plain);
  }
  if (const auto doubt = doubt_about_word(names)) return doubt;
  if (names.ends_with('*')) names.remove_suffix(1);
  if (names.empty() || is_certifiable(names, true)) return std::nullopt;
  return "matches no node: a name has at most 64 letters, digits, '-', '.', '_' and '/'";
}

bool may_match_users(std::string_view names) { return names == "*" || names.starts_with(user_prefix); }

// Returns how a placeholder can give a user the keyspaces of others, or let a user escape a revocation.
std::optional<std::string_view> danger_of(const Placeholder& placeholder, std::string_view names,
                                          Access access) {
  if (is_edited_by_users(placeholder.name))
    return "has a claim that users can edit: choose another one, or {user}";
  if (access == Access::none) return std::nullopt;
  // A line such as "user:staff:*" says how the id begins, and so how the keyspace does.
  const bool begins_with_id =
      placeholder.is_user() && names != "*" && names.substr(user_prefix.size()) != "*";
  if (placeholder.before.empty() && !begins_with_id)
    return placeholder.is_user()
               ? "lets the id of a user choose any keyspace: begin it with a word, as in notes/{user}"
               : "lets a claim choose any keyspace: begin it with a word, as in team/{groups}";
  if (placeholder.after.find_first_of("*{") < placeholder.after.find('/'))
    return placeholder.is_user() ? "also matches those of users with a longer id: put a slash behind {user}"
                                 : "also matches those of longer values: put a slash behind the claim";
  return std::nullopt;
}

std::optional<std::string_view> danger_of_keyspaces(std::string_view names, const AccessRules::Rule& rule) {
  if (!may_match_users(names)) return std::nullopt;
  std::string keyspaces = rule.keyspaces;
  while (const auto placeholder = first_placeholder(keyspaces)) {
    if (const auto danger = danger_of(*placeholder, names, rule.access)) return danger;
    keyspaces = fmt::format("{}id{}", placeholder->before, placeholder->after);
  }
  return std::nullopt;
}

std::optional<std::string_view> doubt_about_keyspaces(std::string_view names, std::string keyspaces) {
  if (!may_match_users(names)) return doubt_about_word(keyspaces);
  std::erase(keyspaces, '|');
  while (const auto placeholder = first_placeholder(keyspaces))
    keyspaces = fmt::format("{}id{}", placeholder->before, placeholder->after);
  return doubt_about_word(keyspaces);
}

// Returns why a line probably matches less than was meant.
std::optional<std::string> doubt_about_line(std::string_view names, const std::string& keyspaces) {
  if (const auto doubt = doubt_about_names(names)) return fmt::format("the name {} {}", names, *doubt);
  if (const auto doubt = doubt_about_keyspaces(names, keyspaces))
    return fmt::format("the keyspace {} {}", keyspaces, *doubt);
  return std::nullopt;
}

// Calls `visit` for the entry of the pattern, and for those of all patterns that match more.
template <class Map, class Visit>
void for_each_including(const Map& by_pattern, std::string_view pattern, const Visit& visit) {
  constexpr std::size_t prefix_bytes_max = 1'024;  // No name or keyspace is longer.
  const auto look_up = [&](const std::string& key) {
    if (const auto found = by_pattern.find(key); found != by_pattern.end()) visit(found->second);
  };
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
  } else {
    look_up(std::string(pattern));
  }
  for (std::size_t size = 0; size <= std::min(pattern.size(), prefix_bytes_max); ++size)
    look_up(std::string(pattern.substr(0, size)) + '*');
}

}  // namespace

std::vector<std::string> Policy::warnings() const {
  LineWarnings found;
  for (const Line& line : lines_) {
    if (looks_like_comment(line.names)) {
      found.add(line.number,
                fmt::format("the name {} looks like a comment, but comments begin with #", line.names));
    } else if (const auto doubt = doubt_about_line(line.names, line.rule.keyspaces)) {
      found.add(line.number, *doubt);
    }
  }
  return found.texts();
}

Result<void> Policy::check_names_of_hubs() const {
  LineWarnings found;
  for (const Line& line : lines_) {
    if (looks_like_comment(line.names) || line.names.find(user_prefix) != std::string::npos) continue;
    if (const auto doubt = doubt_about_names(line.names))
      found.add(line.number, fmt::format("the name {} {}", line.names, *doubt));
  }
  const std::vector<std::string> texts = found.texts();
  if (texts.empty()) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("{}. A hub that no line matches may do everything", fmt::join(texts, "; ")));
}

Result<void> Policy::check_names_of_users() const {
  LineWarnings found;
  for (const Line& line : lines_) {
    if (looks_like_comment(line.names) || may_match_users(line.names)) continue;
    if (line.rule.access != Access::none) return {};  // Other hubs with this policy may have tokens.
    found.add(line.number,
              fmt::format("the name {0} revokes no user: write {1}{0}", line.names, user_prefix));
  }
  const std::vector<std::string> texts = found.texts();
  return texts.empty() ? Result<void>()
                       : failure(Errc::invalid_argument, fmt::to_string(fmt::join(texts, "; ")));
}

std::vector<std::string> Policy::errors() const {
  // The line with the greatest access, by names and by keyspaces.
  std::map<std::string, std::map<std::string, const Line*>> greatest;
  for (const Line& line : lines_) {
    const Line*& known = greatest[line.names][line.rule.keyspaces];
    if (known == nullptr || line.rule.access > known->rule.access) known = &line;
  }
  // Returns a line that gives more wherever this one matches.
  const auto stronger_than = [&](const Line& line) {
    const Line* stronger = nullptr;
    for_each_including(greatest, line.names, [&](const auto& by_keyspaces) {
      for_each_including(by_keyspaces, line.rule.keyspaces, [&](const Line* other) {
        if (other->rule.access <= line.rule.access) return;
        if (line.names.starts_with(user_prefix) && other->rules_for(line.names).empty()) return;
        if (AccessRules({line.rule, other->rule}, {}).ruling(line.rule.keyspaces).access > line.rule.access)
          stronger = other;
      });
    });
    return stronger;
  };
  LineWarnings found;
  for (const Line& line : lines_) {
    const AccessRules::Rule& rule = line.rule;
    if (looks_like_comment(line.names)) continue;
    const bool revokes = rule.access == Access::none;
    // A limited hub gets the grants only by a line with their very name, so that line has an effect.
    const bool names_grants = rule.keyspaces == "agreed/grants" && !line.names.starts_with(user_prefix);
    if (const auto danger = danger_of_keyspaces(line.names, rule)) {
      found.add(line.number, fmt::format("the keyspace {} {}", rule.keyspaces, *danger));
    } else if (const auto doubt = revokes ? doubt_about_line(line.names, rule.keyspaces) : std::nullopt) {
      found.add(line.number, *doubt);
    } else if (const Line* const other = revokes || names_grants ? nullptr : stronger_than(line)) {
      found.add(line.number,
                fmt::format("it has no effect, because line {} gives {} and the greatest access wins: remove "
                            "this line, or narrow that one",
                            other->number, to_string(other->rule.access)));
    }
  }
  return found.texts();
}

}  // namespace syncline

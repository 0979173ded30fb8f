#include "net/policy.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "net/login/users.h"
#include "net/saved_text.h"
#include "net/words.h"

namespace syncline {
namespace {

constexpr std::array<std::string_view, 4> words = {"none", "read", "write", "carry"};

std::optional<Access> access_from(std::string_view word) {
  const auto at = std::find(words.begin(), words.end(), word);
  if (at == words.end()) return std::nullopt;
  return static_cast<Access>(at - words.begin());
}

bool has_star_inside(std::string_view pattern) { return pattern.find('*') < pattern.size() - 1; }

bool matches(std::string_view pattern, std::string_view text) {
  return AccessRules::Rule{.keyspaces = std::string(pattern)}.matches(text);
}

// Writes each of these characters as '%' and two digits.
std::string percent_escaped(std::string_view text, std::string_view characters) {
  std::string escaped;
  for (const char c : text)
    escaped += characters.find(c) == characters.npos ? std::string(1, c) : fmt::format("%{:02X}", int{c});
  return escaped;
}

// Returns a name as a policy spells it. The id of a user may have characters that mean something there.
std::string spelled_in_policy(std::string_view name) {
  return name.starts_with(user_prefix) ? percent_escaped(name, "%*#") : std::string(name);
}

// Returns the three words of a line. The name of a keyspace may contain blanks other than spaces and tabs, if
// spaces or tabs stand on both of its sides.
std::optional<std::array<std::string_view, 3>> columns_of(const std::vector<std::string_view>& parts) {
  if (parts.size() < 3) return std::nullopt;
  const std::string_view last = parts[parts.size() - 2];
  const std::string_view keyspaces(parts[1].begin(), last.end());
  const auto has_space = [](std::string_view text) { return text.find_first_of(" \t") != text.npos; };
  const bool is_one_name = !has_space(keyspaces) && has_space({parts[0].end(), parts[1].begin()}) &&
                           has_space({last.end(), parts.back().begin()});
  if (parts.size() > 3 && !is_one_name) return std::nullopt;
  return std::array{parts.front(), keyspaces, parts.back()};
}

}  // namespace

std::string_view to_string(Access access) { return words[static_cast<std::size_t>(access)]; }

Result<Policy> Policy::parse(std::string_view text) {
  Policy policy;
  const auto decoded = decode_saved(text);
  if (!decoded) return tl::unexpected(decoded.error());
  for (LineReader lines(*decoded); lines.next();) {
    const auto wrong = [&](std::string why) {
      return failure(Errc::invalid_argument, fmt::format("line {}: {}", lines.number(), why));
    };
    const auto columns = columns_of(lines.words());
    if (!columns) return wrong("a line needs a name, keyspaces and an access, with spaces between");
    const auto& parts = *columns;
    if (has_star_inside(parts[0]) || has_star_inside(parts[1]))
      return wrong("a star may only stand at the end");
    const auto access = access_from(parts[2]);
    if (!access) return wrong(fmt::format("'{}' isn't an access: use none, read, write or carry", parts[2]));
    policy.lines_.push_back({lines.number(), std::string(parts[0]), {std::string(parts[1]), *access}});
  }
  return policy;
}

std::optional<AccessRules::Rule> Policy::Line::rule_for(std::string_view name) const {
  if (!matches(names, name)) return std::nullopt;
  if (!name.starts_with(user_prefix)) return rule;
  // A line such as "user*" is about certificates, and "*" must not make each user an operator.
  const bool is_about_users = names.starts_with(user_prefix);
  if (!is_about_users && names != "*") return std::nullopt;
  AccessRules::Rule own{rule.keyspaces, is_about_users ? rule.access : std::min(rule.access, Access::write)};
  // With a slash, the id "ada/notes" would reach into the keyspaces of "ada".
  const std::string id = percent_escaped(name.substr(user_prefix.size()), "/");
  std::string& keyspaces = own.keyspaces;
  for (std::size_t at = 0; (at = keyspaces.find(user_placeholder, at)) != keyspaces.npos; at += id.size())
    keyspaces.replace(at, user_placeholder.size(), id);
  for (const std::string_view reserved : {"syncline.", "agreed/", "votes/"})
    if (keyspaces.starts_with(reserved) && !rule.keyspaces.starts_with(reserved)) return std::nullopt;
  return own;
}

AccessRules Policy::rules_for(std::string_view name, bool is_hub, const ActorPrefix& writer) const {
  return rules_with({}, name, is_hub, writer);
}

AccessRules Policy::rules_with(std::vector<AccessRules::Rule> grants, std::string_view name, bool is_hub,
                               const ActorPrefix& writer) const {
  std::vector<AccessRules::Rule> rules = std::move(grants);
  const std::string spelled = spelled_in_policy(name);
  for (const Line& line : lines_)
    if (auto rule = line.rule_for(spelled)) rules.push_back(std::move(*rule));
  if (is_hub && rules.empty()) return {};
  return {std::move(rules), writer, is_hub};
}

Policy::Verdict Policy::check(std::string_view name, bool is_hub, std::string_view keyspace) const {
  std::vector<AccessRules::Rule> rules;
  std::vector<std::size_t> numbers;
  const std::string spelled = spelled_in_policy(name);
  for (const Line& line : lines_) {
    auto rule = line.rule_for(spelled);
    if (!rule) continue;
    rules.push_back(std::move(*rule));
    numbers.push_back(line.number);
  }
  if (is_hub && numbers.empty()) return {Access::carry, 0};
  const AccessRules::Ruling ruling = AccessRules(std::move(rules), {}).ruling(keyspace);
  return {ruling.access, ruling.rule ? numbers[*ruling.rule] : 0};
}

}  // namespace syncline

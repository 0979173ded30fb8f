#include "net/policy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "net/names/placeholders.h"
#include "net/names/users.h"
#include "net/text/saved_text.h"
#include "net/text/words.h"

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

// Writes each of these characters, and each control character, as '%' and two digits.
std::string percent_escaped(std::string_view text, std::string_view characters) {
  std::string escaped;
  for (const char c : text)
    escaped += characters.find(c) == characters.npos && static_cast<unsigned char>(c) >= ' '
                   ? std::string(1, c)
                   : fmt::format("%{:02X}", int{c});
  return escaped;
}

// Returns a name as a policy spells it. The id of a user may have characters that mean something there.
std::string spelled_in_policy(std::string_view name) {
  return name.starts_with(user_prefix) ? percent_escaped(name, "%*# ") : std::string(name);
}

// Undoes the escapes that spelled_in_policy() doesn't make. With them, a line can revoke an id such as "a,b".
std::string without_optional_escapes(std::string_view names) {
  std::string plain;
  while (!names.empty()) {
    const std::string_view digits = names.substr(1, 2);
    unsigned char byte = 0;
    const bool is_escape =
        names.front() == '%' && digits.size() == 2 &&
        std::from_chars(digits.data(), digits.data() + 2, byte, 16).ptr == digits.data() + 2;
    plain += is_escape ? percent_escaped(std::string(1, static_cast<char>(byte)), "%*# ")
                       : std::string(1, names.front());
    names.remove_prefix(is_escape ? 3 : 1);
  }
  return plain;
}

// Returns the keyspaces of a rule, once for each combination of the values of its placeholders.
std::vector<std::string> filled_in(const AccessRules::Rule& rule, const std::string& id,
                                   const Policy::Claims& claims) {
  constexpr std::size_t combinations_max = 1'024;
  std::vector<std::string> heads(1);
  std::string rest = rule.keyspaces;
  while (const auto placeholder = first_placeholder(rest)) {
    std::vector<std::string> values;
    if (claims && !placeholder->is_user()) values = claims(placeholder->name);
    for (std::string& value : values) value = percent_escaped(value, "%*# /");
    if (placeholder->is_user()) values.push_back(id);
    if (heads.size() * values.size() > combinations_max) {
      if (rule.access != Access::none) return {};
      rest = std::string(placeholder->before) + '*';  // Shuts too much rather than too little.
      break;
    }
    std::vector<std::string> longer;
    for (const std::string& head : heads)
      for (const std::string& value : values)
        longer.push_back(fmt::format("{}{}{}", head, placeholder->before, value));
    heads = std::move(longer);
    rest = std::string(placeholder->after);
  }
  for (std::string& head : heads) head += rest;
  // The name of a keyspace may really have braces, and must stay shut.
  if (heads.empty() && rule.access == Access::none) heads.push_back(rule.keyspaces);
  return heads;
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
  if (const std::vector<std::string> errors = policy.errors(); !errors.empty())
    return failure(Errc::invalid_argument, fmt::format("{}", fmt::join(errors, "; ")));
  return policy;
}

std::vector<AccessRules::Rule> Policy::Line::rules_for(std::string_view name, const Claims& claims) const {
  const bool has_escapes = names.starts_with(user_prefix) && names.find('%') != std::string::npos;
  if (!(has_escapes ? matches(without_optional_escapes(names), name) : matches(names, name))) return {};
  if (!name.starts_with(user_prefix)) return {rule};
  // A line such as "user*" is about certificates, and "*" must not make each user an operator.
  const bool is_about_users = names.starts_with(user_prefix);
  if (!is_about_users && names != "*") return {};
  const Access access = is_about_users ? rule.access : std::min(rule.access, Access::write);
  // With a slash, the id "ada/notes" would reach into the keyspaces of "ada".
  const std::string id = percent_escaped(name.substr(user_prefix.size()), "/");
  std::vector<AccessRules::Rule> own;
  for (std::string& keyspaces : filled_in(rule, id, claims)) {
    const auto enters = [&](std::string_view reserved) {
      return keyspaces.starts_with(reserved) && !rule.keyspaces.starts_with(reserved);
    };
    if (!enters("syncline.") && !enters("agreed/") && !enters("votes/"))
      own.push_back({std::move(keyspaces), access});
  }
  return own;
}

AccessRules Policy::rules_for(std::string_view name, bool is_hub, const ActorPrefix& writer) const {
  return rules_with({}, name, is_hub, writer);
}

AccessRules Policy::rules_with(std::vector<AccessRules::Rule> grants, std::string_view name, bool is_hub,
                               const ActorPrefix& writer) const {
  return rules_with_claims({}, std::move(grants), name, is_hub, writer);
}

AccessRules Policy::rules_with_claims(const Claims& claims, std::vector<AccessRules::Rule> grants,
                                      std::string_view name, bool is_hub, const ActorPrefix& writer) const {
  std::vector<AccessRules::Rule> rules = std::move(grants);
  const std::string spelled = spelled_in_policy(name);
  for (const Line& line : lines_)
    for (AccessRules::Rule& rule : line.rules_for(spelled, claims)) rules.push_back(std::move(rule));
  if (is_hub && rules.empty()) return {};
  return {std::move(rules), writer, is_hub};
}

// A pattern with its star stands for all names that match no narrower one. So the patterns cover all cases.
bool Policy::lets_hubs_exchange(std::string_view one, std::string_view other) const {
  const AccessRules first = rules_for(one, true, {});
  const AccessRules second = rules_for(other, true, {});
  if (!first.is_limited() || !second.is_limited()) return true;
  for (const std::string& spelled : {spelled_in_policy(one), spelled_in_policy(other)}) {
    for (const Line& line : lines_) {
      for (const AccessRules::Rule& rule : line.rules_for(spelled)) {
        const auto [least, most] = std::minmax({first.of(rule.keyspaces), second.of(rule.keyspaces)});
        if (least >= Access::read && most >= Access::write) return true;
      }
    }
  }
  return false;
}

Policy::Verdict Policy::check(std::string_view name, bool is_hub, std::string_view keyspace) const {
  std::vector<AccessRules::Rule> rules;
  std::vector<std::size_t> numbers;
  const std::string spelled = spelled_in_policy(name);
  for (const Line& line : lines_) {
    for (AccessRules::Rule& rule : line.rules_for(spelled)) rules.push_back(std::move(rule));
    numbers.resize(rules.size(), line.number);
  }
  if (is_hub && numbers.empty()) return {Access::carry, 0};
  const AccessRules::Ruling ruling = AccessRules(std::move(rules), {}).ruling(keyspace);
  return {ruling.access, ruling.rule ? numbers[*ruling.rule] : 0};
}

bool Policy::has_claim(std::string_view claim) const {
  return std::ranges::any_of(lines_, [&](const Line& line) {
    const auto has = [&](const std::string& text) {
      return line.rule.keyspaces.find(text) != std::string::npos;
    };
    return has(fmt::format("{{{}}}", claim)) || has(fmt::format("{{/{}}}", claim));
  });
}

namespace {

bool is_line_about_users(std::string_view names) { return names == "*" || names.starts_with(user_prefix); }

// Returns whether a line with these names and keyspaces may apply there to others than this user.
bool line_reaches_others(std::string_view names, const std::string& keyspaces, std::string_view user,
                         std::string_view keyspace) {
  if (names == spelled_in_policy(name_of_user(user))) return false;
  const auto pattern = NamePattern::parse(keyspaces);
  if (!pattern) return keyspace.starts_with(keyspaces.substr(0, keyspaces.find_first_of("{*")));
  const auto parts = pattern->match(keyspace);
  return parts && parts->user != spelled_id(user);
}

}  // namespace

bool Policy::lets_others_write(std::string_view user, std::string_view keyspace) const {
  return std::ranges::any_of(lines_, [&](const Line& line) {
    const Access access = line.rule.access;
    const bool writes = is_line_about_users(line.names) ? access >= Access::write : access == Access::write;
    return writes && line_reaches_others(line.names, line.rule.keyspaces, user, keyspace);
  });
}

bool Policy::lets_other_users_read(std::string_view user, std::string_view keyspace) const {
  return std::ranges::any_of(lines_, [&](const Line& line) {
    return is_line_about_users(line.names) && line.rule.access >= Access::read &&
           line_reaches_others(line.names, line.rule.keyspaces, user, keyspace);
  });
}

}  // namespace syncline

#include "sync/access_rules.h"

namespace syncline {
namespace {

bool is_system(std::string_view keyspace) { return keyspace.starts_with("syncline."); }

}  // namespace

bool AccessRules::Rule::matches(std::string_view keyspace) const {
  const std::string_view pattern = keyspaces;
  return pattern.ends_with('*') ? keyspace.starts_with(pattern.substr(0, pattern.size() - 1))
                                : keyspace == pattern;
}

bool AccessRules::allows_something() const {
  // A rule grants nothing if a rule that says `none` covers all its keyspaces.
  const auto grants = [this](const Rule& rule) {
    return std::none_of(rules_.begin(), rules_.end(), [&](const Rule& other) {
      return other.access == Access::none && other.matches(rule.keyspaces);
    });
  };
  return std::any_of(rules_.begin(), rules_.end(), grants) ||
         std::any_of(answers_.begin(), answers_.end(),
                     [](const auto& answer) { return answer.second > Access::none; });
}

bool AccessRules::needs_answer(std::string_view keyspace) const {
  return asks_ && !is_system(keyspace) && !answers_.contains(keyspace);
}

Access AccessRules::of(std::string_view keyspace) const {
  if (!is_limited_) return Access::carry;
  if (is_system(keyspace)) return !allows_something() ? Access::none : is_hub_ ? Access::carry : Access::read;
  if (const auto answer = answers_.find(keyspace); answer != answers_.end()) return answer->second;
  Access greatest = Access::none;
  for (const Rule& rule : rules_) {
    if (!rule.matches(keyspace)) continue;
    if (rule.access == Access::none) return Access::none;
    greatest = std::max(greatest, rule.access);
  }
  return greatest;
}

}  // namespace syncline

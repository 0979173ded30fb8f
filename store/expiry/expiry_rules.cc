#include "store/expiry/expiry_rules.h"

#include <algorithm>
#include <utility>

namespace syncline {

Result<ExpiryRules> ExpiryRules::parse(std::string_view json) {
  const auto file = RulesFile::parse(json);
  if (!file) return tl::unexpected(file.error());
  ExpiryRules parsed;
  for (const RulesSection& section : (*file)->sections())
    parsed.rules_.insert(parsed.rules_.end(), section.expire.begin(), section.expire.end());
  const auto rank = [](const ExpiryRule& rule) {
    return std::pair(rule.keys.precision(), rule.keyspaces.precision());
  };
  std::stable_sort(parsed.rules_.begin(), parsed.rules_.end(),
                   [&](const ExpiryRule& a, const ExpiryRule& b) { return rank(a) > rank(b); });
  return parsed;
}

bool ExpiryRules::covers(std::string_view keyspace) const {
  return std::ranges::any_of(rules_, [&](const ExpiryRule& rule) { return rule.covers(keyspace); });
}

const ExpiryRule* ExpiryRules::find(std::string_view keyspace, std::string_view key) const {
  for (const ExpiryRule& rule : rules_)
    if (rule.keys.match(key) && rule.covers(keyspace)) return &rule;
  return nullptr;
}

}  // namespace syncline

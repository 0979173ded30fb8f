// Gives a word such as {org_id} in the rules the meaning that it has in the policy.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/names/placeholders.h"
#include "net/policy.h"
#include "sync/rules/rules_file.h"

namespace syncline {

// Returns the pattern in the form of ClaimBinding::keyspaces.
inline NamePattern with_user_for_claim(std::string_view pattern, std::string_view claim) {
  std::string text;
  while (const auto each = first_placeholder(pattern)) {
    const std::string_view word = each->name == claim ? "user" : each->is_user() ? "any" : each->name;
    text.append(each->before).append("{").append(word).append("}");
    pattern = each->after;
  }
  return NamePattern::parse(text.append(pattern)).value();
}

// Returns a binding for each claim of the policy that stands beside {owner} in a pattern of the rules.
inline std::vector<ClaimBinding> claim_bindings(const RulesFile& rules, const Policy& policy,
                                                std::string_view user, const Policy::Claims& claims) {
  std::vector<ClaimBinding> all;
  for (const RulesSection& section : rules.sections()) {
    if (!section.keyspaces.has_owner()) continue;
    const std::string& pattern = section.keyspaces.text();
    for (auto each = first_placeholder(pattern); each; each = first_placeholder(each->after)) {
      if (each->is_user() || each->name == "owner" || each->name == "time" || !policy.has_claim(each->name))
        continue;
      std::vector<std::string> values = claims(each->name);
      for (std::string& value : values) value = spelled_id(value);
      all.push_back({with_user_for_claim(pattern, each->name), spelled_id(user), std::move(values)});
    }
  }
  return all;
}

}  // namespace syncline

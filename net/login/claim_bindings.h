// Gives a word such as {org_id} in the rules the meaning that it has in the policy.
#pragma once

#include <fmt/core.h>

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

// Returns the words beside {owner} in a pattern of keyspaces that must be claims.
inline std::vector<std::string_view> claims_beside_owner(const NamePattern& keyspaces) {
  std::vector<std::string_view> words;
  if (!keyspaces.has_owner()) return words;
  for (auto each = first_placeholder(keyspaces.text()); each; each = first_placeholder(each->after))
    if (!each->is_user() && each->name != "owner" && each->name != "time" && each->name != "any")
      words.push_back(each->name);
  return words;
}

// Fails if the policy lacks such a claim. The word may then mean a tenant as well as any text, and a wrong
// guess would let users into other tenants, or lock all creators out.
inline Result<void> check_claims_beside_owner(const RulesFile& rules, const Policy& policy) {
  for (const RulesSection& section : rules.sections())
    for (const std::string_view claim : claims_beside_owner(section.keyspaces))
      if (!policy.has_claim(claim))
        return failure(
            Errc::invalid_argument,
            fmt::format("\"{0}\": users could create keyspaces under any {{{1}}}, because the policy "
                        "doesn't use that claim: add a line such as user:* menu/{{{1}}} read, or "
                        "write {{any}} for any text",
                        section.keyspaces.text(), claim));
  return {};
}

// Returns a binding for each claim that stands beside {owner} in a pattern of the rules.
inline std::vector<ClaimBinding> claim_bindings(const RulesFile& rules, std::string_view user,
                                                const Policy::Claims& claims) {
  std::vector<ClaimBinding> all;
  for (const RulesSection& section : rules.sections()) {
    for (const std::string_view claim : claims_beside_owner(section.keyspaces)) {
      std::vector<std::string> values = claims(claim);
      for (std::string& value : values) value = spelled_id(value);
      all.push_back(
          {with_user_for_claim(section.keyspaces.text(), claim), spelled_id(user), std::move(values)});
    }
  }
  return all;
}

}  // namespace syncline

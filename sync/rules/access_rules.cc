#include "sync/access_rules.h"

#include "sync/engine.h"
#include "sync/grants/peer_roles.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

bool is_system(std::string_view keyspace) { return keyspace.starts_with("syncline."); }

// Returns what a limited hub may do in a system keyspace. These steer the whole cluster, so only a rule that
// says `carry` lets the hub change them.
Access hub_access_to(std::string_view system, const AccessRules& rules) {
  const auto carries = [&](std::string_view name) { return rules.ruling(name).access == Access::carry; };
  if (carries(system) || carries(members_keyspace)) return Access::carry;
  if (system == members_keyspace) return Access::write;  // Only its own ids; see keeps_members().
  if (system == hubs_keyspace) return Access::none;      // It keeps a list of its own.
  // The hubs that elect the runners of bridges also tell each other about them.
  return carries("agreed/" + std::string(system)) ? Access::carry : Access::read;
}

// Fills {owner} in, and {user} if there is a value. Stops at any other placeholder, and at the star.
std::string filled_prefix(std::string text, const std::string& owner, const std::string& value = {}) {
  for (std::size_t at = 0; (at = text.find_first_of("{*", at)) != std::string::npos;) {
    const std::string hole = text.substr(at, text.find('}', at) - at + 1);
    const std::string part = hole == "{owner}" ? owner : hole == "{user}" ? value : "";
    text.replace(at, part.empty() ? text.size() : hole.size(), part);
    at += part.size();
  }
  return text;
}

}  // namespace

bool AccessRules::Rule::matches(std::string_view keyspace) const {
  const std::string_view pattern = keyspaces;
  return pattern.ends_with('*') ? keyspace.starts_with(pattern.substr(0, pattern.size() - 1))
                                : keyspace == pattern;
}

bool AccessRules::allows_something() const {
  // A user without any role must still hear of a removal, and be able to accept an invitation.
  if (roles_ && !roles_->user().empty() && (!shuts("*") || roles_->has_removals())) return true;
  // A rule grants nothing if a rule that says `none` covers all its keyspaces. Votes alone grant nothing.
  const auto grants = [this](const Rule& rule) {
    if (has_votes(rule.keyspaces)) return false;
    return std::none_of(rules_.begin(), rules_.end(), [&](const Rule& other) {
      return other.access == Access::none && other.matches(rule.keyspaces);
    });
  };
  return std::any_of(rules_.begin(), rules_.end(), grants) ||
         std::any_of(answers_.begin(), answers_.end(), [](const auto& answer) {
           return answer.second > Access::none && !has_votes(answer.first);
         });
}

bool AccessRules::is_shut_out() const { return roles_ && !roles_->user().empty() && shuts("*"); }

bool AccessRules::needs_answer(std::string_view keyspace) const {
  return asks_ && !is_system(keyspace) && !answers_.contains(keyspace);
}

void AccessRules::set_roles(std::shared_ptr<const PeerRoles> roles) {
  if (roles_) write_terms_.forget_roles();
  roles_ = std::move(roles);
  if (!roles_ || !write_terms_.file()) return;
  for (const Grant& each : roles_->entries())
    write_terms_.set_role(each.keyspace, each.role.empty() ? std::string_view("none") : each.role);
}

std::vector<std::string> AccessRules::created_prefixes() const {
  std::vector<std::string> prefixes;
  if (!roles_) return prefixes;
  const std::string user = spelled_id(roles_->user());
  for (const Grant& each : roles_->owned()) {
    // A pattern stands for its names here.
    const auto bound = std::ranges::find_if(bindings_, [&](const ClaimBinding& binding) {
      const auto parts = binding.keyspaces.match(each.keyspace);
      return parts && parts->owner == "{owner}";
    });
    if (bound == bindings_.end()) {
      prefixes.push_back(filled_prefix(each.keyspace, user));
    } else {
      for (const std::string& value : bound->values)
        prefixes.push_back(filled_prefix(bound->keyspaces.text(), user, value));
    }
  }
  return prefixes;
}

std::string_view AccessRules::role_in(std::string_view keyspace) const {
  const Grant* const grant = roles_ ? roles_->grant_in(keyspace) : nullptr;
  return grant != nullptr ? grant->role : std::string_view();
}

Access AccessRules::by_name(std::string_view keyspace) const {
  Access greatest = Access::none;
  for (const Rule& rule : rules_)
    if (rule.keyspaces == keyspace) greatest = std::max(greatest, rule.access);
  return greatest;
}

bool AccessRules::shuts(std::string_view keyspace) const {
  const Ruling found = ruling(keyspace);
  return (found.rule && found.access == Access::none) ||
         std::ranges::any_of(bindings_, [&](const ClaimBinding& each) { return each.excludes(keyspace); });
}

Access AccessRules::of(std::string_view keyspace) const {
  const Access otherwise = without_roles(keyspace);
  if (!roles_) return otherwise;
  const Access access = roles_->access(keyspace, otherwise);
  return access > otherwise && shuts(keyspace) ? otherwise : access;
}

Access AccessRules::without_roles(std::string_view keyspace) const {
  if (!is_limited_) return Access::carry;
  if (is_system(keyspace))
    return is_shut_out() || !allows_something() ? Access::none
           : is_hub_                            ? hub_access_to(keyspace, *this)
                                                : Access::read;
  if (!answers_.contains(keyspace)) return ruling(keyspace).access;
  if (!has_votes(keyspace)) return answer_about(keyspace);
  // Most applications say `none` about all names that they don't know, so that doesn't shut the votes.
  const Access agreed = of(agreed_by(keyspace));
  return agreed == Access::none ? agreed : std::max(agreed, answer_about(keyspace));
}

bool AccessRules::allows_all_under(std::string_view prefix, Access access) const {
  if (!is_limited_) return true;
  if (roles_ && roles_->may_take_under(prefix)) return false;
  const auto spans = [&](const Rule& rule) { return rule.keyspaces.ends_with('*') && rule.matches(prefix); };
  const auto grants = [&](const Rule& rule) { return rule.access >= access && spans(rule); };
  const auto shuts = [&](const Rule& rule) {
    if (rule.access != Access::none || is_system(rule.keyspaces) || has_votes(rule.keyspaces)) return false;
    return spans(rule) || rule.keyspaces.starts_with(prefix);
  };
  return !asks_ && std::any_of(rules_.begin(), rules_.end(), grants) &&
         std::none_of(rules_.begin(), rules_.end(), shuts);
}

bool AccessRules::allows_any_under(std::string_view prefix) const {
  if (!is_limited_ || asks_ || (roles_ && roles_->may_add_under(prefix))) return true;
  const std::string begin = has_votes(prefix) ? agreed_by(prefix) : std::string(prefix);
  const auto grants = [&](const Rule& rule) {
    const bool spans = rule.keyspaces.ends_with('*') && rule.matches(begin);
    if (rule.access == Access::none || (!spans && !rule.keyspaces.starts_with(begin))) return false;
    // With its star, a pattern matches only the rules that shut all its keyspaces.
    const std::string granted = spans ? begin + '*' : rule.keyspaces;
    return std::none_of(rules_.begin(), rules_.end(), [&](const Rule& other) {
      return other.access == Access::none && other.matches(granted);
    });
  };
  return std::any_of(rules_.begin(), rules_.end(), grants);
}

std::vector<std::string> AccessRules::reach() const {
  if (!is_limited_ || asks_) return {"*"};
  std::vector<std::string> patterns;
  for (const Rule& rule : rules_)
    if (rule.access > Access::none) patterns.push_back(rule.keyspaces);
  for (const auto& [keyspace, access] : answers_) patterns.push_back(keyspace);
  return patterns;
}

Access AccessRules::answer_about(std::string_view keyspace) const { return answers_.find(keyspace)->second; }

AccessRules::Ruling AccessRules::ruling(std::string_view keyspace) const {
  if (has_votes(keyspace)) return ruling_on_votes(keyspace);
  Ruling greatest;
  for (std::size_t place = 0; place < rules_.size(); ++place) {
    const Rule& rule = rules_[place];
    if (!rule.matches(keyspace)) continue;
    if (rule.access == Access::none) return {Access::none, place};
    if (rule.access > greatest.access) greatest = {rule.access, place};
  }
  return greatest;
}

// A rule for all keyspaces gives the votes no more than the agreed keyspace has. Only a rule about the votes
// can do that.
AccessRules::Ruling AccessRules::ruling_on_votes(std::string_view votes) const {
  const Ruling agreed = ruling(agreed_by(votes));
  if (agreed.access == Access::none) return agreed;
  Ruling greatest;
  bool names_votes = false;
  for (std::size_t place = 0; place < rules_.size(); ++place) {
    const Rule& rule = rules_[place];
    if (!rule.matches(votes)) continue;
    const bool is_general = rule.keyspaces == "*";
    const Access access = is_general ? std::min(rule.access, agreed.access) : rule.access;
    if (access == Access::none) return {Access::none, place};
    if (access > greatest.access) greatest = access == rule.access ? Ruling{access, place} : agreed;
    names_votes = names_votes || !is_general;
  }
  return names_votes ? greatest : agreed;
}

AccessRules::AccessRules(std::vector<Rule> rules, const ActorPrefix& writer, bool is_hub)
    : is_limited_(true), is_hub_(is_hub), rules_(std::move(rules)), writers_{writer} {}

AccessRules AccessRules::answered(const ActorPrefix& writer) {
  AccessRules rules({}, writer);
  rules.asks_ = true;
  return rules;
}

void AccessRules::add_former_name(const ActorPrefix& writer) { writers_.push_back(writer); }

void AccessRules::answer(std::string keyspace, Access access) {
  answers_.insert_or_assign(std::move(keyspace), access);
}

void AccessRules::bind_roles(std::vector<ClaimBinding> bindings) { bindings_ = std::move(bindings); }

bool AccessRules::covers(const ActorId& actor) const {
  return !is_limited_ || std::any_of(writers_.begin(), writers_.end(),
                                     [&](const ActorPrefix& writer) { return writer.begins(actor); });
}

}  // namespace syncline

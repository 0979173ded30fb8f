#include "net/login/claims.h"

#include <algorithm>
#include <set>

namespace syncline {
namespace {

using document::JsonKind;
using document::JsonNode;

const JsonNode* claim_at_pointer(const JsonNode* node, std::string_view pointer) {
  while (node != nullptr && !pointer.empty()) {
    std::string name(pointer.substr(1, pointer.find('/', 1) - 1));
    pointer.remove_prefix(1 + name.size());
    for (std::size_t at = 0; (at = name.find('~', at)) != std::string::npos; ++at) {
      if (name[at + 1] != '0' && name[at + 1] != '1') return nullptr;
      name.replace(at, 2, 1, name[at + 1] == '0' ? '~' : '/');
    }
    node = node->is_object() ? node->member(name) : nullptr;
  }
  return node;
}

bool is_keyspace_pattern(std::string_view text) { return !text.empty() && text.find('*') >= text.size() - 1; }

// One wrong member refuses all, because it may have been meant to say `none`.
std::optional<std::vector<AccessRules::Rule>> grants_of_object(const JsonNode& claim) {
  std::vector<AccessRules::Rule> grants;
  for (const JsonNode& entry : claim.children()) {
    const std::string word = entry.kind() == JsonKind::string ? entry.string() : std::string();
    const Access access = word == "write" ? Access::write : word == "read" ? Access::read : Access::none;
    if ((access == Access::none && word != "none") || !is_keyspace_pattern(entry.name())) return std::nullopt;
    grants.push_back({std::string(entry.name()), access});
  }
  return grants;
}

}  // namespace

const JsonNode* find_claim(const JsonNode& claims, std::string_view path) {
  if (!claims.is_object()) return nullptr;
  if (const JsonNode* const whole = claims.member(path)) return whole;
  if (path.starts_with('/')) return claim_at_pointer(&claims, path);
  for (std::size_t dot = path.rfind('.'); dot != path.npos && dot > 0; dot = path.rfind('.', dot - 1))
    if (const JsonNode* const outer = claims.member(path.substr(0, dot)))
      return find_claim(*outer, path.substr(dot + 1));
  return nullptr;
}

std::vector<std::string> claim_values(const JsonNode& claims, std::string_view path) {
  const JsonNode* const claim = find_claim(claims, path);
  if (claim == nullptr) return {};
  const bool has_words = claim == claims.member("scope") || claim == claims.member("scp");
  std::set<std::string> values;
  for (const JsonNode& each : claim->is_array() ? claim->children() : std::span(claim, 1)) {
    if (each.kind() == JsonKind::number || each.kind() == JsonKind::boolean) values.emplace(each.text());
    if (each.kind() != JsonKind::string) continue;
    const std::string text = each.string();
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t end = has_words ? std::min(text.find(' ', at), text.size()) : text.size();
      if (end > at) values.insert(text.substr(at, end - at));
      at = end + 1;
    }
  }
  return {values.begin(), values.end()};
}

std::vector<std::string> granting_values(const JsonNode& claims, std::string_view path) {
  std::vector<std::string> values = claim_values(claims, path);
  std::erase_if(values, [](const std::string& value) {
    return value == "offline_access" || value == "uma_authorization" || value.starts_with("default-roles-");
  });
  return values;
}

std::optional<std::vector<AccessRules::Rule>> claim_grants(const JsonNode& claims, std::string_view path) {
  std::vector<AccessRules::Rule> grants;
  const JsonNode* const claim = path.empty() ? nullptr : find_claim(claims, path);
  if (claim == nullptr) return grants;
  if (claim->is_object()) return grants_of_object(*claim);
  if (claim->kind() == JsonKind::boolean) return std::nullopt;
  // Apps write patterns into lists of their own. But other people may name the roles.
  const bool has_patterns = claim->is_array() && claim == claims.member(path) && !path.ends_with("roles");
  for (std::string& name : granting_values(claims, path)) {
    if (has_patterns ? is_keyspace_pattern(name) : name.find('*') == std::string::npos)
      grants.push_back({std::move(name), Access::write});
  }
  return grants;
}

std::optional<ClaimDemand> ClaimDemand::parse(std::string_view text) {
  ClaimDemand demand;
  std::string_view path = text.substr(0, text.find('='));
  if (path.size() < text.size()) {
    demand.value_ = text.substr(path.size() + 1);
    demand.kind_ = path.ends_with('!') ? Kind::lacks : Kind::has;
    if (demand.kind_ == Kind::lacks) path.remove_suffix(1);
    // With a stray blank or quote, "!=" would hold for every token.
    if (demand.value_.empty() || demand.value_.find_first_of(" =\"'") == 0 || demand.value_.ends_with(' '))
      return std::nullopt;
  }
  if (path.empty() || path.find_first_of(" !") != path.npos) return std::nullopt;
  demand.path_ = path;
  return demand;
}

bool ClaimDemand::is_met_by(const JsonNode& claims) const {
  const std::vector<std::string> values = claim_values(claims, path_);
  if (kind_ != Kind::is_set)
    return std::binary_search(values.begin(), values.end(), value_) == (kind_ == Kind::has);
  const JsonNode* const claim = find_claim(claims, path_);
  return claim != nullptr && (!claim->children().empty() || (!values.empty() && values.front() != "false"));
}

}  // namespace syncline

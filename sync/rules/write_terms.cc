#include "sync/rules/write_terms.h"

#include <algorithm>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "sync/access_rules.h"
#include "sync/rules/rules_file.h"

namespace syncline {
namespace {

void begin_terms_member(std::string& json, std::string_view name) {
  if (json.back() != '{') json.push_back(',');
  document::append_string(json, name);
  json.push_back(':');
}

bool concerns_writer(const NamePattern& keyspaces, const AccessRules& access) {
  const std::string& prefix = keyspaces.prefix();
  if (prefix == keyspaces.text() && access.of(prefix) == Access::carry) return false;
  return access.allows_any_under(prefix) && !access.allows_all_under(prefix, Access::carry);
}

}  // namespace

WriteTerms::WriteTerms(std::shared_ptr<const RulesFile> file, std::string_view user) {
  if (!file || std::ranges::none_of(file->sections(), &RulesSection::binds_writers)) return;
  file_ = std::move(file);
  user_ = spelled_id(user);
}

void WriteTerms::set_role(std::string_view keyspace, std::string_view role) {
  if (file_ && file_->has_keys(keyspace) && role_in(keyspace) != role) roles_[std::string(keyspace)] = role;
}

std::string_view WriteTerms::role_in(std::string_view keyspace) const {
  if (const auto found = roles_.find(keyspace); found != roles_.end()) return found->second;
  return file_ && !user_.empty() && file_->owner_of(keyspace) == user_ ? owner_role : "none";
}

std::string WriteTerms::to_json(const AccessRules& access) const {
  if (!file_) return {};
  std::string json = takes_notes_ ? R"({"notes":true,"roles":{)" : R"({"roles":{)";
  for (const auto& [keyspace, role] : roles_) {
    begin_terms_member(json, keyspace);
    document::append_string(json, role);
  }
  json.append(R"(},"rules":{)");
  bool has_keys = false;
  for (const RulesSection& section : file_->sections()) {
    const bool is_needed = section.binds_writers() || section.keyspaces.has_owner();
    if (!is_needed || !concerns_writer(section.keyspaces, access)) continue;
    begin_terms_member(json, section.keyspaces.text());
    json.append(section.keys_json.empty() ? "{" : R"({"keys":)").append(section.keys_json);
    if (!section.sealed.empty()) {
      begin_terms_member(json, "sealed");
      json.append(section.sealed_json);
    }
    json.push_back('}');
    has_keys = has_keys || section.binds_writers();
  }
  document::append_string(json.append(R"(},"user":)"), user_);
  return has_keys ? json + '}' : std::string();
}

Result<WriteTerms> WriteTerms::from_json(std::string_view json) {
  using document::JsonKind;
  WriteTerms terms;
  if (json.empty()) return terms;
  const auto tree = document::JsonTree::parse(json, {.values_max = RulesFile::bytes_max});
  if (!tree) return tl::unexpected(tree.error());
  const auto part = [&](std::string_view name, JsonKind kind) {
    const document::JsonNode* const found = tree->root().is_object() ? tree->root().member(name) : nullptr;
    return found != nullptr && found->kind() == kind ? found : nullptr;
  };
  const document::JsonNode* const roles = part("roles", JsonKind::object);
  const document::JsonNode* const sections = part("rules", JsonKind::object);
  const document::JsonNode* const user = part("user", JsonKind::string);
  if (roles == nullptr || sections == nullptr || user == nullptr)
    return failure(Errc::malformed, "the terms lack the roles, the rules or the user");
  auto file = RulesFile::parse_keys(sections->text());
  if (!file) return tl::unexpected(file.error());
  terms.file_ = *std::move(file);
  terms.user_ = user->string();
  terms.takes_notes_ = part("notes", JsonKind::boolean) != nullptr;
  for (const document::JsonNode& role : roles->children())
    if (role.kind() == JsonKind::string) terms.roles_[std::string(role.name())] = role.string();
  return terms;
}

bool WriteTerms::operator==(const WriteTerms& other) const {
  return user_ == other.user_ && roles_ == other.roles_ && takes_notes_ == other.takes_notes_ &&
         (file_ == other.file_ || (file_ && other.file_ && file_->text() == other.file_->text()));
}

}  // namespace syncline

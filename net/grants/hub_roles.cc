#include "net/grants/hub_roles.h"

#include <algorithm>
#include <array>
#include <utility>

#include "net/crypto/tokens.h"
#include "net/grants/grant_change.h"
#include "net/grants/paused_roles.h"
#include "sync/grants/grant_bytes.h"
#include "sync/names/names.h"

namespace syncline::granting {
namespace {

const Grant& creators_grant(RoleRight right) {
  // Is never destroyed, because a node may run while the program exits.
  static const auto& by_right = *new std::array<Grant, 3>{
      Grant{"", std::string(owner_role), Access::read}, Grant{"", std::string(owner_role), Access::write},
      Grant{"", std::string(owner_role), Access::write, 0, true}};
  return by_right[static_cast<std::size_t>(right)];
}

}  // namespace

RoleSetting::RoleSetting(std::string its_keyspace, std::shared_ptr<const RulesFile> its_rules,
                         bool its_roles_only)
    : keyspace(std::move(its_keyspace)),
      votes(votes_about(keyspace)),
      rules(std::move(its_rules)),
      roles_only(its_roles_only) {
  std::multimap<std::size_t, Grant, std::greater<>> by_precision;
  for (const RulesSection& section : rules->sections()) {
    const NamePattern& pattern = section.keyspaces;
    if (!section.roles.empty() || pattern.has_owner()) put_grant_text(print, pattern.text());
    for (const auto& [role, right] : section.roles) put_grant_text(print, role + static_cast<char>(right));
    // The text of a pattern stands for the names that no narrower one covers.
    const auto right = pattern.has_owner() ? rules->right_of(pattern.text(), owner_role) : std::nullopt;
    if (right)
      by_precision.emplace(pattern.precision(), creators_grant(*right))->second.keyspace = pattern.text();
  }
  for (auto& [precision, grant] : by_precision) owned.push_back(std::move(grant));
  print = hash_of_token(print);
}

HubRoles::Content HubRoles::read(Reader& reader, const RulesFile& rules, std::string_view user,
                                 bool pauses_all) {
  const GrantReader<Reader> book(reader, rules);
  Content content{book.user_deleted_at(user) != 0 ? Kind::deleted : Kind::user, std::string(user)};
  // While a restore holds the deletion back, the user's devices may have the last copies.
  if (!book.is_deletion_held(user)) content.deleted_at = book.user_deleted_at(user);
  const std::uint64_t paused_until = pauses_all ? all_serials : book.paused_until();
  for (auto& [keyspace, entry] : book.entries(by_user, user)) {
    if (!may_have_rules(keyspace) || keyspace.empty()) continue;
    if (const std::uint64_t serial = book.deleted_at(keyspace); serial != 0) {
      entry = {serial};
      content.deleted.insert(keyspace);
    }
    // A device keeps a keyspace of which it hears nothing, while an entry without access could evict it.
    if (book.is_paused(keyspace, user, entry, paused_until)) {
      content.paused.insert(keyspace);
      continue;
    }
    content.entries.push_back(grant_of(rules, keyspace, entry));
    content.entries.back().is_shared = creator_of(rules, keyspace) != user;
  }
  if (paused_until == 0) return content;
  // A creator needs no entry.
  for (std::string& keyspace : book.shared_by(user))
    if (book.deleted_at(keyspace) == 0 &&
        book.is_paused(keyspace, user, book.entry(keyspace, user), paused_until))
      content.paused.insert(std::move(keyspace));
  return content;
}

HubRoles::HubRoles(std::shared_ptr<const RoleSetting> setting, Content content)
    : PeerRoles(std::move(content.user), std::move(content.entries)),
      setting_(std::move(setting)),
      kind_(content.kind),
      spelled_(spelled_id(user())),
      deleted_(std::move(content.deleted)),
      paused_(std::move(content.paused)),
      to_secrets_(content.to_secrets),
      deleted_at_(content.deleted_at) {
  if (kind_ == Kind::no_user) return;
  for (const std::string& keyspace : paused_)
    if (setting_->rules->owner_of(keyspace) == spelled_) put_grant_text(paused_creations_, keyspace);
  std::string bytes = setting_->print + static_cast<char>(kind_);
  for (const Grant& each : entries()) put_grant(bytes, each);
  print_ = hash_of_token(bytes);
}

const Grant* HubRoles::grant_in(std::string_view keyspace) const {
  if (kind_ != Kind::user || is_paused(keyspace)) return nullptr;
  if (const Grant* const stored = entry(keyspace)) return stored;
  if (keyspace.find(spelled_) == std::string_view::npos || setting_->rules->owner_of(keyspace) != spelled_)
    return nullptr;
  const auto right = setting_->rules->right_of(keyspace, owner_role);
  return right ? &creators_grant(*right) : nullptr;
}

std::span<const Grant> HubRoles::owned() const {
  return kind_ == Kind::user ? std::span<const Grant>(setting_->owned) : std::span<const Grant>();
}

Access HubRoles::access(std::string_view keyspace, Access otherwise) const {
  if (setting_->is_secret(keyspace)) return std::min(otherwise, to_secrets_);
  if (kind_ == Kind::no_user) return otherwise;
  if (kind_ == Kind::deleted || deleted_.contains(keyspace)) return Access::none;
  if (is_behind() && is_undecided(keyspace)) return Access::none;
  if (setting_->roles_only && setting_->rules->has_roles(keyspace)) otherwise = Access::none;
  return PeerRoles::access(keyspace, otherwise);
}

bool HubRoles::has_roles_under(std::string_view prefix) const {
  return std::ranges::any_of(setting_->rules->sections(), [prefix](const RulesSection& section) {
    const std::string& begin = section.keyspaces.prefix();
    return !section.roles.empty() && (begin.starts_with(prefix) || prefix.starts_with(begin));
  });
}

// The name of a creator's keyspace fits `prefix` if a pattern does up to its first placeholder, and from
// there the user's id or any other placeholder.
bool HubRoles::may_add_under(std::string_view prefix) const {
  const auto fits = [](std::string_view one, std::string_view other) {
    return one.starts_with(other) || other.starts_with(one);
  };
  if (is_behind()) return has_roles_under(prefix);
  return PeerRoles::may_add_under(prefix) || std::ranges::any_of(owned(), [&](const Grant& each) {
           std::string pattern = each.keyspace;
           const std::size_t first = pattern.find('{');
           const bool is_owner = pattern.find("{owner}") == first;
           pattern.resize(first);
           return fits(is_owner ? pattern + spelled_ : pattern, prefix);
         });
}

bool HubRoles::may_take_under(std::string_view prefix) const {
  if (setting_->keyspace.starts_with(prefix) || kind_ == Kind::deleted || kind_ == Kind::unknown) return true;
  if (setting_->is_secret(std::string(prefix) + '2')) return true;  // It begins other generations.
  return (is_behind() || (kind_ == Kind::user && setting_->roles_only)) && has_roles_under(prefix);
}

bool HubRoles::is_undecided(std::string_view keyspace) const {
  return kind_ == Kind::unknown || (is_behind() && setting_->rules->has_roles(keyspace)) ||
         is_paused(keyspace);
}

}  // namespace syncline::granting

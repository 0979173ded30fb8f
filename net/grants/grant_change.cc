#include "net/grants/grant_change.h"

#include <algorithm>
#include <utility>

#include "absl/functional/function_ref.h"
#include "fmt/core.h"
#include "net/grants/paused_roles.h"

namespace syncline::granting {
namespace {

std::optional<std::string> oldest_of(const RoleEntries& entries,
                                     absl::FunctionRef<bool(const std::string&, const RoleEntry&)> may_go) {
  const RoleEntries::value_type* oldest = nullptr;
  for (const auto& each : entries)
    if ((oldest == nullptr || each.second.serial < oldest->second.serial) && may_go(each.first, each.second))
      oldest = &each;
  return oldest != nullptr ? std::optional(oldest->first) : std::nullopt;
}

}  // namespace

Grant grant_of(const RulesFile& rules, std::string_view keyspace, const RoleEntry& entry) {
  const std::optional<RoleRight> right = rules.right_of(keyspace, entry.role);
  const Access access = !right ? Access::none : right == RoleRight::read ? Access::read : Access::write;
  return {std::string(keyspace), entry.role, access, entry.serial, right == RoleRight::manage};
}

bool GrantChange::refuse(Errc code, std::string why) {
  tx_.fail({code, std::move(why)});
  return false;
}

bool GrantChange::check_manages(std::string_view keyspace) {
  if (book_.deleted_at(keyspace) != 0)
    return refuse(Errc::denied, fmt::format("keyspace \"{}\" was deleted: choose another name", keyspace));
  if (!asker_.is_operator && book_.is_paused(keyspace, asker_.user))
    return refuse(Errc::no_peer, paused_role_text);
  tx_.map(key_of(unasked_roles, asker_.user)).erase(keyspace);  // The caller takes part from now on.
  return asker_.is_operator || book_.manages(keyspace, asker_.user) ||
         refuse(Errc::denied, fmt::format("this caller may not manage \"{}\": ask its owner", keyspace));
}

// ---- entries ----

void GrantChange::set(std::string_view keyspace, std::string_view user, std::string_view role,
                      Authors authors) {
  const RoleEntry before = book_.entry(keyspace, user);
  const bool leaves = role.empty() && user == asker_.user;
  if (leaves && (before.role.empty() || book_.deleted_at(keyspace) != 0)) return;
  if (!leaves && !check_manages(keyspace)) return;
  const bool declines = leaves && !book_.has_taken_part(keyspace, user, authors);
  if (!declines && book_.is_managing(keyspace, before.role) && !book_.is_managing(keyspace, role) &&
      !book_.has_manager_besides(keyspace, user)) {
    refuse(Errc::aborted, fmt::format("'{}' is the last user who may manage \"{}\": first give another user "
                                      "such a role, or delete the keyspace",
                                      user, keyspace));
    return;
  }
  change_role(keyspace, user, role);
}

// An equal role gets a new serial, too. After a restore, a device may have a newer entry than the hubs.
void GrantChange::change_role(std::string_view keyspace, std::string_view user, std::string_view role) {
  if (!role.empty() && book_.user_deleted_at(user) != 0) {
    refuse(Errc::denied, fmt::format("the user '{}' was deleted, and can't get a role", user));
    return;
  }
  const RoleEntry before = book_.entry(keyspace, user);
  if (!note_shared(keyspace)) return;
  if (before.role.empty() && !(make_room_for_user(user, keyspace) && make_room_in_keyspace(keyspace, user)))
    return;
  const std::uint64_t invited_at = number_in(tx_.reg(key_of(last_invitation, keyspace)).value());
  const std::uint64_t last = std::max({before.serial, invited_at, book_.paused_until()});
  const std::uint64_t serial = std::max(last + 1, now_);
  const std::string creator = creator_of(rules_, keyspace);
  const bool was_creator_paused = book_.is_paused(keyspace, creator);
  write_entry(keyspace, user, {serial, std::string(role)});
  // A manager from after the restore doesn't pause the creator, and a creator who is left alone goes on.
  if (user != creator && book_.is_paused(keyspace, creator) != was_creator_paused)
    write_entry(keyspace, creator, {serial, book_.entry(keyspace, creator).role});
  steps_.push_back(
      {role.empty() ? "remove" : "set", std::string(keyspace), std::string(user), std::string(role)});
  tx_.map(key_of(accepted_by, user)).erase(keyspace);
  if (is_unasked(user) && before.role.empty())
    tx_.map(key_of(unasked_roles, user)).set(keyspace, asker_.user);
  if (book_.is_managing(keyspace, role)) return;
  for (const auto& [hash, deadline] : book_.deadlines(invitations_by, user))
    if (tx_.map(key_of(invitations_to, keyspace)).find(hash)) end_invitation(hash);
}

void GrantChange::write_entry(std::string_view keyspace, std::string_view user, const RoleEntry& entry) {
  tx_.map(key_of(by_user, user)).set(keyspace, entry.to_value());
  tx_.map(key_of(by_keyspace, keyspace)).set(user, entry.to_value());
  if (user == asker_.user) own_ = grant_of(rules_, keyspace, entry);
}

bool GrantChange::note_shared(std::string_view keyspace) {
  const std::string creator = creator_of(rules_, keyspace);
  const std::string key = key_of(by_creator, creator);
  if (creator.empty() || tx_.map(key).find(keyspace)) return true;
  if (!asker_.is_operator && tx_.map(key).size() >= entries_max)
    return refuse(Errc::limit, fmt::format("'{}' has shared or deleted {} keyspaces: ask an operator",
                                           creator, entries_max));
  tx_.map(key).set(keyspace, true);
  return true;
}

std::size_t GrantChange::limit_of(std::string_view user) const {
  if (!is_unasked(user)) return entries_max;
  std::size_t given = 0;
  tx_.map(key_of(unasked_roles, user)).for_each({}, [&](std::string_view, const Value& giver) {
    if (text_in(giver) == asker_.user) ++given;
    return given < crowded_entries_of_giver_max;
  });
  return given < crowded_entries_of_giver_max ? unasked_entries_max : crowded_entries;
}

// A full list forgets its oldest removal, but never one that keeps a creator out. Another user can only push
// out entries that this user has made.
bool GrantChange::make_room_for_user(std::string_view user, std::string_view keyspace) {
  const std::size_t size = tx_.map(key_of(by_user, user)).size();
  if (size < crowded_entries || tx_.map(key_of(by_user, user)).find(keyspace) || size < limit_of(user))
    return true;
  const auto oldest =
      oldest_of(book_.entries(by_user, user), [&](const std::string& name, const RoleEntry& entry) {
        if (is_unasked(user) && book_.giver_of(name, user) != asker_.user) return false;
        return (entry.role.empty() && creator_of(rules_, name) != user) || book_.deleted_at(name) != 0;
      });
  if (oldest) forget_entry_of(user, *oldest);
  return oldest ||
         refuse(Errc::limit, fmt::format("'{}' has {} roles already: {}", user, size,
                                         is_unasked(user) ? "send an invitation" : "remove some first"));
}

bool GrantChange::make_room_in_keyspace(std::string_view keyspace, std::string_view user) {
  const std::string key = key_of(by_keyspace, keyspace), creator = creator_of(rules_, keyspace);
  if (tx_.map(key).find(user) || tx_.map(key).size() < entries_max) return true;
  const auto oldest = oldest_of(
      book_.entries(by_keyspace, keyspace),
      [&](const std::string& name, const RoleEntry& entry) { return entry.role.empty() && name != creator; });
  if (!oldest)
    return refuse(Errc::limit,
                  fmt::format("'{}' has {} roles already: remove some first", keyspace, entries_max));
  const std::uint64_t removed_at = book_.entry(keyspace, *oldest).serial;
  for (const auto& [hash, deadline] : book_.deadlines(invitations_to, keyspace))
    if (book_.invitation(hash).serial < removed_at) end_invitation(hash);  // It would let that user back in.
  tx_.map(key).erase(*oldest);
  forget_entry_of(*oldest, keyspace);
  return true;
}

void GrantChange::forget_entry_of(std::string_view user, std::string_view keyspace) {
  for (const std::string_view kind : {by_user, unasked_roles, accepted_by, codes_used_by})
    tx_.map(key_of(kind, user)).erase(keyspace);
}

void GrantChange::confirm_roles() {
  tx_.erase(paused_until_key);
  steps_.push_back({"confirm roles"});
}

// ---- deleting ----

// The entries stay, and readers take them for removals. So the change is small, however many users there are.
void GrantChange::delete_keyspace(std::string_view keyspace) {
  const std::string creator = creator_of(rules_, keyspace);
  const bool may_repeat = asker_.is_operator || book_.manages(keyspace, asker_.user);
  if ((may_repeat && book_.deleted_at(keyspace) != 0) || !check_manages(keyspace) || !note_shared(keyspace))
    return;
  const RoleEntries members = book_.members(keyspace);
  std::uint64_t serial = std::max<std::uint64_t>(now_, 1);
  for (const auto& [user, entry] : members) serial = std::max(serial, entry.serial + 1);
  tx_.reg(key_of(deleted_keyspaces, keyspace)).set(static_cast<std::int64_t>(serial));
  if (!creator.empty()) write_entry(keyspace, creator, {serial, members.at(creator).role});
  steps_.push_back({"delete keyspace", std::string(keyspace)});
  if (members.contains(asker_.user)) own_ = grant_of(rules_, keyspace, {serial});
  for (const auto& [hash, deadline] : book_.deadlines(invitations_to, keyspace)) end_invitation(hash);
}

void GrantChange::shut_out(std::string_view user) {
  steps_.push_back({"delete user", {}, std::string(user)});
  if (book_.is_deletion_held(user)) tx_.erase(key_of(held_deletions, user));
  if (book_.user_deleted_at(user) == 0)
    tx_.reg(key_of(deleted_users, user)).set(std::max<std::uint64_t>(now_, 1));
  for (const auto& [hash, deadline] : book_.deadlines(invitations_by, user)) end_invitation(hash);
}

void GrantChange::only_shut_out(std::string_view user) {
  if (book_.user_deleted_at(user) != 0) return;  // Keyspaces that went with the user must not come back.
  shut_out(user);
  tx_.reg(key_of(held_deletions, user)).set(true);
}

Legacy GrantChange::release(std::string_view keyspace, std::string_view user, Authors authors) {
  const Legacy legacy = book_.legacy_of(keyspace, user, authors);
  if (legacy == Legacy::deleted) delete_keyspace(keyspace);
  if (legacy == Legacy::left) change_role(keyspace, user, {});
  return legacy;
}

}  // namespace syncline::granting

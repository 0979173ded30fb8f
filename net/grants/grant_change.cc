#include "net/grants/grant_change.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"

namespace syncline::granting {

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
  return asker_.is_operator || book_.manages(keyspace, asker_.user) ||
         refuse(Errc::denied, fmt::format("this caller may not manage \"{}\": ask its owner", keyspace));
}

// ---- entries ----

void GrantChange::set(std::string_view keyspace, std::string_view user, std::string_view role) {
  const RoleEntry before = book_.entry(keyspace, user);
  const bool leaves = role.empty() && user == asker_.user;
  if (leaves && (before.role.empty() || book_.deleted_at(keyspace) != 0)) return;
  if (!leaves && !check_manages(keyspace)) return;
  if (book_.is_managing(keyspace, before.role) && !book_.is_managing(keyspace, role) &&
      !book_.has_manager_besides(keyspace, user)) {
    refuse(Errc::aborted, fmt::format("'{}' is the last user who may manage \"{}\": first give another user "
                                      "such a role, or delete the keyspace",
                                      user, keyspace));
    return;
  }
  change_role(keyspace, user, role, asker_.is_operator ? entries_max : unasked_entries_max);
}

// An equal role gets a new serial, too. After a restore, a device may have a newer entry than the hubs.
void GrantChange::change_role(std::string_view keyspace, std::string_view user, std::string_view role,
                              std::size_t limit) {
  if (!role.empty() && book_.user_deleted_at(user) != 0) {
    refuse(Errc::denied, fmt::format("the user '{}' was deleted, and can't get a role", user));
    return;
  }
  const RoleEntry before = book_.entry(keyspace, user);
  const bool is_new = before.serial == 0 && before.role.empty();
  if (!note_shared(keyspace)) return;
  if (is_new && !(make_room(by_user, user, limit) && make_room(by_keyspace, keyspace, entries_max))) return;
  write_entry(keyspace, user, {std::max(before.serial + 1, now_), std::string(role)});
  if (book_.is_managing(keyspace, role)) return;
  for (const auto& [hash, deadline] : open_invitations(invitations_by, user))
    if (tx_.map(key_of(invitations_to, keyspace)).find(hash)) end_invitation(hash);
}

void GrantChange::write_entry(std::string_view keyspace, std::string_view user, const RoleEntry& entry) {
  tx_.map(key_of(by_user, user)).set(keyspace, entry.to_value());
  tx_.map(key_of(by_keyspace, keyspace)).set(user, entry.to_value());
  if (user == asker_.user) own_ = grant_of(rules_, keyspace, entry);
}

// The creator gets no entry for this, because that would end the creator's links.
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

// A full list forgets its oldest removal, but never one that keeps a creator out.
bool GrantChange::make_room(std::string_view kind, std::string_view name, std::size_t limit) {
  if (tx_.map(key_of(kind, name)).size() < limit) return true;
  std::pair<std::string, std::string> oldest;
  std::uint64_t least = UINT64_MAX;
  for (const auto& [other, entry] : book_.entries(kind, name)) {
    const std::string_view keyspace = kind == by_user ? other : name;
    const std::string_view user = kind == by_user ? name : other;
    if (entry.serial >= least) continue;
    const bool is_removal = entry.role.empty() && creator_of(rules_, keyspace) != user;
    if (!is_removal && (kind != by_user || book_.deleted_at(keyspace) == 0)) continue;
    oldest = {std::string(keyspace), std::string(user)};
    least = entry.serial;
  }
  if (least == UINT64_MAX)
    return refuse(Errc::limit, fmt::format("'{}' has {} roles already: {}", name, limit,
                                           limit < entries_max ? "send an invitation" : "remove some first"));
  tx_.map(key_of(by_keyspace, oldest.first)).erase(oldest.second);
  tx_.map(key_of(by_user, oldest.second)).erase(oldest.first);
  return true;
}

// ---- invitations ----

void GrantChange::invite(std::string_view keyspace, std::string_view role, std::string_view hash,
                         std::chrono::milliseconds expires) {
  const std::string maker = asker_.is_operator ? std::string() : asker_.user;
  if (!check_manages(keyspace) || !make_room_to_invite(invitations_to, keyspace)) return;
  if (!maker.empty() && !make_room_to_invite(invitations_by, maker)) return;
  const std::string key = key_of(invitations, hash);
  tx_.map(key).set("keyspace", keyspace);
  tx_.map(key).set("role", role);
  tx_.map(key).set("maker", maker);
  tx_.map(key_of(invitations_to, keyspace)).set(hash, expires.count());
  if (!maker.empty()) tx_.map(key_of(invitations_by, maker)).set(hash, expires.count());
}

void GrantChange::accept(std::string_view hash) {
  const auto field = [&](std::string_view name) {
    return text_in(tx_.map(key_of(invitations, hash)).find(name));
  };
  const std::string keyspace = field("keyspace");
  const std::string role = field("role");
  const std::string maker = field("maker");
  const bool is_open =
      number_in(tx_.map(key_of(invitations_to, keyspace)).find(hash)) > now_ &&
      book_.deleted_at(keyspace) == 0 && rules_.right_of(keyspace, role) &&
      (maker.empty() || (book_.manages(keyspace, maker) && !asker_.is_stopped(maker, keyspace)));
  if (!is_open || asker_.is_stopped(asker_.user, keyspace)) {
    refuse(Errc::denied, is_open ? "the policy shuts this user out of the invitation's keyspace"
                                 : "the invitation is unknown, was used or has ended: ask for a new one");
    return;
  }
  const RoleEntry before = book_.entry(keyspace, asker_.user);
  if (maker == asker_.user) {  // The maker only tries the link.
    own_ = grant_of(rules_, keyspace, before);
    return;
  }
  end_invitation(hash);
  const bool has_more = rules_.right_of(keyspace, before.role) > rules_.right_of(keyspace, role);
  change_role(keyspace, asker_.user, has_more ? before.role : role, entries_max);
}

std::map<std::string, std::uint64_t> GrantChange::open_invitations(std::string_view kind,
                                                                   std::string_view name) {
  std::map<std::string, std::uint64_t> all;
  tx_.map(key_of(kind, name)).for_each({}, [&](std::string_view hash, const Value& deadline) {
    all.emplace(hash, number_in(deadline));
    return true;
  });
  return all;
}

bool GrantChange::make_room_to_invite(std::string_view kind, std::string_view name) {
  constexpr std::size_t ended_max = 64;  // Keeps the change small.
  const auto all = open_invitations(kind, name);
  std::size_t ended = 0;
  for (const auto& [hash, deadline] : all) {
    if (deadline > now_ || ended == ended_max) continue;
    end_invitation(hash);
    ++ended;
  }
  return all.size() - ended < invitations_max ||
         refuse(Errc::limit,
                fmt::format("'{}' has {} open invitations: wait until some end", name, invitations_max));
}

void GrantChange::end_invitation(std::string_view hash) {
  const std::string key = key_of(invitations, hash);
  tx_.map(key_of(invitations_to, text_in(tx_.map(key).find("keyspace")))).erase(hash);
  tx_.map(key_of(invitations_by, text_in(tx_.map(key).find("maker")))).erase(hash);
  for (const char* const field : {"keyspace", "role", "maker"}) tx_.map(key).erase(field);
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
  if (members.contains(asker_.user)) own_ = grant_of(rules_, keyspace, {serial});
  for (const auto& [hash, deadline] : open_invitations(invitations_to, keyspace)) end_invitation(hash);
}

void GrantChange::shut_out(std::string_view user) {
  if (book_.user_deleted_at(user) == 0)
    tx_.reg(key_of(deleted_users, user)).set(std::max<std::uint64_t>(now_, 1));
  for (const auto& [hash, deadline] : open_invitations(invitations_by, user)) end_invitation(hash);
}

Legacy GrantChange::release(std::string_view keyspace, std::string_view user) {
  const Legacy legacy = book_.legacy_of(keyspace, user);
  if (legacy == Legacy::deleted) delete_keyspace(keyspace);
  if (legacy == Legacy::left) change_role(keyspace, user, {}, entries_max);
  return legacy;
}

}  // namespace syncline::granting

// The changes that make, use and end invitations.
#include <algorithm>

#include "fmt/core.h"
#include "net/grants/grant_change.h"
#include "net/grants/paused_roles.h"

namespace syncline::granting {
namespace {

// Returns whether `role` may do all to keys that `other` may.
bool has_key_rights_of(const RulesFile& rules, std::string_view keyspace, const std::string& role,
                       const std::string& other) {
  const auto rank = [](const KeyRule& rule, const std::string& name) {
    const auto is_meant = [&](const std::string& each) { return each == "*" || each == name; };
    return std::ranges::any_of(rule.writers, is_meant)    ? 2
           : std::ranges::any_of(rule.removers, is_meant) ? 1
                                                          : 0;
  };
  for (const RulesSection& section : rules.sections())
    for (const KeyRule& rule : section.keys)
      if (rank(rule, role) < rank(rule, other) && section.covers(keyspace)) return false;
  return true;
}

bool is_promotion(const RulesFile& rules, std::string_view keyspace, const std::string& from,
                  const std::string& to) {
  const auto before = rules.right_of(keyspace, from), after = rules.right_of(keyspace, to);
  if (before != after) return before < after;
  return has_key_rights_of(rules, keyspace, to, from) && !has_key_rights_of(rules, keyspace, from, to);
}

std::string invitation_id(std::string_view hash) { return std::string(hash.substr(0, invitation_id_digits)); }

}  // namespace

// The serial exceeds all earlier ones of the keyspace, whatever the clocks of the hubs say.
void GrantChange::invite(std::string_view keyspace, std::string_view role, std::string_view hash,
                         std::chrono::milliseconds expires) {
  const std::string maker = asker_.is_operator ? std::string() : asker_.user;
  if (!check_manages(keyspace) || !make_room_to_invite(invitations_to, keyspace)) return;
  if (!maker.empty() && !make_room_to_invite(invitations_by, maker)) return;
  const std::string last = key_of(last_invitation, keyspace), key = key_of(invitations, hash);
  std::uint64_t serial = std::max({now_, number_in(tx_.reg(last).value()) + 1, book_.paused_until() + 1});
  for (const auto& [user, entry] : book_.entries(by_keyspace, keyspace))
    serial = std::max(serial, entry.serial + 1);
  tx_.reg(last).set(static_cast<std::int64_t>(serial));
  tx_.map(key).set("keyspace", keyspace);
  tx_.map(key).set("role", role);
  tx_.map(key).set("maker", maker);
  tx_.map(key).set("serial", static_cast<std::int64_t>(serial));
  tx_.map(key_of(invitations_to, keyspace)).set(hash, expires.count());
  if (!maker.empty()) tx_.map(key_of(invitations_by, maker)).set(hash, expires.count());
  steps_.push_back({"invite", std::string(keyspace), {}, std::string(role), invitation_id(hash)});
}

void GrantChange::revoke(std::string_view keyspace, std::string_view id) {
  if (!check_manages(keyspace)) return;
  for (const auto& [hash, deadline] : book_.deadlines(invitations_to, keyspace)) {
    if (invitation_id(hash) != id) continue;
    steps_.push_back({"revoke", std::string(keyspace), {}, {}, std::string(id)});
    return end_invitation(hash);
  }
  refuse(Errc::invalid_argument,
         fmt::format("\"{}\" has no such open invitation: if it was accepted, remove its user", keyspace));
}

bool GrantChange::is_open(const StoredInvitation& invitation) const {
  const std::string &keyspace = invitation.keyspace, &maker = invitation.maker;
  return invitation.deadline > now_ && book_.deleted_at(keyspace) == 0 &&
         rules_.right_of(keyspace, invitation.role) &&
         (maker.empty() || (book_.manages(keyspace, maker) && !asker_.is_stopped(maker, keyspace)));
}

void GrantChange::accept(std::string_view hash) {
  const StoredInvitation invitation = book_.invitation(hash);
  if (!is_open(invitation)) return accept_again(hash);
  if (asker_.is_stopped(asker_.user, invitation.keyspace)) {
    refuse(Errc::denied, "the policy shuts this user out of the invitation's keyspace");
    return;
  }
  if (const std::uint64_t paused = book_.paused_until(); paused != 0 && invitation.serial <= paused) {
    refuse(Errc::no_peer,
           "the hubs were restored, so this invitation is paused: try later, or ask for a new one");
    return;
  }
  own_ = grant_of(rules_, invitation.keyspace, book_.entry(invitation.keyspace, asker_.user));
  if (invitation.maker != asker_.user) take_role(invitation, hash);  // The maker only tries the link.
}

void GrantChange::take_role(const StoredInvitation& invitation, std::string_view hash) {
  const std::string &keyspace = invitation.keyspace, &user = asker_.user;
  const RoleEntry before = book_.is_paused(keyspace, user) ? RoleEntry() : book_.entry(keyspace, user);
  // A role that came by an invitation was decided when that was made.
  const auto source = tx_.map(key_of(accepted_by, user)).find(keyspace);
  const RoleEntry decided =
      source && RoleEntry::from(*source).role == before.role ? RoleEntry::from(*source) : before;
  const bool is_outdated = decided.serial > invitation.serial;
  if (is_outdated && !rules_.right_of(keyspace, before.role)) {
    refuse(Errc::denied, "this user was removed after the invitation was made: ask for a new one");
    return;
  }
  steps_.push_back({"accept", keyspace, user, {}, invitation_id(hash)});
  if (!is_outdated) {
    const std::string& role =
        is_promotion(rules_, keyspace, before.role, invitation.role) ? invitation.role : before.role;
    change_role(keyspace, user, role);
    tx_.map(key_of(accepted_by, user)).set(keyspace, RoleEntry{invitation.serial, role}.to_value());
  }
  end_invitation(hash);
  tx_.map(key_of(codes_used_by, user)).set(keyspace, hash);
  tx_.map(key_of(unasked_roles, user)).erase(keyspace);
}

// Changes nothing, and answers with the present role.
void GrantChange::accept_again(std::string_view hash) {
  std::string keyspace;
  tx_.map(key_of(codes_used_by, asker_.user)).for_each({}, [&](std::string_view name, const Value& used) {
    if (text_in(used) == hash) keyspace = name;
    return keyspace.empty();
  });
  own_ = grant_of(rules_, keyspace, book_.entry(keyspace, asker_.user));
  if (own_->access == Access::none || book_.deleted_at(keyspace) != 0 ||
      asker_.is_stopped(asker_.user, keyspace))
    refuse(Errc::denied, "the invitation is unknown, was used or has ended: ask for a new one");
  else if (book_.is_paused(keyspace, asker_.user))
    refuse(Errc::no_peer, paused_role_text);
}

bool GrantChange::make_room_to_invite(std::string_view kind, std::string_view name) {
  constexpr std::size_t ended_max = 64;  // Keeps the change small.
  const auto all = book_.deadlines(kind, name);
  std::size_t ended = 0;
  for (const auto& [hash, deadline] : all) {
    if (deadline > now_ || ended == ended_max) continue;
    end_invitation(hash);
    ++ended;
  }
  return all.size() - ended < invitations_max ||
         refuse(Errc::limit, fmt::format("'{}' has {} open invitations: revoke some, or wait until they end",
                                         name, invitations_max));
}

void GrantChange::end_invitation(std::string_view hash) {
  const std::string key = key_of(invitations, hash), keyspace = text_in(tx_.map(key).find("keyspace"));
  tx_.map(key_of(invitations_to, keyspace)).erase(hash);
  if (tx_.map(key_of(invitations_to, keyspace)).empty()) tx_.erase(key_of(last_invitation, keyspace));
  tx_.map(key_of(invitations_by, text_in(tx_.map(key).find("maker")))).erase(hash);
  for (const char* const field : {"keyspace", "role", "maker", "serial"}) tx_.map(key).erase(field);
}

}  // namespace syncline::granting

// Reads the agreed keyspace with the grants. sync/grants/format.md describes its keys.
//
// No function reads more than the entries of one user or one keyspace.
#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/value.h"
#include "sync/rules/rules_file.h"

namespace syncline::granting {

// How the keys begin.
inline constexpr std::string_view by_user = "user/";
inline constexpr std::string_view by_keyspace = "keyspace/";
inline constexpr std::string_view by_creator = "created/";
inline constexpr std::string_view deleted_keyspaces = "deleted/";
inline constexpr std::string_view deleted_users = "shut/";
inline constexpr std::string_view held_deletions = "held/";
inline constexpr std::string_view invitations = "invitation/";
inline constexpr std::string_view invitations_to = "invited-to/";
inline constexpr std::string_view invitations_by = "invited-by/";
inline constexpr std::string_view last_invitation = "invited-at/";
inline constexpr std::string_view accepted_by = "accepted/";
inline constexpr std::string_view codes_used_by = "used/";
inline constexpr std::string_view unasked_roles = "unasked/";
// A whole key; see paused_roles.h.
inline constexpr std::string_view paused_until_key = "paused-until";

inline constexpr std::size_t invitation_id_digits = 16;  // The first ones of its hash.

inline std::string key_of(std::string_view kind, std::string_view name) {
  return std::string(kind).append(name);
}
inline std::string text_in(const std::optional<Value>& value) {
  return value && value->text() != nullptr ? *value->text() : std::string();
}
inline std::uint64_t number_in(const std::optional<Value>& value) {
  return value && value->integer() != nullptr ? static_cast<std::uint64_t>(*value->integer()) : 0;
}

struct RoleEntry {
  std::uint64_t serial = 0;
  std::string role{};  // Empty after a removal.

  // Convert from and to a text such as "1767225600000 editor".
  static RoleEntry from(const Value& value) {
    const std::string text = text_in(value);
    RoleEntry entry;
    std::from_chars(text.data(), text.data() + text.size(), entry.serial);
    entry.role = text.substr(text.find(' ') + 1);
    if (entry.role == "none") entry.role.clear();
    return entry;
  }
  Value to_value() const { return std::to_string(serial) + ' ' + (role.empty() ? "none" : role); }
};
using RoleEntries = std::map<std::string, RoleEntry, std::less<>>;

// Returns the user in the place of {owner}, or an empty text.
inline std::string creator_of(const RulesFile& rules, std::string_view keyspace) {
  return rules.right_of(keyspace, owner_role) ? plain_id(rules.owner_of(keyspace)).value_or("") : "";
}

// What the deletion of a user does to one keyspace; see UserDeletion.
enum class Legacy { nothing, deleted, left, needs_owner };

// Whose work a keyspace has, as one user sees it.
struct Authors {
  bool has_user = false;
  bool has_colleagues = false;  // Others who need no role for it.
};

struct StoredInvitation {
  std::string keyspace, role, maker;
  std::uint64_t serial = 0;    // Orders it among the entries and invitations of its keyspace.
  std::uint64_t deadline = 0;  // 0 if there is no such invitation.
};

// `Source` is a Reader or an Update.
template <class Source>
class GrantReader {
 public:
  GrantReader(Source& source, const RulesFile& rules) : source_(source), rules_(rules) {}

  // Returns the stored entries of a user by keyspace, or those of a keyspace by user.
  RoleEntries entries(std::string_view kind, std::string_view name) const {
    RoleEntries all;
    source_.map(key_of(kind, name)).for_each({}, [&](std::string_view field, const Value& value) {
      all.emplace(field, RoleEntry::from(value));
      return true;
    });
    return all;
  }
  // Like entries(), but with the creator.
  RoleEntries members(std::string_view keyspace) const {
    RoleEntries all = entries(by_keyspace, keyspace);
    if (const std::string creator = creator_of(rules_, keyspace); !creator.empty())
      all.try_emplace(creator, RoleEntry{0, std::string(owner_role)});
    return all;
  }
  RoleEntry entry(std::string_view keyspace, std::string_view user) const {
    if (const auto stored = source_.map(key_of(by_keyspace, keyspace)).find(user))
      return RoleEntry::from(*stored);
    return {0, std::string(!user.empty() && creator_of(rules_, keyspace) == user ? owner_role : "")};
  }

  // These return the serial of a deletion, or 0.
  std::uint64_t user_deleted_at(std::string_view user) const {
    return number_in(source_.reg(key_of(deleted_users, user)).value());
  }
  // A keyspace that was never shared goes with its creator, because no hub knows all such names.
  std::uint64_t deleted_at(std::string_view keyspace) const {
    if (const std::uint64_t serial = number_in(source_.reg(key_of(deleted_keyspaces, keyspace)).value()))
      return serial;
    const std::string creator = creator_of(rules_, keyspace);
    const std::uint64_t serial = creator.empty() ? 0 : user_deleted_at(creator);
    if (serial == 0 || is_deletion_held(creator)) return 0;
    return source_.map(key_of(by_creator, creator)).find(keyspace) ? 0 : serial;
  }
  bool went_with_creator(std::string_view keyspace) const {
    return deleted_at(keyspace) != 0 && !source_.reg(key_of(deleted_keyspaces, keyspace)).value();
  }
  // Returns whether the user is shut out, but keeps all keyspaces until the deletion is repeated.
  bool is_deletion_held(std::string_view user) const {
    return source_.reg(key_of(held_deletions, user)).value().has_value();
  }

  // Returns the newest serial from before an unconfirmed restore, or 0.
  std::uint64_t paused_until() const { return number_in(source_.reg(paused_until_key).value()); }
  bool is_paused(std::string_view keyspace, std::string_view user) const {
    return is_paused(keyspace, user, entry(keyspace, user), paused_until());
  }
  // Returns whether a user's entry waits for an operator, if the serials up to `until` do. A creator can have
  // been removed only if another user manages the keyspace.
  bool is_paused(std::string_view keyspace, std::string_view user, const RoleEntry& its,
                 std::uint64_t until) const {
    if (until == 0 || its.serial > until || its.role.empty()) return false;
    return creator_of(rules_, keyspace) != user || has_manager_besides(keyspace, user);
  }
  // Returns the keyspaces of this creator that were ever shared or deleted.
  std::vector<std::string> shared_by(std::string_view creator) const {
    std::vector<std::string> names;
    source_.map(key_of(by_creator, creator)).for_each({}, [&](std::string_view name, const Value&) {
      names.emplace_back(name);
      return true;
    });
    return names;
  }

  bool is_managing(std::string_view keyspace, std::string_view role) const {
    return rules_.right_of(keyspace, role) == RoleRight::manage;
  }
  bool manages(std::string_view keyspace, std::string_view user) const {
    return is_managing(keyspace, entry(keyspace, user).role) && user_deleted_at(user) == 0;
  }
  bool has_manager_besides(std::string_view keyspace, std::string_view user) const {
    for (const auto& [other, its] : members(keyspace))
      if (other != user && is_managing(keyspace, its.role) && user_deleted_at(other) == 0) return true;
    return false;
  }
  // Returns the user who gave or took this role unasked, or an empty text.
  std::string giver_of(std::string_view keyspace, std::string_view user) const {
    return text_in(source_.map(key_of(unasked_roles, user)).find(keyspace));
  }
  // Any user can make another one a manager. That binds only after the latter has taken part.
  bool has_taken_part(std::string_view keyspace, std::string_view user, Authors authors) const {
    return authors.has_user || giver_of(keyspace, user).empty();
  }

  StoredInvitation invitation(std::string_view hash) const {
    const auto field = [&](std::string_view name) {
      return source_.map(key_of(invitations, hash)).find(name);
    };
    const std::string keyspace = text_in(field("keyspace"));
    return {keyspace, text_in(field("role")), text_in(field("maker")), number_in(field("serial")),
            number_in(source_.map(key_of(invitations_to, keyspace)).find(hash))};
  }
  // Returns the deadlines of a keyspace's or a maker's invitations, by hash.
  std::map<std::string, std::uint64_t> deadlines(std::string_view kind, std::string_view name) const {
    std::map<std::string, std::uint64_t> all;
    source_.map(key_of(kind, name)).for_each({}, [&](std::string_view hash, const Value& deadline) {
      all.emplace(hash, number_in(deadline));
      return true;
    });
    return all;
  }

  Legacy legacy_of(std::string_view keyspace, std::string_view user, Authors authors) const {
    const std::string role = entry(keyspace, user).role;
    if (role.empty() || deleted_at(keyspace) != 0) return Legacy::nothing;
    // An operator looks after a keyspace without managers, and its last reader doesn't take it along.
    if (!is_managing(keyspace, role) && creator_of(rules_, keyspace) != user) return Legacy::left;
    if (has_manager_besides(keyspace, user)) return Legacy::left;
    for (const auto& [other, its] : members(keyspace))
      if (other != user && !its.role.empty())
        return is_managing(keyspace, role) && has_taken_part(keyspace, user, authors) ? Legacy::needs_owner
                                                                                      : Legacy::left;
    return authors.has_colleagues ? Legacy::left : Legacy::deleted;
  }

 private:
  Source& source_;
  const RulesFile& rules_;
};

}  // namespace syncline::granting

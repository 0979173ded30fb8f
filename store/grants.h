// Roles of users in keyspaces, and invitations. docs/users/grants.md explains them.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/access_rules.h"
#include "../sync/grant.h"
#include "event.h"
#include "pending.h"
#include "replica_handle.h"

namespace syncline {

class Replica;

// A user who has or had a role in a keyspace.
struct Grantee {
  std::string user{};
  std::string role{};       // Empty after a removal.
  ActorPrefix writes_as{};  // Begins the ids of the user's actors.

  friend bool operator==(const Grantee&, const Grantee&) = default;
};

struct Invitation {
  std::string code{};                    // Hubs keep only its hash, so they can't show it again.
  std::chrono::milliseconds expires{0};  // Since 1970.
};

// An invitation that can still be accepted.
struct OpenInvitation {
  std::string id{};  // Can revoke the invitation, but not accept it.
  std::string role{};
  std::string maker{};                   // Empty for an operator.
  std::chrono::milliseconds expires{0};  // Since 1970.
};

// What the deletion of a user does to the user's keyspaces.
struct UserDeletion {
  std::vector<std::string> deleted{};      // No other user has a role or work there.
  std::vector<std::string> left{};         // The other users keep them.
  std::vector<std::string> needs_owner{};  // Other users have roles there, but none may manage.
};

// A handle that is cheap to copy, and may outlive the replica. Any thread may call it.
class SYNCLINE_EXPORT Grants {
 public:
  static constexpr std::chrono::hours ttl_default{24 * 7};
  static constexpr std::chrono::hours ttl_max{24 * 365};

  // Calls that need a hub wait for at most `timeout`.
  explicit Grants(Replica& replica, std::chrono::milliseconds timeout = std::chrono::seconds(10));

  // ---- what a device knows, also offline ----
  // Returns the roles of the device's user, sorted by keyspace. Empty before the first login, and on a hub.
  std::vector<Grant> mine() const;
  // Returns all entries that hubs have sent, also removals, sorted by keyspace.
  std::vector<Grant> entries() const;
  // Returns a number that grows when mine() or entries() may have changed.
  std::uint64_t revision() const;
  // Calls `notify` when revision() has grown. Calls run like those of Keyspace::watch().
  [[nodiscard]] Subscription watch(std::function<void()> notify) const;

  // ---- calls that need a hub ----
  // A device asks its hub, as its user. A hub acts as an operator, who may manage all keyspaces. These calls
  // wait for the network.
  //
  // They fail with `denied` if the caller lacks the right, with `invalid_argument` for a keyspace or role
  // that the rules don't have, with `limit`, and with `no_peer` without a hub or a majority. They fail with
  // `aborted` if no user who may manage would remain, or if the policy would make a removal void. Nothing
  // changes then. After a `timeout`, the change may still take effect.

  // Gives a user a role.
  Result<void> set(std::string_view keyspace, std::string_view user, std::string_view role) const;
  // Takes a user's role away. The user's devices evict the keyspace. Each user may remove the own role.
  Result<void> remove(std::string_view keyspace, std::string_view user) const;
  // Returns a code that gives this role to the first user who accepts it in time.
  Result<Invitation> invite(std::string_view keyspace, std::string_view role,
                            std::chrono::milliseconds ttl = ttl_default) const;
  // Returns the keyspace of the invitation, and the user's role there. Never lowers a role, nor overrules a
  // later change of it. The user may repeat the call.
  Result<Grant> accept(std::string_view code) const;
  // Returns the open invitations, sorted by their end. Needs the right to manage, but no majority.
  Result<std::vector<OpenInvitation>> invitations(std::string_view keyspace) const;
  // Ends an invitation, given its id or its code. Fails with `invalid_argument` unless it is open.
  Result<void> revoke(std::string_view keyspace, std::string_view invitation) const;
  // Returns the users with a role, sorted. Needs `read`, but no majority.
  Result<std::vector<Grantee>> of(std::string_view keyspace) const;
  // Like of(), but also returns removed users, and writers without a role; see user_of().
  Result<std::vector<Grantee>> writers(std::string_view keyspace) const;
  // Makes all hubs and devices drop the keyspace, and refuse its name for ever.
  Result<void> delete_keyspace(std::string_view keyspace) const;
  // Shuts a user out for ever, deletes the keyspaces that only this user has, and removes the other roles.
  // A keyspace without roles counts if the user's id is a segment of its name. It is `left` if others may use
  // it. Only an operator may call this. After an error, a part may be done: call it again.
  Result<UserDeletion> delete_user(std::string_view user) const;
  // Returns what delete_user() would do. That fails with `aborted` while `needs_owner` has a keyspace.
  Result<UserDeletion> preview_delete_user(std::string_view user) const;

 private:
  friend class ReplicaGrants;

  detail::ReplicaHandle state_;
  std::chrono::milliseconds timeout_;
};

// Returns the user who writes under an actor, such as Event::origin, or null.
inline const Grantee* user_of(std::span<const Grantee> writers, const ActorId& actor) {
  for (const Grantee& each : writers)
    if (each.writes_as.begins(actor)) return &each;
  return nullptr;
}

// Returns a JSON array of objects with "keyspace", "role", "access" and "manages".
SYNCLINE_EXPORT std::string grants_json(std::span<const Grant> grants);

}  // namespace syncline

// Checks one request about grants, and answers it from the hub's copy or by agreed changes.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/grants/grant_change.h"
#include "net/grants/grant_freshness.h"
#include "net/grants/grant_service.h"
#include "net/grants/role_cache.h"

namespace syncline::granting {

// Fails with `denied` unless the caller may see who uses the keyspace.
Result<void> check_may_list(const std::string& keyspace, const AccessRules& access, bool is_operator);
// For a keyspace without roles, whose name no pattern confirms. Fails with `invalid_argument` unless this hub
// or a linked one has it.
Result<void> check_is_known(Replica& replica, const std::string& keyspace);

class GrantRequestHandler {
 public:
  // What the hub lends to each handler.
  struct Office {
    Replica& replica;
    const std::string& cluster;
    GrantFreshness& freshness;
    RoleCache& cache;
    const decltype(GrantService::Options::reach)& reach;
  };

  // All arguments must outlive the handler. `timeout` holds for each agreed change.
  GrantRequestHandler(const Office& office, const GrantChange::Asker& asker, const AccessRules& access,
                      std::chrono::milliseconds timeout);

  // Fails like the calls of Grants.
  Result<GrantAnswer> answer(const GrantRequest& request);
  // See GrantService::confirm_roles().
  Result<void> confirm_roles();

 private:
  Result<void> check(const GrantRequest& request) const;
  bool is_name_instead_of_id(const GrantRequest& request) const;
  bool takes_nothing_away(const GrantRequest& request) const;
  Result<GrantAnswer> agree(absl::FunctionRef<void(GrantChange&)> change);
  Result<GrantAnswer> invite(const GrantRequest& request);
  void log(const char* text, const GrantChange::Step& step) const;
  Result<GrantAnswer> remove(const GrantRequest& request);
  Result<GrantAnswer> revoke(const GrantRequest& request);
  Result<GrantAnswer> open_invitations(const std::string& keyspace) const;
  PolicyReach reach_of(const std::string& keyspace, const std::string& user) const;
  // With `is_open`, the changes of others count as those of colleagues.
  Authors authors_of(const std::string& keyspace, const std::string& user, bool is_open) const;
  Authors authors_of(const std::string& keyspace, const std::string& user) const;
  // Returns the keyspaces without roles that have the user's id as a segment, here or on a linked peer.
  std::set<std::string> named_after(const std::string& user) const;
  bool is_private(const std::string& keyspace, const std::string& user) const;
  Result<GrantAnswer> members(const std::string& keyspace) const;
  Result<GrantAnswer> roles(const std::string& user) const;
  Result<GrantAnswer> preview(const std::string& user) const;
  Result<GrantAnswer> delete_keyspace(const std::string& keyspace);
  Result<GrantAnswer> delete_user(const std::string& user);
  // Returns the keyspaces of a creator that this hub has under these prefixes, or that were shared.
  Result<std::set<std::string>> created_by(const std::string& user,
                                           const std::vector<std::string>& prefixes) const;

  const Office office_;
  const GrantChange::Asker& asker_;
  const AccessRules& access_;
  const std::chrono::milliseconds timeout_;
  const std::shared_ptr<const RoleSetting> setting_;
  const RulesFile& rules_;
  Keyspace grants_;
};

}  // namespace syncline::granting

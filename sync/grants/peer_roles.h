// The roles that a hub gives one peer or caller; see AccessRules::set_roles(). They never change.
//
// This class knows only entries. A Node derives one that also follows the app's rules.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/export.h"
#include "sync/grant.h"

namespace syncline {

class SYNCLINE_EXPORT PeerRoles {
 public:
  // `user` is empty unless the peer is a user's device. Each entry has the access of its role alone.
  PeerRoles(std::string user, std::vector<Grant> entries)
      : user_(std::move(user)), entries_(std::move(entries)) {
    std::ranges::sort(entries_, {}, &Grant::keyspace);
  }
  virtual ~PeerRoles() = default;
  PeerRoles(const PeerRoles&) = delete;
  PeerRoles& operator=(const PeerRoles&) = delete;

  const std::string& user() const { return user_; }
  std::span<const Grant> entries() const { return entries_; }
  // Returns null if there is no entry.
  const Grant* entry(std::string_view keyspace) const {
    const auto found = first_from(keyspace);
    return found != entries_.end() && found->keyspace == keyspace ? &*found : nullptr;
  }

  // Returns the serial of the user's deletion if its devices must give up all keyspaces, or else 0.
  virtual std::uint64_t deleted_at() const { return 0; }
  bool has_removals() const {
    return deleted_at() != 0 ||
           std::ranges::any_of(entries_, [](const Grant& each) { return each.role.empty(); });
  }

  // Returns the entry, or else the one of owned() that applies, or null.
  virtual const Grant* grant_in(std::string_view keyspace) const { return entry(keyspace); }
  // Returns the roles that the user has as a creator. Each has a pattern with {owner} as its keyspace.
  virtual std::span<const Grant> owned() const { return {}; }
  // Returns the peer's access, if the policy and the token alone give it `otherwise`.
  virtual Access access(std::string_view keyspace, Access otherwise) const {
    const Grant* const grant = grant_in(keyspace);
    return grant != nullptr ? std::max(grant->access, otherwise) : otherwise;
  }
  // Return whether access() may be above or below `otherwise` for some keyspace with this prefix.
  virtual bool may_add_under(std::string_view prefix) const {
    const auto found = first_from(prefix);
    return found != entries_.end() && found->keyspace.starts_with(prefix);
  }
  virtual bool may_take_under(std::string_view /*prefix*/) const { return false; }
  // Returns whether the hub hasn't caught up with the grants, and whether a keyspace has to wait for that.
  virtual bool is_behind() const { return false; }
  virtual bool is_undecided(std::string_view /*keyspace*/) const { return false; }

 private:
  std::vector<Grant>::const_iterator first_from(std::string_view name) const {
    return std::partition_point(entries_.begin(), entries_.end(),
                                [name](const Grant& each) { return each.keyspace < name; });
  }

  std::string user_;
  std::vector<Grant> entries_;
};

}  // namespace syncline

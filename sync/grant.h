// The role of a user in a keyspace, as a device knows it. See docs/users/grants.md.
#pragma once

#include <cstdint>
#include <string>

#include "../wire/values.h"

namespace syncline {

struct Grant {
  std::string keyspace{};
  std::string role{};            // Empty after a removal.
  Access access = Access::none;  // What the role, the policy and the token allow together.
  std::uint64_t serial = 0;      // Grows with each change. 0 for the role that the creator has by the name.
  bool manages = false;          // The user may change roles, invite, and delete the keyspace.
  bool is_shared = false;        // The keyspace isn't the user's own, and only the role gives access.

  // Returns whether a device gives up its copy.
  bool evicts() const { return role.empty() && access == Access::none; }
  friend bool operator==(const Grant&, const Grant&) = default;
};

}  // namespace syncline

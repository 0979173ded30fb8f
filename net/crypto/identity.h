// What this node proves to its peers: a name, by its certificate or its token.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "net/names/users.h"
#include "sync/access_rules.h"

namespace syncline {

struct Identity {
  std::string name;                   // Empty if the node only has a shared secret.
  std::optional<ActorPrefix> writer;  // Begins the ids of this node's actors. Nothing without a name.
  std::vector<ActorPrefix> former;    // Begin the ids under its former names.
  bool is_device = false;
  std::string token;  // Empty if the node has a certificate, or belongs to a user.
  // When the certificate or the token expires. Nothing for a shared secret, or for a user.
  std::optional<std::chrono::system_clock::time_point> expires;

  // Returns whether the node is the device of a user, whose tokens change while it runs.
  bool is_user() const { return name.starts_with(user_prefix); }
};

// Returns how the ids of all actors begin under which a node of this name writes. No two names share it by
// accident.
SYNCLINE_EXPORT ActorPrefix actors_of(const std::string& cluster, const std::string& name);

}  // namespace syncline

// What a peer proved when its link was encrypted.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "sync/access_rules.h"

namespace syncline {

struct Proof {
  std::string name;                 // The name in the peer's certificate or of its token. Empty for a secret.
  std::vector<std::string> former;  // Earlier names of the peer, under which it may still bring changes.
  bool is_hub = true;               // Its certificate isn't that of a device.
  std::string token;                // The hash of its token. Empty if it has a certificate or a secret.
  AccessRules rules;                // What it may do.
  // When the certificate or token expires. Nothing for a shared secret.
  std::optional<std::chrono::system_clock::time_point> expires;
  std::vector<AccessRules::Rule> grants;  // What the token of a user allows, besides the policy.
  std::string key;                        // Identifies the key that signed its JWT.
  std::string claims;                     // Those of its JWT, as JSON. A new policy may ask for any of them.
};

}  // namespace syncline

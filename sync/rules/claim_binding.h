// Ties the role of a creator to a claim of the token, as in the pattern "org/{org_id}/{owner}/*".
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "name_pattern.h"

namespace syncline {

struct ClaimBinding {
  NamePattern keyspaces;            // Has {user} in the place of the claim, and nowhere else.
  std::string user;                 // A spelled_id(), like each of the values.
  std::vector<std::string> values;  // Of the claim in the user's token.

  // Returns whether the name makes the user a creator, but under a value that the token lacks.
  bool excludes(std::string_view keyspace) const {
    const auto parts = keyspaces.match(keyspace);
    return parts && parts->owner == user &&
           std::find(values.begin(), values.end(), parts->user) == values.end();
  }
  bool operator==(const ClaimBinding& other) const {
    return keyspaces.text() == other.keyspaces.text() && user == other.user && values == other.values;
  }
};

}  // namespace syncline

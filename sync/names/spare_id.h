// A writer's id under which no replica writes, and which exactly one replica holds.
//
// Internal to sync/ and store/.
#pragma once

#include <string>
#include <string_view>

#include "crdt/dot.h"
#include "sync/names/names.h"

namespace syncline {

struct SpareId {
  std::string keyspace;
  Dot last;               // The id, and the last counter that it has used.
  bool is_named = false;  // It begins with the prefix of a name; see sync/access_rules.h.

  friend bool operator==(const SpareId&, const SpareId&) = default;
};

// Returns false for the keyspaces in which an id stands for a member, a voter or a request.
inline bool may_have_spare_ids(std::string_view keyspace) {
  return !keyspace.starts_with("syncline.") && !is_agreed(keyspace) && !has_votes(keyspace);
}

}  // namespace syncline

// A peer's request for rights of a bounded counter.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "../crdt/dot.h"

namespace syncline {

// The argument of ReplicaOptions::give_rights.
struct RightsAsked {
  std::string keyspace;
  std::string key;
  std::vector<std::string> path;  // The names in maps that lead from the key to the counter.
  ActorId asker;  // The actor that would get the rights. The peer says that it writes under this id.
  std::int64_t lacking = 0;  // How many rights the peer lacks, as far as this replica knows.
  std::int64_t held = 0;     // How many rights this replica holds.
};

}  // namespace syncline

// A cheap look at the list of work that was set aside; see AsideList, whose source has the format.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sync/engine.h"

namespace syncline {

struct AsideHead {
  std::uint64_t id = 0;
  std::string keyspace;
  bool has_only_files = false;
  bool is_lost_by_hub = false;  // See SetAside::lost_by_hub.
};

// Returns the items, oldest first, and reads none of their values. Leaves out those that a failed commit has
// undone.
Result<std::vector<AsideHead>> read_aside_heads(Engine& engine);

}  // namespace syncline

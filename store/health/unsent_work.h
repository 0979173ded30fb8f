// What a strict wait adds to a SyncPoint: the own changes that waited at the call must reach a peer, also in
// a keyspace that no link shares.
//
// Internal to the library. Look at it under the replica's lock. It may be destroyed anywhere.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/access/read_access.h"
#include "store/commit/aside_list.h"
#include "store/links/links.h"

namespace syncline {

class UnsentWork {
 public:
  // Without `keyspaces`, all count.
  explicit UnsentWork(std::vector<std::string> keyspaces = {}) : keyspaces_(std::move(keyspaces)) {}

  // Returns nothing once the changes have arrived, `denied` if the hubs refuse some, and otherwise `timeout`.
  // The first look notes the changes.
  std::optional<Error> why_not(const WriteAccess& access, const Links& links, const AsideList& aside);

 private:
  std::vector<std::string> keyspaces_;
  std::optional<std::map<std::string, Version>> goals_;
  std::size_t set_aside_ = 0;  // The number of items at the first look.
};

}  // namespace syncline

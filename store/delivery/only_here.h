// Finds what a device has and its hub lacks. Internal to store/.
#pragma once

#include <string>
#include <string_view>

#include "store/core/commit/committer.h"

namespace syncline {

Error no_keyspace_error(std::string_view name);
// Does what Replica::only_here() says.
Result<std::string> read_only_here(const WriteAccess& access, Committer& committer, const Links& links,
                                   std::string_view name);
// Like read_only_here(), for a keyspace that exists and is about to be dropped. Needs no hub, and leaves out
// keys that are damaged.
Result<std::string> read_waiting_work(const WriteAccess& access, Committer& committer, const Links& links,
                                      std::string_view name);

}  // namespace syncline

// Creates a keyspace together with its first change; see KeyspaceAdmin::create().
//
// Internal to store/.
#pragma once

#include <string_view>

#include "store/core/keyspaces/keyspace_admin.h"
#include "store/core/slots/slot_table.h"

namespace syncline {

// The keyspace must not exist. Call Committer::await_idle() first.
Result<Version> create_on_trial(WriteAccess access, Committer& committer, SlotTable& keyspaces, Links& links,
                                std::string_view name, const KeyspaceAdmin::FirstChange& change);

}  // namespace syncline

// What a device knows of roles and write rules. src/core/replication.ts and src/linked/keyspace.ts call it.
#include "store/grants.h"

#include <string>
#include <string_view>

#include "bindings/js/module/boundary.h"
#include "bindings/js/module/keyspace_handle.h"
#include "store/core/links/pasted_keyspace.h"
#include "sync/replica/known_grants.h"

namespace syncline::web {

SYNCLINE_CALL(keeper_grants_revision) double keeper_grants_revision(Replica* keeper) {
  return static_cast<double>(Grants(*keeper).revision());
}

// Answer: the keyspaces that the device may not have.
SYNCLINE_CALL(keeper_evicted) void keeper_evicted(Replica* keeper) {
  Output& out = answer().begin_array();
  for (const Grant& each : Grants(*keeper).entries())
    if (each.evicts()) out.text(each.keyspace);
  out.end();
}

// Answer: the keyspaces that the device keeps, but may not show.
SYNCLINE_CALL(keeper_locked) void keeper_locked(Replica* keeper) {
  const PastedKeyspace open(*keeper, {});
  Output& out = answer().begin_array();
  for (const std::string& name : open.engine().grants().locked())
    if (open.engine().find_keyspace(name) != nullptr) out.text(name);
  out.end();
}

SYNCLINE_CALL(rules_revision) double rules_revision(KeyspaceHandle* handle) {
  return static_cast<double>(handle->keyspace().rules_revision());
}

// Input: a key.
SYNCLINE_CALL(rules_allow) int rules_allow(KeyspaceHandle* handle, bool only_removes) {
  const std::string_view key = Input().bytes();
  const Result<bool> may =
      only_removes ? handle->keyspace().may_remove(key) : handle->keyspace().may_write(key);
  return may ? static_cast<int>(*may) : fail(may.error());
}

}  // namespace syncline::web

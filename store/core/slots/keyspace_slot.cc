#include "store/core/slots/keyspace_slot.h"

namespace syncline {

Result<WriteAccess> KeyspaceSlot::enter(ReplicaLock& lock) {
  if (!lock.is_open()) return tl::unexpected(lock.refusal());
  if (find(lock.open_access()) == nullptr) return tl::unexpected(problem_);
  return lock.open_access();
}

KeyspaceState* KeyspaceSlot::find_in(Engine* engine) {
  if (keyspace_ == nullptr && !is_locked_) {
    keyspace_ = engine->find_keyspace(name);
    if (keyspace_ != nullptr && !watchers.empty()) engine->watch_only(*keyspace_, watchers.leaves());
  }
  return keyspace_;
}

}  // namespace syncline

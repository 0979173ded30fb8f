#include "store/access/replica_gate.h"

#include <utility>

namespace syncline {

Error closed_error() { return {Errc::closed, "the replica was closed"}; }

Error inside_error() {
  return {Errc::invalid_argument, "no call on the replica inside an update, a read or a visit"};
}

void ReplicaGate::close(WriteAccess access) {
  ReplicaLock& held = std::move(access).give_up();
  engine_.reset();
  held.notify_change();
}

Time ReplicaGate::now() {
  const auto reading = mutex_.lock_to_read();
  return keeper_.now();
}

}  // namespace syncline

// Lets a browser's front take a copy of a keyspace from its keeper's journal. No call of a replica takes
// leaves unchecked.
//
// Internal to store/ and the WebAssembly module.
#pragma once

#include <string_view>

#include "store/core/access/replica_gate.h"
#include "store/replica.h"

namespace syncline {

class Links;

// Holds a front's lock, and gives the state of one keyspace.
class PastedKeyspace {
 public:
  PastedKeyspace(const Replica& front, std::string_view name);

  Engine& engine() const { return access_.engine(); }
  const Links& links() const { return links_; }
  Time now() const { return access_.now(); }
  // Returns null if the keyspace isn't open.
  KeyspaceState* state() const { return state_; }
  // Gives the empty keyspace the actors, version and digests of the copy. Fails as `damaged` if they don't
  // fit.
  Result<void> restore(KeyspaceHead& head) const { return engine().restore_head(*state_, head); }

 private:
  ReplicaLock lock_;
  WriteAccess access_;
  const Links& links_;
  KeyspaceState* state_;
};

}  // namespace syncline

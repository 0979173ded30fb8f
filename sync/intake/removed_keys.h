// Keeps the keys from which a repair has removed data that no change had removed. Internal to sync/ and
// store/.
//
// That happens on a device whose hub has given damaged data up. The device can write plain values again, but
// no share of a counter and no part of a text or list. So its store sets these keys aside.
#pragma once

#include <string>
#include <vector>

#include "crdt/export.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {

class SYNCLINE_EXPORT RemovedKeys {
 public:
  // Copies the keys of these leaves. `before` has their values from before the repair. Fails like a scan.
  static Result<RemovedKeys> copy(const KeyspaceState& keyspace, LeafValues before);

  const std::string& keyspace() const { return keyspace_; }
  // Fills a new keyspace in memory with the keys.
  void load_into(KeyspaceState& empty) const;

 private:
  std::string keyspace_;
  std::vector<ActorId> actors_;
  LocalVersion version_;
  LeafValues leaves_;
};

}  // namespace syncline

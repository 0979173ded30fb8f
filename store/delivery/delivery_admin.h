// What a node and the npm package tell a device about its delivery, and ask it.
//
// Internal to the library. Any thread may call it, but not inside an update or a read.
#pragma once

#include <string>
#include <string_view>

#include "crdt/export.h"
#include "store/replica.h"
#include "sync/loan.h"

namespace syncline {

class SYNCLINE_EXPORT DeliveryAdmin {
 public:
  // May outlive the replica.
  explicit DeliveryAdmin(const Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

  // Notes that a hub has turned this device away before a link began, and that trying again won't help. All
  // keyspaces then show Obstacle::no_access until a hub lets the device in. Has no effect while one does.
  void note_denied() const;
  // While this is set, keyspaces without another obstacle show Obstacle::needs_login.
  void set_needs_login(bool needs_login) const;
  // Returns what became of the own change with this dot. Only a device with
  // EngineTuning::stores_pending follows the changes that were moved or set aside.
  ChangeFate fate_of(std::string_view keyspace, const Dot& dot) const;
  // Sets aside what a front hadn't saved when it had to start over. `values` is its Replica::only_here().
  // Fails like Replica::start_over().
  Result<void> keep_unsaved(std::string_view keyspace, std::string values) const;
  // Makes this replica a front in a keyspace: opens it, and writes under the actor that the keeper has lent
  // (PeerLink::lend()). Call it for each loan, before the link to the keeper gets any later bytes. That link
  // needs SessionSetup::attached and an empty `node`. Updates fail with `no_peer` until the actor's earlier
  // changes have arrived; Keyspace::wait_for() with the loan's version waits for them.
  //
  // Returns true if the keyspace started over, because the keeper has retired its actor or lent it to another
  // front in between. Then the changes that the keeper hadn't stored are lost, and the rest arrives again.
  // Handles stay valid, and Keyspace::watch_drop() reports it. Fails with `invalid_argument` if this replica
  // has a store, or has other data in the keyspace; otherwise like Replica::keyspace().
  Result<bool> borrow(std::string_view keyspace, const Loan& loan) const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline

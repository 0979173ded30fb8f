// What a server needs to drop keyspaces safely.
//
// Internal to the library and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <chrono>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

class SYNCLINE_EXPORT DropAdmin {
 public:
  // What linked hubs last reported about one keyspace.
  struct Copies {
    std::size_t hubs = 0;         // How many have all of a version.
    bool has_heir = false;        // drop_copies() may rely on one of them.
    bool has_last_files = false;  // No other hub is known to have some of the attached files.
    std::size_t leaves = 0;       // How many an heir must read before it confirms.
  };

  // May outlive the replica.
  explicit DropAdmin(const Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

  Copies copies(std::string_view name, const Version& version) const;
  // Drops these keyspaces and their votes in one commit, once a hub has confirmed for each that it keeps all
  // changes, and has read its copy again. Drops nothing if it fails with `no_peer` or `timeout` because no
  // hub confirms, or with `aborted` because of newer changes. Also fails like Replica::drop_keyspace(). On a
  // hub, later updates behave as after Replica::hand_over().
  Result<void> drop_copies(std::span<const std::string> names, std::chrono::milliseconds timeout) const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline

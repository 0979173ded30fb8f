// What keeps agreed keyspaces alive when voters lose their votes, or are lost.
//
// Internal to the library and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "crdt/export.h"
#include "store/replica.h"

namespace syncline {

class SYNCLINE_EXPORT VoterAdmin {
 public:
  // May outlive the replica.
  explicit VoterAdmin(const Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}
  explicit VoterAdmin(const detail::ReplicaHandle& state) : state_(state) {}

  // Leaves what is due to the replica's thread: to claim a lost seat, to object to a claim or grant it, and
  // to follow a recovery. HealthAdmin::tend() calls it.
  void tend() const;
  // Claims the seats that this hub has lost. Call it before a transport's first link.
  void claim_seats(const std::array<std::uint8_t, 16>& node) const;
  // Fails with `timeout` while the voters of a keyspace are about to name a hub again.
  Result<void> check_seats() const;

  // Fails like Replica::recover(), and changes nothing.
  Result<void> check_recovery(const std::string& keyspace, std::chrono::milliseconds timeout) const;
  // Like Replica::recover(), but doesn't ask the voters, and the new order may have a new name.
  Result<void> recover(const std::string& source, const std::string& target) const;
  // Ends the recoveries that were interrupted. On error, tend() tries again.
  void finish_recoveries() const;
  // Sets aside the copy of each keyspace that a linked hub has recovered, so that the new order can arrive.
  // Once that has come, dismisses a copy of which nothing was undone. Returns the keyspaces that it has
  // emptied, with those of their votes. On error, the next call tries again.
  std::vector<std::string> follow_recoveries() const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline

// The waits for members that a hub carries out for its devices; see sync/count_talk.h. store/quorum/confirming.cc
// has the code, because a hub counts for a device as it does for its own callers.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <vector>

namespace syncline {

struct LinkState;
struct ReplicaState;

class DeviceWaits {
 public:
  // Begins a wait for each new question on this link.
  void take_questions(ReplicaState& state, const std::shared_ptr<LinkState>& link);
  // Asks members, answers devices, and drops waits that have ended. Counts only for waits that `cause`
  // takes part in, or for all if it is null.
  void tend(ReplicaState& state, const LinkState* cause);

 private:
  class Wait;
  std::vector<std::shared_ptr<Wait>> all_;
};

}  // namespace syncline

// The waits for members that a hub carries out for its devices; see sync/count_talk.h.
// store/members/confirming.cc has the code, because a hub counts for a device as it does for its own callers.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <vector>

#include "store/core/access/replica_gate.h"
#include "store/core/links/links.h"
#include "store/core/reading/members.h"

namespace syncline {

class DeviceWaits {
 public:
  DeviceWaits(const Members& members, Links& links) : members_(members), links_(links) {}

  // Begins a wait for each new question on this link.
  void take_questions(const WriteAccess& access, const std::shared_ptr<LinkState>& link);
  // Asks members, answers devices, and drops waits that have ended. Counts only for waits that `cause`
  // takes part in, or for all if it is null.
  void tend(const WriteAccess& access, const LinkState* cause);

 private:
  class Wait;

  const Members& members_;
  Links& links_;
  std::vector<std::shared_ptr<Wait>> all_;
};

}  // namespace syncline

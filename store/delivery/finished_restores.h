// Lets a device that may only read take the data of a restored hub, once an operator has finished the
// restore. Until then the device keeps its copy, so that the hub can adopt it.
//
// A device follows each restore once. So a hub that lags or loses data later costs it no copy.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <string>

#include "crdt/version.h"
#include "store/delivery/setting_aside.h"

namespace syncline {

class FinishedRestores {
 public:
  FinishedRestores(SettingAside& aside, Committer& committer, SlotTable& keyspaces, Links& links,
                   ReplicaLog& log)
      : aside_(aside), committer_(committer), keyspaces_(keyspaces), links_(links), log_(log) {}

  // On a hub: makes the links tell devices of the last finished restore, which any hub may have noted.
  void announce(const WriteAccess& access);
  // On a device: starts over where the hubs have lost changes. May release the lock.
  void follow(ReplicaLock& lock);

 private:
  Result<void> take_hubs_data(ReplicaLock& lock, const std::string& name);

  SettingAside& aside_;
  Committer& committer_;
  SlotTable& keyspaces_;
  Links& links_;
  ReplicaLog& log_;
  Version announced_at_;  // Of the keyspace with the notes.
  std::chrono::milliseconds retry_at_{0};
};

}  // namespace syncline

// Makes a device follow its entries: it stores them, evicts after a removal, and starts over after a
// demotion.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "store/delivery/setting_aside.h"

namespace syncline {

class Evictions {
 public:
  Evictions(SettingAside& aside, Committer& committer, SlotTable& keyspaces, const Links& links,
            ReplicaLog& log)
      : aside_(aside), committer_(committer), keyspaces_(keyspaces), links_(links), log_(log) {}

  // Reads what hubs told earlier runs.
  void restore(const WriteAccess& access);
  // Puts what hubs have told into the next record.
  void save(const WriteAccess& access);
  // Does what the entries demand. If the disk or the list of work that was set aside is full, a later call
  // tries again. May release the lock.
  void tend(ReplicaLock& lock);
  // Lets the next tend() try at once.
  void note_room() { failed_.reset(); }

 private:
  struct Failure {
    std::uint64_t revision = 0;  // Of the entries.
    std::chrono::milliseconds retry_at{0};
  };

  Result<void> carry_out(WriteAccess access, const std::string& name);

  SettingAside& aside_;
  Committer& committer_;
  SlotTable& keyspaces_;
  const Links& links_;
  ReplicaLog& log_;
  std::optional<Failure> failed_;
};

}  // namespace syncline

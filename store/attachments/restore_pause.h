// Keeps a restored hub from deleting files whose references only its devices have.
//
// A program has no operator who says when the devices are back. So its pause lasts as long as a file without
// a reference is kept by default. A daemon has a hold instead (UpkeepAdmin::hold_deletions()).
//
// Internal to store/. Call these under the replica's lock.
#pragma once

#include <charconv>
#include <chrono>
#include <string>
#include <string_view>

#include "store/core/access/replica_gate.h"
#include "sync/attachment.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/told_facts.h"

namespace syncline {

// Has the end of the pause, in milliseconds since 1970.
inline constexpr std::string_view restore_pause_fact = "files paused until";

// The caller saves the engine's facts after these two. The second returns whether there was a pause.
inline void begin_restore_pause(const WriteAccess& access) {
  const std::chrono::milliseconds end = access.now().wall + FileLimits().keep_unreferenced;
  access.engine().told().set(restore_pause_fact, std::to_string(end.count()));
}
inline bool end_restore_pause(Engine& engine) { return engine.told().set(restore_pause_fact, {}); }

inline bool is_in_restore_pause(const WriteAccess& access, std::string_view name) {
  Engine& engine = access.engine();
  const std::string_view fact = engine.told().find(restore_pause_fact);
  std::chrono::milliseconds::rep end = 0;
  std::from_chars(fact.data(), fact.data() + fact.size(), end);
  if (access.now().wall.count() >= end) return false;
  const KeyspaceState* const keyspace = engine.find_keyspace(name);
  return keyspace == nullptr || !engine.delivery_desk().is_device(*keyspace);
}

}  // namespace syncline

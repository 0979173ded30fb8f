// Compares what a fleet reports with its real data. tests/service/audit.py does so for daemons.
#pragma once

#include <optional>
#include <string>

#include "tests/sim/delivery/fleet.h"

namespace syncline::sim {

inline bool is_equal_to_hubs(Fleet& fleet, Fleet::Host device, const std::string& name) {
  const Keyspace here = fleet.replica(device).keyspace(name);
  for (Fleet::Host hub = 0; hub < fleet.hubs(); ++hub) {
    const auto there = fleet.replica(hub).find_keyspace(name);
    if (there ? there->digests() != here.digests() : !here.version().empty()) return false;
  }
  return true;
}

inline bool is_named_by_hub(Fleet& fleet, Fleet::Host device, const std::string& name) {
  const std::string peer = Fleet::name_of(device);
  for (Fleet::Host hub = 0; hub < fleet.hubs(); ++hub) {
    for (const Stall& each : fleet.stalls(hub))
      if (each.peer == peer && each.keyspace == name) return true;
    for (const RefusedWork& each : fleet.replica(hub).refused_work())
      if (each.device == peer && each.keyspace == name) return true;
  }
  return false;
}

// Returns what is wrong, or an empty text: the device's copy must be equal to its hubs' and in no report, or
// differ and be reported. Reports take time, so repeat the call while the fleet runs.
inline std::string audit(Fleet& fleet, Fleet::Host device, const std::string& name) {
  const std::optional<Obstacle> obstacle = fleet.replica(device).keyspace(name).delivery().obstacle;
  const bool is_named = is_named_by_hub(fleet, device, name);
  if (is_equal_to_hubs(fleet, device, name))
    return is_named || obstacle == Obstacle::hub_lost_data ? "it is equal to its hubs, but reported" : "";
  if (obstacle == Obstacle::hub_lost_data && !is_named) return "no hub says that it has more";
  return obstacle || is_named ? "" : "its data isn't that of the hubs, and no report says so";
}

}  // namespace syncline::sim

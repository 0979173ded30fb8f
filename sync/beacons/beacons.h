// The presence of one engine: its own beacons, and those that its links brought. Connects the BeaconTable
// with the keyspaces, whose changes beacons wait for.
//
// Internal to sync/ and store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "sync/beacons/beacon_table.h"

namespace syncline {

class ChangeOrder;
class IdSource;
class KeyspaceState;
class KeyspaceTable;

// Returns whether a keyspace of this name can have beacons. Every device can read the system keyspaces, so
// their beacons would reach all users.
SYNCLINE_EXPORT bool has_beacons(std::string_view keyspace);

class SYNCLINE_EXPORT Beacons {
 public:
  using Millis = std::chrono::milliseconds;

  // The arguments are parts of the engine, and must outlive this object.
  Beacons(KeyspaceTable& keyspaces, ChangeOrder& changes, IdSource& ids)
      : keyspaces_(keyspaces), changes_(changes), ids_(ids) {}

  // Replaces this replica's own beacon. It follows the changes that the keyspace has now.
  void set_own(const KeyspaceState& keyspace, std::string value, Millis now);
  void clear_own(std::string_view keyspace);
  // Takes the beacon of another sender, like BeaconTable::offer(). Ignores echoes of our own.
  void offer(const KeyspaceState& keyspace, const BeaconKey& key, const BeaconRoute& route,
             BeaconContent content);
  // Shows the beacons whose changes have arrived, ends old ones, and renews our own. Call it after each
  // event, and when the table is due. O(keyspaces that changed), unless it is due.
  void tend(Millis now);

  BeaconTable& table() { return table_; }

 private:
  KeyspaceTable& keyspaces_;
  ChangeOrder& changes_;
  IdSource& ids_;
  BeaconTable table_;
  std::optional<ActorId> sender_;   // Drawn for the first own beacon.
  std::uint64_t number_ = 0;        // Of the last own beacon.
  std::uint64_t changes_seen_ = 0;  // Place in `changes_`.
};

}  // namespace syncline

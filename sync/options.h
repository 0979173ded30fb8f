// The limits of a replica, and the options of a link. docs/limits.md says when to change a limit.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace syncline {

struct EngineTuning;

// How many of something a name may begin: many at first, and then a few each day.
struct DailyLimits {
  std::size_t at_first = 1'024;
  std::size_t a_day = 10;
};

// For ReplicaOptions::engine.
struct EngineOptions {
  std::size_t value_bytes_max = 64 * 1024;          // Size of one payload.
  std::size_t key_bytes_max = 16 * 1024;            // Size of one escaped leaf key.
  std::size_t change_bytes_max = 16 * 1024 * 1024;  // Keys and payloads of one change.
  std::size_t change_rows_max = 1'000'000;          // Rows of one change.
  std::size_t log_bytes_max = 64 * 1024 * 1024;     // Size of the recent log of one keyspace.
  // The log may exceed `log_bytes_max` up to this size, to keep own changes that no peer has. Older ones may
  // disappear if another store writes under the same actor (docs/concepts/guarantees.md). Where hubs let this
  // replica only write, further updates fail until a hub has these changes.
  std::size_t log_unsent_bytes_max = 64 * 1024 * 1024;
  std::size_t staged_bytes_max = std::size_t{1} << 30;  // The memory of one keyspace's incoming pass.
  std::chrono::milliseconds drift_max = std::chrono::minutes(10);
  // How many keyspaces all peers of one name may create here, and under how many actors they may write in
  // each keyspace. Only counts peers that a policy limits. Beyond it, the changes of further actors wait.
  DailyLimits begun_by_name{};
  // If the store can stage passes, as a file can, a pass that is larger than this waits on disk and is merged
  // in slices. With 0, it is a sixteenth of ReplicaOptions::memory_bytes. At most half of `staged_bytes_max`
  // counts.
  std::size_t pass_memory_bytes = 0;
  // A device's log keeps this much of what its hubs have, and 256 bytes more for each leaf of the keyspace.
  // Has no effect if `log_bytes_max` is above its default.
  std::size_t log_delivered_bytes = 1024 * 1024;
  // The indexes of the last 256 texts and lists stay in memory, and this much of those that were used before.
  // With 0, it is an eighth of ReplicaOptions::memory_bytes.
  std::size_t index_memory_bytes = 0;
  std::shared_ptr<const EngineTuning> tuning{};  // Only the library and its tests can make one.
};

// For Replica::connect().
struct SessionOptions {
  std::string cluster = "default";  // Peers of another cluster are refused.
  // Names of the keyspaces to sync with this peer. Empty means all, also those that are opened later.
  std::vector<std::string> keyspaces{};
  std::chrono::milliseconds tick_interval{1'000};  // The time between two comparisons.
  std::size_t push_bytes = 64 * 1024;  // Target size of a push. With 1, each change travels alone.
  // This replica is a device, and the peer is one of its hubs: it passes on what this replica pushes.
  bool attached = false;
  // On a device without `keyspaces`: the hub names all keyspaces that the device may read, for offered().
  // Turn it off if these are many.
  bool wants_offers = true;
};

}  // namespace syncline

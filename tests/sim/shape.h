// Everything that the seed decides once for a run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/faults.h"
#include "sim/network.h"
#include "sim/rng.h"
#include "sync/engine.h"
#include "sync/session.h"
#include "tests/sim/defects.h"
#include "tests/sim/operations.h"
#include "tests/sim/sim.h"

namespace syncline::sim {

inline constexpr Micros tick = second;

// What the seed decides in a run with SimOptions::devices.
struct DeviceShape {
  // The liar only uses ids of other names. Its lies must have no effect, so all checks apply.
  bool liar_only_forges = false;
  // A device whose name is revoked for good, and after how many operations hubs begin to hear of that.
  std::optional<std::uint32_t> revoked;
  std::uint64_t revoked_after = 0;
};

struct Shape {
  std::uint32_t replicas = 0;  // The last one is reserved for a copy if has_clone is set.
  bool has_clone = false;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> links;
  std::vector<std::vector<std::string>> keyspaces;  // For each replica.
  std::vector<bool> in_memory;                      // Replicas without a disk. They don't crash.
  // Some machines are devices, and machines choose the feeds of their links at random.
  bool has_feeds = false;
  // Machines with odd numbers may only write, or for a while only read. The others are their hubs.
  bool has_writers = false;
  // A hub that is lost for good, and after how many operations. Then the others must still agree on all that
  // the machines wrote which are left.
  std::optional<std::uint32_t> lost_hub;
  std::uint64_t lost_after = 0;
  DeviceShape devices;
  OperationLimits operations;
  EngineOptions engine;  // Without the machine's entropy.
  SessionSetup session;  // Without the machine's node and address.
  Micros operation_gap = 0;
  Micros commit_max = 0;  // The longest time that a commit usually takes.
  LinkOptions link;
  Faults faults;

  bool has(Fault fault) const { return faults[fault] != 0; }
  // Returns whether the run has faults that allow fewer checks, see sim.h.
  bool is_loose() const { return (has(Fault::lie) && !devices.liar_only_forges) || has(Fault::resume); }
  bool is_copy(std::uint32_t r) const { return has_clone && r + 1 == replicas; }
  // Returns whether hubs limit what the machine may do.
  bool is_writer(std::uint32_t r) const { return has_writers && r % 2 == 1; }
  // The liar's machine comes after the last replica.
  bool is_liar(std::uint32_t r) const { return r >= replicas; }
};

Shape draw_shape(Rng& rng, const SimOptions& options);

}  // namespace syncline::sim

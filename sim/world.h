// A simulator for tests of apps: real replicas in virtual time, under faults.
//
//   sim::World world({.seed = 7});
//   world.check([](std::uint32_t, Replica& replica) { ... return std::string(); });
//   world.play(2'000, [](std::uint32_t, Replica& replica, sim::Rng& rng) { ...write... });
//   EXPECT_TRUE(world.heal()) << world.describe();
//
// The replicas are real ones (store/replica.h); disks, clocks and links are simulated. One seed decides
// everything, so each run can be repeated. Time jumps to the next event, so hours pass in a moment.
// docs/apps/simulation.md has an example.
//
// Not thread-safe. Don't use a commit window, because that starts a thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "../crdt/export.h"
#include "../store/replica.h"
#include "faults.h"
#include "network.h"
#include "rng.h"
#include "schedule.h"

namespace syncline::sim {

struct WorldOptions {
  std::uint64_t seed = 1;
  std::uint32_t replicas = 3;      // Each one is linked with all others. 0 is a violation.
  std::optional<Faults> faults{};  // Without a value, the seed decides. Faults() for none.
  Micros beat = 20 * millisecond;  // Average time between two acts.
  LinkOptions link{};
  EngineOptions engine{};
  SessionOptions session{};  // The world sets `cluster`.
};

class SYNCLINE_EXPORT World {
 public:
  // What the app does at a replica, and what it checks there. A check returns an empty text if all is well.
  using Act = std::function<void(std::uint32_t index, Replica& replica, Rng& rng)>;
  using Check = std::function<std::string(std::uint32_t index, Replica& replica)>;

  explicit World(WorldOptions options);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Sets the check. It runs after every event for the replica concerned, and for all replicas in heal(). The
  // first text that isn't empty ends the run; see violation().
  void check(Check check);

  // Runs this many steps of chaos. In each step, a running replica acts, or something breaks, or both. Frames
  // are delivered in between. Returns false after a violation.
  bool play(std::uint64_t beats, const Act& act);
  // Lets virtual time pass while no replica acts. Faults of links still happen.
  bool run_for(Micros length);
  // Ends all faults for good, starts all replicas that are down, and waits until all are in sync. Returns
  // false after a violation, or if that takes longer than `within`.
  bool heal(Micros within = 10 * second);

  std::uint32_t size() const;
  // Returns the replica, or null if it is down or doesn't exist. The pointer is valid until the next event.
  Replica* replica(std::uint32_t index);
  Micros now() const;

  // The first error, with its virtual time.
  const std::optional<std::string>& violation() const;
  // How often a fault has happened.
  std::uint64_t struck(Fault fault) const;
  // How many frames were delivered.
  std::uint64_t frames() const;
  // Equal for equal runs.
  std::uint64_t trace_hash() const;
  // Describes the run for a failing test's message: the seed, the error, and which faults happened.
  std::string describe() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline::sim

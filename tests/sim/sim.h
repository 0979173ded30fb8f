// The simulator runs three to six machines with unmodified engines and sessions in virtual time. One seed
// decides everything, so each run can be repeated.
//
// First comes chaos: machines write, and the faults of faults.h happen. After each event, oracle.h and
// inspector.h check the machines. Then all faults end. Some connected machines must agree within ten ticks
// while the others are away. After that, all must agree.
//
// Two faults allow fewer checks: a peer that lies, and a machine that continues from an old snapshot of its
// memory. Then dots may be used twice, and nobody can say which data must be live. The simulator still checks
// versions, digests, disks and limits. In the end, all honest machines must agree and have everything that
// any of them had on disk when the faults ended. Without a liar, all live data must have been written by some
// machine.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/faults.h"
#include "tests/sim/defects.h"
#include "tests/sim/marks.h"

namespace syncline::sim {

struct SimOptions {
  std::uint64_t seed = 1;
  std::uint64_t events = 20'000;  // Length of the chaos: frames delivered, operations and faults.
  // Only the first of these operations are carried out.
  std::uint64_t operations = std::numeric_limits<std::uint64_t>::max();
  std::vector<Fault> without;  // Faults to leave out of those that the seed drew.
  // Faults to add, each once in this many occasions.
  std::vector<std::pair<Fault, std::uint64_t>> with;
  std::uint32_t replicas = 0;  // 0 for as many as the seed drew.
  Defect defect = Defect::none;
  bool devices = false;  // Runs hubs and devices under policies that change; see policies.h.
  bool slices = false;   // Machines with a disk merge nearly every pass in slices.
};

// Returns whether the machines also edit texts and lists in the run with this seed.
constexpr bool writes_sequences(std::uint64_t seed) { return seed % 3 == 0; }
// Return whether they edit documents, and whether they seed defaults, unless the run has a planted defect.
constexpr bool writes_documents(std::uint64_t seed) { return seed % 3 == 2; }
constexpr bool seeds_defaults(std::uint64_t seed) { return seed % 2 == 0; }

// Counts events, to measure speed and to check that runs reach what they should.
struct SimCounts {
  std::uint64_t frames = 0;
  std::uint64_t operations = 0;
  std::uint64_t faults = 0;
  std::uint64_t rows = 0;
  std::uint64_t full_checks = 0;
  std::uint64_t calm_ticks = 0;   // The longest time until agreement, in ticks, rounded up.
  std::uint64_t loose_ticks = 0;  // The longest time in runs with lies, or with dots that were used twice.
  std::array<std::uint64_t, fault_count> struck{};
  Marks marks;
  // What the machines sent, including lost frames. `due` is the cost of sending each change once to each
  // other machine: one frame, and the bytes of its leaf keys and payloads.
  std::uint64_t frames_sent = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t frames_due = 0;
  std::uint64_t bytes_due = 0;

  std::uint64_t events() const { return frames + operations + faults; }
  void add(const SimCounts& other);
};

class Sim {
 public:
  explicit Sim(SimOptions options);
  ~Sim();
  Sim(const Sim&) = delete;
  Sim& operator=(const Sim&) = delete;

  // Runs chaos, then calm. Returns true if all checks held.
  bool run();

  // The first error, with its event and virtual time.
  const std::optional<std::string>& violation() const;
  const SimCounts& counts() const;
  // A hash of all delivered frames and their times, of the faults, and of the final digests. Equal for equal
  // runs, and different for others.
  std::uint64_t trace_hash() const;

  struct Impl;  // See sim_impl.h.

 private:
  std::unique_ptr<Impl> impl_;
};

// Returns the command that repeats the run.
std::string replay(const SimOptions& options);

// Makes a failing run smaller: fewer events, fewer kinds of faults, fewer operations. The result fails, too,
// but perhaps in another way. `options` must fail. Takes at most `runs_max` runs.
SimOptions shrink(const SimOptions& options, std::uint32_t runs_max = 200);

}  // namespace syncline::sim

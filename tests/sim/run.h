// What all parts of one run share: what the seed decided, virtual time, the network, and what was found.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "sim/faults.h"
#include "sim/network.h"
#include "sim/rng.h"
#include "sim/schedule.h"
#include "tests/sim/oracle.h"
#include "tests/sim/policies.h"
#include "tests/sim/shape.h"
#include "tests/sim/sim.h"

namespace syncline::sim {

// Random numbers. Each subject has its own generator, so drawing more for one doesn't change the others.
struct Streams {
  explicit Streams(std::uint64_t seed);

  Rng run;      // The shape of the run, and which machine does something next.
  Rng disk;     // When commits happen, and how much a crash leaves.
  Rng entropy;  // The random bits that machines get at their start.
  Rng defect;   // When a planted defect strikes.
  Rng liar;
};

struct Run {
  // `hosts` must outlive the run.
  Run(SimOptions given, Hosts& hosts);

  // Records an error, which ends the run. Ignores empty findings, and all after the first one.
  void found(Finding finding);
  // Counts delivered frames, operations and faults so far.
  std::uint64_t events() const { return network.frames() + counts.operations + dice.total(); }
  void reach(Mark mark, std::uint64_t times = 1) { counts.marks.reach(mark, times); }

  SimOptions options;
  Streams streams;
  Shape shape;
  Schedule schedule;
  Dice dice;
  Network network;
  Policies policies{*this};
  std::map<std::string, Oracle, std::less<>> oracles;  // For each keyspace.
  bool chaos = true;                                   // False as soon as all faults have ended.
  SimCounts counts;
  std::optional<std::string> violation;  // The first error, with its event and virtual time.
};

}  // namespace syncline::sim

// Asks whether hubs and devices end with one state of an agreed keyspace.
//
// One of three hubs votes. All hosts ask for changes, while links break and the rights of devices change. In
// every third run, the last hub has founded the keyspace, too. Its rival order must then stay apart.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/delivery/fleet.h"

namespace syncline::sim {

class VotingDays {
 public:
  explicit VotingDays(std::uint64_t seed);

  // Plays the whole run. Returns what is wrong, or an empty text.
  std::string play();
  Fleet& fleet() { return fleet_; }

 private:
  using Host = Fleet::Host;

  bool found_keyspace();
  void ask(Host host);
  void trouble(Host device);
  Keyspace names(Host host) { return fleet_.replica(host).keyspace("agreed/names"); }

  Rng rng_;
  const bool has_rival_;
  std::uint64_t requests_ = 0;
  std::uint64_t decisions_ = 0;
  Fleet fleet_;  // Completions use the members above.
};

}  // namespace syncline::sim

// What each hub lets each device do, in runs with SimOptions::devices.
//
// Each hub has a policy of its own, and the policies change at random. One name may be revoked for good, and
// each hub hears of that at another time. When the chaos ends, all other devices may write.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/rng.h"
#include "sync/access_rules.h"
#include "tests/sim/oracle.h"

namespace syncline::sim {

struct Machine;
struct Run;

// Returns how the ids of a device begin.
inline ActorPrefix writer_prefix(std::uint32_t device) { return {{'w', static_cast<std::uint8_t>(device)}}; }

class Policies {
 public:
  // The run must outlive the policies.
  explicit Policies(Run& run);

  // Returns what the hub grants the device on a link that begins now.
  AccessRules rules(std::uint32_t hub, std::uint32_t device);
  // Sometimes changes one policy, and ends the links of the device that the change concerns.
  void disturb();

  // Notes that a hub reads from a device under these rules. The changes that the rules allow may spread.
  void admit(const Machine& device, const AccessRules& rules);
  // Checks that the machine has only such changes of other devices as a hub has admitted.
  Finding check(const Machine& machine) const;

 private:
  AccessRules draw(std::uint32_t device);

  Run& run_;
  Rng rng_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, AccessRules> granted_;  // By hub and device.
  std::map<std::string, Version> admitted_;                                 // By keyspace.
};

}  // namespace syncline::sim

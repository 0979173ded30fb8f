// Asks whether work arrives. A seed gives a fleet some bad days. Once the faults end, each saved change must
// be at a hub within a bounded time, or its device and a hub must name the same reason. Then the remedy of
// docs/apps/delivery.md must work.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/delivery/fleet.h"

namespace syncline::sim {

class BadDays {
 public:
  explicit BadDays(std::uint64_t seed);

  // Plays the whole run. Returns what is wrong and what had happened, or an empty text.
  std::string play();
  Fleet& fleet() { return fleet_; }
  // Returns the reasons that needed a remedy.
  const std::set<Obstacle>& remedied() const { return remedied_; }

 private:
  using Host = Fleet::Host;

  // ---- the bad days ----
  void add_device();
  bool write(Host host, std::size_t drawing_bytes);
  void trouble_device(Host device);
  void trouble_hub(Host hub);
  void restore(Host hub);
  void note(Host host, const std::string& what);

  // ---- afterwards ----
  // These return what is wrong, or an empty text.
  std::string recover();
  std::string apply_remedies();
  // Waits until `complaint` is empty for all devices, and stays so for a while.
  std::string await(std::string (BadDays::*complaint)(Host));
  std::string why_unexplained(Host device);
  std::string why_unequal(Host device);
  // Returns a saved change that is neither at a hub nor set aside.
  std::optional<std::string> missing_of(Host device);
  bool lacks_room(Host device);
  bool is_blind(Host device) const;
  Result<void> remedy(Host device, Obstacle obstacle);

  Keyspace shop(Host host) { return fleet_.replica(host).keyspace("shop"); }

  Rng rng_;
  Fleet fleet_;
  std::vector<Host> devices_;                       // Without those that never return.
  std::map<Host, std::vector<std::string>> saved_;  // Each change has a key of its own.
  std::map<Host, SmallDisk> backups_;
  std::uint64_t writes_ = 0;
  bool has_lost_data_ = false;  // A hub was restored or wiped.
  std::set<Obstacle> remedied_;
  std::string story_;
};

}  // namespace syncline::sim

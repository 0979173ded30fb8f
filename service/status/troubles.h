// Finds the keyspaces that need an operator's attention, without looking at all the others.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "service/status/census.h"

namespace syncline::service {

struct Trouble {
  // From the mildest to the worst.
  enum class Kind {
    receiving,  // A peer's state is arriving.
    behind,     // A connected peer has lacked a change for `patience` or longer.
    away,       // A hub that is away may lack changes.
    unheld,     // No connected hub holds the keyspace.
    stalled,    // A connected peer is neither equal nor advancing.
    paused,     // A peer's state can't be stored.
    refused,    // The hubs don't accept the changes of a device.
  };
  // On a busy daemon, some change is always on its way.
  static constexpr std::chrono::seconds patience{2};

  Kind kind{};
  std::size_t peers = 0;  // How many peers lack changes.
  PeerLag lag;            // The most changes that one of them lacks, and the oldest change that any lacks.

  const char* word() const;
  bool is_worse_than(const Trouble& other) const;
};

using Troubles = std::map<std::string, Trouble, std::less<>>;

// Returns the troubles by the names of their keyspaces. Knows what absent hubs lack only in the keyspaces of
// `survey`.
Troubles find_troubles(Replica& replica, const Survey& survey);

}  // namespace syncline::service

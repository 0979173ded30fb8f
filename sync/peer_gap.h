// What keeps a peer from being equal to this replica at one moment; see Session::gaps().
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "crdt/dot.h"
#include "crdt/version.h"

namespace syncline {

// A gap is normal while changes are on their way. To see whether it closes, compare it with an earlier one.
struct PeerGap {
  enum class Kind : std::uint8_t {
    behind,      // The peer lacks changes.
    unreceived,  // The peer has changes that this replica lacks, and would take from it.
    ahead,       // The peer has changes of other writers, which this replica takes only by an adoption.
    diverged,    // The versions are equal, but the data isn't.
    unproven,    // Neither side is known to lack a change, but no comparison has found them equal.
  };

  std::string keyspace;  // Empty if the gap is in the lists of keyspaces.
  Kind kind = Kind::unproven;
  std::vector<Dot> next{};  // The first missing dot of each actor, sorted.
  // Takes new values while work advances that doesn't show in `next`, such as a pass. 0 without such work.
  std::uint64_t step = 0;
  std::uint64_t dots = 0;   // How many are missing.
  Version surplus{};        // With `unreceived` or `ahead`: the peer's counters of the actors in `next`.
  bool only_reads = false;  // With `ahead`: the peer needs the right to write before it can be adopted.
  std::uint64_t bytes = 0;  // With `behind`: the size of the changes at `next`, as far as the log has them.
};

}  // namespace syncline

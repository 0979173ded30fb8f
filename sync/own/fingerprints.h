// Tells this store's unsent changes from those that a copy of it made (own_work.h). Internal to sync/.
#pragma once

#include "sync/own/offline_prints.h"
#include "sync/own/own_work.h"
#include "sync/state/keyspace_queries.h"

namespace syncline {

class Fingerprints {
 public:
  Fingerprints(const KeyspaceState& keyspace, const OwnWork& own_work)
      : keyspace_(keyspace), own_work_(own_work) {}

  OfflinePrints& kept() { return kept_; }
  const OfflinePrints& kept() const { return kept_; }
  // Returns the place in the log from which our unsent changes can't go to a peer, because the peer has other
  // changes under the same dots. `theirs` are the peer's fingerprints. Returns nothing if all changes can go.
  std::optional<std::uint64_t> find_conflict(const std::vector<Prints::Known>& theirs) const;
  // Returns whether the peer has another change than ours under a derived actor (sync/names/derived_id.h).
  bool has_rival_move(const std::vector<Prints::Known>& theirs) const;
  // Remembers the fingerprints of our unsent changes. Peers receive them together with the changes.
  void add_own();
  // Takes the fingerprints that a peer sent with changes or with a pass.
  void take(std::vector<Prints::Known> theirs);
  std::uint32_t newest_own() const;
  // Returns fingerprints of the actor's changes above `counter` that are on disk, at most Prints::prints_max.
  std::vector<ChangePrint> persisted(std::uint32_t actor, std::uint64_t counter) const;

 private:
  std::uint64_t unsent_begin() const;

  const KeyspaceState& keyspace_;
  const OwnWork& own_work_;
  OfflinePrints kept_;
};

}  // namespace syncline

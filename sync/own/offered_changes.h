// Changes that a peer wrote offline and sends with one push or pass (sync/own/own_work.h).
//
// While they were on their way, a copy of the peer may have brought other changes under the same dots. Then
// the receiver must take none of them, so that the peer can still move them all to a fresh actor.
//
// Internal to sync/.
#pragma once

#include <vector>

#include "sync/own/fingerprints.h"
#include "wire/message.h"

namespace syncline {

class OfferedChanges {
 public:
  // Takes the Prints that came before the push or the closing chunk. Call it before anything is merged.
  OfferedChanges(const KeyspaceState& keyspace, Fingerprints& ours, std::vector<Prints::Known> prints);

  // Returns whether all that the keyspace has of the offered actors is known to be the peer's.
  bool fit() const { return fit_; }
  // Returns whether the keyspace may take a change of the push now. `strangers` are its unknown actors.
  bool admit(const ChangeView& change, std::span<const ActorId> strangers) const;
  // Gives the keyspace the fingerprints, except those of offered changes that it didn't take. Returns the
  // entries of the receipt.
  std::vector<Prints::Known> finish() &&;

 private:
  bool continues(const Dot& acknowledged) const;

  const KeyspaceState& keyspace_;
  Fingerprints& known_;
  std::vector<Prints::Known> prints_;
  std::vector<ActorId> actors_;  // The offered ones, at most AskPrints::actors_max.
  bool fit_ = true;
};

}  // namespace syncline

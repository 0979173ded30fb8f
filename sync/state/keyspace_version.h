// The version of one keyspace and its digest. Also the frontier, and which actors wrote most recently.
//
// The frontier has the actors whose last change no other change here depends on. A new change depends on the
// last changes of exactly these actors, and so on everything that was here when it was made.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "crdt/error.h"
#include "sync/state/actor_table.h"
#include "sync/state/local_version.h"

namespace syncline {

class KeyspaceVersion {
 public:
  explicit KeyspaceVersion(const ActorTable& actors) : actors_(actors) {}
  // Continues from a stored version. An empty frontier means that it is unknown. Fails as `damaged` if the
  // entries can't be a version.
  Result<void> restore(const std::vector<IndexedDot>& entries, const std::vector<std::uint32_t>& frontier);

  const LocalVersion& get() const { return version_; }
  const Digest& digest() const { return digest_; }

  // Raises the actor's counter. Returns false if it is that high already.
  bool raise(std::uint32_t actor, std::uint64_t counter);
  // Sets the actor's counter back, perhaps to 0.
  void lower(std::uint32_t actor, std::uint64_t counter);
  // Notes how a change that was just applied follows others. This replica's own changes follow all.
  void follow(const ChangeView& change, bool own) {
    if (!ends_with(change.actor)) move_frontier(change, own);
  }
  // Returns whether this actor's last change depends on all others. Its next change then needs no
  // dependencies.
  bool ends_with(std::uint32_t actor) const { return frontier_.size() == 1 && *frontier_.begin() == actor; }
  // Takes the frontier of a peer whose version was merged. `before` is our version before that. Call it after
  // raise(). An empty frontier means that the peer didn't send one.
  void merge_frontier(const LocalVersion& before, const LocalVersion& theirs,
                      const std::vector<std::uint32_t>& their_frontier);
  // Puts an actor into the frontier, or takes it out, because changes were taken back.
  void add_to_frontier(std::uint32_t actor) { frontier_.insert(actor); }
  void remove_from_frontier(std::uint32_t actor) { frontier_.erase(actor); }

  // Returns what a change depends on if it is made now: the last dots of the frontier, without those of
  // `self`.
  std::vector<IndexedDot> dependencies(std::uint32_t self) const;
  // Returns the frontier, sorted. Returns nothing if it has too many actors for a message.
  std::vector<std::uint32_t> frontier() const;
  // Returns the actors in `version` that wrote last: at most `count`, sorted by index. After a restart, these
  // are the actors whose first dots came last. O(actors).
  std::vector<std::uint32_t> latest_actors(const LocalVersion& version, std::size_t count) const;

  // Goes back to an earlier version.
  void undo(const LocalVersion& version, const Digest& digest, const std::vector<std::uint32_t>& frontier);

 private:
  // The actor whose counter grew last, and its part of the digest. Usually the same actor writes next.
  struct Newest {
    std::uint32_t actor = ActorTable::none;
    Digest hash;
  };

  void move_frontier(const ChangeView& change, bool own);
  Result<void> restore_frontier(const std::vector<std::uint32_t>& stored);

  const ActorTable& actors_;
  LocalVersion version_;
  Digest digest_;
  Newest newest_;
  absl::flat_hash_set<std::uint32_t> frontier_;  // It may have too many actors, but never too few.
  std::vector<std::uint64_t> raised_;            // By actor: the value of raises_ when its counter last grew.
  std::uint64_t raises_ = 0;
};

}  // namespace syncline

// The actors that a keeper has lent to its fronts in one keyspace, one for each slot (sync/loan.h).
//
// An actor can be lent again as long as all its changes came from these fronts. Otherwise a copy of this
// store has lent it, too. Then the keeper retires all actors of the keyspace, and the fronts start over.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "crdt/bytes.h"
#include "sync/state/local_version.h"

namespace syncline {

class LentActors {
 public:
  struct Lent {
    std::uint32_t slot = 0;
    std::uint32_t actor = 0;
    std::uint64_t last = 0;          // The last counter that a front brought.
    std::uint64_t acknowledged = 0;  // A peer has the actor's changes up to this counter on disk.
    std::uint64_t front = 0;         // The store id of the front that brought `last`.
  };

  bool empty() const { return lent_.empty(); }
  const std::vector<Lent>& all() const { return lent_; }
  // Return null if there is none.
  const Lent* of_slot(std::uint32_t slot) const;
  const Lent* of_actor(std::uint32_t actor) const;
  bool has(std::uint32_t actor) const { return !empty() && of_actor(actor) != nullptr; }
  // Returns whether the dot belongs to a lent actor, and no front has brought it.
  bool is_foreign(const IndexedDot& dot) const;

  // Lends an actor that has no changes yet.
  void add(std::uint32_t slot, std::uint32_t actor) { lent_.push_back({slot, actor}); }
  void clear() { lent_.clear(); }
  // Notes that a front brought a change that ends with this dot.
  void note_change(const IndexedDot& last);
  // Notes which front has brought the actor's last change.
  void note_front(std::uint32_t actor, std::uint64_t front);
  // Notes that a peer has this version on disk.
  void note_acknowledged(const LocalVersion& peer);

  void append_bytes(std::string& out) const;
  // Reads the rest of `in`. Returns false unless it is what append_bytes() wrote for a keyspace with this
  // version and so many actors.
  [[nodiscard]] bool restore(ByteReader& in, const LocalVersion& version, std::uint32_t actors);

 private:
  std::vector<Lent> lent_;  // At most Loan::slots_max.
};

}  // namespace syncline

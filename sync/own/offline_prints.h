// Fingerprints of changes that were made while no peer was connected.
//
// Two copies of a store may write under one actor. If a peer has a change `a:5`, its version doesn't say
// which copy made it. So each replica keeps fingerprints of the newest changes that an actor made offline,
// and passes bring them along. If a store never sent its own `a:5`, it can ask whether the peer's is the same
// change (sync/own/own_work.h). Changes that are made while a link is up need no fingerprint.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/state/local_version.h"
#include "wire/message.h"

namespace syncline {

class OfflinePrints {
 public:
  static constexpr std::size_t kept_max = 16;  // Per actor, of changes on disk. The newest stay.
  static constexpr std::size_t held_max = Prints::prints_max;  // Per actor, with those not on disk yet.
  static constexpr std::size_t strangers_max = 64;

  // Returns an actor's fingerprints, sorted by counter.
  const std::vector<ChangePrint>& of(std::uint32_t actor) const;
  // Adds a fingerprint. `persisted` is the actor's counter on disk. Peers hear only of changes on disk, so
  // newer changes don't push these out.
  void add(std::uint32_t actor, const ChangePrint& print, std::uint64_t persisted);
  // Adds fingerprints from a peer. If the keyspace doesn't know the actor yet, they wait until
  // meet_strangers() finds that it does.
  void take(Prints::Known theirs, const ActorTable& actors, const LocalVersion& persisted);
  bool has_strangers() const { return !strangers_.empty(); }
  // Adds the waiting fingerprints of actors that the keyspace has learnt.
  void meet_strangers(const ActorTable& actors, const LocalVersion& persisted);
  // Forgets the actor's changes above `counter`, because they were taken back or never reached the disk.
  void forget_above(std::uint32_t actor, std::uint64_t counter);
  // Goes back to this version and to the first `actors` actors.
  void undo(const LocalVersion& version, std::uint32_t actors);
  // Calls fn(actor, prints) for each actor with fingerprints, in the order of their indices.
  template <class Fn>
  void for_each(Fn&& fn) const {
    for (const auto& [actor, each] : actors_) fn(actor, each.prints);
  }

  // Returns the actors whose fingerprints changed since the last call, with all their fingerprints as bytes.
  std::vector<std::pair<std::uint32_t, std::string>> take_changed();
  // Returns the prints of all actors as bytes.
  std::vector<std::pair<std::uint32_t, std::string>> all() const;
  // Reads what take_changed() returned. Returns false if the bytes are malformed.
  [[nodiscard]] bool restore(std::uint32_t actor, std::string_view bytes);

 private:
  struct Actor {
    bool changed = false;
    std::vector<ChangePrint> prints;
  };
  static std::string to_bytes(const Actor& actor);

  std::map<std::uint32_t, Actor> actors_;  // By index. A peer names them in any order.
  std::deque<Prints::Known> strangers_;
};

}  // namespace syncline

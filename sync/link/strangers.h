// Actors that a peer named and whose changes this keyspace never merged.
//
// Only the link remembers them, so invented actors are gone when it ends. The keyspace learns an actor when
// it merges a change or a pass with it. From then on, the link uses the keyspace's index for this actor.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "sync/pass/actor_ids.h"
#include "sync/pass/pass_actors.h"
#include "sync/state/local_version.h"

namespace syncline {

// A link refers to an actor by the keyspace's index, or by a stranger's number plus this.
inline constexpr std::uint32_t strangers_begin = std::uint32_t{1} << 31;
constexpr bool is_stranger(std::uint32_t actor) { return actor >= strangers_begin; }

// A stranger that the keyspace has learnt: its old number on the link, and its index.
struct MetStranger {
  std::uint32_t stranger = 0;
  std::uint32_t actor = 0;
};

// A version that came from the peer.
struct LinkVersion {
  LocalVersion known;      // By the keyspace's indices.
  LocalVersion strangers;  // By strangers' numbers. Has size 0 if there are none.
  // No stranger with a smaller number has a counter. So renumber() needn't look at all strangers each time.
  std::uint32_t first_stranger = 0;

  std::uint64_t operator[](std::uint32_t actor) const {
    return is_stranger(actor) ? strangers[actor - strangers_begin] : known[actor];
  }
  void raise(std::uint32_t actor, std::uint64_t counter) {
    if (!is_stranger(actor)) return known.raise(actor, counter);
    strangers.raise(actor - strangers_begin, counter);
    first_stranger = std::min(first_stranger, actor - strangers_begin);
  }
  void merge(const LinkVersion& other) {
    known.merge(other.known);
    strangers.merge(other.strangers);
    if (other.strangers.size() > 0) first_stranger = std::min(first_stranger, other.first_stranger);
  }
  // Returns whether `version` includes all of it.
  bool is_within(const LocalVersion& version) const {
    return strangers.size() == 0 && version.includes(known);
  }
  void renumber(const MetStranger& met) {
    const std::uint32_t number = met.stranger - strangers_begin;
    if (strangers[number] == 0) return;
    known.raise(met.actor, strangers[number]);
    strangers.forget(number);
    while (first_stranger < strangers.size() && strangers[first_stranger] == 0) ++first_stranger;
    if (first_stranger == strangers.size()) strangers = {};
  }
};

class Strangers {
 public:
  // `keyspace` has the actors that aren't strangers. `total` counts the strangers in all keyspaces of the
  // link. Both must outlive this object.
  Strangers(const ActorTable& keyspace, std::size_t& total)
      : keyspace_(&keyspace), total_(&total), seen_(keyspace.size()) {}
  ~Strangers() { *total_ -= size(); }
  Strangers(const Strangers&) = delete;
  Strangers& operator=(const Strangers&) = delete;

  // Returns how the link refers to an actor. Adds a stranger if the keyspace doesn't know the actor. `more`
  // is how many others will probably follow.
  std::uint32_t refer_to(const ActorId& id, std::size_t more = 0);
  // Returns the id of an actor that the link refers to.
  const ActorId& id_of(std::uint32_t actor) const {
    return is_stranger(actor) ? (*ids_)[actor - strangers_begin] : (*keyspace_)[actor];
  }
  // Returns the strangers that the keyspace has learnt since the last call. O(1) if there are none.
  std::vector<MetStranger> meet();
  bool may_meet() const { return seen_ < keyspace_->size(); }
  // Returns how many strangers it remembers. Each takes about 40 bytes.
  std::size_t size() const { return ids_ == nullptr ? 0 : ids_->size(); }

  // Returns an actor's number in a staged pass.
  std::uint32_t number_in(PassActors& pass, std::uint32_t actor) const {
    return is_stranger(actor) ? pass.add(*keyspace_, id_of(actor)) : pass.add(*keyspace_, actor);
  }
  // Translates a version of a staged pass into the link's references to actors.
  LinkVersion version_of(const PassActors& pass, const LocalVersion& version);

 private:
  const ActorTable* keyspace_;
  std::size_t* total_;
  std::uint32_t seen_;             // How many of the keyspace's actors were checked by meet().
  std::uint32_t met_ = 0;          // How many strangers the keyspace has learnt.
  std::unique_ptr<ActorIds> ids_;  // Null while there are none.
};

}  // namespace syncline

// Changes from peers that came before something that they follow.
//
// They wait in a buffer of EngineOptions::early_bytes_max. A change names actors that the keyspace may not
// know, so it keeps their ids with it: the keyspace learns an actor only when it applies a change of it.
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "sync/state/local_version.h"
#include "sync/state/log_entry.h"
#include "wire/message.h"

namespace syncline {

class EarlyChanges {
 public:
  struct Early {
    OwnedLogEntry entry;
    // Actors below `known` are the keyspace's indices. From there on `strangers` has their ids.
    std::uint32_t known = 0;
    std::vector<ActorId> strangers;

    std::size_t bytes() const { return entry.get().size() + strangers.size() * sizeof(ActorId); }
  };
  using Map = std::map<std::pair<ActorId, std::uint64_t>, Early>;  // By actor and first counter.
  using Iterator = Map::iterator;

  // Holds at most `bytes_max`. Keeps `total` equal to the number of waiting changes in all such buffers.
  EarlyChanges(std::size_t bytes_max, std::uint64_t& total) : bytes_max_(bytes_max), total_(total) {}
  ~EarlyChanges() { clear(); }
  EarlyChanges(const EarlyChanges&) = delete;
  EarlyChanges& operator=(const EarlyChanges&) = delete;

  bool contains(const ActorId& actor, std::uint64_t first) const { return changes_.contains({actor, first}); }
  // Keeps a change whose actors from `actors.size()` on are `strangers`. Returns false if there is no room;
  // the change is dropped then.
  bool add(const ActorId& actor, const ChangeView& change, const ActorTable& actors,
           std::span<const ActorId> strangers, Origin origin);
  // Returns the change in the keyspace's indices of now. Actors that it still doesn't know are
  // ActorTable::none. The views live until `reader` reads again.
  ChangeView read(const Early& early, const ActorTable& actors, ChangeReader& reader) const;

  Iterator begin() { return changes_.begin(); }
  Iterator end() { return changes_.end(); }
  // Returns the first change of the next actor.
  Iterator after(const ActorId& actor) { return changes_.upper_bound({actor, ~std::uint64_t{0}}); }
  Iterator erase(Iterator it);
  void clear();
  std::size_t size() const { return changes_.size(); }

 private:
  Map changes_;
  std::size_t bytes_ = 0;
  const std::size_t bytes_max_;
  std::uint64_t& total_;
};

}  // namespace syncline

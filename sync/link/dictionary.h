// The actors that one end of a session has named to the other. Messages refer to an actor by its place, in
// the order of naming. Internal to sync/.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sync/link/strangers.h"

namespace syncline {

// The actors that this end has named.
class Dictionary {
 public:
  // Returns the actor's place. An actor without a place gets the next one.
  std::uint32_t place(std::uint32_t actor) {
    const auto [it, fresh] = places_.try_emplace(actor, size());
    if (fresh) actors_.push_back(actor);
    return it->second;
  }
  // Notes that the session refers to an actor by another number from now on.
  void renumber(std::uint32_t from, std::uint32_t to) {
    const auto it = places_.find(from);
    if (it == places_.end()) return;
    const std::uint32_t place = it->second;
    places_.erase(it);
    places_.emplace(to, place);
    actors_[place] = to;
  }
  bool has(std::uint32_t actor) const { return places_.contains(actor); }
  // Returns the actors, ordered by place.
  const std::vector<std::uint32_t>& actors() const { return actors_; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(actors_.size()); }
  bool has_new() const { return taken_ < actors_.size(); }
  // Returns the actors that were named since the last call.
  std::span<const std::uint32_t> take_new() {
    const std::span fresh = std::span<const std::uint32_t>(actors_).subspan(taken_);
    taken_ = actors_.size();
    return fresh;
  }

 private:
  std::vector<std::uint32_t> actors_;
  absl::flat_hash_map<std::uint32_t, std::uint32_t> places_;
  std::size_t taken_ = 0;
};

// The actors that the peer has named. A hostile peer may name very many strangers, so each takes only 8
// bytes.
class PeerDictionary {
 public:
  // Adds an actor at the next place. Returns false if the peer has named it before.
  bool add(std::uint32_t actor) {
    const std::uint32_t place = size();
    if (is_stranger(actor)) {
      std::uint32_t& held = place_of(actor);
      if (held != none) return false;
      held = place;
    } else if (!known_.insert(actor).second) {
      return false;
    }
    actors_.push_back(actor);
    return true;
  }
  // Refers to a former stranger by the keyspace's index from now on.
  void renumber(const MetStranger& met) {
    const std::uint32_t place = std::exchange(place_of(met.stranger), none);
    if (place == none) return;
    actors_[place] = met.actor;
    known_.insert(met.actor);
  }
  // Returns whether the peer has named this actor of the keyspace.
  bool has(std::uint32_t actor) const { return known_.contains(actor); }
  // Returns the actors, ordered by place.
  const std::vector<std::uint32_t>& actors() const { return actors_; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(actors_.size()); }

 private:
  static constexpr std::uint32_t none = ~std::uint32_t{0};

  std::uint32_t& place_of(std::uint32_t stranger) {
    const std::size_t number = stranger - strangers_begin;
    if (number >= strangers_.size()) strangers_.resize(number + 1, none);
    return strangers_[number];
  }

  std::vector<std::uint32_t> actors_;
  absl::flat_hash_set<std::uint32_t> known_;  // The actors that aren't strangers.
  std::vector<std::uint32_t> strangers_;      // The place of each stranger, by its number.
};

}  // namespace syncline

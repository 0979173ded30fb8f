// A version: one counter per actor. It includes a dot if the replica has the dot's whole effect.
//
// One counter is enough because changes of an actor are applied in their order, without gaps. Programs use
// versions as tokens, to wait for data or to ask what changed since. They resemble the version vectors of
// Parker et al., "Detection of Mutual Inconsistency in Distributed Systems" (1983).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dot.h"
#include "error.h"
#include "export.h"

namespace syncline {

class SYNCLINE_EXPORT Version {
 public:
  using Entry = std::pair<ActorId, std::uint64_t>;

  Version() = default;
  // Makes the version that has this dot and all earlier ones of its actor.
  static Version up_to(const Dot& last) {
    Version version;
    version.only_ = {last.actor, last.counter};
    return version;
  }

  // Returns the actor's greatest counter, or 0 if there is none. O(log actors).
  std::uint64_t counter(const ActorId& actor) const;
  // Returns whether the version includes the dot. O(log actors).
  bool contains(const Dot& dot) const { return dot.counter <= counter(dot.actor); }
  // Returns whether this version includes all dots of `other`. O(actors).
  bool includes(const Version& other) const;

  // Returns the smallest version that includes all entries. They may come in any order. O(entries) if they
  // are sorted by actor, else O(entries log entries).
  static Version of(std::vector<Entry> entries);

  // Raises the actor's counter to at least `counter`. O(actors) for a new actor.
  void raise(const ActorId& actor, std::uint64_t counter);
  // Makes this the smallest version that includes both. O(actors).
  void merge(const Version& other);

  // Sorted by actor. All counters are above 0.
  std::span<const Entry> entries() const& {
    return only_.second != 0 ? std::span(&only_, 1) : std::span<const Entry>(entries_);
  }
  std::vector<Entry> entries() && { return std::move(spread()); }
  bool empty() const { return entries().empty(); }
  // Returns how many dots the version includes.
  std::uint64_t size() const;

  // Returns canonical bytes: equal versions have equal bytes.
  std::string to_bytes() const;
  // Returns the version in `bytes`, or `malformed`. Its memory is at most a small multiple of `bytes`.
  [[nodiscard]] static Result<Version> from_bytes(std::string_view bytes);

  friend bool operator==(const Version& a, const Version& b) {
    return std::ranges::equal(a.entries(), b.entries());
  }

 private:
  // Moves `only_` into `entries_`, and returns these.
  std::vector<Entry>& spread();

  // Each update returns a version with one entry, and this field spares it an allocation. Unused if its
  // counter is 0. Otherwise `entries_` is empty.
  Entry only_;
  std::vector<Entry> entries_;  // Sorted by actor, without zero counters.
};

}  // namespace syncline

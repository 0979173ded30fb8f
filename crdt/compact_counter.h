// The compact form of a counter that is used alone.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "actor_dots.h"
#include "export.h"
#include "leaf_map.h"

namespace syncline::counter {

// The dots of each actor as numbers, and their sum. It holds all states that honest actors make. It doesn't
// hold a dot that is live at two leaves, or an actor's floor for its own share. TwoForms has the contract of
// its functions.
class SYNCLINE_EXPORT CompactCounter {
 public:
  static constexpr bool holds_states = true;

  CompactCounter() = default;
  CompactCounter(const CompactCounter& other) { *this = other; }
  CompactCounter(CompactCounter&& other) noexcept
      : lone_actor_(other.lone_actor_),
        lone_dots_(std::exchange(other.lone_dots_, {})),
        crowd_(std::move(other.crowd_)) {}
  CompactCounter& operator=(const CompactCounter& other);
  CompactCounter& operator=(CompactCounter&& other) noexcept {
    lone_actor_ = other.lone_actor_;
    lone_dots_ = std::exchange(other.lone_dots_, {});
    crowd_ = std::move(other.crowd_);
    return *this;
  }
  ~CompactCounter() = default;

  CounterTotal total() const;

  // Works like counter_add() and then LeafMap::repeat_writes(), and fills the empty `delta`. Returns false,
  // and changes nothing, if a total would overflow, or if no honest history leads to the actor's dots.
  bool add(CompactCounter& delta, const ActorId& actor, std::int64_t by);
  // Works like counter_reset(). Returns false, and changes nothing, if no honest history leads to the actor's
  // dots.
  bool reset(const ActorId& actor);
  bool merge(const CompactCounter& other);
  bool merge(const ActorId& actor, const ActorDots& dots);

 protected:
  void append_bytes(Type type, std::string& out) const;
  bool read(Type type, std::string_view bytes);
  LeafMap to_leaves(Type type) const;

 private:
  class Crowd;
  class Decoder;
  struct Free {
    SYNCLINE_EXPORT void operator()(Crowd* crowd) const;
  };

  // Calls visit(actor, dots) in the order of actors.
  template <class Visit>
  void for_each(const Visit& visit) const;
  // Returns the crowd. If there is none yet, moves the lone actor into a new one.
  Crowd& crowd();

  // A delta has one actor, and so needs no memory of its own. These dots are empty if there is a crowd.
  ActorId lone_actor_;
  ActorDots lone_dots_;
  std::unique_ptr<Crowd, Free> crowd_;
};

template <Type type>
class CompactCounterOf : public CompactCounter {
 public:
  void append_bytes(std::string& out) const { CompactCounter::append_bytes(type, out); }
  bool read(std::string_view bytes) { return CompactCounter::read(type, bytes); }
  LeafMap to_leaves() const { return CompactCounter::to_leaves(type); }
};

}  // namespace syncline::counter

// Flags: EwFlag, in which enabling wins, and DwFlag, in which disabling wins.
#pragma once

#include <utility>

#include "flag_logic.h"
#include "home.h"
#include "standalone.h"

namespace syncline {

// Reads a flag.
template <class Home, Type type>
class BasicFlagView {
 public:
  explicit BasicFlagView(Home&& home) : home_(std::move(home)) {}

  // Returns false if the flag was never touched. O(log leaves).
  typename Home::template Answer<bool> enabled() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return flag_enabled(reader, type, place); });
  }

 protected:
  Home home_;
};

// Writes a flag within a change. Operations cost O(log leaves).
template <LeafAccess A, Type type>
class BasicFlagWriter : public BasicFlagView<WriteHome<A>, type> {
 public:
  using BasicFlagView<WriteHome<A>, type>::BasicFlagView;  // Takes a WriteHome<A>.

  // The call that wins over concurrent ones writes even if the flag already is as wanted.
  void enable() { flag_enable(this->home_.access(), type, this->home_.place()); }
  void disable() { flag_disable(this->home_.access(), type, this->home_.place()); }
};

// On or off. If one replica enables a flag while another disables it, an EwFlag is on and a DwFlag is off.
//
//   A flag is on. Ada disables it while Bob enables it again. Both then read an EwFlag as
//   on, and a DwFlag as off.
//
// A flag that was never touched is off. Memory: one dot per concurrent write, until the next write. An EwFlag
// that was disabled needs none.
template <Type flag_type>
requires(flag_type == Type::ew_flag || flag_type == Type::dw_flag) class Flag
    : public Standalone<Flag<flag_type>> {
 public:
  static constexpr Type type = flag_type;
  template <class Home>
  using View = BasicFlagView<Home, type>;
  template <LeafAccess A>
  using Writer = BasicFlagWriter<A, type>;

  Flag enable(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { flag_enable(edit, type, {}); });
  }
  // The delta is empty if an EwFlag has nothing to disable.
  Flag disable(const ActorId& actor) {
    return this->mutate(actor, 0, [](LeafEdit& edit) { flag_disable(edit, type, {}); });
  }

  bool enabled() const { return flag_enabled(this->state(), type, {}); }

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return element.empty() && live.payload.stamp == 0 &&
           (live.payload.bytes == on_mark || (type == Type::dw_flag && live.payload.bytes == off_mark));
  }
};

using EwFlag = Flag<Type::ew_flag>;
using DwFlag = Flag<Type::dw_flag>;

}  // namespace syncline

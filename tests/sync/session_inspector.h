// Compares the keyspaces that a session looks at with a slow, simple scan of all shared keyspaces.
#pragma once

#include <cstdint>
#include <string>

#include "sync/session/session_impl.h"

namespace syncline {

struct SessionInspector {
  // Call it when poll_frame() had nothing to send at `now`. Returns what the session overlooked, or nothing.
  static std::string inspect(Session& session, Time now) {
    Session::Impl& impl = *session.impl_;
    if (impl.is_void() || !impl.is_open()) return {};
    SharedKeyspaces& shared = impl.shared;
    shared.look_for_changes();
    Digest sum;
    std::size_t unequal = 0;
    for (std::uint32_t number = 0; number < shared.slots_.size(); ++number) {
      if (shared.is_dropped(number)) continue;
      const OpenKeyspace& state = *shared.slots_[number].keyspace;
      sum += tick_part(state);
      if (shared.slots_[number].state == SharedKeyspaces::Slot::State::unmet) {
        ++unequal;
        continue;
      }
      const KeyspaceSession& each = shared.open(number);
      if (!is_equal(each)) ++unequal;
      // Keyspaces that wait for a time or a tick are the business of handle_timeout(). So is the end of a
      // suspension, which has no event.
      if (state.passes.has_suspension() && each.due() != Agenda::never) continue;
      if (each.due() > now.monotonic &&
          !state.stability.has_to_advance(state.persisted_digests().context, state.stability.members()))
        impl.link.agenda.call(number);
    }
    if (sum != shared.hash()) return "a tick's hash isn't that of all shared keyspaces";
    if (unequal != shared.unequal_) return "a keyspace is taken for equal, or for unequal, and isn't";
    if (impl.send_next(now))
      return "a session had a frame of type " + std::to_string(impl.link.outbox.poll_frame()->at(3)) +
             " to send, and didn't look at its keyspace";
    return {};
  }

  // Returns whether a replica would wake the session now, and takes that call.
  static bool take_call(Session& session) {
    Audiences::Listener& listener = session.impl_->link.listener;
    Audiences& all = session.impl_->parts.audiences;
    return !listener.is_narrow() || (all.has_called() && all.called_.erase(&listener) > 0);
  }

 private:
  static bool is_equal(const KeyspaceSession& each) {
    const OpenKeyspace& state = each.keyspace().state;
    return each.gate().is_open() && state.is_persisted() && state.leaves().lost().empty() &&
           each.peer().is_equal();
  }
};

}  // namespace syncline

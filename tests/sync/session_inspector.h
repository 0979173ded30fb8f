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
    impl.look_for_changes();
    Digest sum;
    std::size_t unequal = 0;
    for (std::uint32_t number = 0; number < impl.shared.slots.size(); ++number) {
      sum += tick_part(*impl.shared.slots[number].state);
      if (impl.shared.slots[number].is_unmet) {
        ++unequal;
        continue;
      }
      Session::Impl::Shared& each = impl.open(number);
      if (!is_equal(each)) ++unequal;
      // Keyspaces that wait for a time or a tick are the business of handle_timeout().
      const DigestPair& digests = each.state.persisted_digests();
      if (impl.due_of(each) > now.monotonic &&
          !each.state.stability.has_to_advance(digests.context, impl.core.members.list))
        impl.agenda.call(number);
    }
    if (sum != impl.shared.tick_sum) return "a tick's hash isn't that of all shared keyspaces";
    if (unequal != impl.shared.unequal) return "a keyspace is taken for equal, or for unequal, and isn't";
    if (impl.send_next(now))
      return "a session had a frame of type " + std::to_string(impl.outbox.poll_frame()->at(3)) +
             " to send, and didn't look at its keyspace";
    return {};
  }

 private:
  static bool is_equal(const Session::Impl::Shared& each) {
    const KeyspaceState& state = each.state;
    return each.gate.is_open() && state.is_persisted() && state.leaves.lost().empty() && each.peer.is_equal();
  }
};

}  // namespace syncline

// How a hub paces a link to another hub. net/ chooses it, and the session follows.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace syncline {

// How this end of a link sends. The defaults are those of a full mesh.
struct LinkPace {
  using Millis = std::chrono::milliseconds;
  enum class Peer : std::uint8_t {
    other,
    follower,      // It follows this hub, which is a relay.
    fellow_relay,  // Both hubs are relays.
    active_relay,  // This hub follows it, and asks it to count in its place.
    reserve,       // One of the two follows the other only if its active relay fails.
  };

  Peer peer = Peer::other;
  // The cluster has relays. So this hub may have to pass on any change, and changes take several rounds.
  Millis grace_for_rounds{0};
  Millis round{0};  // After a push, the link holds further messages about keyspaces for so long.
  // Ends each holding this long before the time of day is a multiple of `round`.
  std::optional<Millis> lead{};
  std::optional<Millis> own_round{};  // Takes the place of `round` while a change of this replica waits.
  int tick_factor = 1;                // Ticks and acknowledgements are so many times rarer.

  bool has_relays() const { return grace_for_rounds.count() > 0; }
  friend bool operator==(const LinkPace&, const LinkPace&) = default;
};

}  // namespace syncline

// What a link between hubs keeps if this hub takes part in the choice of relays. The transport makes that
// choice; see net/peers/README.md.
//
// Internal to the library.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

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

class RelayLink {
 public:
  static constexpr std::uint8_t message_type = 46;  // Of the FeatureMessage.
  // The first byte of a message. The numbers are part of the protocol.
  enum class Kind : std::uint8_t { note = 1, call = 2, tally = 3 };

  // Makes this end list the feature `relays`.
  void announce() { is_announced_ = true; }
  bool is_announced() const { return is_announced_; }

  const LinkPace& pace() const { return pace_; }
  void set_pace(const LinkPace& pace) { pace_ = pace; }

  // Keeps only the peer's last message of each kind, so that nothing queues up. Its reader parses it.
  void handle(std::string_view body) {
    const std::size_t kind = body.empty() ? 0 : static_cast<std::uint8_t>(body.front());
    if (is_announced_ && kind >= 1 && kind <= last_.size()) last_[kind - 1] = body;
  }
  // These return an empty text if there is no such message.
  const std::string& last(Kind kind) const { return last_[static_cast<std::size_t>(kind) - 1]; }
  std::string take(Kind kind) { return std::exchange(last_[static_cast<std::size_t>(kind) - 1], {}); }

  // Returns the number for this end's next roll call.
  std::uint64_t next_call() { return ++calls_; }

 private:
  bool is_announced_ = false;
  LinkPace pace_;
  std::array<std::string, 3> last_;
  std::uint64_t calls_ = 0;
};

}  // namespace syncline

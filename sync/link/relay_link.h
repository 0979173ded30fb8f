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

#include "sync/link_pace.h"

namespace syncline {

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

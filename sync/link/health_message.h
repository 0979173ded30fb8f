// The bytes by which peers compare their clocks, and ask each other about absent peers. See wire/README.md.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/link/hub_doubts.h"

namespace syncline {

struct SYNCLINE_EXPORT HealthMessage {
  // The numbers are part of the protocol.
  enum class Kind : std::uint8_t {
    clock_question = 1,  // Has the sender's clock, and asks for the receiver's.
    clock = 2,
    missed = 3,      // Names the peers to which the sender has no link.
    reached = 4,     // Names those of the receiver's missed peers to which the sender has a link.
    leaving = 5,     // The sender is about to leave, so its copy keeps no data safe.
    staying = 6,     // Takes `leaving` back.
    doubts = 7,      // Replaces the sender's earlier doubts.
    stamp = 8,       // Has the sender's first clock, plus the time since; see LinkDelay.
    last_stamp = 9,  // The sender sends little from now on.
  };
  static constexpr std::size_t names_max = 256;
  static constexpr std::size_t name_bytes_max = 300;
  static constexpr std::chrono::milliseconds wall_max{std::int64_t{1} << 60};

  // Returns nothing for a kind of a later release. Fails with `malformed` or `limit`.
  static Result<std::optional<HealthMessage>> parse(std::string_view body);
  // The message must be within the limits.
  std::string body() const;
  bool has_time() const { return kind <= Kind::clock || kind == Kind::stamp; }

  Kind kind = Kind::clock;
  std::chrono::milliseconds wall{0};  // Since 1970.
  std::vector<std::string> names{};   // Addresses, and ids of stores.
  HubDoubts doubts{};                 // With at most `names_max` hubs.

  friend bool operator==(const HealthMessage&, const HealthMessage&) = default;
};

}  // namespace syncline

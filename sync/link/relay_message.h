// The bytes by which hubs choose relays, and by which relays hold a roll call together. See wire/README.md.
//
// Internal to the library. Each parse() takes a body that begins with its kind, and fails with `malformed` or
// `limit`. It ignores the bytes that a later release may append. Each body() needs values within the limits.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

struct NamedRelay {
  static constexpr std::uint64_t lasting_rank = 0;

  std::array<std::uint8_t, 16> node{};
  std::uint64_t rank = 0;  // When it became a relay, by its own clock. The lower rank is the senior one.
  std::string address{};

  bool is_lasting() const { return rank == lasting_rank; }
  friend bool operator==(const NamedRelay&, const NamedRelay&) = default;
};

// What a hub tells a peer about itself and their link. It replaces the hub's earlier note.
struct SYNCLINE_EXPORT RelayNote {
  static constexpr std::size_t names_max = 256;  // In each list.
  static constexpr std::size_t address_bytes_max = 300;
  static constexpr std::size_t size_max = 65'536;

  static Result<RelayNote> parse(std::string_view body);
  std::string body() const;

  bool is_relay = false;
  bool is_leaving = false;
  bool is_cut_off = false;
  bool needs_link = false;
  bool appoints = false;  // The receiver shall become a relay.
  bool is_full = false;   // The receiver shall follow other relays.
  std::uint64_t rank = 0;
  std::size_t size = 0;  // About how many instances the sender lists.
  // The other relays to which the sender has a link. A follower names its active relay and that one's list.
  std::vector<NamedRelay> relays{};
  std::vector<std::string> outsiders{};  // The addresses of hubs that need a link to each other hub.

  friend bool operator==(const RelayNote&, const RelayNote&) = default;
};

// Asks a relay to hold a roll call with its followers.
struct SYNCLINE_EXPORT RelayCall {
  static Result<RelayCall> parse(std::string_view body);
  std::string body() const;

  std::uint64_t number = 0;  // It grows on each connection.

  friend bool operator==(const RelayCall&, const RelayCall&) = default;
};

// Answers a call. The sender has all that these followers had at some moment after the call arrived.
struct SYNCLINE_EXPORT RelayTally {
  static constexpr std::size_t stores_max = 1'024;
  static constexpr std::size_t store_bytes_max = 64;
  static constexpr std::chrono::milliseconds clock_max{std::int64_t{1} << 60};

  static Result<RelayTally> parse(std::string_view body);
  std::string body() const;

  std::uint64_t number = 0;
  std::chrono::milliseconds slowest_clock{0};  // Of the sender and these followers, at that moment.
  std::vector<std::string> stores{};

  friend bool operator==(const RelayTally&, const RelayTally&) = default;
};

}  // namespace syncline

// How a keyspace of a device stands with its hubs, and what a hub refuses. See docs/apps/delivery.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "../crdt/export.h"
#include "../wire/values.h"
#include "pass_progress.h"

namespace syncline {

// Why a hub doesn't take a device's changes, or doesn't serve a keyspace. Messages and stores have these
// numbers.
enum class Obstacle : std::uint8_t {
  not_accepted = 1,  // The hub gave no reason that this release knows.
  read_only,         // The device may only read.
  no_access,         // The device may not use the keyspace, or the hub doesn't let it in at all.
  not_held,          // The hub doesn't have the keyspace, and doesn't create it.
  hub_lost_data,     // The hub lacks changes of others that the device has, and may build on.
  log_lost,          // The device's log no longer has a change that the hub lacks.
  quota,             // The device's name began too many keyspaces or writers, or the hub has too many.
  foreign_actor,     // The device wrote changes under another name, or under none.
  hub_cannot_write,  // The hub's store takes no writes.
  hub_too_old,       // The hub's release couldn't read a change. Only stored work still has this cause.
  forbidden,         // The hub's write rules forbid a change.
  needs_judged,      // The hub judges the keyspace, and the device lacks it in ReplicaOptions::judged.
  store_stopped,     // The device's own store takes no writes, so nothing arrives. No message has this one.
  needs_login,       // The device needs a new token, now or soon. This doesn't change Delivery::state.
  damaged,           // The device's own copy is damaged, until a hub repairs it. No message has this one.
  stalled,           // No hub is equal or advancing, for no known reason. No message has this one.
};

// Returns the name of the value, such as "read_only".
SYNCLINE_EXPORT std::string_view cause_of(Obstacle obstacle);
// Return what is wrong, and what to do about it. Both texts are for people, and may change.
SYNCLINE_EXPORT std::string_view reason_of(Obstacle obstacle);
SYNCLINE_EXPORT std::string_view remedy_of(Obstacle obstacle);
// Convert to and from an obstacle's number. 0 stands for none, and an unknown number for `not_accepted`.
inline std::uint8_t number_of(std::optional<Obstacle> obstacle) {
  return obstacle ? static_cast<std::uint8_t>(*obstacle) : std::uint8_t{0};
}
SYNCLINE_EXPORT std::optional<Obstacle> obstacle_from(std::uint64_t number);

// The state of one keyspace on a device.
struct Delivery {
  // The first value that applies.
  enum class State : std::uint8_t {
    refused,      // Changes wait, and no hub takes them. `obstacle` says why.
    unavailable,  // No change waits, but the keyspace can't become equal to a hub's. `obstacle` says why.
    offline,      // No hub is connected.
    loading,      // The first sync hasn't come yet.
    sending,      // Changes are on their way to a hub.
    synced,       // A hub has all changes of this device.
  };

  std::string keyspace;
  State state = State::offline;
  // The first sync has come: the device has had all that a hub had at some moment, which may be nothing. It
  // stays true after a restart, until the keyspace is dropped or starts over.
  bool loaded = false;
  bool connected = false;                // A hub for this keyspace is connected.
  std::optional<Access> access;          // What a hub said last. Empty until one has.
  std::optional<PassProgress> progress;  // The state that is arriving from a hub.
  // Own changes that no hub is known to have, including those that a hub had and lost. Changes that the log
  // dropped before they were counted are estimated.
  std::uint64_t waiting = 0;
  std::optional<Obstacle> obstacle;  // It stays while the device is offline.
  std::string rule{};  // With `forbidden`, a sentence that names the key, the place and the rule.
};

// Returns the name of the value, such as "loading".
SYNCLINE_EXPORT std::string_view to_string(Delivery::State state);

// What became of one change of a device.
enum class ChangeFate : std::uint8_t { unknown, waiting, delivered, set_aside };

// A device has changes in a keyspace that this hub doesn't take.
struct RefusedWork {
  std::string device;                   // The name that it has proved. Empty if it has none.
  std::array<std::uint8_t, 16> node{};  // As in PeerGreeted.
  std::string keyspace;                 // Empty if the hub doesn't let the device in at all.
  Obstacle obstacle = Obstacle::not_accepted;
  std::string rule{};  // With `forbidden`, a sentence that names the key, the place and the rule.

  friend bool operator==(const RefusedWork&, const RefusedWork&) = default;
};

}  // namespace syncline

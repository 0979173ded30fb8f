// Work that a device has set aside, and the JSON that all interfaces show of deliveries. See
// docs/apps/delivery.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/export.h"
#include "../sync/delivery.h"

namespace syncline {

// Work that the rules forbid, or that waited in a keyspace when the device started over there or dropped it.
struct SetAside {
  std::uint64_t id = 0;  // 1, 2, 3... A store never uses an id again.
  std::string keyspace;
  std::chrono::milliseconds time{0};  // When it was set aside, since 1970.
  std::optional<Obstacle> obstacle;   // Empty if no hub had refused it.
  std::string values;                 // A JSON object, like the result of Replica::only_here().
  std::string rule{};  // With `forbidden`, a sentence that names the key, the place and the rule.
  // The references of the files that no hub had. Attachments::file() reads them until the item is dismissed.
  std::vector<std::string> files{};
  bool restorable = false;  // Replica::restore() can repeat the changes. Otherwise there are only the values.
  bool uncertain = false;   // Some changes may have left the device, and may take effect by themselves.
  bool arrived = false;     // All changes that had left have taken effect. A restore skips them.
  // It is no unsent work, but what a restored hub has lost, and a reader still had.
  bool lost_by_hub = false;

  friend bool operator==(const SetAside&, const SetAside&) = default;
};

struct RestoreOptions {
  bool skip_forbidden = false;     // Restores the allowed keys, and leaves the others in the item.
  bool even_if_uncertain = false;  // Accepts that a change counts twice if it arrives after all.
};

struct StartOverOptions {
  // Starts over although the hub's data differs at equal versions. All values are then set aside.
  bool force = false;
};

// Data of one keyspace that no other replica is proven to keep; see Replica::last_copies().
struct LastCopy {
  enum class Cause : std::uint8_t {
    unsent,       // The hubs lack changes.
    unconfirmed,  // No hub is known to lack anything, but none has confirmed its copy now.
    unheld,       // No linked hub that stays, and lasts as long as this replica, replicates the keyspace.
    refused,      // The hubs don't take the changes, or deny the keyspace.
    damaged,      // A hub's copy is damaged, or differs at equal versions.
    files,        // The hubs lack attached files.
    set_aside,    // Work was set aside.
  };

  std::string keyspace;
  Cause cause = Cause::unsent;
  std::string reason;  // For people. It may change.
  std::string remedy;  // For people. It may change.
};

// Returns the name of the value, such as "unsent".
SYNCLINE_EXPORT std::string_view to_string(LastCopy::Cause cause);

// Something that won't get better unless the user or an operator acts.
struct SyncProblem {
  enum class Kind : std::uint8_t {
    storage,    // The device's own store takes no writes.
    login,      // The device needs a new token, now or soon.
    delivery,   // The hubs refuse changes or the keyspace, or a copy is damaged. `obstacle` says more.
    files,      // The hubs refuse an attached file.
    set_aside,  // Work was set aside, and waits to be restored or dismissed.
  };

  Kind kind = Kind::delivery;
  std::string keyspace;              // Empty if it concerns the whole device.
  std::optional<Obstacle> obstacle;  // Empty with `files` and `set_aside`.
  std::string reason;                // For people. It may change.
  std::string remedy;                // For people. It may change.

  friend bool operator==(const SyncProblem&, const SyncProblem&) = default;
};

// What an app shows about all keyspaces of a device; see Replica::summary().
struct SyncSummary {
  // As far as the device knows, hubs have all its changes and files, and no work is set aside.
  bool safe = false;
  // The device is connected, knows its user's roles, and has what its hubs said that they had.
  bool current = false;
  // When that was last so, since 1970. Empty if it never was. It survives a restart.
  std::optional<std::chrono::milliseconds> current_at{};
  std::vector<SyncProblem> problems{};  // Empty if nobody must act.
};

// Returns the name of the value, such as "login".
SYNCLINE_EXPORT std::string_view to_string(SyncProblem::Kind kind);

// Return a JSON object, or an array of them.
SYNCLINE_EXPORT std::string delivery_json(const Delivery& delivery);
SYNCLINE_EXPORT std::string delivery_json(std::span<const Delivery> deliveries);
SYNCLINE_EXPORT std::string set_aside_json(std::span<const SetAside> items);
SYNCLINE_EXPORT std::string last_copies_json(std::span<const LastCopy> copies);
SYNCLINE_EXPORT std::string summary_json(const SyncSummary& summary);
SYNCLINE_EXPORT std::string refused_work_json(std::span<const RefusedWork> refusals);

}  // namespace syncline

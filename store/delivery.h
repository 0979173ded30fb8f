// Work that a device has set aside, and the JSON that all interfaces show of deliveries. See
// docs/delivery.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "../crdt/export.h"
#include "../sync/delivery.h"

namespace syncline {

// The work that waited in a keyspace when the device started over there, or dropped it.
struct SetAside {
  std::uint64_t id = 0;  // 1, 2, 3... A store never uses an id again.
  std::string keyspace;
  std::chrono::milliseconds time{0};  // When it was set aside, since 1970.
  std::optional<Obstacle> obstacle;   // Empty if no hub had refused it.
  std::string values;                 // A JSON object, like the result of Replica::only_here().
  std::string rule{};  // With `forbidden`, a sentence that names the key, the place and the rule.
  // The references of the files that no hub had. Attachments::file() reads them until the item is dismissed.
  std::vector<std::string> files{};

  friend bool operator==(const SetAside&, const SetAside&) = default;
};

// Return a JSON object, or an array of them.
SYNCLINE_EXPORT std::string delivery_json(const Delivery& delivery);
SYNCLINE_EXPORT std::string delivery_json(std::span<const Delivery> deliveries);
SYNCLINE_EXPORT std::string set_aside_json(std::span<const SetAside> items);
SYNCLINE_EXPORT std::string refused_work_json(std::span<const RefusedWork> refusals);

}  // namespace syncline

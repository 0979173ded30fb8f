// Queues the events of a keyspace for JavaScript, which takes them after the call that caused them. So no
// watcher of the app ever runs inside the module. src/data/events.ts reads what this writes.
#pragma once

#include <cstdint>
#include <string_view>

#include "store/keyspace.h"
#include "sync/prefix_map.h"

namespace syncline::web {

class Watch {
 public:
  explicit Watch(std::uint32_t keyspace_id) : keyspace_id_(keyspace_id) {}
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Queues each change from now on. Call it once, and not inside an update.
  void begin(Keyspace& keyspace);
  // Adds or takes back one wish for the details of keys with this prefix. Other events have only key and
  // type.
  void want_details(std::string_view prefix, bool is_wanted);

 private:
  std::uint32_t keyspace_id_;
  PrefixMap<std::size_t> wishes_;  // How many there are for each prefix.
  Subscription changes_;
  Subscription drops_;
};

}  // namespace syncline::web

// The events of an engine that wait for poll_event().
//
// What peers can cause is limited. Changes aren't, because watchers must see them all. Internal to sync/.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sync/engine.h"

namespace syncline {

class EventQueue {
 public:
  static constexpr std::size_t requests_max = 256;

  // Holds at most `notices_max` notices, and as many names of offered keyspaces.
  explicit EventQueue(std::size_t notices_max) : notices_max_(notices_max) {}

  void add(LeavesChanged changed) { events_.emplace_back(std::move(changed)); }
  // Each of these drops the event if there are too many of its kind. add(Asked) then returns false.
  void add(Notice notice);
  bool add(Asked asked);
  void add(KeyspacesOffered offered);
  bool empty() const { return events_.empty(); }
  // Removes and returns the oldest event.
  std::optional<EngineEvent> poll();

 private:
  const std::size_t notices_max_;
  std::deque<EngineEvent> events_;
  std::size_t notices_ = 0;
  std::size_t requests_ = 0;
  std::size_t offers_ = 0;  // How many names of offered keyspaces wait.
};

}  // namespace syncline

// The requests that a keeper passes on. Its fronts hold the rights of bounded counters, but have no other
// peer.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sync/events.h"

namespace syncline {

class RelayedRequests {
 public:
  using Slot = std::optional<std::uint32_t>;  // Of a front. Empty for any other peer.
  using Cursor = std::uint64_t;
  // A link that falls further behind misses requests, which may get lost anyway.
  static constexpr std::size_t size_max = 64;

  void add(Slot from, Asked asked) {
    if (recent_.size() == size_max) recent_.erase(recent_.begin());
    recent_.push_back({++added_, from, std::move(asked)});
  }

  // Returns the cursor of a new link, which gets no earlier requests.
  Cursor end() const { return added_; }

  // Returns the next request for a link, and advances its cursor. A request never returns to its front, and
  // one from another peer goes only to fronts. So none goes round in a circle.
  std::optional<Asked> poll(Slot to, Cursor& cursor) const {
    for (const Entry& entry : recent_) {
      if (entry.number <= cursor) continue;
      cursor = entry.number;
      if (entry.from != to) return entry.asked;
    }
    return std::nullopt;
  }

 private:
  struct Entry {
    Cursor number = 0;
    Slot from;
    Asked asked;
  };

  std::vector<Entry> recent_;
  Cursor added_ = 0;
};

}  // namespace syncline

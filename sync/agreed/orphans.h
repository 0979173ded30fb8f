// Finds the requests that no caller waits for, because their process has died.
//
// To remove a request is always safe. Its fate is in the agreed keyspace, and a caller that still waits
// writes it again about once a second.
//
// Internal to sync/agreed/.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "crdt/dot.h"
#include "sync/agreed/own_requests.h"
#include "sync/engine.h"

namespace syncline {

class Orphans {
 public:
  // The time between two searches. A request of another replica is an orphan if it wasn't repeated meanwhile.
  static constexpr std::chrono::milliseconds patience{10'000};

  enum class Scope {
    own,  // Only requests that an earlier run wrote under this replica's actor.
    all,  // Requests of other actors, too.
  };

  bool is_due(std::chrono::milliseconds now) const { return now >= due_; }
  // Returns the leaves to remove. `own` has the requests of this run. O(requests in `votes`).
  std::vector<std::string> find(const Engine& engine, const KeyspaceState& votes, const OwnRequests& own,
                                Scope scope, std::chrono::milliseconds now);

 private:
  std::chrono::milliseconds due_ = std::chrono::milliseconds::min();
  std::map<std::string, Dot, std::less<>> seen_;  // The requests of others at the last search, by leaf.
};

}  // namespace syncline

// Finds the items that return by themselves, because the rules were corrected.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "store/core/access/replica_gate.h"
#include "store/core/commit/aside_list.h"
#include "store/core/links/links.h"

namespace syncline {

class WorkReturns {
 public:
  // An item that needs a decision.
  struct Due {
    std::uint64_t id = 0;
    bool is_replaced = false;  // The app has replaced its work, so it must stay for good.
  };

  WorkReturns(AsideList& list, const Links& links) : list_(list), links_(links) {}

  // Returns the oldest item that the app has replaced, or that wasn't tried under the present rules and hubs.
  // O(items that may return + new changes).
  std::optional<Due> find_due(const WriteAccess& access);
  // Notes that an item needs no further try until the rules or the hubs change.
  void note_tried(Engine& engine, std::uint64_t id);

 private:
  struct Candidate {
    std::string keyspace;
    LaterEdits later;
    std::optional<std::uint64_t> tried_at{};  // A revision of the rules and hubs.
  };

  void follow_list(Engine& engine);
  bool has_caught_up(Engine& engine, const KeyspaceState& keyspace, Time now) const;

  AsideList& list_;
  const Links& links_;
  std::map<std::uint64_t, Candidate> candidates_;  // By id.
  std::uint64_t generation_ = 0;                   // Of the engine.
  std::optional<std::uint64_t> list_revision_;
};

}  // namespace syncline

// What the parts above the Committer do between the steps of a commit. None of them releases the lock.
//
// Internal to store/.
#pragma once

#include "crdt/error.h"
#include "store/core/access/replica_gate.h"

namespace syncline {

class CommitListener {
 public:
  virtual ~CommitListener() = default;

  // Takes the engine's events. Returns whether it has new changes, because this replica answered a request.
  virtual bool handle_events(const WriteAccess& access) = 0;
  // Follows the list of members. Returns whether this store wrote to it, which needs another commit.
  virtual bool tend_members(const WriteAccess& access) = 0;
  // Notes the end of a commit for which changes or callers had waited.
  virtual void handle_awaited_commit(const WriteAccess& access) = 0;
  // Notes that a failed commit undid updates which had already returned.
  virtual void handle_undone(const Error& why) = 0;
  // Notes that Engine::tidy() has work.
  virtual void handle_untidy() = 0;
};

}  // namespace syncline

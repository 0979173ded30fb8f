// Replaces this replica's copy of an agreed keyspace by another order: one that it recovers, or one that a
// hub has recovered. sync/agreed/README.md has the rules.
//
// Internal to store/. Use it under the replica's lock. The functions that take the lock release it meanwhile.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "store/core/commit/aside_list.h"
#include "store/dropping/drops.h"

namespace syncline {

class OrderChanges {
 public:
  OrderChanges(Agreements& agreements, AsideList& aside, Committer& committer, Drops& drops,
               SlotTable& keyspaces, Notifier& notifier, Links& links, ReplicaLog& log)
      : agreements_(agreements),
        aside_(aside),
        committer_(committer),
        drops_(drops),
        keyspaces_(keyspaces),
        notifier_(notifier),
        links_(links),
        log_(log) {}

  // Empties the keyspace and its votes, and sets these values aside unless they are an empty object. If it
  // `abandons` the order, this replica refuses that one, until this is called while the keyspace is empty.
  // Call Committer::await_idle() first.
  Result<void> give_up(WriteAccess access, const std::string& name, std::string values, bool abandons);

  // Fails unless this replica may begin a new order with its copy. Doesn't ask the voters.
  Result<void> check_source(const WriteAccess& access, const std::string& name) const;
  // Founds `target` with the data of `source`, and this replica as its only voter. They may be one keyspace.
  Result<void> recover(ReplicaLock& lock, const std::string& source, const std::string& target);
  // Returns the keyspaces whose recovery a kill or a failed commit has interrupted.
  static std::vector<std::string> unfinished(const WriteAccess& access);
  Result<void> finish(ReplicaLock& lock, const std::string& name);

  // Returns whether a linked hub has a recovered order that replaces the one here.
  bool is_replaced(const WriteAccess& access, const std::string& name) const;
  // If is_replaced(), sets the copy here aside, so that the hub's order arrives.
  Result<void> follow(ReplicaLock& lock, const std::string& name);
  // Returns the keyspaces in which that order has arrived, and which await review_aside().
  std::vector<std::string> followed(const WriteAccess& access) const;
  // Dismisses the copy that follow() has set aside, if the recovery has undone nothing of it.
  Result<void> review_aside(ReplicaLock& lock, const std::string& name);

 private:
  Committed empty(WriteAccess access, std::string_view name, Drops::WhenGone when_empty);
  Result<void> store_fact(WriteAccess access, const std::string& key, std::string_view bytes);

  Agreements& agreements_;
  AsideList& aside_;
  Committer& committer_;
  Drops& drops_;
  SlotTable& keyspaces_;
  Notifier& notifier_;
  Links& links_;
  ReplicaLog& log_;
};

}  // namespace syncline

// The waits of the *_async() calls. An open wait costs nothing until its trigger or its timeout comes.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "store/core/slots/slot_table.h"
#include "store/core/watch/wait.h"

namespace syncline {

class OpenWaits {
 public:
  using Millis = std::chrono::milliseconds;  // By Timekeeper::chore_time().
  using Id = std::uint64_t;                  // Never 0.
  using Then = std::function<void(Result<void>)>;

  OpenWaits(Timekeeper& keeper, SlotTable& keyspaces) : keeper_(keeper), keyspaces_(keyspaces) {}

  // Begins a wait, and looks at it once. The replica must be open.
  Id add(ReplicaLock& lock, AwaitedState awaited, Millis end, Then then);
  // Ends a wait, unless it has ended.
  void finish(Id id, Result<void> result);
  // Ends all waits with `closed`.
  void close();

  bool empty() const { return all_.empty(); }
  // Notes that something has happened which isn't a change of a keyspace.
  void note_news() { has_news_ = true; }
  void note_change(const KeyspaceSlot& slot);
  // Looks at the waits whose trigger has come, if they are few. Leaves many to run(), so that no commit and
  // no link pays for them.
  void tend(ReplicaLock& lock);

  Millis due() const;
  // Ends some of the waits that are late, and looks at some that tend() has left.
  void run(ReplicaLock& lock);
  // Returns what follows the waits that have ended. Run and destroy it without the lock.
  std::vector<std::function<void()>> take_sequels() { return std::exchange(sequels_, {}); }

 private:
  using Group = const KeyspaceSlot*;  // The keyspace whose data its waits need, or null for those for peers.
  struct Entry {
    AwaitedState awaited;
    Millis end;
    Then then;
  };

  static constexpr std::size_t looks_at_once = 128;

  static Group group_of(const AwaitedState& awaited) {
    return awaited.trigger == AwaitedState::Trigger::data ? awaited.slot : nullptr;
  }
  void look(ReplicaLock& lock, Id id, bool is_late);

  Timekeeper& keeper_;
  SlotTable& keyspaces_;

  Id last_id_ = 0;
  std::map<Id, Entry> all_;
  std::set<std::pair<Millis, Id>> by_end_;
  std::map<Group, std::set<Id>> groups_;
  std::vector<std::function<void()>> sequels_;

  std::uint64_t changes_seen_ = 0;  // For Engine::for_each_changed().
  bool has_news_ = false;
  std::vector<Group> triggered_;
  std::set<Group> left_;   // Large groups that were triggered since the last sweep began.
  std::vector<Id> sweep_;  // What the running sweep still has to look at, the oldest last.
  Millis next_sweep_{0};
};

}  // namespace syncline

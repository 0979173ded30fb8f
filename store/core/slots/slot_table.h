// The slots of a replica's keyspaces, and the tokens of their updates.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/commit/committer.h"
#include "store/core/slots/collecting_schedule.h"
#include "store/core/slots/keyspace_slot.h"

namespace syncline {

// Return the errors for changes of the list of members, and of the list of work that was set aside.
Error system_error();
Error aside_error();

class SlotTable {
 public:
  SlotTable(Committer& committer, Links& links) : committer_(committer), links_(links) {}

  // Makes the slot if there is none.
  KeyspaceSlot& slot(std::string_view name);
  // Returns null if there is no such slot.
  KeyspaceSlot* find_slot(std::string_view name);
  bool is_locked(std::string_view name) const;
  // Returns the slot whose turn it is, or null if there are none.
  KeyspaceSlot* next_slot(CollectingSchedule& turns);

  // Creates the slot's keyspace. If that fails, its problem() and each later call on it report why.
  void create(const WriteAccess& access, KeyspaceSlot& slot);
  // Creates the slot's keyspace unless it exists, and commits.
  void open(ReplicaLock& lock, KeyspaceSlot& slot);
  // If the disk failed when this keyspace was dropped, tries that commit again.
  void finish_drop(ReplicaLock& lock, std::string_view name);

  // ---- events ----
  void note_dropped(KeyspaceSlot& slot, const Error& why);
  void set_locked(KeyspaceSlot& slot, bool is_locked);
  // Notes that the engine has discarded a keyspace on trial.
  void note_discarded(std::string_view name);
  // Makes the next flush() of each keyspace fail.
  void note_undone(const Error& why);
  // Ends all handles and their watches.
  void close();

  // ---- expired keys ----
  // Returns null unless an Expiry runs.
  const KeyScreens* screens() const { return screens_.get(); }
  // Gives the screens, which may be null, to all slots that they cover. Returns the former ones.
  std::unique_ptr<KeyScreens> replace_screens(std::unique_ptr<KeyScreens> screens);

  // ---- tokens ----
  const UpdateTokens& tokens() const { return committer_.tokens(); }
  // Remembers the token of an update. The next record takes it along.
  void add_token(const KeyspaceSlot& slot, std::string_view token);
  void restore_tokens(std::span<const TokenRecord> stored);
  // Returns the tokens that no drop has made void, the oldest first.
  std::vector<TokenRecord> valid_tokens() const;

 private:
  void assign_screens(KeyspaceSlot& slot) const;

  Committer& committer_;
  Links& links_;
  std::map<std::string, KeyspaceSlot, std::less<>> slots_;
  std::unique_ptr<KeyScreens> screens_;
};

}  // namespace syncline

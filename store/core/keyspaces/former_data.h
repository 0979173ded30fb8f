// Keeps updates true after their keyspace was dropped or handed over.
//
// The keyspace then begins empty, although its data lives on at other hubs. Until that data is back, an
// erasure would remove nothing, a condition would see nothing, and a repeated update would count again.
//
// Internal to store/. Use it under the replica's lock, and outside a transaction.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/core/commit/committer.h"
#include "store/core/slots/slot_table.h"
#include "sync/own/drop_notes.h"

namespace syncline {

// The notes of one drop. Add the keyspaces while they exist.
class Bequest {
 public:
  Bequest(Committer& committer, SlotTable& keyspaces, const Links& links, ReplicaLog& log);

  // Adds a keyspace of which this peer has all changes.
  void add(const WriteAccess& access, const std::string& name, DropNote::Fate fate, const Session* heir);
  // Adds a keyspace that goes whether a peer has it or not. Updates won't wait for its data.
  void add_unchecked(const WriteAccess& access, const std::string& name);
  // Writes the notes into the engine, so that the record of the drop takes them along.
  Result<void> write(const WriteAccess& access);
  // Commits the notes after the drop, if the disk has room for them. May release the lock.
  void try_commit(ReplicaLock& lock);

 private:
  struct Entry {
    std::string name;
    DropNote note;
    std::vector<std::string> tokens{};
    bool voids_older_tokens = false;
  };

  Committer& committer_;
  SlotTable& keyspaces_;
  const Links& links_;
  ReplicaLog& log_;
  std::vector<Entry> entries_;
  std::map<UpdateTokens::Life, std::vector<const std::string*>> tokens_;  // Valid until the drop.
};

// Returns whether the keyspace, which need not exist, waits for data that this replica left to other hubs.
bool awaits_former_data(const WriteAccess& access, const Links& links, std::string_view name);
// Like awaits_former_data(), before an update of an open keyspace. Remembers if the wait has ended.
bool begin_without_former_data(const WriteAccess& access, const Links& links, const Committer& committer,
                               KeyspaceSlot& slot);
// Returns the error for an update that depends on that data.
Error former_data_error(std::string_view name);
// Commits an update of a keyspace that waits for its data, unless the update depends on that data.
Result<Version> commit_without_former_data(Engine& engine, std::string_view name, Transaction transaction);

// Returns the version for an update whose token is known, or fails if the earlier update had another print.
Result<Version> answer_to_repetition(std::string_view token, std::string_view earlier_print, Version version);
// Returns that answer if an update with this token was made before a drop, and still counts.
std::optional<Result<Version>> repeated_since_drop(const WriteAccess& access, const Links& links,
                                                   std::string_view name, std::string_view token);

}  // namespace syncline

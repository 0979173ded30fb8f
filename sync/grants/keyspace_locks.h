// The keyspaces that a user's device keeps, but doesn't show, because its hubs deny them
// (sync/border/README.md).
//
// Internal to sync/, store/ and net/.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/export.h"
#include "sync/grants/told_facts.h"

namespace syncline {

class SYNCLINE_EXPORT KeyspaceLocks {
 public:
  explicit KeyspaceLocks(ToldFacts& told) : facts_(told) {}

  void note_name(std::string_view name) { has_user_ = name.starts_with("user:"); }
  bool has_user() const { return has_user_; }
  bool is_locked(std::string_view keyspace) const;
  void set_locked(std::string_view keyspace, bool locks);
  std::vector<std::string> locked() const;
  // A hub says nothing about a keyspace that it denies. So after a restore, it may lack any locked one.
  void note_restore();
  bool was_locked_at_restore(std::string_view keyspace) const;
  // Returns the keyspaces whose locks may have changed since the last call.
  bool has_lock_news() const { return !news_.empty(); }
  std::set<std::string> take_lock_news() { return std::exchange(news_, {}); }

 protected:
  void restore_locks();
  std::uint64_t lock_changes() const { return changes_; }

 private:
  ToldFacts& facts_;
  bool has_user_ = false;
  std::set<std::string> news_;
  std::uint64_t changes_ = 0;
};

}  // namespace syncline

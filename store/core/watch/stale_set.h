// The stale keys of one copy, by keyspace; see store/core/watch/stale_keys.h.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "store/core/chores/chores.h"
#include "store/core/commit/committer.h"
#include "store/core/slots/slot_table.h"
#include "store/core/watch/key_deadlines.h"
#include "store/core/watch/stale_keys.h"

namespace syncline {

// What the copy of one keyspace lacks. Only its StaleSet reads and changes it.
class StaleKeyspace {
  friend class StaleSet;

  // unread, outdated -> scanning -> following <- resuming. Each state may turn into `outdated`.
  enum class State {
    unread,     // The copy has nothing of the keyspace.
    outdated,   // What the copy has is void.
    scanning,   // The copy has the keys before `from_`, except for `keys_`.
    resuming,   // The copy lacks `keys_`, and what changed since `cursor_`.
    following,  // The copy lacks `keys_`.
  };

  const std::string* name_ = nullptr;
  State state_ = State::following;
  absl::flat_hash_set<std::string> keys_;  // Their paths.
  std::size_t bytes_ = 0;                  // Of `keys_`.
  std::string last_;  // The key written last since a read. A change has many leaves of it.
  std::string from_;
  std::unique_ptr<CopyCursor> cursor_;
  std::unique_ptr<KeyDeadlines> deadlines_;  // Null unless the copy hides expired keys here.
  std::size_t leaves_ = 0;                   // How many the keyspace had at the last read.
  bool is_queued_ = false;
  bool has_moved_ = false;
};

class StaleSet {
 public:
  StaleSet(StaleKeys::Options options, StaleSigns& signs, Committer& committer, Chores& chores,
           const SlotTable& slots);

  const StaleKeys::Options& options() const { return options_; }
  // The reference is valid until start().
  StaleKeyspace& keyspace(const std::string& name);

  void note_leaf(StaleKeyspace& keyspace, std::string_view leaf);
  void note_all(StaleKeyspace& keyspace);
  // Notes that changes which the copy may already have are on disk now.
  void note_moved(StaleKeyspace& keyspace);
  // Marks the keys that the clock has hidden, or shown again, since the last call.
  void note_time(const WriteAccess& access);
  // Marks all keys that these screens or the present ones may hide. `former` may be null.
  void note_new_screens(const KeyScreens* former);
  void note_closed() { raise(signs_.has_keys); }

  // Like the functions of StaleKeys.
  void start(const WriteAccess& access, StaleKeys::Cursors&& cursors);
  Result<StaleKeys::Progress> take(const WriteAccess& access, StaleKeyReader& copy, bool renews_cursors);

 private:
  using State = StaleKeyspace::State;

  void raise(std::atomic<bool>& sign) const;
  void queue(StaleKeyspace& keyspace);
  bool follows(std::string_view leaf) const;
  bool is_screened_by(const KeyScreens* screens, const StaleKeyspace& keyspace) const;
  void screen(const WriteAccess& access, StaleKeyspace& keyspace, Reader& reader);
  void add(StaleKeyspace& keyspace, std::string_view path);
  void clear(StaleKeyspace& keyspace, State state);

  void resume(const WriteAccess& access, StaleKeyspace& keyspace, const KeyspaceState* stored);
  bool is_most(const WriteAccess& access, const StaleKeyspace& keyspace, const KeyspaceState* stored) const;
  Result<bool> read(const WriteAccess& access, StaleKeyspace& keyspace, const KeyspaceState& stored,
                    StaleKeyReader& copy, std::size_t& room);
  std::optional<CopyCursor> cursor_of(const WriteAccess& access, const KeyspaceState& stored,
                                      ReadAccess::View view) const;

  StaleKeys::Options options_;
  std::vector<std::string> leaf_prefixes_;
  StaleSigns& signs_;
  Committer& committer_;
  Chores& chores_;
  const SlotTable& slots_;
  std::map<std::string, StaleKeyspace> keyspaces_;
  std::deque<StaleKeyspace*> queued_;
  std::vector<StaleKeyspace*> moved_;
  std::size_t keys_ = 0;   // In all keyspaces.
  std::size_t bytes_ = 0;  // Of those keys.
  // How many keys became stale since a take() that left some. Empty after one that left none.
  std::optional<std::size_t> added_;
};

}  // namespace syncline

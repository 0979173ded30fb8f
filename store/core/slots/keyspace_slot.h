// One name of a keyspace. Handles point to it, and it lives as long as the last of them.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/core/access/read_access.h"
#include "store/core/callbacks/watch_queue.h"
#include "store/core/commit/update_tokens.h"
#include "store/core/reading/key_screens.h"
#include "store/core/slots/collecting_walk.h"

namespace syncline {

class SeenLeases;

class SharedRead;

struct KeyspaceSlot {
  KeyspaceSlot(std::string_view its_name, ReadAccess::View its_view, UpdateTokens::Life life)
      : name(its_name), view(its_view), life_(life) {}

  // Returns the keyspace, or null with the reason in problem(). Finds it again after it was dropped and
  // created.
  KeyspaceState* find(const WriteAccess& access) { return find_in(&access.engine()); }
  const KeyspaceState* find(const ReadAccess& access) {
    return access.is_open() ? find_in(access.engine_if_open()) : nullptr;
  }
  // A locked keyspace counts as absent, except for this call. Use it only for what shows no data.
  const KeyspaceState* find_even_if_locked(const WriteAccess& access) {
    return is_locked_ ? access.engine().find_keyspace(name) : find(access);
  }
  bool is_locked() const { return is_locked_; }
  // Returns the keyspace if the last search found it, and it still exists.
  const KeyspaceState* found(const SharedRead& /*admitted*/) const { return keyspace_; }
  // Returns an access during which the keyspace exists. Fails with problem().
  Result<WriteAccess> enter(ReplicaLock& lock);
  // Returns whether the last search found the keyspace, and it still exists.
  bool is_found() const { return keyspace_ != nullptr; }
  KeyspaceState& keyspace(const WriteAccess& access) const {
    SYNCLINE_ASSERT(access.is_current() && is_found());
    return *keyspace_;
  }
  const Error& problem() const { return problem_; }

  // Returns what hides expired keys from the app's reads and updates. Returns null if no key can expire here.
  const KeyScreens* screens() const { return screens_.load(std::memory_order_acquire); }

  // Changes when the keyspace is dropped, so that older tokens become void.
  UpdateTokens::Life life() const { return life_; }
  // Returns why updates that had already returned were undone, but only once.
  std::optional<Error> take_undone() { return std::exchange(undone_, std::nullopt); }
  void note_undone(const Error& why) { undone_ = why; }

  // ---- these never change, so they need no lock ----
  const std::string name;
  const ReadAccess::View view;  // What reads show.

  // ---- what other parts keep for each keyspace ----
  Watchers watchers;
  bool is_whole = false;  // It is known to wait for no data from before a drop (former_data.h).
  std::unique_ptr<CollectingWalk> collecting;  // Null before the first walk.
  std::shared_ptr<SeenLeases> leases;          // Null until a call of hold() has failed.

 private:
  friend class SlotTable;

  KeyspaceState* find_in(Engine* engine);

  std::atomic<KeyspaceState*> keyspace_ = nullptr;  // A reader under the lock may set it beside shared ones.
  std::atomic<const KeyScreens*> screens_ = nullptr;
  Error problem_{Errc::closed, "the keyspace isn't open"};
  UpdateTokens::Life life_;
  bool is_locked_ = false;
  std::optional<Error> undone_;
};

}  // namespace syncline

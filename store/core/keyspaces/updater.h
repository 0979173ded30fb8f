// Makes the updates of the application: alone, in a batch, or in two steps.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/core/access/write_inside.h"
#include "store/core/commit/committer.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/keyspaces/turn.h"
#include "store/core/slots/slot_table.h"

namespace syncline {

// Returns why Keyspace::update() can't write here with this token, which may be null.
std::optional<Error> why_no_update(const KeyspaceSlot& slot, const std::string_view* token);

struct BatchedUpdate {
  KeyspaceSlot* slot;
  std::optional<std::string> token;
  std::function<void(Update&)> write;  // Never throws.
  std::function<void(Result<Version>)> done;
};

class Updater {
 public:
  using Write = absl::FunctionRef<void(Update&)>;

  Updater(Committer& committer, SlotTable& keyspaces, Links& links)
      : committer_(committer), keyspaces_(keyspaces), links_(links) {}

  // Writes, commits, and ends the turn. `token` may be null.
  Result<Version> write_and_commit(Turn& turn, KeyspaceSlot& slot, const std::string_view* token,
                                   Write write);
  // Takes the lock, makes the updates that `take` then returns, and waits for their one commit. An update
  // that fails doesn't harm the others. Calls each `done` without the lock.
  void write_batch(const std::shared_ptr<Turns>& turns, absl::FunctionRef<std::vector<BatchedUpdate>()> take,
                   Notifier::Room room = Notifier::Room::ignored);
  // Makes one update, and leaves the commit and `done` to the caller.
  Result<Version> write_in_batch(ReplicaLock& lock, const BatchedUpdate& update);

  // ---- the steps; the slot's keyspace must exist ----
  // Returns answer_to_repetition() if an update with this token was made before, and still counts.
  std::optional<Result<Version>> repeated(const WriteAccess& access, const KeyspaceSlot& slot,
                                          std::string_view token) const;
  // Returns whether the keyspace waits for data from before a drop.
  bool lacks_data(const WriteAccess& access, KeyspaceSlot& slot) const {
    return !slot.is_whole && begin_without_former_data(access, links_, committer_, slot);
  }
  // Begins the transaction of an update, which sees no expired keys.
  [[gnu::always_inline]] static Transaction begin(const WriteAccess& access, const KeyspaceSlot& slot) {
    const std::chrono::milliseconds wall = access.wall_time();
    Transaction transaction = access.engine().begin(slot.keyspace(access), {.wall = wall});
    if (const KeyScreens* const screens = slot.screens()) screens->screen(transaction, wall);
    return transaction;
  }
  // Runs `write`, and applies what it wrote.
  [[gnu::always_inline]] Result<Version> run(const WriteAccess& access, KeyspaceSlot& slot, Write write) {
    if (!committer_.app_gate().is_open())
      if (auto refused = committer_.app_gate().write_refusal(slot.name))
        return tl::unexpected(*std::move(refused));
    const bool is_partial = lacks_data(access, slot);
    Transaction transaction = begin(access, slot);
    write_inside(access, transaction, write);
    return apply(access, slot, std::move(transaction), is_partial);
  }
  // Runs `write`, and fails like run(), but writes nothing. It asks neither the disk nor the AppGate.
  Result<void> rehearse(const WriteAccess& access, KeyspaceSlot& slot, Write write);
  // Applies a transaction. `is_partial` is what lacks_data() returned before it began.
  [[gnu::always_inline]] Result<Version> apply(const WriteAccess& access, const KeyspaceSlot& slot,
                                               Transaction&& transaction, bool is_partial) {
    if (committer_.known_refusal()) committer_.screen_update(transaction);
    links_.wake_later();
    if (is_partial) return commit_without_former_data(access.engine(), slot.name, std::move(transaction));
    return access.engine().commit(std::move(transaction));
  }

 private:
  Result<Version> write_to(const WriteAccess& access, KeyspaceSlot& slot, const std::string_view* token,
                           Write write);

  Committer& committer_;
  SlotTable& keyspaces_;
  Links& links_;
};

}  // namespace syncline

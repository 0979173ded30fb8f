#include "store/core/keyspaces/first_change.h"

#include <optional>
#include <string_view>
#include <utility>

#include "store/core/access/write_inside.h"
#include "store/core/keyspaces/former_data.h"
#include "sync/seed.h"

namespace syncline {
namespace {

// A keyspace on trial (Engine::begin_trial()). It is discarded unless keep() was called.
class KeyspaceTrial {
 public:
  KeyspaceTrial(const WriteAccess& access, SlotTable& keyspaces, Links& links, std::string_view name)
      : engine_(access.engine()), keyspaces_(keyspaces), links_(links), name_(name) {
    // Watchers that wait for the keyspace must get its first change.
    if (KeyspaceSlot* const slot = keyspaces_.find_slot(name_)) slot->find(access);
  }
  KeyspaceTrial(const KeyspaceTrial&) = delete;
  KeyspaceTrial& operator=(const KeyspaceTrial&) = delete;
  ~KeyspaceTrial() {
    if (engine_.end_trial(keeps_)) {
      links_.wake_later();
    } else {
      keyspaces_.note_discarded(name_);
    }
  }

  void keep() { keeps_ = true; }

 private:
  Engine& engine_;  // The trial ends before the lock is released.
  SlotTable& keyspaces_;
  Links& links_;
  std::string_view name_;
  bool keeps_ = false;
};

Result<Version> apply_first_change(const WriteAccess& access, const Links& links, KeyspaceState& keyspace,
                                   std::string_view name, const KeyspaceAdmin::FirstChange& change,
                                   const KeyScreens* screens) {
  const auto write = [&](Transaction& transaction) { write_inside(access, transaction, change.write); };
  const LongWrite long_write(access);
  if (change.is_seed) {
    const auto seed = Seed::make(name, access.engine().options(), write);
    return seed ? access.engine().seed(keyspace, *seed) : tl::unexpected(seed.error());
  }
  const bool lacks_data = awaits_former_data(access, links, name);
  Transaction transaction = access.engine().begin(keyspace, {.wall = access.wall_time()});
  if (screens != nullptr) screens->screen(transaction, access.wall_time());
  write(transaction);
  if (lacks_data) return commit_without_former_data(access.engine(), name, std::move(transaction));
  return access.engine().commit(std::move(transaction));
}

}  // namespace

// Keeps the lock until the store has taken the change, so that no link can announce the keyspace before.
Result<Version> create_on_trial(WriteAccess access, Committer& committer, SlotTable& keyspaces, Links& links,
                                std::string_view name, const KeyspaceAdmin::FirstChange& change) {
  if (change.token)
    if (auto repeated = repeated_since_drop(access, links, name, *change.token)) return *std::move(repeated);
  if (const auto refused = committer.refusal(access)) return tl::unexpected(*refused);
  if (const auto refused = committer.app_gate().write_refusal(name); refused && !change.is_seed)
    return tl::unexpected(*refused);
  const auto keyspace = access.engine().begin_trial(name);
  if (!keyspace) return tl::unexpected(keyspace.error());
  std::optional<KeyspaceTrial> trial(std::in_place, access, keyspaces, links, name);
  Result<Version> written = apply_first_change(access, links, **keyspace, name, change, keyspaces.screens());
  if (!written) return written;
  KeyspaceSlot& slot = keyspaces.slot(name);
  // Once hubs have the new keyspace, they no longer show that the former one is gone.
  if (slot.find(access) != nullptr) begin_without_former_data(access, links, committer, slot);
  if (change.token) keyspaces.add_token(slot, *change.token);
  const auto end_trial = [&](const WriteAccess&, const Result<void>& taken) {
    if (taken) trial->keep();
    trial.reset();
  };
  const Result<void> stored = committer.commit(std::move(access), Need::alone, end_trial).stored;
  return stored ? written : tl::unexpected(stored.error());
}

}  // namespace syncline

// The calls that drop a keyspace or replace its data, and the watch for that.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/attachments/file_connector.h"
#include "store/core/links/hub_doubts.h"
#include "store/core/replica_state.h"
#include "store/delivery/delivery_admin.h"
#include "store/delivery/only_here.h"
#include "store/delivery/setting_aside.h"
#include "store/dropping/copy_proof.h"
#include "store/dropping/drops.h"
#include "store/system/thread.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// A device sets its work aside instead, and a replica outside of a cluster expects no other copy.
bool needs_heir(const WriteAccess& access, const detail::ReplicaHandle& state, const std::string& name) {
  Engine& engine = access.engine();
  const KeyspaceState* const keyspace = engine.find_keyspace(name);
  if (keyspace == nullptr || !has_delivery(name) || SettingAside::is_on_device(engine, *keyspace))
    return false;
  const bool has_node = engine.is_hub() && state->links.has_node();
  return (has_node || !state->committer.cluster().addresses.empty()) &&
         (!engine.version(*keyspace).empty() || state->files.has_files(name));
}

}  // namespace

Result<void> Replica::drop_keyspace(std::string_view name, DropOptions options) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (name == members_keyspace) return tl::unexpected(system_error());
  write_gathered(state_);
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  const std::string keyspace(name);
  // A browser is never a hub.
  if (os::has_threads && !options.last_copy && needs_heir(*access, state_, keyspace) &&
      !is_kept_by_hub(*access, turn->links, turn->files, turn->log, keyspace))
    return turn.fail(
        {Errc::no_peer, "no connected hub is known to keep all of \"" + keyspace +
                            "\": wait until one has synced it, or give the data up with last_copy"});
  Bequest bequest = turn->drops.bequest();
  bequest.add_unchecked(*access, keyspace);
  Result<void> dropped = turn->setting_aside.drop(std::move(*access), name);
  if (dropped) bequest.try_commit(turn.lock());
  return turn.finish(std::move(dropped));
}

Result<std::string> Replica::only_here(std::string_view name) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  write_gathered(state_);
  CallTurn turn(state_);
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  return turn.finish(read_only_here(*access, turn->committer, turn->links, name));
}

Result<std::string> Replica::start_over(std::string_view name, StartOverOptions options) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (name == members_keyspace || has_votes(name)) return tl::unexpected(system_error());
  write_gathered(state_);
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (!options.force &&
      doubt_about_hubs(access->engine(), turn->links, name, access->now()) == HubDoubt::differs)
    return turn.fail(
        {Errc::damaged, "the hub has the same changes in \"" + std::string(name) +
                            "\", but other data, so this may be the only good copy: scrub both, or "
                            "force it, which sets all values aside"});
  auto given_up = read_only_here(*access, turn->committer, turn->links, name);
  if (!given_up) return turn.fail(given_up.error());
  const auto dropped = turn->setting_aside.drop(
      std::move(*access), name, *given_up,
      [&](const WriteAccess& held) { turn->keyspaces.create(held, turn->keyspaces.slot(name)); });
  if (!dropped) return turn.fail(dropped.error());
  return turn.finish(std::move(given_up));
}

Result<bool> DeliveryAdmin::borrow(std::string_view name, const Loan& loan) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (name == members_keyspace) return tl::unexpected(system_error());
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  KeyspaceSlot& slot = turn->keyspaces.slot(name);
  turn->keyspaces.open(turn.lock(), slot);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (slot.find(*access) == nullptr) return turn.fail(slot.problem());
  std::uint64_t store = 0;
  std::memcpy(&store, turn->node.data(), sizeof store);
  const Result<bool> continues = access->engine().can_continue(slot.keyspace(*access), loan, store);
  if (!continues) return turn.fail(continues.error());
  if (*continues) {
    access->engine().borrow(slot.keyspace(*access), loan);
    return turn.finish(Result<bool>(false));
  }
  const Committed dropped =
      turn->drops.drop(std::move(*access), std::array{slot.name}, [&](const WriteAccess& held) {
        turn->keyspaces.create(held, slot);
        if (slot.is_found()) held.engine().borrow(slot.keyspace(held), loan);
      });
  if (!dropped.stored) return turn.fail(dropped.stored.error());
  if (!dropped.access || slot.find(*dropped.access) == nullptr) return turn.fail(slot.problem());
  return turn.finish(Result<bool>(true));
}

Subscription Keyspace::watch_drop(std::function<void()> notify) {
  const auto watcher = watcher_for(state_, std::move(notify));
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  slot_->watchers.add_for_drops(watcher);
  return subscription_of(state_, watcher,
                         [slot = slot_, watcher](ReplicaLock&) { slot->watchers.remove_for_drops(watcher); });
}

}  // namespace syncline

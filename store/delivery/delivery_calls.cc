// The calls that ask for the state of delivery, on a device and on a hub.
#include <algorithm>
#include <tuple>
#include <utility>

#include "fmt/core.h"
#include "store/core/async/promise.h"
#include "store/core/replica_state.h"
#include "store/delivery/delivery_admin.h"
#include "store/delivery/evictions.h"
#include "store/delivery/setting_aside.h"
#include "store/delivery/work_mover.h"
#include "store/members/hub_round.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/replica/refused_changes.h"

namespace syncline {
namespace {

Subscription ending_delivery_watch(const detail::ReplicaHandle& state,
                                   const std::shared_ptr<Watcher>& watcher) {
  return subscription_of(state, watcher, [state, watcher](ReplicaLock& lock) {
    state->notifier.deliveries().remove(lock, watcher);
  });
}

AwaitedState first_sync_of(KeyspaceSlot& slot, Committer& committer) {
  const auto why_not = [&slot, &committer](const WriteAccess& access) -> std::optional<Error> {
    if (!has_delivery(slot.name))
      return Error{Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" belongs to Syncline, and has no first sync", slot.name)};
    const ReadAccess view(access, slot.view);
    const KeyspaceState& keyspace = *slot.find_even_if_locked(access);
    DeliveryTracker& tracker = access.engine().delivery_desk();
    if (slot.is_locked())  // The next hub may give access again.
      return Error{tracker.obstacle_to_loading(keyspace) ? Errc::denied : Errc::timeout,
                   slot.problem().detail};
    const Delivery now = tracker.state_of(keyspace, access.now());
    if (now.loaded) {
      // The caller reads next.
      const std::optional<Error> refused = committer.app_gate().read_refusal(slot.name);
      return refused ? std::optional(Error{Errc::timeout, refused->detail}) : std::nullopt;
    }
    std::optional<Error> hopeless = committer.known_refusal();
    if (now.progress && now.progress->stage == PassProgress::Stage::paused) hopeless = now.progress->problem;
    if (const auto obstacle = tracker.obstacle_to_loading(keyspace))
      hopeless = loading_error(now.keyspace, *obstacle);
    if (hopeless) return hopeless;
    return Error{Errc::timeout,
                 fmt::format("the first sync of keyspace \"{}\" didn't come in time: {}", now.keyspace,
                             now.connected ? "a hub is connected, so wait longer" : "no hub is connected")};
  };
  return {.slot = &slot, .trigger = AwaitedState::Trigger::peers, .why_not = why_not, .awaits_unlock = true};
}

}  // namespace

Delivery Keyspace::delivery() const {
  auto lock = state_->gate.lock();
  state_->committer.load_logs(lock);
  const auto access = lock.access();
  const KeyspaceState* const keyspace = access ? slot_->find_even_if_locked(*access) : nullptr;
  if (keyspace == nullptr) {
    Delivery closed;
    closed.keyspace = slot_->name;
    return closed;
  }
  // Without the logs, the count is too small, but not 0.
  static_cast<void>(state_->committer.need_logs(*access));
  return access->engine().delivery_desk().state_of(*keyspace, access->now());
}

Result<void> Keyspace::wait_loaded(std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(first_sync_of(*slot_, state_->committer), timeout);
}

PendingCall Keyspace::wait_loaded_async(std::chrono::milliseconds timeout, Completion<void> done) const {
  return await_async(state_, {first_sync_of(*slot_, state_->committer)}, timeout, std::move(done));
}

std::vector<Delivery> Replica::deliveries() const {
  auto lock = state_->gate.lock();
  state_->committer.load_logs(lock);
  std::vector<Delivery> all;
  const auto access = lock.access();
  if (!access) return all;
  // Without the logs, counts are too small, but not 0.
  static_cast<void>(state_->committer.need_logs(*access));
  Engine& engine = access->engine();
  const Time time = access->now();
  for (const std::string& name : engine.keyspace_names())
    if (has_delivery(name)) all.push_back(engine.delivery_desk().state_of(*engine.find_keyspace(name), time));
  return all;
}

void DeliveryAdmin::note_denied() const {
  CallTurn turn(state_);
  if (auto access = turn.access()) {
    access->engine().delivery_desk().note_denied();
    turn->evictions.save(*access);
    turn->notifier.waits().note_news();
    // On error, the next write reports it.
    static_cast<void>(turn->committer.commit(std::move(*access), Need::soon));
  }
  turn.finish();
}

void DeliveryAdmin::set_needs_login(bool needs_login) const {
  CallTurn turn(state_);
  if (const auto access = turn.access()) {
    DeliveryTracker& tracker = access->engine().delivery_desk();
    if (os::has_threads && tracker.needs_login() != needs_login) turn->notifier.deliveries().notify_login();
    tracker.set_needs_login(needs_login);
  }
  turn.finish();
}

bool Replica::needs_login() const {
  auto lock = state_->gate.lock();
  return lock.is_open() && lock.open_access().engine().delivery_desk().needs_login();
}

Subscription Replica::watch_login(std::function<void()> notify) {
  const auto watcher = watcher_for(state_, std::move(notify));
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  state_->notifier.deliveries().add_for_login(watcher);
  return ending_delivery_watch(state_, watcher);
}

ChangeFate DeliveryAdmin::fate_of(std::string_view keyspace, const Dot& dot) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return ChangeFate::unknown;
  return access->engine().refused_changes().fate_of(keyspace, access->engine().find_keyspace(keyspace), dot);
}

std::vector<RefusedWork> Replica::refused_work() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return {};
  std::vector<RefusedWork> all = access->engine().turned_away(access->now());
  for (const auto& link : state_->links.all()) {
    if (!link->session) continue;
    for (RefusedWork& work : link->session->refused_work()) all.push_back(std::move(work));
  }
  std::sort(all.begin(), all.end(), [](const RefusedWork& a, const RefusedWork& b) {
    return std::tie(a.device, a.keyspace, a.node, a.obstacle) <
           std::tie(b.device, b.keyspace, b.node, b.obstacle);
  });
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

Result<std::vector<SetAside>> Replica::set_aside() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  return turn.finish(turn->aside.read(access->engine()));
}

Result<std::size_t> Replica::count_set_aside() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  return turn.finish(turn->aside.count(access->engine()));
}

Result<void> Replica::restore(std::uint64_t id, RestoreOptions options) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  Result<void> restored = turn->mover.restore(std::move(*access), id, options);
  turn->evictions.note_room();
  return turn.finish(std::move(restored));
}

Result<void> DeliveryAdmin::keep_unsaved(std::string_view keyspace, std::string values) const {
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  return turn.finish(turn->mover.keep_unsaved(std::move(*access), keyspace, std::move(values)));
}

Result<void> Replica::dismiss(std::uint64_t id) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  Result<void> dismissed = turn->setting_aside.dismiss(std::move(*access), id);
  turn->evictions.note_room();
  turn->evictions.tend(turn.lock());
  return turn.finish(std::move(dismissed));
}

Subscription Replica::watch_deliveries(std::function<void(const Delivery&)> notify) {
  const auto watcher = watcher_for(state_);
  watcher->signal = [state = state_.get(), self = watcher.get(), tell = std::move(notify)] {
    std::optional<Delivery> delivery;
    if (const auto held = state->gate.lock(); held.is_open())
      delivery = state->notifier.deliveries().take(*self);
    if (delivery) tell(*delivery);
  };
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return {};
  state_->notifier.deliveries().add(*access, watcher, nullptr);
  return ending_delivery_watch(state_, watcher);
}

Subscription Replica::watch_set_aside(std::function<void()> notify) {
  const auto watcher = watcher_for(state_, std::move(notify));
  const auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  state_->notifier.deliveries().add_for_aside(watcher);
  return ending_delivery_watch(state_, watcher);
}

}  // namespace syncline

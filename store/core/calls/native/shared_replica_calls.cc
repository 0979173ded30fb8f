#include <utility>

#include "store/core/access/guarded.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"

namespace syncline {

SharedReplica::SharedReplica(const detail::ReplicaHandle& handle)
    : replica_(new Replica(detail::ReplicaHandle(handle, detail::ReplicaHandle::User::library).replica())) {}

Keyspace SharedReplica::for_library(Keyspace keyspace) {
  keyspace.state_ = detail::ReplicaHandle(keyspace.state_, detail::ReplicaHandle::User::library);
  return keyspace;
}

std::optional<Error> SharedReplica::ended() const {
  const ReplicaGate& gate = state()->gate;
  return gate.is_closed() || gate.is_inherited() ? std::optional(gate.refusal()) : std::nullopt;
}

Result<void> SharedReplica::check_loaded() const {
  if (auto refused = state()->committer.app_gate().read_refusal()) return tl::unexpected(*std::move(refused));
  return {};
}

bool SharedReplica::is_inherited() const { return state()->gate.is_inherited(); }
bool SharedReplica::is_inside() const { return state()->gate.is_inside(); }
bool SharedReplica::has_executor() const { return state()->notifier.of_app().has_executor(); }

void SharedReplica::after_lock(std::function<void()> work) const {
  state()->gate.after_lock(std::move(work));
}

Result<void> SharedReplica::wait(AwaitedState awaited, std::chrono::milliseconds timeout) const {
  return state()->notifier.wait(std::move(awaited), timeout);
}

void SharedReplica::note_progress() const {
  after_lock([state = this->state()] {
    auto lock = state->gate.lock();
    if (!lock.is_open()) return;
    state->notifier.waits().note_news();
    state->notifier.waits().tend(lock);
    lock.notify_change();
  });
}

Subscription SharedReplica::watch_close(std::function<void()> notify) const {
  const detail::ReplicaHandle& state = this->state();
  const auto watcher = std::make_shared<Watcher>(state->before_close.queue(), std::move(notify));
  const auto lock = state->gate.lock();
  if (!lock.is_open()) return {};
  state->before_close.add(watcher);
  return subscription_of(state, watcher,
                         [state, watcher](ReplicaLock&) { state->before_close.remove(watcher); });
}

std::optional<Keyspace> SharedReplica::known_keyspace(std::string_view name) const {
  const detail::ReplicaHandle of_app(state(), detail::ReplicaHandle::User::app);
  if (const auto found = replica_->find_keyspace(name)) return Keyspace(of_app, *found->slot_);
  const auto lock = of_app->gate.lock();
  KeyspaceSlot* const slot = lock.is_open() ? of_app->keyspaces.find_slot(name) : nullptr;
  return slot != nullptr ? std::optional(Keyspace(of_app, *slot)) : std::nullopt;
}

void SharedReplica::close_replica() const {
  if (!ended()) state()->close();
}

void SharedReplica::run_for_app(std::function<void()> job) const {
  if (!has_executor()) return job();
  if (!ended()) state()->notifier.post(std::move(job));
}

PendingCall Replica::begin_blocking(std::chrono::milliseconds timeout,
                                    std::function<void(Replica&, std::chrono::milliseconds)> call,
                                    Completion<void> done) {
  const auto work = [state = state_, call = std::move(call)](std::chrono::milliseconds left) {
    Replica lent(state);
    const std::optional<std::string> thrown = guarded([&] { call(lent, left); });
    lent.state_ = detail::ReplicaHandle(state, detail::ReplicaHandle::User::library);  // It closes nothing.
    return thrown ? failure(Errc::aborted, "the call in the background threw: " + *thrown) : Result<void>();
  };
  return Promise<void>(state_, std::move(done)).block(timeout, work);
}

}  // namespace syncline

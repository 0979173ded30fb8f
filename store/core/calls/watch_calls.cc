// Begins and ends the watches of a keyspace.
#include <memory>
#include <optional>
#include <utility>

#include "store/core/access/guarded.h"
#include "store/core/replica_state.h"
#include "store/core/watch/typed_changes.h"
#include "store/keyspace.h"

namespace syncline {
namespace {

using Notify = std::function<void(const EventBatch&)>;

std::shared_ptr<Watcher> make_watcher(const detail::ReplicaHandle& state, std::string_view prefix,
                                      Notify notify, WatchOptions options) {
  auto watcher = watcher_for(state);
  watcher->prefix = prefix;
  watcher->notify = std::move(notify);
  watcher->options.leaves_max = options.leaves_max;
  if (!options.needs_details) return watcher;
  watcher->options.needs_details = [parts = state.get(), self = watcher.get(),
                                    ask = std::move(options.needs_details)](std::string_view key) {
    if (self->ended) return false;
    const Inside inside = parts->gate.inside();
    bool needs = true;
    if (const auto thrown = guarded([&] { needs = ask(key); }))
      parts->log.add(LogLevel::error, "needs_details threw", {{"what", *thrown}});
    return needs || inside.has_nested_call();
  };
  return watcher;
}

// Like Notifier::prepare_watch(), but also fails if the keyspace doesn't exist.
Result<WriteAccess> prepare_open(ReplicaLock& lock, Notifier& notifier, KeyspaceSlot& slot,
                                 const Watcher& watcher) {
  if (auto prepared = notifier.prepare_watch(lock, slot, watcher); !prepared)
    return tl::unexpected(prepared.error());
  return slot.enter(lock);
}

// Like Notifier::begin_watch(), and returns what ends the watch.
Subscription subscribe(const WriteAccess& access, const detail::ReplicaHandle& state, KeyspaceSlot& slot,
                       const std::shared_ptr<Watcher>& watcher) {
  Notifier& notifier = state->notifier;
  notifier.begin_watch(access, slot, watcher);
  return subscription_of(state, watcher, [&notifier, &slot, watcher](ReplicaLock& lock) {
    notifier.end_watch(lock, slot, watcher);
  });
}

tl::unexpected<Error> fail_reading(Turn& turn, Chores& chores, const Error& error) {
  chores.note_failed_read(error);
  return turn.fail(error);
}

Result<TypedChange> missed_since(const WriteAccess& access, const KeyspaceState& keyspace,
                                 std::string_view prefix, const Version& since, bool takes_snapshot) {
  const ReadAccess start = view_of_start(access, &keyspace);
  const auto snapshot = [&] {
    auto all = typed_replay(start.engine(), keyspace, prefix, {});
    if (all) all->batch.is_snapshot = true;
    return all;
  };
  if (!start.engine().version(keyspace).includes(since)) {
    if (takes_snapshot) return snapshot();
    return failure(Errc::invalid_argument,
                   "this replica lacks a part of the version: call wait_for() first, or read_and_watch()");
  }
  auto missed = typed_replay(start.engine(), keyspace, prefix, since);
  if (!missed && takes_snapshot && missed.error().code == Errc::version_too_old) return snapshot();
  return missed;
}

std::optional<Error> read_start(const WriteAccess& access, Committer& committer,
                                const KeyspaceState& keyspace, absl::FunctionRef<void(Reader&)> look_at) {
  const ReadAccess start = view_of_start(access, &keyspace);
  Reader reader(start.engine(), keyspace);
  committer.lend_logs(reader);
  const Inside inside = start.inside();
  look_at(reader);
  return inside.has_nested_call() ? inside_error() : reader.error();
}

}  // namespace

std::shared_ptr<Watcher> watcher_for(const detail::ReplicaHandle& state, std::function<void()> signal) {
  const bool is_of_app = state.user() == detail::ReplicaHandle::User::app;
  return std::make_shared<Watcher>(is_of_app ? state->notifier.of_app() : state->notifier.of_library(),
                                   std::move(signal));
}

Subscription subscription_of(const detail::ReplicaHandle& state, std::shared_ptr<Watcher> watcher,
                             std::function<void(ReplicaLock&)> remove) {
  Watcher* const held = watcher.get();
  std::function<void()> end = [state, watcher = std::move(watcher), remove = std::move(remove)] {
    {
      auto lock = state->gate.lock();
      remove(lock);
    }
    watcher->queue.await_return(watcher->ended);
  };
  return Subscription(std::shared_ptr<void>(held, [&gate = state->gate, held, end = std::move(end)](void*) {
    held->ended = true;
    if (!gate.is_inherited()) gate.after_lock(end);
  }));
}

Subscription Keyspace::watch(std::string_view prefix, Notify notify) {
  return watch(prefix, std::move(notify), {});
}

Subscription Keyspace::watch(std::string_view prefix, Notify notify, WatchOptions options) {
  const auto watcher = make_watcher(state_, prefix, std::move(notify), std::move(options));
  CallTurn turn(state_);
  // On error, flush() and the links report it.
  static_cast<void>(turn->notifier.prepare_watch(turn.lock(), *slot_, *watcher));
  const auto prepared = turn.access();
  return turn.finish(prepared ? subscribe(*prepared, state_, *slot_, watcher) : Subscription());
}

Result<Subscription> Keyspace::watch(std::string_view prefix, const Version& since, Notify notify) {
  return resume(prefix, since, std::move(notify), false);
}

Result<Subscription> Keyspace::watch_or_snapshot(std::string_view prefix, const Version& since,
                                                 Notify notify) {
  return resume(prefix, since, std::move(notify), true);
}

Result<Subscription> Keyspace::resume(std::string_view prefix, const Version& since, Notify notify,
                                      bool takes_snapshot) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const auto watcher = make_watcher(state_, prefix, std::move(notify), {});
  CallTurn turn(state_);
  if (const auto refused = turn->committer.app_gate().read_refusal(slot_->name); refused && turn.is_open())
    return turn.fail(*refused);
  turn->committer.load_logs(turn.lock());
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto logs = turn->committer.need_logs(*access); !logs) return turn.fail(logs.error());
  const auto prepared = prepare_open(turn.lock(), turn->notifier, *slot_, *watcher);
  if (!prepared) return turn.fail(prepared.error());
  auto missed = missed_since(*prepared, slot_->keyspace(*prepared), prefix, since, takes_snapshot);
  if (!missed) return fail_reading(turn, turn->chores, missed.error());
  Subscription watch = subscribe(*prepared, state_, *slot_, watcher);
  turn->notifier.replay(*slot_, watcher, std::move(*missed));
  return turn.finish(std::move(watch));
}

Result<Subscription> Keyspace::read_and_watch(std::string_view prefix,
                                              absl::FunctionRef<void(Reader&)> look_at, Notify notify) {
  return read_and_watch(prefix, look_at, std::move(notify), {});
}

Result<Subscription> Keyspace::read_and_watch(std::string_view prefix,
                                              absl::FunctionRef<void(Reader&)> look_at, Notify notify,
                                              WatchOptions options) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  const auto watcher = make_watcher(state_, prefix, std::move(notify), std::move(options));
  CallTurn turn(state_);
  if (const auto refused = turn->committer.app_gate().read_refusal(slot_->name); refused && turn.is_open())
    return turn.fail(*refused);
  const auto prepared = prepare_open(turn.lock(), turn->notifier, *slot_, *watcher);
  if (!prepared) return turn.fail(prepared.error());
  if (const auto error = read_start(*prepared, turn->committer, slot_->keyspace(*prepared), look_at))
    return fail_reading(turn, turn->chores, *error);
  return turn.finish(subscribe(*prepared, state_, *slot_, watcher));
}

}  // namespace syncline

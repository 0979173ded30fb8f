// Begins and ends the watches of a keyspace.
#include <memory>
#include <optional>
#include <utility>

#include "store/keyspace.h"
#include "store/replica/replica_state.h"

namespace syncline {
namespace {

using Notify = std::function<void(const EventBatch&)>;

std::shared_ptr<Watcher> make_watcher(std::string_view prefix, Notify notify, WatchOptions options) {
  auto watcher = std::make_shared<Watcher>();
  watcher->prefix = prefix;
  watcher->notify = std::move(notify);
  watcher->options = std::move(options);
  return watcher;
}

// A watch starts from the state on disk. While the result exists, the engine shows that state.
PersistedView view_of_start(ReplicaState& state, const KeyspaceState* keyspace) {
  return PersistedView(*state.engine, keyspace != nullptr && !state.engine->is_persisted(*keyspace));
}

// No events keep these indexes up to date.
void drop_unwatched_indexes(ReplicaState& state, const KeyspaceSlot& slot) {
  const auto watched = slot.watchers.leaves();
  state.watched_indexes.drop_if([&](const void* owner, const std::optional<sequence::Index>& index) {
    return owner == &slot && (!index || watched == nullptr || !watched->has(index->object));
  });
}

// Ends a watch; see Subscription.
void end_watch(ReplicaState& state, KeyspaceSlot& slot, const std::shared_ptr<Watcher>& watcher) {
  auto lock = state.mutex.lock();
  watcher->ended = true;
  slot.watchers.remove(watcher);
  drop_unwatched_indexes(state, slot);
  if (slot.watchers.empty() && slot.keyspace != nullptr) state.engine->watch(*slot.keyspace, false);
  state.watch_queue.wait_for(lock, *watcher);
}

// Call ReplicaState::prepare_watch() first, and keep the lock since then.
Subscription begin_watch(const std::shared_ptr<ReplicaState>& state, KeyspaceSlot& slot,
                         const std::shared_ptr<Watcher>& watcher) {
  KeyspaceState* const keyspace = state->find(slot);
  const PersistedView view = view_of_start(*state, keyspace);
  drop_unwatched_indexes(*state, slot);
  slot.watchers.add(watcher, keyspace == nullptr ? Version() : state->engine->version(*keyspace));
  if (keyspace != nullptr) state->engine->watch_only(*keyspace, slot.watchers.leaves());
  return Subscription(std::shared_ptr<void>(
      watcher.get(), [state, slot = &slot, watcher](void*) { end_watch(*state, *slot, watcher); }));
}

// Like ReplicaState::prepare_watch(), but also fails if the keyspace doesn't exist.
Result<void> prepare_open(ReplicaState& state, KeyspaceSlot& slot, const Watcher& watcher) {
  if (auto prepared = state.prepare_watch(slot, watcher); !prepared) return prepared;
  return state.find(slot) != nullptr ? Result<void>() : tl::unexpected(slot.problem);
}

Result<TypedChange> missed_since(ReplicaState& state, const KeyspaceState& keyspace, std::string_view prefix,
                                 const Version& since) {
  const PersistedView view = view_of_start(state, &keyspace);
  if (!state.engine->version(keyspace).includes(since)) {
    return failure(Errc::invalid_argument,
                   "this replica lacks a part of the version: call wait_for() first, or read_and_watch()");
  }
  return typed_replay(*state.engine, keyspace, prefix, since);
}

std::optional<Error> read_start(ReplicaState& state, const KeyspaceState& keyspace,
                                absl::FunctionRef<void(Reader&)> look_at) {
  const PersistedView view = view_of_start(state, &keyspace);
  Reader reader(*state.engine, keyspace);
  const Inside inside(state.mutex);
  look_at(reader);
  return reader.error();
}

tl::unexpected<Error> fail_reading(Turn& turn, const Error& error) {
  if (error.code == Errc::damaged) turn->scrub_soon();
  return turn.fail(error);
}

}  // namespace

Subscription Keyspace::watch(std::string_view prefix, Notify notify) {
  return watch(prefix, std::move(notify), {});
}

Subscription Keyspace::watch(std::string_view prefix, Notify notify, WatchOptions options) {
  const auto watcher = make_watcher(prefix, std::move(notify), std::move(options));
  Turn turn(state_);
  static_cast<void>(turn->prepare_watch(*slot_, *watcher));  // On error, flush() and the links report it.
  return turn.finish(turn->closed() ? Subscription() : begin_watch(state_, *slot_, watcher));
}

Result<Subscription> Keyspace::watch(std::string_view prefix, const Version& since, Notify notify) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto watcher = make_watcher(prefix, std::move(notify), {});
  Turn turn(state_);
  if (turn->find(*slot_) == nullptr) return turn.fail(slot_->problem);
  if (const auto logs = turn->need_logs(); !logs) return turn.fail(logs.error());
  if (const auto prepared = prepare_open(*turn, *slot_, *watcher); !prepared)
    return turn.fail(prepared.error());
  auto missed = missed_since(*turn, *slot_->keyspace, prefix, since);
  if (!missed) return fail_reading(turn, missed.error());
  Subscription watch = begin_watch(state_, *slot_, watcher);
  turn->watch_queue.replay(slot_->watchers, watcher, std::move(*missed));
  return turn.finish(std::move(watch));
}

Result<Subscription> Keyspace::read_and_watch(std::string_view prefix,
                                              absl::FunctionRef<void(Reader&)> look_at, Notify notify) {
  return read_and_watch(prefix, look_at, std::move(notify), {});
}

Result<Subscription> Keyspace::read_and_watch(std::string_view prefix,
                                              absl::FunctionRef<void(Reader&)> look_at, Notify notify,
                                              WatchOptions options) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto watcher = make_watcher(prefix, std::move(notify), std::move(options));
  Turn turn(state_);
  if (const auto prepared = prepare_open(*turn, *slot_, *watcher); !prepared)
    return turn.fail(prepared.error());
  if (const auto error = read_start(*turn, *slot_->keyspace, look_at)) return fail_reading(turn, *error);
  return turn.finish(begin_watch(state_, *slot_, watcher));
}

}  // namespace syncline

#include "store/delivery/delivery_watch.h"

#include <tuple>
#include <utility>

#include "store/replica/replica_state.h"
#include "sync/delivery/delivery_desk.h"

namespace syncline {
namespace {

// Leaves out what changes with the time alone.
auto essence_of(const Delivery& delivery) {
  const PassProgress progress = delivery.progress.value_or(PassProgress());
  return std::tuple(delivery.loaded, delivery.connected, delivery.access, delivery.waiting, delivery.obstacle,
                    delivery.progress.has_value(), progress.stage, progress.bytes, progress.share);
}

std::shared_ptr<void> ending_delivery_watch(const std::shared_ptr<ReplicaState>& state,
                                            const std::shared_ptr<Watcher>& watcher) {
  return std::shared_ptr<void>(watcher.get(), [state, watcher](void*) {
    auto held = state->mutex.lock();
    state->delivery_watch.remove(*state, watcher);
    watcher->ended = true;
    state->watch_queue.wait_for(held, *watcher);
  });
}

}  // namespace

void DeliveryWatch::add(ReplicaState& state, std::shared_ptr<Watcher> watcher) {
  if (hearers_.empty()) {
    static_cast<void>(state.need_logs());  // Without the logs, counts are too small, but not 0.
    DeliveryDesk& desk = state.engine->delivery_desk();
    desk.collect_news(true);
    for (const std::string& name : state.engine->keyspace_names())
      if (has_delivery(name)) last_[name] = desk.state_of(*state.engine->find_keyspace(name), state.now());
  }
  hearers_.push_back({std::move(watcher), {}});
}

void DeliveryWatch::remove(ReplicaState& state, const std::shared_ptr<Watcher>& watcher) {
  std::erase(of_aside_, watcher);
  std::erase_if(hearers_, [&](const Hearer& each) { return each.watcher == watcher; });
  if (!hearers_.empty()) return;
  last_.clear();
  if (!state.closed()) state.engine->delivery_desk().collect_news(false);
}

void DeliveryWatch::find_changes(ReplicaState& state) {
  if (state.closed()) return;
  DeliveryDesk& desk = state.engine->delivery_desk();
  for (const std::string& name : desk.take_news()) {
    const KeyspaceState* const keyspace = state.engine->find_keyspace(name);
    if (keyspace == nullptr) {
      last_.erase(name);
      continue;
    }
    const Delivery delivery = desk.state_of(*keyspace, state.now());
    const auto [last, is_new] = last_.try_emplace(name);
    if (!is_new && essence_of(last->second) == essence_of(delivery)) continue;
    last->second = delivery;
    for (Hearer& each : hearers_)
      if (each.untold.insert_or_assign(name, delivery).second)
        state.watch_queue.add_signal({&each.watcher, 1});
  }
}

std::optional<Delivery> DeliveryWatch::take(const Watcher& watcher) {
  for (Hearer& each : hearers_)
    if (each.watcher.get() == &watcher && !each.untold.empty())
      return std::move(each.untold.extract(each.untold.begin()).mapped());
  return std::nullopt;
}

void DeliveryWatch::notify_aside(ReplicaState& state) const {
  if (!state.closed()) state.watch_queue.add_signal(of_aside_);
}

Subscription Replica::watch_deliveries(std::function<void(const Delivery&)> notify) {
  auto watcher = std::make_shared<Watcher>();
  watcher->signal = [state = state_.get(), self = watcher.get(), tell = std::move(notify)] {
    auto held = state->mutex.lock();
    const std::optional<Delivery> delivery =
        state->closed() ? std::nullopt : state->delivery_watch.take(*self);
    held.unlock();
    if (delivery) tell(*delivery);
  };
  const auto lock = state_->mutex.lock();
  if (state_->closed()) return {};
  state_->delivery_watch.add(*state_, watcher);
  return Subscription(ending_delivery_watch(state_, watcher));
}

Subscription Replica::watch_set_aside(std::function<void()> notify) {
  auto watcher = std::make_shared<Watcher>();
  watcher->signal = std::move(notify);
  const auto lock = state_->mutex.lock();
  if (state_->closed()) return {};
  state_->delivery_watch.add_for_aside(watcher);
  return Subscription(ending_delivery_watch(state_, watcher));
}

}  // namespace syncline

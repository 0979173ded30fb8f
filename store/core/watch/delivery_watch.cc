#include "store/core/watch/delivery_watch.h"

#include <tuple>
#include <utility>

#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

// Leaves out what changes with the time alone.
auto essence_of(const Delivery& delivery) {
  const PassProgress progress = delivery.progress.value_or(PassProgress());
  return std::tuple(delivery.loaded, delivery.connected, delivery.access, delivery.waiting, delivery.obstacle,
                    delivery.rule, delivery.progress.has_value(), progress.stage, progress.bytes,
                    progress.share);
}

}  // namespace

void DeliveryWatch::add(const WriteAccess& access, std::shared_ptr<Watcher> watcher, HasChanged has_changed) {
  if (hearers_.empty()) {
    static_cast<void>(committer_.need_logs(access));  // Without the logs, counts are too small, but not 0.
    DeliveryTracker& tracker = access.engine().delivery_desk();
    tracker.collect_news(true);
    for (const std::string& name : access.engine().keyspace_names())
      if (has_delivery(name))
        last_[name] = tracker.state_of(*access.engine().find_keyspace(name), access.now());
  }
  hearers_.push_back({std::move(watcher), {}, std::move(has_changed)});
}

void DeliveryWatch::remove(ReplicaLock& lock, const std::shared_ptr<Watcher>& watcher) {
  std::erase(of_aside_, watcher);
  std::erase(of_login_, watcher);
  std::erase_if(hearers_, [&](const Hearer& each) { return each.watcher == watcher; });
  if (!hearers_.empty()) return;
  last_.clear();
  if (lock.is_open()) lock.open_access().engine().delivery_desk().collect_news(false);
}

void DeliveryWatch::find_changes(const WriteAccess& access) {
  DeliveryTracker& tracker = access.engine().delivery_desk();
  for (const std::string& name : tracker.take_news()) {
    const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
    if (keyspace == nullptr) {
      last_.erase(name);
      continue;
    }
    const Delivery delivery = tracker.state_of(*keyspace, access.now());
    const auto [last, is_new] = last_.try_emplace(name);
    if (!is_new && essence_of(last->second) == essence_of(delivery)) continue;
    last->second = delivery;
    for (Hearer& each : hearers_)
      if (!each.has_changed && each.untold.insert_or_assign(name, delivery).second)
        queue_.add_signal({&each.watcher, 1});
  }
  for (Hearer& each : hearers_)
    if (each.has_changed && each.has_changed(access)) queue_.add_signal({&each.watcher, 1});
}

std::optional<Delivery> DeliveryWatch::take(const Watcher& watcher) {
  for (Hearer& each : hearers_)
    if (each.watcher.get() == &watcher && !each.untold.empty())
      return std::move(each.untold.extract(each.untold.begin()).mapped());
  return std::nullopt;
}

void DeliveryWatch::notify_aside() const { queue_.add_signal(of_aside_); }

void DeliveryWatch::notify_login() const { queue_.add_signal(of_login_); }

}  // namespace syncline

// The subscriptions of Node::watch().
//
// Any thread may call it. A shared_ptr must own it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "net/node.h"
#include "store/core/dependents/callback_gate.h"

namespace syncline {

class NodeWatchers : public std::enable_shared_from_this<NodeWatchers> {
 public:
  using Notify = std::function<void(const NodeEvent&)>;

  // The end of the subscription waits for a call of `on_event` on another thread.
  Subscription add(const SharedReplica& replica, Notify on_event) {
    const auto watcher =
        std::make_shared<Watcher>(Watcher{std::make_shared<CallbackGate>(replica), std::move(on_event)});
    const auto end = [watchers = weak_from_this(), watcher](void* /*held*/) {
      if (const auto living = watchers.lock()) living->remove(watcher);
      watcher->gate->end();
    };
    std::unique_lock lock(mutex_);
    all_.push_back(watcher);
    lock.unlock();
    return Subscription(std::shared_ptr<void>(watcher.get(), end));
  }

  // Calls each watcher through the gate of the node, which ends with the node.
  void notify(CallbackGate& node, const NodeEvent& event) const {
    std::unique_lock lock(mutex_);
    const std::vector<std::weak_ptr<Watcher>> all(all_.begin(), all_.end());
    lock.unlock();
    for (const std::weak_ptr<Watcher>& each : all) {
      node.notify(what, [each, event] {
        if (const auto watcher = each.lock()) watcher->gate->run(what, [&] { watcher->on_event(event); });
      });
    }
  }

 private:
  struct Watcher {
    std::shared_ptr<CallbackGate> gate;
    Notify on_event;
  };
  static constexpr const char* what = "a watcher of nodes";

  void remove(const std::shared_ptr<Watcher>& watcher) {
    const std::lock_guard lock(mutex_);
    std::erase(all_, watcher);
  }

  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<Watcher>> all_;
};

}  // namespace syncline

// Events that watchers haven't received yet, in the order of commits.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/access/replica_mutex.h"
#include "store/event.h"
#include "sync/watched_leaves.h"

namespace syncline {

struct Watcher {
  std::string prefix;
  std::function<void(const EventBatch&)> notify;
  // Instead of `notify`; see Replica::watch_offered().
  std::function<void(std::span<const std::string>)> notify_offered;
  bool ended = false;
  std::function<void()> signal{};  // Instead of `notify`; see Keyspace::watch_drop() and watch_presence().
  WatchOptions options{};
};

// What one commit changed in a keyspace: a batch without its version, and the growth of the version.
struct TypedChange {
  EventBatch batch;
  std::vector<Event> events;
  // The keyspace is judged. Only watchers whose prefixes begin like its reserved keys hear of those.
  bool is_judged = false;
  std::vector<Dot> lowered;  // As in LeavesChanged.
  std::vector<Dot> raised;
};

// The watchers of one keyspace, and the version of the last batch that one of them received. The queue raises
// this version as it delivers batches. With many writers, a copy of the version for each change would be
// expensive.
class Watchers {
 public:
  bool empty() const { return all_.empty() && expected_ == 0; }
  // Between these two calls, changes have the events that the watcher needs, but it gets none.
  void expect(const Watcher& watcher);
  void stop_expecting(const Watcher& watcher);
  // `now` is the keyspace's version on disk. Newer changes must have events.
  void add(std::shared_ptr<Watcher> watcher, Version now);
  void remove(const std::shared_ptr<Watcher>& watcher);
  // Like add() and remove(), for watchers of drops. They need no events, so they don't count for empty().
  void add_for_drops(std::shared_ptr<Watcher> watcher) { of_drops_.push_back(std::move(watcher)); }
  void remove_for_drops(const std::shared_ptr<Watcher>& watcher) { std::erase(of_drops_, watcher); }
  // Returns the leaves that the watchers need. It follows as they come and go.
  std::shared_ptr<const WatchedLeaves> leaves() const { return leaves_; }
  // Returns false if the events of this key may lack their details. `is_judged` is as in TypedChange.
  bool needs_details(std::string_view key, bool is_judged = false) const;
  // Ends all watches for good.
  void end();
  // Starts again with an empty version, because the keyspace was dropped.
  void forget_version();

 private:
  friend class WatchQueue;
  std::vector<std::shared_ptr<Watcher>> all_;
  std::vector<std::shared_ptr<Watcher>> of_drops_;
  std::shared_ptr<WatchedLeaves> leaves_;  // Null until the first watcher comes.
  std::size_t expected_ = 0;
  std::size_t choosy_ = 0;  // How many watchers have WatchOptions::needs_details.
  std::shared_ptr<Version> told_ = std::make_shared<Version>();
  // What changes that concerned no watcher did to the version: it went back, and then grew.
  std::vector<Dot> lowered_;
  Version untold_;
};

class WatchQueue {
 public:
  using Lock = ReplicaMutex::Lock;

  // If more than `events_max` events wait, deliver() makes its caller wait.
  explicit WatchQueue(std::size_t events_max) : events_max_(events_max) {}

  // Queues a change for the watchers that it concerns.
  void add(Watchers& watchers, TypedChange change);
  // Queues what happened before a watch began, only for this watcher.
  void replay(Watchers& watchers, const std::shared_ptr<Watcher>& watcher, TypedChange change);
  // Queues that the keyspace was dropped.
  void add_drop(const Watchers& watchers) { add_signal(watchers.of_drops_); }
  // Queues a call of Watcher::signal for each of these.
  void add_signal(std::span<const std::shared_ptr<Watcher>> watchers);
  // Begins and ends a watch for keyspaces that peers offer. end_offers() works like wait_for().
  void watch_offers(std::shared_ptr<Watcher> watcher) { offer_watchers_.push_back(std::move(watcher)); }
  void end_offers(Lock& lock, const std::shared_ptr<Watcher>& watcher);
  // Queues names of keyspaces that a peer offers.
  void add_offer(std::vector<std::string> names);
  bool has_waiting() const { return !waiting_.empty(); }
  // Calls watchers, without the lock, until nothing waits. If another thread already does so, leaves the
  // events to it and only waits for room. Returns the messages of exceptions that watchers threw.
  std::vector<std::string> deliver(Lock& lock);
  // Waits until this watcher, which has ended, isn't running. Doesn't wait on the thread that runs it.
  void wait_for(Lock& lock, const Watcher& watcher);
  // Drops everything that waits, and ends all watches for offers.
  void close();
  // Waits until no watcher is running. Doesn't wait on the thread that runs one.
  void wait_idle(Lock& lock);

 private:
  struct Delivery {
    EventBatch batch;  // Without version and events.
    std::shared_ptr<const std::vector<Event>> events;
    std::vector<std::pair<std::shared_ptr<Watcher>, std::span<const Event>>> hearers;
    std::shared_ptr<Version> told;
    // What happened to the version since the previous delivery for this keyspace: it went back, and then
    // grew.
    std::vector<Dot> lowered;
    Version grown;
    std::vector<std::string> offered;  // Names of offered keyspaces, instead of a change.
    bool is_signal = false;
  };

  void queue(Watchers& watchers, TypedChange change, std::span<const std::shared_ptr<Watcher>> hearers);
  void tell(Lock& lock, Delivery delivery, std::vector<std::string>& thrown);
  // Calls one watcher without the lock, unless it has ended. `size` is the number of events that this call
  // takes from the queue.
  void run(Lock& lock, const Watcher& watcher, std::size_t size, absl::FunctionRef<void()> call,
           std::vector<std::string>& thrown);
  bool is_deliverer() const { return deliverer_ == std::this_thread::get_id(); }

  std::size_t events_max_;
  std::vector<std::shared_ptr<Watcher>> offer_watchers_;
  std::deque<Delivery> waiting_;
  std::size_t events_waiting_ = 0;
  bool delivering_ = false;  // Whether `deliverer_` is calling watchers.
  std::thread::id deliverer_;
  const Watcher* running_ = nullptr;  // The one that it is calling.
  ReplicaSignal changed_;             // A watcher returned, or there is room again.
};

}  // namespace syncline

// Turns events into jobs for the queues of their watchers, in the order of commits.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/core/callbacks/callback_queue.h"
#include "store/event.h"
#include "sync/watched_leaves.h"

namespace syncline {

struct Watcher {
  explicit Watcher(CallbackQueue& its_queue, std::function<void()> its_signal = {})
      : queue(its_queue), signal(std::move(its_signal)) {}

  // For jobs of `queue`: runs `callback` unless the watch has ended.
  void call(absl::FunctionRef<void()> callback) const { queue.call(ended, "a watcher threw", callback); }

  CallbackQueue& queue;
  std::string prefix;
  std::function<void(const EventBatch&)> notify;
  // Instead of `notify`; see Replica::watch_offered().
  std::function<void(std::span<const std::string>)> notify_offered;
  CallbackQueue::Ended ended = false;
  std::function<void()> signal;  // Instead of `notify`; see Keyspace::watch_drop() and watch_presence().
  WatchOptions options{};
  std::atomic<std::size_t> signals = 0;  // How many signals or offers wait.
};

// What one commit changed in a keyspace: a batch without its version, and the growth of the version.
struct TypedChange {
  EventBatch batch;
  std::vector<Event> events;
  // The keyspace is judged. Only watchers whose prefixes begin like its reserved keys hear of those.
  bool is_judged = false;
  std::size_t leaves = 0;    // How many watched leaves it has touched.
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
  bool hear_of_drops() const { return !of_drops_.empty(); }
  // Returns the leaves that the watchers need. It follows as they come and go.
  std::shared_ptr<const WatchedLeaves> leaves() const { return leaves_; }
  // Returns false if the events of this key may lack their details. The rest is as in TypedChange.
  bool needs_details(std::string_view key, bool is_judged, std::size_t leaves) const;
  // Ends all watches for good.
  void end();
  // Starts again with an empty version, because the keyspace was dropped.
  void forget_version();
  // Returns how many events of this keyspace wait in a queue.
  std::size_t backlog(const CallbackQueue& queue) const;

 private:
  friend class WatchQueue;

  // What the jobs of one queue share.
  struct Told {
    Version version;
    std::atomic<std::size_t> backlog = 0;
  };
  // The watchers of one queue. Each queue goes through the changes at its own pace.
  struct Audience {
    CallbackQueue* queue;
    std::size_t watchers = 0;
    std::shared_ptr<Told> told = std::make_shared<Told>();
    // What changes that concerned no watcher did to the version: it went back, and then grew.
    std::vector<Dot> lowered{};
    Version untold{};
  };

  std::vector<std::shared_ptr<Watcher>> all_;
  std::vector<std::shared_ptr<Watcher>> of_drops_;
  std::shared_ptr<WatchedLeaves> leaves_;  // Null until the first watcher comes.
  std::size_t expected_ = 0;
  std::size_t choosy_ = 0;  // How many watchers have set one of the WatchOptions.
  std::vector<Audience> audiences_;
};

class WatchQueue {
 public:
  // Queues a change for the watchers that it concerns.
  void add(Watchers& watchers, TypedChange change);
  // Queues what happened before a watch began, only for this watcher.
  void replay(Watchers& watchers, const std::shared_ptr<Watcher>& watcher, TypedChange change);
  // Queues that the keyspace was dropped.
  void add_drop(const Watchers& watchers) { add_signal(watchers.of_drops_); }
  // Queues a call of Watcher::signal for each of these.
  void add_signal(std::span<const std::shared_ptr<Watcher>> watchers);
  // Like add_signal(), for signals of which one can stand for many.
  void add_hint(std::span<const std::shared_ptr<Watcher>> watchers);
  // Begins and ends a watch for keyspaces that peers offer.
  void watch_offers(std::shared_ptr<Watcher> watcher) { offer_watchers_.push_back(std::move(watcher)); }
  void end_offers(const std::shared_ptr<Watcher>& watcher) { std::erase(offer_watchers_, watcher); }
  // Queues names of keyspaces that a peer offers.
  void add_offer(const std::vector<std::string>& names);
  void add_job(CallbackQueue& queue, CallbackQueue::Job job, std::size_t events = 0);
  // Returns whether jobs were added to this queue since the last call. The caller must then deliver them.
  bool take_news(const CallbackQueue& queue) { return !filled_.empty() && std::erase(filled_, &queue) > 0; }

 private:
  struct Delivery;

  void queue(Watchers& watchers, TypedChange change, std::span<const std::shared_ptr<Watcher>> hearers);

  std::vector<std::shared_ptr<Watcher>> offer_watchers_;
  std::vector<const CallbackQueue*> filled_;
};

}  // namespace syncline

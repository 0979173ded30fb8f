// The updates and steps that *_async() calls leave to the replica's thread, or to Replica::run().
//
// Internal to store/. It has a lock of its own, so that callers never wait for the replica's. Call it without
// the replica's lock, except where a function says otherwise.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <vector>

#include "store/core/async/gathered_adds.h"
#include "store/core/callbacks/callback_queue.h"
#include "store/core/keyspaces/updater.h"

namespace syncline {

class AsyncWork {
 public:
  using Step = std::function<void()>;

  AsyncWork(std::size_t calls_max, Timekeeper& keeper, Notifier& notifier, Updater& updater,
            GatheredAdds& gathered, ReplicaLog& log)
      : calls_max_(calls_max),
        keeper_(keeper),
        waits_(notifier.waits()),
        updater_(updater),
        gathered_(gathered),
        blocking_(log, {.thread_name = "sl-blocking"}) {}

  // ---- also under the replica's lock ----
  // Counts a call until end_call(), even if this fails. Fails with `limit`.
  Result<void> begin_call();
  void end_call() { --calls_; }
  // Queues an update. Updates take effect in the order of these calls.
  void add(BatchedUpdate update);
  // Queues a step, which runs after all earlier updates are committed. After close(), runs it at once.
  void add(Step step);

  // Runs the steps that can only block, one after the other.
  CallbackQueue& blocking() { return blocking_; }

  // Returns when run() is due. Call it under the replica's lock.
  std::chrono::milliseconds due() const;
  void run(const std::shared_ptr<Turns>& turns);
  // Makes the updates that are queued now.
  void run_updates(const std::shared_ptr<Turns>& turns);
  // Ends all calls. Call it when the replica is closed.
  void close(const std::shared_ptr<Turns>& turns);

 private:
  static constexpr std::size_t batch_max = 128;  // A batch keeps the replica's lock from readers.

  std::vector<BatchedUpdate> take_batch(std::size_t checked);

  const std::size_t calls_max_;
  Timekeeper& keeper_;
  OpenWaits& waits_;
  Updater& updater_;
  GatheredAdds& gathered_;
  CallbackQueue blocking_;
  std::atomic<std::size_t> calls_ = 0;

  mutable std::mutex mutex_;  // Guards the fields below.
  std::list<BatchedUpdate> updates_;
  std::vector<Step> steps_;
  bool is_closed_ = false;
};

}  // namespace syncline

// Runs callbacks one at a time and in order, and decides on which thread. store/core/callbacks/README.md has
// the reasons.
//
// Internal to store/. It has a lock of its own, so that an executor never waits for the replica's. Call it
// without the replica's lock, except where a function says otherwise.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/core/access/replica_log.h"
#include "store/system/thread.h"
#include "store/system/thread_waits.h"

namespace syncline {

class CallbackQueue {
 public:
  using Job = std::function<void()>;
  // Becomes true when the callbacks of one subscription must no longer run.
  using Ended = std::atomic<bool>;

  struct Options {
    const char* thread_name = nullptr;    // Without it, each caller of deliver() runs all jobs.
    std::function<void(Job)> executor{};  // Runs all jobs, if it is set.
    bool host_runs = false;               // The application calls deliver() whenever is_due().
    std::size_t events_max = SIZE_MAX;
  };

  CallbackQueue(ReplicaLog& log, Options options) : log_(log), options_(std::move(options)) {}

  // Names what keeps this object alive. Call it before the first job.
  void set_owner(std::weak_ptr<void> owner) { owner_ = std::move(owner); }

  // ---- also under the replica's lock ----
  // Queues a job that tells of so many events. Call deliver() or hand_off() afterwards.
  void add(Job job, std::size_t events = 0);
  // Notes that this thread has made a change, whose jobs another thread may add.
  void note_change() {
    if (state_.load(std::memory_order_relaxed) == State::running) note_other_thread();
  }
  bool has_executor() const { return static_cast<bool>(options_.executor); }
  std::size_t events() const { return events_; }
  bool is_full() const { return events_ > options_.events_max; }
  // Returns whether jobs wait that no thread is going to run.
  bool is_due() const;
  // Makes call() do nothing from now on.
  void end_subscriptions() { all_ended_ = true; }

  // Runs the jobs that wait now on this thread, if it is the application's and no other thread runs jobs.
  // Hands all other jobs off.
  void deliver();
  // Leaves the jobs to the executor, the queue's thread or the host.
  void hand_off();
  // Gives the queue's thread a moment for the jobs so far, unless it is known to lag.
  void await_quick_jobs();
  // Waits while too many events wait for another thread.
  void await_room();
  // Waits until no callback of this subscription runs on another thread, unless that waits for this thread.
  void await_return(const Ended& ended);
  // Runs the last jobs or gives them to the executor, and ends the thread.
  void close();

  // For jobs: calls `callback` unless its subscription has ended, and logs an exception with this text.
  void call(const Ended& ended, const char* complaint, absl::FunctionRef<void()> callback);

 private:
  using Lock = std::unique_lock<std::mutex>;
  // idle -> running -> idle, on the thread that calls deliver().
  // idle -> handed_off -> running -> idle, on the executor or the queue's thread.
  enum class State { idle, handed_off, running };
  struct Entry {
    Job job;
    std::size_t events;
  };
  class Ticket;

  void note_other_thread();
  bool is_running_here() const { return state_ == State::running && runner_ == std::this_thread::get_id(); }
  void run_jobs(Lock& lock, absl::FunctionRef<bool()> goes_on);
  void run_all(Lock& lock);
  void hand_off(Lock& lock);
  void give_to_executor(Lock& lock);
  bool start_thread();

  ReplicaLog& log_;
  const Options options_;
  std::weak_ptr<void> owner_;
  Ended all_ended_ = false;

  mutable std::mutex mutex_;  // Guards each change of the fields below.
  std::list<Entry> waiting_;
  std::atomic<std::size_t> events_ = 0;
  std::uint64_t added_ = 0;
  std::uint64_t finished_ = 0;
  std::atomic<State> state_ = State::idle;
  std::thread::id runner_;          // The thread that runs jobs, or did so last.
  const Ended* calling_ = nullptr;  // The subscription whose callback it runs.
  os::Occupant running_{};          // `runner_`, while it runs jobs.
  std::shared_ptr<os::Occupant>
      returning_;                 // `runner_`, until its callback returns. Null if no thread waits.
  bool has_others_jobs_ = false;  // Another thread has caused jobs since `runner_` began.
  // Whether the queue's thread has the jobs, and whether a wait for it has been in vain since it got them.
  enum class Pace { resting, keeping_up, lagging } pace_ = Pace::resting;
  bool is_closed_ = false;
  std::condition_variable progressed_;
  std::condition_variable thread_called_;
  os::Thread thread_;
};

}  // namespace syncline

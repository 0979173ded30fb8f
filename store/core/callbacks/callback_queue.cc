#include "store/core/callbacks/callback_queue.h"

#include <chrono>

#include "store/core/access/guarded.h"
#include "store/system/forks.h"

namespace syncline {
namespace {

// How long a blocking wait gives the queue's thread, so that quick watchers have run when it returns.
constexpr std::chrono::milliseconds quick_jobs_patience{250};
// How long a writer waits for room if the callbacks may need its thread, or may be waiting for its end.
constexpr std::chrono::seconds room_patience{1};
// After so many jobs, the executor gets to its other work.
constexpr std::uint64_t jobs_per_ticket = 128;

}  // namespace

// The work that an executor gets. An executor that shuts down may destroy it instead of running it.
class CallbackQueue::Ticket {
 public:
  explicit Ticket(CallbackQueue& queue) : owner_(queue.owner_.lock()), queue_(queue) {}
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;
  ~Ticket() {
    if (has_run_ || process_.is_inherited()) return;
    std::list<Entry> dropped;  // Jobs keep the replica's parts alive, and so would never be freed.
    const Lock lock(queue_.mutex_);
    queue_.state_ = State::idle;
    if (queue_.is_closed_) dropped.swap(queue_.waiting_);
    queue_.progressed_.notify_all();
  }

  void run() {
    if (std::exchange(has_run_, true) || process_.is_inherited()) return;
    Lock lock(queue_.mutex_);
    const std::uint64_t last = queue_.finished_ + jobs_per_ticket;
    // An executor that runs its work at once would get the next ticket by recursion.
    const bool is_nested = giver_ == std::this_thread::get_id();
    queue_.run_jobs(lock, [&] { return queue_.finished_ < last || is_nested; });
    queue_.hand_off(lock);
  }
  void note_given() { giver_ = std::thread::id(); }

 private:
  const std::shared_ptr<void> owner_;
  CallbackQueue& queue_;
  const os::ProcessMark process_;
  std::atomic<std::thread::id> giver_ = std::this_thread::get_id();  // While it calls the executor.
  bool has_run_ = false;
};

void CallbackQueue::add(Job job, std::size_t events) {
  const Lock lock(mutex_);
  waiting_.push_back({std::move(job), events});
  events_ += events;
  ++added_;
  if (!is_running_here()) has_others_jobs_ = true;
}

void CallbackQueue::note_other_thread() {
  const Lock lock(mutex_);
  if (!is_running_here()) has_others_jobs_ = true;
}

bool CallbackQueue::is_due() const {
  const Lock lock(mutex_);
  return state_ == State::idle && !waiting_.empty() && !has_executor();
}

// ---- running ----

void CallbackQueue::run_jobs(Lock& lock, absl::FunctionRef<bool()> goes_on) {
  state_ = State::running;
  running_ = runner_ = std::this_thread::get_id();
  has_others_jobs_ = false;
  while (!waiting_.empty() && (is_closed_ || goes_on())) {
    {
      const Entry next = std::move(waiting_.front());
      waiting_.pop_front();
      events_ -= next.events;
      progressed_.notify_all();
      lock.unlock();
      next.job();
    }  // The job may own anything, even the replica.
    lock.lock();
    ++finished_;
  }
  running_ = std::thread::id();
  state_ = State::idle;
  progressed_.notify_all();
}

void CallbackQueue::run_all(Lock& lock) {
  run_jobs(lock, [] { return true; });
}

void CallbackQueue::call(const Ended& ended, const char* complaint, absl::FunctionRef<void()> callback) {
  Lock lock(mutex_);
  if (ended || all_ended_) return;
  calling_ = &ended;
  lock.unlock();
  if (const auto thrown = guarded(callback)) log_.write_now(LogLevel::error, complaint, {{"what", *thrown}});
  lock.lock();
  calling_ = nullptr;
  if (os::has_threads && returning_) *std::exchange(returning_, nullptr) = std::thread::id();
  if (ended) progressed_.notify_all();
}

void CallbackQueue::deliver() {
  Lock lock(mutex_);
  if (!os::has_threads || options_.thread_name == nullptr) {
    if (state_ == State::idle) run_all(lock);
    return;
  }
  if (has_executor() || os::Thread::is_ours()) return hand_off(lock);
  if (state_ == State::idle) {
    // What these jobs cause stays on this thread, too. A program with one thread relies on that.
    const std::uint64_t last = added_;
    run_jobs(lock, [&] { return finished_ < last || !has_others_jobs_; });
    hand_off(lock);
  }
}

// ---- handing off ----

void CallbackQueue::hand_off() {
  Lock lock(mutex_);
  const bool host_delivers = options_.host_runs && !has_executor() && !is_closed_ && !os::Thread::is_ours();
  if (!host_delivers) hand_off(lock);
}

void CallbackQueue::hand_off(Lock& lock) {
  if (state_ != State::idle || waiting_.empty()) return;
  if (has_executor()) return give_to_executor(lock);
  if (is_closed_ || !start_thread()) return run_all(lock);
  state_ = State::handed_off;
  pace_ = Pace::keeping_up;
  thread_called_.notify_one();
}

void CallbackQueue::give_to_executor(Lock& lock) {
  state_ = State::handed_off;
  lock.unlock();
  auto ticket = std::make_shared<Ticket>(*this);
  const auto thrown = guarded([&] { options_.executor([ticket] { ticket->run(); }); });
  std::exchange(ticket, nullptr)->note_given();
  if (thrown)
    log_.call_hook(LogLevel::error, "the executor threw: callbacks wait until it takes the next one",
                   {{"what", *thrown}});
  lock.lock();
}

bool CallbackQueue::start_thread() {
  if (thread_.is_started()) return true;
  auto started = os::Thread::start(options_.thread_name, [this, owner = owner_.lock()] {
    for (Lock lock(mutex_);; pace_ = Pace::resting) {
      thread_called_.wait(lock, [this] { return state_ == State::handed_off || is_closed_; });
      if (state_ != State::handed_off) return;
      run_all(lock);
    }
  });
  if (started) thread_ = std::move(*started);
  return started.has_value();
}

// ---- waiting ----

void CallbackQueue::await_quick_jobs() {
  if (!os::has_threads || has_executor()) return;
  Lock lock(mutex_);
  const std::uint64_t last = added_;
  const auto is_over = [&] {
    // Without a host, jobs of an idle queue are about to be handed off.
    const bool is_for_app_thread = pace_ == Pace::resting && (state_ == State::running || options_.host_runs);
    return finished_ >= last || pace_ == Pace::lagging || is_for_app_thread || is_running_here();
  };
  if (is_over() || progressed_.wait_for(lock, quick_jobs_patience, is_over)) return;
  if (pace_ == Pace::keeping_up) pace_ = Pace::lagging;
}

void CallbackQueue::await_room() {
  if (!os::has_threads || !is_full()) return;
  Lock lock(mutex_);
  const bool may_be_executor = runner_ == std::this_thread::get_id() || runner_ == std::thread::id();
  if (has_executor() ? may_be_executor : is_running_here()) return;
  const auto is_over = [this] { return !is_full() || state_ == State::idle; };
  if (has_executor() || os::Thread::is_ours()) {
    progressed_.wait_for(lock, room_patience, is_over);
  } else if (const os::ThreadWait wait(running_); !wait.is_circular()) {
    progressed_.wait(lock, is_over);
  }
}

void CallbackQueue::await_return(const Ended& ended) {
  Lock lock(mutex_);
  if (!os::has_threads || calling_ != &ended) return;
  if (!returning_) returning_ = std::make_shared<os::Occupant>(runner_);
  const std::shared_ptr<os::Occupant> caller = returning_;
  const os::ThreadWait wait(*caller);
  if (!wait.is_circular()) progressed_.wait(lock, [&] { return calling_ != &ended; });
}

void CallbackQueue::close() {
  if (!os::has_threads) return deliver();
  Lock lock(mutex_);
  is_closed_ = true;
  thread_called_.notify_one();
  if (const os::ThreadWait wait(running_); !wait.is_circular())
    progressed_.wait(
        lock, [this] { return state_ == State::idle || (has_executor() && state_ == State::handed_off); });
  hand_off(lock);
  lock.unlock();
  thread_.join();
}

}  // namespace syncline

#include "query/worker.h"

#include <algorithm>
#include <utility>

namespace syncline::querying {

Result<void> Worker::start(std::shared_ptr<void> owner) {
  if (host_runs_) return {};
  return thread_.start("sl-tables", [this, kept = std::move(owner)] {
    while (!thread_.stopping()) {
      if (const Moment next = due(); next == never) {
        thread_.wait();
      } else if (next > now()) {
        thread_.wait_until(os::JobThread::Clock::time_point(next));
      } else {
        run_due(now());
      }
    }
  });
}

Moment Worker::now() const {
  if (host_runs_) return host_.now();
  return std::chrono::duration_cast<Moment>(std::chrono::steady_clock::now().time_since_epoch());
}

void Worker::schedule(Job& job, std::optional<Moment> due) {
  const std::lock_guard lock(mutex_);
  const Moment time = std::max(due.value_or(last_run_), last_run_);
  if (time == never || (job.slot_ && (*job.slot_)->first <= time)) return;
  if (job.slot_) queue_.erase(*job.slot_);
  job.slot_ = queue_.emplace(time, &job);
  if (job.slot_ == queue_.begin() && !is_running_) thread_.wake();
}

void Worker::cancel(Job& job) {
  const std::lock_guard lock(mutex_);
  if (job.slot_) queue_.erase(*job.slot_);
  job.slot_.reset();
}

Moment Worker::due() const {
  const std::lock_guard lock(mutex_);
  return queue_.empty() || thread_.stopping() ? never : queue_.begin()->first;
}

void Worker::run() {
  if (host_runs_ && due() != never) run_due(now());
}

void Worker::run_due(Moment time) {
  std::unique_lock lock(mutex_);
  if (std::exchange(is_running_, true)) return;
  last_run_ = time;
  for (auto left = std::distance(queue_.begin(), queue_.upper_bound(time)); left > 0; --left) {
    if (thread_.stopping() || queue_.empty() || queue_.begin()->first > time) break;
    Job& first = *queue_.begin()->second;
    queue_.erase(queue_.begin());
    first.slot_.reset();
    std::shared_ptr<Job> job = first.weak_from_this().lock();  // Null if it is about to call cancel().
    lock.unlock();
    if (job != nullptr) schedule(*job, job->work());
    job.reset();
    lock.lock();
  }
  is_running_ = false;
}

}  // namespace syncline::querying

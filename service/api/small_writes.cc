#include "service/api/small_writes.h"

#include <utility>

namespace syncline::service {

bool SmallWrites::run(Job job) {
  std::unique_lock lock(mutex_);
  if (stops_ || jobs_ == jobs_max) {
    ++refused_;
    return false;
  }
  ++jobs_;
  waiting_.push_back(std::move(job));
  if (std::exchange(has_taker_, true)) return true;
  lock.unlock();
  call_worker();
  return true;
}

// Each worker has a job of its own, and stop() waits for all jobs. So there is always room.
void SmallWrites::call_worker() {
  const bool is_called = workers_.run([this] { work(); });
  SYNCLINE_ASSERT(is_called);
}

std::vector<SmallWrites::Job> SmallWrites::take_batch() {
  const std::lock_guard lock(mutex_);
  std::vector<Job> jobs;
  for (; !waiting_.empty() && jobs.size() < batch_max; waiting_.pop_front())
    jobs.push_back(std::move(waiting_.front()));
  return jobs;
}

void SmallWrites::work() {
  const std::vector<Job> jobs = take_batch();
  UpdateBatch batch;
  std::vector<const Job*> joined;
  for (const Job& job : jobs)
    if (job.join(batch)) joined.push_back(&job);
  const std::vector<Result<Version>> results = batch.run([this] {
    std::unique_lock lock(mutex_);
    has_taker_ = !waiting_.empty();
    if (!has_taker_) return;
    lock.unlock();
    call_worker();
  });
  for (std::size_t i = 0; i < joined.size(); ++i) joined[i]->finish(results[i]);
  const std::lock_guard lock(mutex_);
  jobs_ -= jobs.size();
  if (jobs_ == 0) idle_.notify_all();
}

void SmallWrites::stop() {
  std::unique_lock lock(mutex_);
  stops_ = true;
  idle_.wait(lock, [this] { return jobs_ == 0; });
  lock.unlock();
  workers_.stop();
}

bool SmallWrites::is_idle() const {
  const std::lock_guard lock(mutex_);
  return jobs_ == 0;
}

std::uint64_t SmallWrites::refused() const {
  const std::lock_guard lock(mutex_);
  return refused_;
}

}  // namespace syncline::service

#include "service/queries/turns.h"

#include <algorithm>
#include <utility>

#include "crdt/error.h"

namespace syncline::service {

bool QueryTurns::run(const std::string& caller, std::string source, std::function<void()> job) {
  const std::lock_guard lock(mutex_);
  if (stops_ || jobs_ == waiting_max || queues_[caller].waiting.size() == waiting_of_caller_max) return false;
  queues_[caller].waiting.push_back({std::move(source), std::move(job)});
  ++jobs_;
  start_next(caller);
  return true;
}

// Needs the lock. Each arrival and each end lets at most one more job run.
void QueryTurns::start_next(const std::string& caller) {
  Queue& queue = queues_[caller];
  const auto next = std::find_if(queue.waiting.begin(), queue.waiting.end(),
                                 [&](const Job& each) { return !queue.running.contains(each.source); });
  if (stops_ || next == queue.waiting.end() || queue.running.size() == running_of_caller_max) {
    if (queue.running.empty() && queue.waiting.empty()) queues_.erase(caller);
    return;
  }
  queue.running.insert(next->source);
  const bool has_room = workers_.run([this, caller, job = std::move(*next)]() mutable {
    std::exchange(job.work, nullptr)();
    const std::lock_guard lock(mutex_);
    --jobs_;
    queues_[caller].running.erase(job.source);
    start_next(caller);
  });
  SYNCLINE_ASSERT(has_room);
  queue.waiting.erase(next);
}

void QueryTurns::stop() {
  std::unique_lock lock(mutex_);
  stops_ = true;
  lock.unlock();
  workers_.stop();
  lock.lock();
  queues_.clear();
}

}  // namespace syncline::service

#include "service/http/workers.h"

#include <algorithm>
#include <utility>

namespace syncline::service {

bool Workers::run(std::function<void()> job) {
  std::unique_lock lock(mutex_);
  if (stops_ || jobs_ == jobs_max_) {
    ++refused_;
    return false;
  }
  waiting_.push_back(std::move(job));
  if (threads_.size() < std::min(++jobs_, threads_max_)) threads_.emplace_back([this] { work(); });
  lock.unlock();  // Otherwise the worker would wake up only to wait for the lock.
  changed_.notify_one();
  return true;
}

void Workers::work() {
  std::unique_lock lock(mutex_);
  for (;; --jobs_) {
    changed_.wait(lock, [this] { return stops_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    std::function<void()> job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    std::exchange(job, nullptr)();
    lock.lock();
  }
}

void Workers::stop() {
  std::unique_lock lock(mutex_);
  stops_ = true;
  auto threads = std::exchange(threads_, {});
  lock.unlock();
  changed_.notify_all();
  for (std::thread& thread : threads) thread.join();
}

bool Workers::is_idle() const {
  const std::lock_guard lock(mutex_);
  return jobs_ == 0;
}

std::uint64_t Workers::refused() const {
  const std::lock_guard lock(mutex_);
  return refused_;
}

}  // namespace syncline::service

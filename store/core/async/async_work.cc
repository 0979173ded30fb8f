#include "store/core/async/async_work.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"

namespace syncline {

Result<void> AsyncWork::begin_call() {
  if (++calls_ <= calls_max_) return keeper_.start();
  return failure(Errc::limit,
                 fmt::format("{} asynchronous calls are open: wait for their completions, or raise "
                             "ReplicaOptions::async_calls_max",
                             calls_max_));
}

void AsyncWork::add(BatchedUpdate update) {
  std::unique_lock lock(mutex_);
  if (is_closed_) {
    lock.unlock();
    return update.done(tl::unexpected(closed_error()));
  }
  const bool is_first = updates_.empty();
  updates_.push_back(std::move(update));
  lock.unlock();
  if (is_first) keeper_.reconsider();
}

void AsyncWork::add(Step step) {
  std::unique_lock lock(mutex_);
  if (is_closed_) {
    lock.unlock();
    return step();
  }
  const bool is_first = steps_.empty();
  steps_.push_back(std::move(step));
  lock.unlock();
  if (is_first) keeper_.reconsider();
}

std::chrono::milliseconds AsyncWork::due() const {
  const std::lock_guard lock(mutex_);
  return updates_.empty() && steps_.empty() ? std::min(waits_.due(), gathered_.due())
                                            : std::chrono::milliseconds(0);
}

// Adds that were gathered before the first `checked` updates have been written.
std::vector<BatchedUpdate> AsyncWork::take_batch(std::size_t checked) {
  const std::lock_guard lock(mutex_);
  std::vector<BatchedUpdate> batch;
  for (; !updates_.empty() && batch.size() < batch_max; updates_.pop_front()) {
    if (batch.size() >= checked && gathered_.has_sum_in(*updates_.front().slot)) break;
    batch.push_back(std::move(updates_.front()));
  }
  return batch;
}

void AsyncWork::run_updates(const std::shared_ptr<Turns>& turns) {
  std::unique_lock lock(mutex_);
  const std::size_t queued = updates_.size();
  const bool follows_adds = std::ranges::any_of(
      updates_, [this](const BatchedUpdate& each) { return gathered_.has_sum_in(*each.slot); });
  lock.unlock();
  if (follows_adds) gathered_.write(turns);
  for (std::size_t made = 0; made < queued; made += batch_max)
    updater_.write_batch(turns, [&] { return take_batch(queued - made); });
}

void AsyncWork::run(const std::shared_ptr<Turns>& turns) {
  std::unique_lock lock(mutex_);
  const std::vector<Step> steps = std::exchange(steps_, {});
  lock.unlock();
  run_updates(turns);
  for (const Step& step : steps) step();
  Turn turn(turns);
  if (turn.is_open()) waits_.run(turn.lock());
  const bool ends_window = turn.is_open() && gathered_.take_due();
  for (const Step& sequel : turn.finish(waits_.take_sequels())) sequel();
  if (ends_window) gathered_.write(turns);
}

void AsyncWork::close(const std::shared_ptr<Turns>& turns) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  run(turns);
  blocking_.close();
}

}  // namespace syncline

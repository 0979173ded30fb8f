#include "sync/link/request_queue.h"

#include <algorithm>
#include <utility>

namespace syncline {

bool RequestQueue::add(std::uint32_t number, Ask ask) {
  for (auto& [other, waiting] : waiting_) {
    if (waiting.keyspace != ask.keyspace || waiting.leaf != ask.leaf || waiting.asker != ask.asker) continue;
    waiting = std::move(ask);
    return true;
  }
  if (waiting_.size() == size_max) return false;
  waiting_.push_back({number, std::move(ask)});
  return true;
}

bool RequestQueue::admit(Millis now) {
  const auto earned = (now - counted_) / interval;
  allowance_ = static_cast<std::size_t>(
      std::min<std::int64_t>(static_cast<std::int64_t>(allowance_) + earned, std::int64_t{size_max}));
  counted_ += earned * interval;
  if (allowance_ == 0) return false;
  --allowance_;
  return true;
}

bool RequestQueue::admit(std::uint32_t number, Millis now) {
  if (was_asked_.size() <= number) was_asked_.resize(std::size_t{number} + 1);
  const bool is_first = !was_asked_[number];
  was_asked_[number] = true;
  return admit(now) || is_first;
}

}  // namespace syncline

#include "sync/gossip/pending_acks.h"

#include <algorithm>
#include <utility>

namespace syncline {

void PendingAcks::add(std::uint32_t actor, Millis due) {
  if (std::find(actors_.begin(), actors_.end(), actor) == actors_.end()) actors_.push_back(actor);
  if (!due_) due_ = due;
}

void PendingAcks::handle_due(Millis now) {
  if (!due_ || *due_ > now) return;
  overdue_ = true;
  due_.reset();
}

std::vector<std::uint32_t> PendingAcks::take() {
  overdue_ = false;
  due_.reset();
  return std::exchange(actors_, {});
}

void PendingAcks::put_back(std::vector<std::uint32_t> actors, Millis due) {
  actors_ = std::move(actors);
  due_ = actors_.empty() ? std::nullopt : std::optional(due);
}

void PendingAcks::put_aside(std::uint32_t actor) {
  if (std::find(early_.begin(), early_.end(), actor) == early_.end()) early_.push_back(actor);
}

void PendingAcks::resume(absl::FunctionRef<bool(std::uint32_t)> is_here) {
  const auto here =
      std::partition(early_.begin(), early_.end(), [&](std::uint32_t actor) { return !is_here(actor); });
  overdue_ = overdue_ || here != early_.end();
  for (auto actor = here; actor != early_.end(); ++actor)
    if (std::find(actors_.begin(), actors_.end(), *actor) == actors_.end()) actors_.push_back(*actor);
  early_.erase(here, early_.end());
}

}  // namespace syncline

#include "sync/state/change_feed.h"

#include <iterator>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "sync/watched_leaves.h"

namespace syncline {

bool ChangeFeed::wants(std::string_view leaf) const {
  return watched_ && (only_ == nullptr || only_->has(leaf));
}

std::size_t ChangeFeed::leaves_max() const { return only_ != nullptr ? only_->leaves_max() : SIZE_MAX; }

[[gnu::noinline]] void ChangeFeed::add_watched(std::string_view leaf, std::string_view before) {
  LeavesChanged& event = events_.back();
  if (event.is_too_large || !wants(leaf)) return;
  if (event.leaves.size() < leaves_max())
    return event.leaves.push_back({std::string(leaf), std::string(before)});
  event.is_too_large = true;
  event.leaves = std::vector<ChangedLeaf>();
}

void ChangeFeed::unite_from(std::size_t first) {
  if (events_.size() != first + 2) return;
  LeavesChanged second = std::move(events_.back());
  events_.pop_back();
  LeavesChanged& one = events_.back();
  one.raised = std::move(second.raised);
  absl::flat_hash_set<std::string> touched;
  for (const ChangedLeaf& leaf : one.leaves) touched.insert(leaf.leaf);
  for (ChangedLeaf& leaf : second.leaves)
    if (!touched.contains(leaf.leaf)) one.leaves.push_back(std::move(leaf));
  one.is_too_large = one.is_too_large || second.is_too_large;
  if (one.is_too_large) one.leaves.clear();
}

std::vector<LeavesChanged> ChangeFeed::take() {
  const auto end = events_.begin() + static_cast<std::ptrdiff_t>(persisted_);
  std::vector<LeavesChanged> taken(std::make_move_iterator(events_.begin()), std::make_move_iterator(end));
  events_.erase(events_.begin(), end);
  recorded_ -= std::exchange(persisted_, 0);
  return taken;
}

void ChangeFeed::undo() {
  events_.resize(persisted_);
  recorded_ = persisted_;
}

}  // namespace syncline

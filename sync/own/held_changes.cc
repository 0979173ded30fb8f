#include "sync/own/held_changes.h"

#include <algorithm>

namespace syncline {
namespace {

bool is_above(const HeldChanges::Marks& marks, const IndexedDot& dot) {
  return std::ranges::any_of(
      marks, [&](const IndexedDot& mark) { return mark.actor == dot.actor && mark.counter < dot.counter; });
}

}  // namespace

const HeldChanges::Marks& HeldChanges::marks() const {
  static const Marks none;
  return state_ != nullptr ? state_->now : none;
}

bool HeldChanges::has(const IndexedDot& dot) const { return is_above(marks(), dot); }

bool HeldChanges::may_leave(const IndexedDot& dot) const {
  const auto holds = [&](const auto& record) { return is_above(record.second, dot); };
  return state_ == nullptr || (!has(dot) && std::ranges::none_of(state_->recorded, holds));
}

void HeldChanges::hold(const IndexedDot& first) {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  if (!has(first)) state_->now.push_back({first.actor, first.counter - 1});
}

void HeldChanges::release(const LocalVersion& released, const LocalVersion& all) {
  if (state_ == nullptr) return;
  for (IndexedDot& mark : state_->now) mark.counter = std::max(mark.counter, released[mark.actor]);
  std::erase_if(state_->now, [&](const IndexedDot& mark) { return mark.counter >= all[mark.actor]; });
  free_if_unused();
}

void HeldChanges::restore(Marks stored) {
  if (stored.empty()) return;
  state_ = std::make_unique<State>();
  state_->recorded.front().second = state_->now = std::move(stored);
}

bool HeldChanges::begin_record(std::uint64_t sequence) {
  if (state_ == nullptr) return false;
  const bool releases = std::ranges::any_of(state_->recorded.back().second, [this](const IndexedDot& mark) {
    return !has({mark.actor, mark.counter + 1});
  });
  state_->recorded.emplace_back(sequence, state_->now);
  return releases;
}

void HeldChanges::handle_persisted(std::uint64_t sequence) {
  if (state_ == nullptr) return;
  auto& recorded = state_->recorded;
  if (recorded.size() == 1 || recorded[1].first != sequence) return;
  state_->has_failed = state_->has_failed && recorded[0].second == recorded[1].second;
  recorded.erase(recorded.begin());
  free_if_unused();
}

void HeldChanges::undo() {
  if (state_ == nullptr) return;
  state_->recorded.resize(1);
  state_->now = state_->recorded.front().second;
  state_->has_failed = true;
  free_if_unused();
}

void HeldChanges::free_if_unused() {
  const auto is_empty = [](const auto& record) { return record.second.empty(); };
  if (state_->now.empty() && std::ranges::all_of(state_->recorded, is_empty)) state_.reset();
}

}  // namespace syncline

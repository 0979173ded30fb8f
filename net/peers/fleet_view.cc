#include "net/peers/fleet_view.h"

#include <algorithm>
#include <utility>

namespace syncline {

bool FleetView::set_plan(FleetPlan plan) {
  if (plan == plan_) return false;
  is_on_ = is_on_ || plan.has_relays();
  plan_ = std::move(plan);
  return true;
}

bool FleetView::add(const NodeId& node, const std::string& address) {
  const bool is_new = listed_.emplace(node, address).second;
  if (is_new) ++owners_[address];
  return is_new;
}

std::optional<std::string> FleetView::remove(const NodeId& node) {
  auto gone = listed_.extract(node);
  if (!gone) return std::nullopt;
  if (--owners_.at(gone.mapped()) == 0) owners_.erase(gone.mapped());
  return std::move(gone.mapped());
}

FleetView::Milliseconds FleetView::rest_end(const std::string& address) const {
  const auto rest = rests_.find(address);
  return rest == rests_.end() ? Milliseconds::min() : rest->second;
}

FleetView::Milliseconds FleetView::next_visit(const std::string& address, bool is_settled_follower,
                                              Milliseconds now) {
  constexpr std::chrono::seconds window{1};
  std::erase_if(begun_, [&](const auto& each) { return each.second + window <= now; });
  Milliseconds next = std::max(now, rest_end(address));
  if (begun_.size() >= visits_max) {
    const auto oldest = std::ranges::min_element(begun_, {}, [](const auto& each) { return each.second; });
    next = std::max(next, oldest->second + window);
  }
  if (!is_settled_follower) return next;
  // All followers together then make one visit a second.
  if (!turn_at_) turn_at_ = now + Milliseconds(random_() % (2'000 * std::uint64_t{plan_.size} + 1));
  return std::max(next, *turn_at_);
}

void FleetView::handle_visit(const std::string& address, Milliseconds now) {
  begun_[address] = now;
  turn_at_.reset();
}

void FleetView::tend(Milliseconds now) {
  std::erase_if(rests_, [now](const auto& each) { return each.second <= now; });
}

}  // namespace syncline

// What a hub knows of the hubs to which it has no link, once its cluster has had relays. It also rations the
// *visits*: the dials to addresses that the choice of relays doesn't want. README.md has the reasons.
//
// It only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "net/peers/fleet_plan.h"
#include "net/peers/node_id.h"

namespace syncline {

class FleetView {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // A relay begins so many visits a second, besides those that fail at once.
  static constexpr std::size_t visits_max = 4;

  // After a visit, the address rests for `visit_pause`.
  FleetView(Milliseconds visit_pause, std::uint64_t seed) : visit_pause_(visit_pause), random_(seed) {}

  // Returns whether the plan is new.
  bool set_plan(FleetPlan plan);
  const FleetPlan& plan() const { return plan_; }
  // Returns whether the cluster has had relays in this run. From then on, the list says who is connected.
  bool is_on() const { return is_on_; }

  // ---- the list ----
  // Returns false if the hub was listed already.
  bool add(const NodeId& node, const std::string& address);
  // Returns the hub's address, or nothing if it wasn't listed.
  std::optional<std::string> remove(const NodeId& node);
  const std::map<NodeId, std::string>& listed() const { return listed_; }
  bool lists(const NodeId& node) const { return listed_.contains(node); }
  bool lists(const std::string& address) const { return owners_.contains(address); }

  // ---- visits ----
  // Returns when a visit to this address may begin. A settled follower takes turns with all others.
  Milliseconds next_visit(const std::string& address, bool is_settled_follower, Milliseconds now);
  void handle_visit(const std::string& address, Milliseconds now);
  void handle_failure(const std::string& address) { begun_.erase(address); }
  // Notes that the link to this address has ended, because neither hub needed it.
  void handle_parted(const std::string& address, Milliseconds now) { rests_[address] = now + visit_pause_; }
  Milliseconds rest_end(const std::string& address) const;
  // Forgets the pauses that are over.
  void tend(Milliseconds now);

 private:
  const Milliseconds visit_pause_;
  std::mt19937_64 random_;
  FleetPlan plan_;
  bool is_on_ = false;
  std::map<NodeId, std::string> listed_;
  std::map<std::string, std::size_t> owners_;  // How many listed hubs have each address.
  std::map<std::string, Milliseconds> begun_;  // The visits of the last second.
  std::map<std::string, Milliseconds> rests_;  // When each ends.
  std::optional<Milliseconds> turn_at_;        // Of a follower.
};

}  // namespace syncline

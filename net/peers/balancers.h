// Says when a hub dials a joined address again although a node has answered there.
//
// A balancer passes each connection to another node: this hub itself, a new hub, or one with the data. So one
// answer says nothing about the next.
//
// It only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "net/peers/node_id.h"
#include "net/peers/seed_names.h"

namespace syncline {

class Balancers {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // An address counts as this hub's own, or as a tunnel to one other, only after so many equal answers.
  static constexpr int first_tries = 8;

  struct Pauses {
    Milliseconds first;    // Between the first tries.
    Milliseconds looking;  // While the hub has found no data.
    Milliseconds alone;    // While it has no link to another hub.
    Milliseconds usual;
  };
  enum class Need : std::uint8_t { usual, alone, looking };
  explicit Balancers(Pauses pauses) : pauses_(pauses) {}

  // Notes that a dial of `address` has led back to this hub, although it doesn't listen there.
  void handle_detour_to_self(const std::string& address, const std::string& remote, Milliseconds now) {
    Route& route = routes_[address];
    const int tries = route.remote.empty() ? first_tries : route.tries_left;
    route = {Kind::balancer, std::nullopt, remote, now, std::max(tries - 1, 0)};
  }
  // Notes that a dial of `address` has connected to `remote`, and that another node has answered.
  void handle_answer(const std::string& address, const std::string& remote, const NodeId& node,
                     Milliseconds now) {
    Route& route = routes_[address];
    Kind kind = route.remote == remote ? route.kind : Kind::direct;
    if (kind == Kind::detour && !on_same_store(*route.node, node)) kind = Kind::balancer;
    route = {kind, node, remote, now, 0, kind == Kind::detour ? std::min(route.repeats + 1, first_tries) : 0};
  }
  // Notes that the node can be dialled at this numeric address.
  void handle_address(const NodeId& node, const std::string& address) {
    for (auto& [dialled, route] : routes_)
      if (route.kind == Kind::direct && route.node == node && route.remote != address &&
          SeedNames::is_ipv6(route.remote) == SeedNames::is_ipv6(address))
        route.kind = Kind::detour;
  }
  // Notes that a dial begins. Whatever its end, the next one waits.
  void handle_dial(const std::string& address, Milliseconds now) {
    if (const auto route = routes_.find(address); route != routes_.end()) route->second.dialled_at = now;
  }
  // A failure counts as a try.
  void handle_failure(const std::string& address) {
    if (const auto route = routes_.find(address); route != routes_.end() && route->second.tries_left > 0)
      --route->second.tries_left;
  }
  // Forgets the addresses for which `is_gone` returns true.
  template <class IsGone>
  void forget_if(IsGone is_gone) {
    std::erase_if(routes_, [&](const auto& each) { return is_gone(each.first); });
  }

  bool is_balancer(const std::string& address) const {
    const auto route = routes_.find(address);
    return route != routes_.end() && route->second.kind == Kind::balancer;
  }
  // Returns whether the address has led only to this hub, but not often enough.
  bool is_untried(const std::string& address) const {
    const auto route = routes_.find(address);
    return route != routes_.end() && route->second.tries_left > 0;
  }
  // Returns when to dial the address again, or nothing if its last answer settles it.
  std::optional<Milliseconds> due(const std::string& address, Need need) const {
    const auto found = routes_.find(address);
    if (found == routes_.end()) return std::nullopt;
    const Route& route = found->second;
    if (route.tries_left > 0) return route.dialled_at + pauses_.first;
    if (route.kind != Kind::direct && need == Need::looking) return route.dialled_at + pauses_.looking;
    if (route.kind == Kind::direct || route.repeats == first_tries) return std::nullopt;
    return route.dialled_at + (need == Need::alone ? pauses_.alone : pauses_.usual);
  }

 private:
  // direct -> detour -> balancer. A name that gets another record begins again.
  enum class Kind : std::uint8_t {
    direct,    // Its node has no other address.
    detour,    // Its node has another address, too. This may be a balancer, a tunnel or NAT.
    balancer,  // It is a detour that has led to this hub, or to several stores.
  };
  struct Route {
    Kind kind = Kind::direct;
    std::optional<NodeId> node{};  // That answered last. Nothing for this hub.
    std::string remote{};
    Milliseconds dialled_at{0};
    int tries_left = 0;
    int repeats = 0;  // How often a detour has led to its store again.
  };

  const Pauses pauses_;
  std::map<std::string, Route> routes_;  // By the joined addresses and records.
};

}  // namespace syncline

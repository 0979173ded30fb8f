#include "store/health/roll_call.h"

#include <algorithm>

#include "store/health/joining.h"
#include "store/reading/members.h"
#include "sync/session/health_exchange.h"

namespace syncline {

std::optional<RollCall::Turnouts> RollCall::look(const SyncPoint::Facts& facts, Time now) {
  if (facts.transports.empty() || facts.joining.is_awaited()) return Turnouts();
  if (!began_) {
    began_ = now;
    hubs_.follow(facts.links, [](const LinkState& link) { return link.session->peer_vouches(); });
    for (AskedPeer& hub : hubs_.all()) hub.begin_point(hub.probe());
  }
  const Time began = *began_;
  const PointTerms terms{.counts = [this](std::string_view name) { return keyspaces_.contains(name); },
                         .only_receives = true};
  std::vector<const Session*> hubs;
  bool waits = false;
  for (AskedPeer& hub : hubs_.all()) {
    if (hub.has_failed()) continue;
    const bool lags = hub.shortfall(terms).has_value();
    if (!lags) hubs.push_back(&hub.session());
    waits = waits || lags;
  }
  if (waits && now.monotonic < began.monotonic + patience) return std::nullopt;
  Turnouts turnouts;
  for (const std::string& name : keyspaces_) turnouts[name] = turnout_of(name, hubs, facts.transports, began);
  return turnouts;
}

RollCall::Turnout RollCall::turnout_of(const std::string& keyspace, const std::vector<const Session*>& hubs,
                                       const Transports& transports, Time began) {
  Turnout turnout{.slowest_clock = began.wall};
  std::set<std::string> silent;
  for (const auto& [node, around] : transports) silent.insert(around.met.begin(), around.met.end());
  for (const Session* const hub : hubs) {
    const bool holds = hub->peer_lists(keyspace);
    // A hub before 0.6 doesn't tell its clock.
    const auto clock = hub->health() != nullptr ? hub->health()->clock_at(began.monotonic) : std::nullopt;
    if (!clock) continue;
    turnout.slowest_clock = std::min(turnout.slowest_clock, *clock);
    if (silent.erase(member_id_of(hub->peer_node())) == 0 || !holds) continue;
    ++turnout.answered;
    turnout.has_ephemeral = turnout.has_ephemeral || hub->is_to_ephemeral();
  }
  turnout.silent = silent.size();
  return turnout;
}

}  // namespace syncline

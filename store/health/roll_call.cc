#include "store/health/roll_call.h"

#include <algorithm>

#include "store/core/reading/members.h"
#include "store/health/joining.h"
#include "sync/link/relay_link.h"
#include "sync/session/health_exchange.h"

namespace syncline {

void RollCall::Hub::begin(Links& links) {
  begin_point(probe());
  RelayLink* const relay = session().relay_link();
  if (relay == nullptr || relay->pace().peer != LinkPace::Peer::fellow_relay) return;
  call = relay->next_call();
  session().send_relay_message(RelayCall{call}.body());
  links.wake_later(link());
}

bool RollCall::Hub::await_tally() {
  const RelayLink* const relay = session().relay_link();
  if (call == 0 || tally || relay == nullptr) return false;
  auto told = RelayTally::parse(relay->last(RelayLink::Kind::tally));
  if (!told || told->number < call) return true;
  tally = *std::move(told);
  begin_point(probe());  // Only now does that relay have the renewals of its followers.
  return false;
}

std::optional<RollCall::Turnouts> RollCall::look(const SyncPoint::Facts& facts, Time now) {
  if (facts.transports.empty() || facts.joining.is_awaited()) return Turnouts();
  if (std::ranges::any_of(facts.transports, [](const auto& each) { return each.second.is_follower; }))
    return Turnouts();
  if (!began_) {
    began_ = now;
    // A frozen peer keeps a link in reserve for long. Its active relay speaks for it.
    hubs_.follow(facts.links, [](const LinkState& link) {
      return link.session->peer_vouches() && link.session->role_of_peer() != LinkPace::Peer::reserve;
    });
    for (Hub& hub : hubs_.all()) hub.begin(facts.links);
  }
  const Time began = *began_;
  const PointTerms terms{.counts = [this](std::string_view name) { return keyspaces_.contains(name); },
                         .only_receives = true};
  std::vector<const Hub*> hubs;
  bool waits = false;
  for (Hub& hub : hubs_.all()) {
    if (hub.has_failed()) continue;
    waits = hub.await_tally() || waits;
    const bool lags = hub.shortfall(terms).has_value();
    if (!lags) hubs.push_back(&hub);
    waits = waits || lags;
  }
  if (waits && now.monotonic < began.monotonic + patience) return std::nullopt;
  Turnouts turnouts;
  for (const std::string& name : keyspaces_) turnouts[name] = turnout_of(name, hubs, facts.transports, began);
  return turnouts;
}

RollCall::Turnout RollCall::turnout_of(const std::string& keyspace, const std::vector<const Hub*>& hubs,
                                       const Transports& transports, Time began) {
  Turnout turnout{.slowest_clock = began.wall};
  std::set<std::string> silent;
  for (const auto& [node, around] : transports) silent.insert(around.met.begin(), around.met.end());
  std::size_t unmet = 0;  // A new relay hears the size of its cluster before it has the list.
  for (const auto& [node, around] : transports) {
    unmet = std::max(unmet, around.fleet_size - std::min(around.fleet_size, silent.size() + 1));
    // A new relay that is cut off has heard of only some of the hubs that its side misses.
    if (around.fleet_size > 0 && around.is_cut_off) unmet = std::max(unmet, silent.size() + 1);
  }
  for (const Hub* const relay : hubs) {
    if (!relay->tally || !relay->session().peer_lists(keyspace)) continue;
    turnout.slowest_clock = std::min(turnout.slowest_clock, relay->tally->slowest_clock);
    for (const std::string& store : relay->tally->stores) turnout.answered += silent.erase(store);
  }
  turnout.has_ephemeral = turnout.answered > 0;  // Only an ephemeral hub follows.
  for (const Hub* const asked : hubs) {
    const Session* const hub = &asked->session();
    const bool holds = hub->peer_lists(keyspace);
    // A hub before 0.6 doesn't tell its clock.
    const auto clock = hub->health() != nullptr ? hub->health()->clock_at(began.monotonic) : std::nullopt;
    if (!clock) continue;
    turnout.slowest_clock = std::min(turnout.slowest_clock, *clock);
    if (silent.erase(member_id_of(hub->peer_node())) == 0 || !holds) continue;
    ++turnout.answered;
    turnout.has_ephemeral = turnout.has_ephemeral || hub->is_to_ephemeral();
  }
  turnout.silent = silent.size() + unmet;
  return turnout;
}

}  // namespace syncline

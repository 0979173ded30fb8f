#include "store/health/roll_answers.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "store/core/reading/members.h"
#include "store/health/joining.h"
#include "sync/link/relay_link.h"
#include "sync/link/relay_message.h"
#include "sync/names/names.h"
#include "sync/session/health_exchange.h"

namespace syncline {

void RollAnswers::begin(const SyncPoint::Facts& facts, Time now) {
  for (const auto& link : facts.links.all()) {
    RelayLink* const peer = link->session ? link->session->relay_link() : nullptr;
    if (peer == nullptr || peer->last(RelayLink::Kind::call).empty()) continue;
    if (const auto call = RelayCall::parse(peer->take(RelayLink::Kind::call)))
      callers_.of(facts.links, link).number = call->number;
  }
  if (callers_.all().empty()) return;
  began_ = now;
  followers_.follow(facts.links, [&](const LinkState& link) {
    return !facts.joining.is_awaited() && link.session->peer_vouches() &&
           link.session->role_of_peer() == LinkPace::Peer::follower;
  });
  for (AskedPeer& follower : followers_.all()) follower.begin_point(follower.probe());
}

void RollAnswers::look(const SyncPoint::Facts& facts, Time now) {
  if (!began_) begin(facts, now);
  if (!began_) return;
  const PointTerms terms{.counts = std::not_fn(has_votes), .only_receives = true};
  RelayTally tally{.slowest_clock = began_->wall};
  bool waits = false;
  for (AskedPeer& follower : followers_.all()) {
    if (follower.has_failed()) continue;
    const bool lags = follower.shortfall(terms).has_value();
    waits = waits || lags;
    const HealthExchange* const health = follower.session().health();
    const auto clock = health != nullptr ? health->clock_at(began_->monotonic) : std::nullopt;
    if (lags || !clock || tally.stores.size() == RelayTally::stores_max) continue;
    tally.slowest_clock = std::min(tally.slowest_clock, *clock);
    tally.stores.push_back(member_id_of(follower.session().peer_node()));
  }
  if (waits && now.monotonic < began_->monotonic + patience) return;
  tally.slowest_clock = std::clamp(tally.slowest_clock, std::chrono::milliseconds(0), RelayTally::clock_max);
  for (const Caller& caller : callers_.all()) {
    if (caller.has_failed()) continue;
    tally.number = caller.number;
    caller.session().send_relay_message(tally.body());
    facts.links.wake_later(caller.link());
  }
  *this = {};
}

}  // namespace syncline

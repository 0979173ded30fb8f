#include "store/health/hub_offers.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "sync/delivery/delivery_tracker.h"
#include "sync/engine.h"
#include "sync/names/holding.h"
#include "sync/names/names.h"
#include "sync/replica/spare_ids.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"

namespace syncline {

void HubOffers::look(Millis now) {
  last_ = {};
  hubs_.follow(links_, [](const LinkState& link) { return link.session->is_to_hub(); });
  for (Hub& hub : hubs_.all()) {
    const Session& session = hub.session();
    const KeyspacePrefixes theirs(session.peer_prefixes().value_or(std::vector<std::string>()));
    const Offer offer = offer_of(hub, theirs);
    ++last_.counts[static_cast<std::size_t>(offer)];
    if (offer == Offer::unknown) {
      last_.is_introduced = false;
      continue;
    }
    const Millis listed_at = hub.listed_at.emplace(hub.listed_at.value_or(now));
    const bool may_know_better = theirs.is_narrow() || offer == Offer::opened || offer == Offer::part;
    if (may_know_better && now < listed_at + introduction_time) last_.is_introduced = false;
    if (!session.peer_vouches()) {
      hub.was_new = true;
      last_.lowest_stage = std::min(session.peer_joining(), last_.lowest_stage.value_or(UINT8_MAX));
    }
    last_.has_old_hub = last_.has_old_hub || (!hub.was_new && offer != Offer::foreign);
  }
}

Offer HubOffers::offer_of(Hub& hub, const KeyspacePrefixes& theirs) {
  const Session& session = hub.session();
  const KeyspacePrefixes& own = engine_.holding().prefixes();
  const bool is_hub = engine_.is_hub();
  const bool is_foreign = is_hub && own.is_narrow() && theirs.is_narrow() && !own.overlaps(theirs);
  // A hub before 0.6 tells neither a stage nor its clock.
  const bool is_older = session.health() == nullptr || !session.health()->clock_lead();
  const auto is_held = [&](const std::string& prefix) { return theirs.covers(prefix); };

  if (session.lists_revision() == 0) return Offer::unknown;
  if (is_foreign && (!session.peer_vouches() || !has_any_open(session))) return Offer::foreign;
  if (!session.peer_vouches()) return Offer::fellow;
  if (const std::optional<Offer> unarrived = load_from(hub)) return *unarrived;
  if (is_foreign) return Offer::foreign;
  if (is_hub && is_older && !has_foreign_changes(session)) return Offer::unproven;
  if (is_hub && theirs.empty() && !own.empty()) return Offer::opened;
  if (!std::ranges::all_of(own.all(), is_held) || !has_all_open(session, theirs)) return Offer::part;
  return Offer::whole;
}

// Returns nothing once this replica has all that the hub had when it was asked.
std::optional<Offer> HubOffers::load_from(Hub& hub) {
  if (!hub.has_point()) {
    sources_.insert(hub.session().peer_node());
    hub.begin_point(hub.probe());
  }
  const PointTerms terms{.counts = std::not_fn(has_votes), .only_receives = true};
  hub.has_arrived = hub.has_arrived || !hub.shortfall(terms);
  if (hub.has_arrived) return std::nullopt;
  // Another hub may lack what this replica has no room for, so this one must not be passed over.
  if (hub.session().has_declined()) return Offer::coming;
  return progress_.stalls_receiving(hub.session()) ? Offer::stalled : Offer::coming;
}

bool HubOffers::has_all_open(const Session& session, const KeyspacePrefixes& theirs) const {
  if (!theirs.empty() && !theirs.is_narrow()) return true;
  return std::ranges::all_of(engine_.keyspace_names(), [&](const std::string& name) {
    return !has_delivery(name) || !session.syncs(name) || theirs.covers(name) || session.peer_lists(name);
  });
}

bool HubOffers::has_any_open(const Session& session) const {
  return std::ranges::any_of(engine_.keyspace_names(), [&](const std::string& name) {
    return has_delivery(name) && session.peer_lists(name);
  });
}

// Returns whether the peer has changes that this replica hasn't made in this run.
bool HubOffers::has_foreign_changes(const Session& session) const {
  return std::ranges::any_of(engine_.keyspace_names(), [&](const std::string& name) {
    const std::optional<PeerCopy> copy = has_delivery(name) ? session.peer_copy(name) : std::nullopt;
    if (!copy || !copy->version) return false;
    const KeyspaceState& keyspace = *engine_.find_keyspace(name);
    if (engine_.spare_ids().is_inherited(keyspace) && !copy->version->empty()) return true;
    const std::optional<ActorId> self = engine_.own_actor(keyspace);
    return std::ranges::any_of(copy->version->entries(),
                               [&](const Version::Entry& each) { return each.first != self; });
  });
}

}  // namespace syncline

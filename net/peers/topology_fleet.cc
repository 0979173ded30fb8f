// The part of the topology that serves a cluster with relays. A hub in the list of nodes counts as connected,
// and needs no link. A hub that drops out of the list is missed and dialled, like one whose link has ended.
#include <algorithm>
#include <utility>

#include "net/peers/check_options.h"
#include "net/peers/topology.h"

namespace syncline {

// ---- the plan ----

bool Topology::follow(FleetPlan plan, const LinkPeers& links, Milliseconds now) {
  // Hubs that have lost all relays have nearly the same list. So they meet at its first hubs.
  constexpr std::size_t meeting_places = 3;
  std::size_t left = plan.distrusts_list ? meeting_places : 0;
  for (const auto& [node, address] : fleet_.listed()) {
    if (left == 0) break;
    if (node == node_ || address.empty()) continue;
    plan.wanted.insert(address);
    --left;
  }
  // Each hub begins behind itself in the list, so that their direct links spread.
  auto hub = fleet_.listed().upper_bound(node_);
  for (left = std::min(plan.direct_links, fleet_.listed().size()); left > 0; --left, ++hub) {
    if (hub == fleet_.listed().end()) hub = fleet_.listed().begin();
    if (hub->first != node_ && !hub->second.empty()) plan.wanted.insert(hub->second);
  }
  has_named_many_ = has_named_many_ || names_many_hubs();
  bool has_changed = fleet_.set_plan(std::move(plan));
  if (!fleet_.is_on()) return has_changed && (is_joining_ || book_.entries().size() > FleetPlan::mesh_max);
  met_.count_listed();
  for (const std::string& address : fleet_.plan().wanted) {
    if (links.lead_to(address) || book_.find(address) != nullptr || !check_join(address, true)) continue;
    add(address, false, now);
    has_changed = true;
  }
  note_lasting_relays(now);
  return has_changed;
}

// A list doesn't say which hubs are lasting.
void Topology::note_lasting_relays(Milliseconds now) {
  for (const NamedRelay& hub : fleet_.plan().lasting) {
    if (!fleet_.lists(hub.node) || !met_.note_lasting(hub.node) || !check_join(hub.address, true)) continue;
    book_.meet(hub.address, hub.node, false, now);
  }
}

void Topology::handle_parted(const LinkPeer& hub, bool was_full, Milliseconds now) {
  for (const std::string& address : {hub.address, hub.dialled}) {
    if (address.empty()) continue;
    fleet_.handle_parted(address, now);
    if (was_full) postpone(address, options_.backoff_max, now);
  }
}

// ---- the list ----

bool Topology::handle_listed_hub(const NodeId& node, const std::string& address, Milliseconds now) {
  if (!fleet_.add(node, address)) return false;
  if (node == node_) return true;
  met_.handle_listed(node, address, now);
  // An earlier refusal at that address must not count as a sign of this hub's end.
  if (AddressBook::Entry* const entry = book_.find(address); entry != nullptr && !entry->self) {
    if (entry->reason == AddressBook::Reason::told && entry->node != node)
      book_.meet_in_passing(address, node, true, now);
    entry->failures = 0;
    entry->last_error.clear();
    entry->fault = LinkFault::other;
  }
  return true;
}

bool Topology::handle_unlisted_hub(const NodeId& node, Milliseconds now) {
  const std::optional<std::string> address = fleet_.remove(node);
  if (!address) return false;
  met_.handle_unlisted(node, now);
  if (!met_.contains(node) || fleet_.lists(*address) || !check_join(*address, true)) return true;
  const AddressBook::Entry* const known = book_.find(*address);
  if (known == nullptr || (!known->self && !known->node)) book_.meet_in_passing(*address, node, true, now);
  if (AddressBook::Entry* const entry = book_.find(*address); entry != nullptr && entry->node == node)
    entry->lost = true;
  return true;
}

bool Topology::is_listed(const std::string& address, const AddressBook::Entry& entry) const {
  if (!fleet_.is_on()) return false;
  if (entry.node && fleet_.lists(*entry.node)) return true;
  // An ephemeral hub may have the address of a lasting one that is away.
  return fleet_.lists(address) &&
         (entry.reason == AddressBook::Reason::told || entry.joined || met_.is_listed(*entry.node));
}

// The book has no room for all instances, and each look at it takes time.
bool Topology::forget_listed(const LinkPeers& links, Milliseconds now) {
  fleet_.tend(now);
  if (!fleet_.plan().has_relays()) return false;
  std::vector<std::string> needless;
  for (const auto& [address, entry] : book_.entries()) {
    if (entry.reason == AddressBook::Reason::told && !entry.is_seed() && !entry.dialling &&
        fleet_.lists(address) && !fleet_.plan().wanted.contains(address) && !links.lead_to(address))
      needless.push_back(address);
  }
  for (const std::string& address : needless) book_.forget(address);
  return !needless.empty();
}

// ---- dials ----

bool Topology::is_served_by_relays(const std::string& address, const AddressBook::Entry& entry) const {
  const FleetPlan& plan = fleet_.plan();
  return plan.has_relays() && !plan.distrusts_list && !plan.wanted.contains(address) &&
         (is_listed(address, entry) || fleet_.lists(address));
}

bool Topology::names_many_hubs() const {
  return std::ranges::any_of(names_.all(), [](const auto& each) {
    const SeedNames::Records& records = each.second.records();
    const auto six = static_cast<std::size_t>(std::ranges::count_if(records, SeedNames::is_ipv6));
    return std::max(six, records.size() - six) > FleetPlan::mesh_max;
  });
}

// Removes the visits that must wait. A new instance can't know the size yet, but its addresses give a hint.
void Topology::ration_visits(HubNeeds::Candidates& due, Dials& dials, Milliseconds now) {
  const FleetPlan& plan = fleet_.plan();
  const auto is_hearsay = [](const auto& one) { return !one.second.is_seed() && !one.second.node; };
  const auto knows_many = [&] {
    return names_many_hubs() ||
           std::cmp_greater(std::ranges::count_if(book_.entries(), is_hearsay), FleetPlan::mesh_max);
  };
  if (!plan.has_relays() && !(plan.is_unaware && knows_many())) return;
  // A new hub must try each address before it may begin a cluster.
  const bool is_searching = is_joining_ && !is_loading_;
  const bool is_settled_follower = plan.is_cut_off.has_value() && !is_searching && !is_hurried_;
  HubNeeds::Candidates allowed;
  for (auto* const one : due) {
    const auto& [address, entry] = *one;
    const bool is_visit = !plan.wanted.contains(address);
    const bool is_rationed = is_visit && numeric(entry.address);  // A name needs its lookup.
    const Milliseconds next = is_rationed ? fleet_.next_visit(address, is_settled_follower, now)
                              : is_visit  ? fleet_.rest_end(address)
                                          : now;
    if (next > now) {
      dials.next = std::min(dials.next.value_or(next), next);
      continue;
    }
    if (is_rationed) fleet_.handle_visit(address, now);
    allowed.push_back(one);
  }
  std::stable_partition(allowed.begin(), allowed.end(),
                        [&](const auto* one) { return plan.wanted.contains(one->first); });
  due = std::move(allowed);
}

}  // namespace syncline

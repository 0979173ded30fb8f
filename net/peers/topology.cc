#include "net/peers/topology.h"

#include <algorithm>
#include <utility>

#include "net/peers/check_options.h"
#include "net/peers/tuning.h"

namespace syncline {
namespace {

// Returns whether people must fix something first, so that trying again soon is useless.
bool is_hopeless(const Error& error) {
  return error.code == Errc::wrong_cluster || error.code == Errc::unsupported ||
         error.code == Errc::invalid_argument;
}

// A peer that has refused this node would do so again.
bool is_only_absent(const AddressBook::Entry& entry) {
  return entry.last_error.empty() || entry.fault <= LinkFault::silent;
}

}  // namespace

Topology::Topology(const NodeId& node, std::string address, const NodeOptions& options, std::uint16_t port)
    : node_(node),
      address_(std::move(address)),
      port_(port),
      options_(options),
      book_({.backoff_min = options.backoff_min,
             .backoff_max = options.backoff_max,
             .entries_max = options.peers_max,
             .failures_max = tuning_of(options).failures_max,
             .seed = tuning_of(options).seed,
             .keeps_ephemeral = options.attach.empty()}),
      slow_(options.handshake_timeout),
      balancers_({.first = options.backoff_min,
                  .looking = options.tick_interval,
                  .alone = resolve_soon_ticks * options.tick_interval,
                  .usual = resolve_ticks * options.tick_interval}),
      is_joining_(options.attach.empty()),
      refused_(options.backoff_max + 2 * options.handshake_timeout),
      hub_choice_(options.tick_interval, options.dead_after),
      ranking_(tuning_of(options).seed),
      needs_(options.tick_interval),
      fleet_(options.backoff_max, tuning_of(options).seed) {}

bool Topology::knows_hubs() const {
  const auto& known = book_.entries();
  return std::any_of(known.begin(), known.end(), [this](const auto& entry) {
    return (!entry.second.self || entry.second.is_displaced()) && !entry.second.is_apart &&
           !names_.is_pool(entry.first);
  });
}

void Topology::add(const std::string& address, bool joined, Milliseconds now) {
  book_.add(address, joined, now);
  if (address == address_) book_.note_self(address, node_);
  if (joined && is_apart(address)) book_.find(address)->due = now;
}

void Topology::learn(const std::vector<std::string>& addresses, Milliseconds now) {
  const std::size_t known = book_.entries().size();
  const std::size_t count = std::min(addresses.size(), options_.peers_max);
  for (std::size_t i = 0; i < count; ++i) {
    const auto parsed = parse_address(addresses[i]);
    if (parsed && parsed->port != 0) add(to_string(*parsed), false, now);
  }
  if (is_device() && book_.entries().size() != known) book_.retry_all(now);
}

// A device takes the word of its hubs for that the others are up, so it tries those again that failed.
void Topology::learn_group(const std::vector<std::string>& addresses, const KeyspacePrefixes& prefixes,
                           const LinkPeers& links, Milliseconds now) {
  const std::size_t count = std::min(addresses.size(), options_.peers_max);
  for (std::size_t i = 0; i < count; ++i) {
    const auto parsed = parse_address(addresses[i]);
    if (!parsed || parsed->port == 0) continue;
    const std::string address = to_string(*parsed);
    if (address == address_ || links.lead_to(address)) continue;
    // The sender may have visited that hub long ago, so a hub that has seen it looks for itself.
    if (auto* const seen = book_.find(address); seen != nullptr && seen->has_listed && !is_device()) {
      if (seen->is_apart && seen->prefixes != prefixes) seen->due = std::min(seen->due, now);
      continue;
    }
    auto* const entry = book_.add_holder(address, prefixes, is_kin(prefixes), now);
    if (entry == nullptr || !is_device()) continue;
    entry->failures = 0;
    entry->last_error.clear();
    entry->due = now + book_.backoff(1);
  }
}

// A hub that holds everything, or announces nothing, has no group apart from all other hubs.
bool Topology::is_kin(const std::optional<KeyspacePrefixes>& prefixes) const {
  if (!prefixes) return false;
  return is_device() ? prefixes->is_narrow() && needs_.wants_any(*prefixes)
                     : held_.is_narrow() && held_.overlaps(*prefixes);
}

void Topology::handle_listed(const LinkPeer& hub, Milliseconds now) {
  for (const std::string& address : {hub.address, hub.dialled}) {
    if (address.empty() || address == address_) continue;
    const bool is_new = book_.find(address) == nullptr;  // The book was full at the greeting.
    auto* const entry = book_.add_holder(address, hub.prefixes, is_kin(hub.prefixes), now);
    if (entry == nullptr) continue;
    entry->has_listed = true;
    entry->is_apart = false;
    if (is_new) meet(address, hub, address == hub.dialled, now);
    if (is_device()) needs_.note_visit(address);
  }
  for (auto* const one : book_.in_turn()) {
    if (one->second.node != hub.node || !one->second.is_apart) continue;
    one->second.is_apart = false;
    one->second.prefixes = hub.prefixes;
    one->second.due = now;
  }
}

void Topology::part_from(const LinkPeer& hub, Milliseconds now) {
  for (auto* const one : book_.in_turn()) {
    AddressBook::Entry& entry = one->second;
    if (entry.node != hub.node && one->first != hub.address) continue;
    entry.prefixes = hub.prefixes;
    entry.is_apart = entry.has_listed = true;
    entry.is_alias = one->first != hub.address;
    entry.lost = true;  // A full book may give it up, and notices if the hub moves.
    entry.failures = 0;
    entry.last_error.clear();
    entry.due =
        now + book_.vary((entry.is_seed() ? revisit_joined_ticks : revisit_ticks) * options_.tick_interval);
  }
}

bool Topology::is_apart(const std::string& address) const {
  const auto entry = book_.entries().find(address);
  return entry != book_.entries().end() && entry->second.is_apart;
}

bool Topology::owes_visit(Milliseconds now) const {
  return std::any_of(book_.entries().begin(), book_.entries().end(), [&](const auto& one) {
    const auto& [address, entry] = one;
    return entry.is_apart && !entry.self && entry.failures == 0 && entry.due <= now &&
           !blocked_.contains(address);
  });
}

Surroundings Topology::first_surroundings() const {
  Surroundings around{.is_attaching = is_device(),
                      .bootstrap_after = is_device() ? std::nullopt : options_.bootstrap_after,
                      .is_instance = options_.ephemeral && options_.bootstrap_after,
                      .forget_after = options_.forget_after,
                      .writers_max = tuning_of(options_).session.limits.actors_max};
  for (const std::string& address : is_device() ? options_.attach : options_.join)
    if (std::string text = shortest_form(address).value_or(address); text != address_)
      around.unanswered.push_back(std::move(text));
  around.has_unlinked = around.is_searching = !around.unanswered.empty();
  return around;
}

bool Topology::is_cut_off(const MetHubs::View& view) const {
  return (options_.ephemeral || met_.has_ephemeral()) && !met_.has_majority(view);
}

Surroundings Topology::surroundings(const LinkPeers& links) const {
  const MetHubs::View view = view_of(links);
  Surroundings around{.is_attaching = is_attaching(links),
                      .bootstrap_after = is_device() ? std::nullopt : options_.bootstrap_after,
                      .is_instance = options_.ephemeral && options_.bootstrap_after,
                      .lacks_names = !unresolved_.empty(),
                      .refusal = refusal(links),
                      .met = met_.stores(view),
                      .is_cut_off = fleet_.plan().is_cut_off.value_or(is_cut_off(view)),
                      .forget_after = options_.forget_after,
                      .writers_max = tuning_of(options_).session.limits.actors_max,
                      .fleet_size = fleet_.plan().size,
                      .listed = met_.listed(),
                      .is_follower = fleet_.plan().is_follower,
                      .awaits_relays = fleet_.plan().awaits_relays,
                      .relays = fleet_.plan().relays};
  std::ranges::replace(around.relays, std::string(), address_);
  std::vector<std::string> held;
  for (const auto& [address, entry] : book_.entries()) {
    // A name server that is later than usual may be about to fail.
    if (entry.joined && slow_.contains(address)) around.lacks_names = true;
    if (entry.self && is_joining_ && balancers_.is_untried(address)) {
      around.unanswered.push_back(address);
      around.is_searching = true;
    } else if (entry.self) {
      around.is_seed = around.is_seed || entry.is_seed();
    } else if (entry.is_apart) {
      if (!entry.has_listed) continue;
      around.has_parted = true;
      if (entry.node) around.stores_apart.push_back(store_of(*entry.node));
      if (entry.prefixes && entry.failures == 0)
        held.insert(held.end(), entry.prefixes->all().begin(), entry.prefixes->all().end());
    } else if ((entry.node && links.lead_to(*entry.node)) || is_listed(address, entry)) {
      around.linked.push_back(address);
    } else if (!is_former(entry, links) && !needs_no_link(address, links) && !is_vacated(address, entry)) {
      around.has_unlinked = true;
      around.has_silent_record = around.has_silent_record || entry.is_record;
      if (around.why_unlinked.empty() && !entry.last_error.empty())
        around.why_unlinked = address + ": " + entry.last_error;
      // An address that a peer has only mentioned may be an old one, so it counts until it has failed.
      // A hub that has listed its keyspaces and isn't apart shares some with this one.
      const bool is_foreign = held_.is_narrow() && entry.prefixes && entry.prefixes->is_narrow() &&
                              !entry.is_kin && !is_kin(entry.prefixes) && !entry.has_listed;
      if (is_foreign || !(entry.is_seed() || entry.is_kin || entry.node || entry.last_error.empty()))
        continue;
      around.unanswered.push_back(address);
      if (entry.is_record) ++around.unanswered_records;
      if (entry.node && fleet_.plan().has_relays()) continue;  // Its next visit may be far off.
      if (entry.last_error.empty() && !blocked_.contains(address)) around.is_searching = true;
    }
  }
  around.doubts = doubts(view, around.is_cut_off);
  around.held_apart = KeyspacePrefixes(std::move(held));
  return around;
}

void Topology::attach(const std::vector<std::string>& hubs, Milliseconds now) {
  for (const std::string& address : hubs) join(address, now);
  book_.retry_all(now);
}

void Topology::block(std::set<std::string> addresses, Milliseconds now) {
  const bool healed = std::any_of(blocked_.begin(), blocked_.end(),
                                  [&](const std::string& address) { return !addresses.contains(address); });
  blocked_ = std::move(addresses);
  if (healed) book_.retry_all(now);
}

bool Topology::is_blocked(const LinkPeer& peer) const {
  return blocked_.contains(peer.address) || blocked_.contains(peer.dialled);
}

bool Topology::has_tenant(const AddressBook::Entry& entry, const LinkPeers& links) {
  return entry.tenant && links.lead_to(*entry.tenant);
}

bool Topology::is_linked(const std::string& address, const AddressBook::Entry& entry,
                         const LinkPeers& links) {
  if (entry.node && links.lead_to(*entry.node)) return true;
  if (has_tenant(entry, links)) return false;
  // Another store may claim the address at which one has answered. Only a dial shows who is there now.
  // So does the new record of a name, although the link to its former one lasts.
  const bool needs_dial = entry.reason == AddressBook::Reason::reached ||
                          (entry.joined && !entry.node && !numeric(entry.address));
  return needs_dial ? links.is_greeting(address) : links.lead_to(address);
}

bool Topology::may_dial(const std::string& address, const AddressBook::Entry& entry,
                        const LinkPeers& links) const {
  if (is_served_by_relays(address, entry)) return false;
  return !entry.self && !entry.dialling && !blocked_.contains(address) && !is_linked(address, entry, links) &&
         !has_tenant(entry, links) && !names_.is_pool(address);
}

Topology::Dials Topology::take_due(const LinkPeers& links, Milliseconds now) {
  Dials dials;
  HubNeeds::Candidates due;
  HubNeeds::Candidates nearly_due;
  HubNeeds::Coming coming;
  std::size_t running = 0;
  slow_.tend(now);
  for (auto* one : book_.in_turn()) {
    auto& [address, entry] = *one;
    if (is_looking() && entry.is_seed() && !entry.is_apart)
      entry.due = std::min(entry.due, now + resolve_soon_ticks * options_.tick_interval);
    if (is_hurried_ && !entry.is_apart && is_only_absent(entry))
      entry.due = std::min(entry.due, now + std::max(options_.tick_interval / 4, options_.backoff_min));
    if (holds_dial(address, entry)) ++running;
    if (holds_dial(address, entry) || links.is_greeting(address)) coming.push_back(&entry);
    if (!may_dial(address, entry, links)) continue;
    if (slow_.size() >= tuning_of(options_).dials_max && !entry.joined && !numeric(entry.address)) continue;
    if (entry.due > now) {
      if (entry.last_error.empty() && entry.due <= now + options_.backoff_min) nearly_due.push_back(one);
      dials.next = dials.next ? std::min(*dials.next, entry.due) : entry.due;
    } else {
      due.push_back(one);
    }
  }
  // The others are dialled when an attempt or a link ends.
  const std::size_t room = tuning_of(options_).dials_max - std::min(tuning_of(options_).dials_max, running);
  // A device chooses by its ranking, and not by a few milliseconds.
  if (is_device() && !due.empty()) due.insert(due.end(), nearly_due.begin(), nearly_due.end());
  put_in_order(due, links, now);
  ration_visits(due, dials, now);
  if (is_device()) due = needs_.choose(due, std::move(coming), links, links.size() + running, room, now);
  due.resize(std::min(due.size(), room));
  for (auto* one : due) {
    one->second.dialling = true;
    dials.due.push_back(one->first);
  }
  add_due_balancers(dials, links, now);
  add_due_lookups(dials, links, now);
  for (const std::string& address : dials.due)
    if (!numeric(book_.find(address)->address)) slow_.handle_begun(address, now);
  if (const auto slow_at = slow_.tend(now)) dials.next = std::min(dials.next.value_or(*slow_at), *slow_at);
  return dials;
}

bool Topology::is_attaching(const LinkPeers& links) const {
  if (!is_device()) return false;
  const auto& hubs = links.hubs();
  if (std::any_of(hubs.begin(), hubs.end(), [](const auto& one) { return !one.second->listed; })) return true;
  return std::any_of(book_.entries().begin(), book_.entries().end(), [&](const auto& one) {
    const auto& [address, entry] = one;
    const bool is_coming = entry.dialling || links.is_greeting(address);
    return entry.failures == 0 && (is_coming || may_dial(address, entry, links)) &&
           needs_.is_awaited(address, entry, is_coming);
  });
}

void Topology::handle_dialled(const std::string& address) {
  if (auto* entry = book_.find(address)) entry->dialling = false;
  refreshing_.erase(address);
  slow_.handle_ended(address);
}

void Topology::handle_dial_failure(const std::string& address, const LinkError& reason, Milliseconds now) {
  const bool was_refresh = refreshing_.contains(address);
  handle_dialled(address);
  names_.handle_failure(address, reason.fault() == LinkFault::unknown_name, now);
  auto* const entry = book_.find(address);
  unresolved_.erase(address);
  if (entry != nullptr && entry->joined && reason.fault() == LinkFault::unresolved)
    unresolved_.insert(address);
  // A failed lookup says nothing about a hub that has answered.
  if (entry == nullptr || was_refresh) return;
  balancers_.handle_failure(address);
  fleet_.handle_failure(address);
  if (is_joining_) refused_.handle_failure(address, true, reason, now);
  entry->fault = reason.fault();
  book_.handle_failure(address, to_string(reason), reason.code == Errc::invalid_argument, now);
}

bool Topology::has_room_for(const sockaddr_storage& remote, const LinkPeers& links,
                            std::size_t closing) const {
  return closing + links.strangers() < options_.handshakes_max &&
         2 * links.strangers(remote) < options_.handshakes_max;
}

void Topology::meet(const std::string& address, const LinkPeer& peer, bool reached, Milliseconds now) {
  AddressBook::Entry* const entry = book_.find(address);
  const bool is_alias = address != peer.address;
  if (names_.is_pool(address)) return;
  // Platforms reuse addresses. An ephemeral node replaces a lasting hub only at one that the operator has
  // named.
  const bool is_tenant = peer.is_ephemeral && !is_device() && entry != nullptr && !entry->joined &&
                         entry->reason != AddressBook::Reason::told &&
                         !on_same_store(*entry->node, *peer.node);
  if (is_tenant) {
    entry->tenant = peer.node;
  } else if (peer.is_ephemeral || balancers_.is_balancer(address) ||
             (is_alias && entry != nullptr && entry->is_record && !entry->joined)) {
    book_.meet_in_passing(address, *peer.node, peer.is_ephemeral && !is_alias, now);
  } else {
    book_.meet(address, *peer.node, reached, now);
  }
}

std::optional<std::string> Topology::handle_greeted(const LinkPeer& peer, Milliseconds now) {
  if (*peer.node == node_) {
    note_answer(peer, now);
    return "that is this node itself";
  }
  for (const std::string& each : {peer.dialled, peer.address, host_of(peer.remote)}) refused_.forget(each);
  if (!peer.address.empty() && peer.address != address_) meet(peer.address, peer, false, now);
  note_answer(peer, now);
  if (!peer.is_device()) {
    has_met_ephemeral_ = has_met_ephemeral_ || peer.is_ephemeral;
    if (!is_device()) met_.handle_greeted(peer, now);
  }
  if (is_blocked(peer)) return "blocked";
  return std::nullopt;
}

Topology::Surplus Topology::surplus(const LinkPeer& older, const LinkPeer& newer) const {
  if (!older.node || older.node != newer.node) return Surplus::none;
  // If both nodes dialled, both keep the link that the node with the smaller id dialled. If we dialled twice,
  // we keep the older link. If the peer dialled twice, the peer decides.
  if (older.outbound() == newer.outbound()) return newer.outbound() ? Surplus::newer : Surplus::none;
  const bool keep_outbound = node_ < *newer.node;
  return newer.outbound() == keep_outbound ? Surplus::older : Surplus::newer;
}

std::vector<std::uint64_t> Topology::duplicates(const LinkPeer& newcomer, const LinkPeers& links) const {
  std::vector<std::uint64_t> closing;
  for (const LinkPeer* other : links.of(*newcomer.node)) {
    const Surplus one = other == &newcomer ? Surplus::none : surplus(*other, newcomer);
    if (one != Surplus::none) closing.push_back(one == Surplus::older ? other->link : newcomer.link);
    if (one == Surplus::newer) break;
  }
  return closing;
}

bool Topology::is_overfull(const LinkPeer& newcomer, const LinkPeers& links) const {
  if (newcomer.is_device()) return false;
  const auto& hubs = links.hubs();
  if (is_device() || !held_.is_narrow()) return hubs.size() > options_.peers_max;
  // Only its first list says whether a hub belongs to this group, so it may stay until then.
  const auto is_alike = [&](const auto& one) {
    const LinkPeer& hub = *one.second;
    return hub.listed.has_value() == newcomer.listed.has_value() &&
           is_kin(hub.prefixes) == is_kin(newcomer.prefixes);
  };
  const auto alike = static_cast<std::size_t>(std::count_if(hubs.begin(), hubs.end(), is_alike));
  const std::size_t spare = newcomer.listed ? 0 : options_.handshakes_max;
  return alike > options_.peers_max && alike - options_.peers_max > spare;
}

PeerState::Role Topology::role_of(const LinkPeer& peer, const LinkPeers& links) const {
  return needs_.is_active(peer, links) ? PeerState::Role::hub : PeerState::Role::reserve_hub;
}

bool Topology::put_last(const LinkPeer& hub, const std::string& reason, const LinkPeers& links,
                        Milliseconds now) {
  if (unlinked(links).empty()) return false;
  ranking_.shun(hub, false, now);
  for (const std::string& address : {hub.dialled, hub.address})
    if (auto* const entry = book_.find(address)) {
      entry->fault = LinkFault::other;
      book_.handle_lost(*entry, reason, now);
    }
  return true;
}

std::vector<std::string> Topology::addresses_for(const LinkPeer& peer, const LinkPeers& links) const {
  if (is_device()) return {};                                      // Its hubs know each other.
  if (fleet_.plan().has_relays() && !peer.is_device()) return {};  // It needs only those of the relays.
  std::set<std::string> known;
  for (const auto& [_, other] : links.hubs()) {
    if (other != &peer && other->admitted && !other->address.empty()) known.insert(other->address);
  }
  return {known.begin(), known.end()};
}

void Topology::handle_failure(const LinkPeer& peer, const LinkError& reason, const LinkPeers& links,
                              Milliseconds now) {
  if (!peer.outbound() && !peer.node) failed_.add(host_of(peer.remote), now);
  if (is_joining_ && !peer.admitted)
    refused_.handle_failure(peer.outbound() ? peer.dialled : host_of(peer.remote), peer.outbound(), reason,
                            now);
  if (peer.node && !peer.is_device() && !links.lead_to(*peer.node)) met_.handle_lost(*peer.node, peer.heard);
  if (is_device()) ranking_.shun(peer, peer.node && now - peer.greeted >= options_.backoff_max, now);
  if (reason.code == Errc::wrong_cluster) book_.handle_stranger(peer.dialled);
  balancers_.handle_failure(peer.dialled);
  if (peer.outbound()) note_failure(peer.dialled, peer, reason, links, now);
  if (!peer.address.empty() && peer.address != peer.dialled) {
    note_failure(peer.address, peer, reason, links, now);
  }
}

void Topology::postpone(const std::string& address, Milliseconds pause, Milliseconds now) {
  // The random part keeps all devices from returning at once.
  if (auto* const entry = book_.find(address))
    entry->due = std::max(entry->due, now + pause + book_.vary(pause / 4));
}

void Topology::note_failure(const std::string& address, const LinkPeer& peer, const LinkError& reason,
                            const LinkPeers& links, Milliseconds now) {
  auto* entry = book_.find(address);
  if (entry == nullptr || is_linked(address, *entry, links)) return;
  entry->fault = reason.fault();
  // Only a link that lasted for `backoff_max` resets the count of failures. Otherwise, we would dial a peer
  // without pause if it greets and then hangs up.
  if (peer.node && now - peer.greeted >= options_.backoff_max) {
    book_.handle_lost(*entry, to_string(reason), now);
  } else {
    book_.handle_failure(address, to_string(reason), is_hopeless(reason), now);
  }
}

// Returns whether the store that was met there has a link, or was met elsewhere since.
bool Topology::is_former(const AddressBook::Entry& entry, const LinkPeers& links) const {
  if (!entry.node) return false;
  const auto is_linked_now = [&](const auto& hub) { return on_same_store(*hub.second->node, *entry.node); };
  const auto is_newer = [&](const auto& one) {
    const AddressBook::Entry& other = one.second;
    return other.node && (!other.self || other.is_displaced()) && other.met > entry.met &&
           on_same_store(*other.node, *entry.node);
  };
  return std::any_of(links.hubs().begin(), links.hubs().end(), is_linked_now) ||
         std::any_of(book_.entries().begin(), book_.entries().end(), is_newer);
}

std::vector<PeerState> Topology::unlinked(const LinkPeers& links) const {
  std::vector<PeerState> states;
  for (const auto& [address, entry] : book_.entries()) {
    if (is_listed(address, entry)) continue;
    if ((entry.self && !entry.is_displaced()) || entry.is_apart || is_linked(address, entry, links) ||
        is_former(entry, links) || needs_no_link(address, links) || is_vacated(address, entry))
      continue;
    states.push_back(
        {.address = address,
         .state = blocked_.contains(address) ? PeerState::State::blocked
                  : entry.dialling           ? PeerState::State::dialling
                                             : PeerState::State::waiting,
         .outbound = true,
         .last_error = entry.self
                           ? "this node now has that address: join the peer at its new one, or forget it"
                           : entry.last_error,
         .prefixes = entry.prefixes ? HeldPrefixes(entry.prefixes->all()) : std::nullopt});
    if (has_tenant(entry, links)) states.back().last_error = "an ephemeral node now has that address";
    // Nothing would ever end the error of a hub that isn't dialled again.
    if (is_device() && needs_.is_spare(entry, links)) states.back().last_error.clear();
    states.back().ephemeral = may_vanish(address);
    if (entry.node) states.back().store = store_of(*entry.node);
    if (!states.back().last_error.empty()) states.back().fault = entry.self ? LinkFault::other : entry.fault;
  }
  return states;
}

void Topology::add_last_error(PeerState& state) const {
  const auto entry = book_.entries().find(state.address);
  if (entry == book_.entries().end() || entry->second.last_error.empty()) return;
  state.last_error = entry->second.last_error;
  state.fault = entry->second.fault;
}

}  // namespace syncline

// The part of the topology that finds hubs which come and go: it follows joined names, dials the likeliest
// addresses first, inherits the missing, and forgets the dead.
#include <algorithm>
#include <tuple>
#include <utility>

#include "net/names/web_address.h"
#include "net/peers/check_options.h"
#include "net/peers/topology.h"
#include "net/peers/tuning.h"

namespace syncline {

// ---- joined names ----

// A device needs only two hubs, so it dials the name itself; see arrange().
bool Topology::handle_resolved(const std::string& name, std::vector<std::string> records,
                               const LinkPeers& links, Milliseconds now) {
  const AddressBook::Entry* const entry = book_.find(name);
  if (entry != nullptr && entry->joined) slow_.handle_answer(name, now);
  slow_.handle_ended(name);
  if (is_device() || entry == nullptr || !entry->joined) return true;
  const bool was_refresh = refreshing_.erase(name) > 0;
  unresolved_.erase(name);
  records.resize(std::min(records.size(), options_.peers_max));
  const bool has_changed = names_.handle_records(name, {records.begin(), records.end()}, now);
  const bool stands_for_one_hub =
      entry->reason != AddressBook::Reason::told && !is_linked(name, *entry, links);
  if (names_.is_pool(name) || (has_changed && !stands_for_one_hub)) book_.start_over(name);
  book_.set_records(names_.records_of_pools(), now);
  book_.note_self(address_, node_);
  if (names_.is_pool(name)) return false;
  if (!was_refresh && balancers_.due(name, Balancers::Need::looking)) return true;
  return !entry->self && entry->due <= now && !is_linked(name, *entry, links);
}

void Topology::arrange(const std::string& name, DialOrder& records, const LinkPeers& links,
                       Milliseconds now) {
  const AddressBook::Entry* const entry = book_.find(name);
  if (!is_device() || entry == nullptr || !entry->joined) return;
  std::set<std::string> taken;
  for (const auto& [address, other] : book_.entries())
    if (other.dialling || links.is_greeting(address)) taken.insert(address);
  for (const auto& [_, hub] : links.hubs())
    if (hub->dialled != name) taken.insert(to_string(hub->remote));
  ranking_.arrange(name, records, taken, now);
}

bool Topology::has_answered(const std::string& address, const LinkPeers& links) const {
  const auto found = book_.entries().find(address);
  if (found == book_.entries().end()) return false;
  const AddressBook::Entry& entry = found->second;
  if (is_listed(address, entry)) return true;
  return entry.self || entry.is_apart || (entry.node && links.lead_to(*entry.node));
}

// Returns true for a forgotten seed, for a pool, and for a record of it if its hubs listen only in the other
// family of addresses.
bool Topology::needs_no_link(const std::string& address, const LinkPeers& links) const {
  const auto entry = book_.entries().find(address);
  if (entry != book_.entries().end() && entry->second.is_forgotten) return true;
  if (entry == book_.entries().end() || !entry->second.is_record) return names_.is_pool(address);
  if (entry->second.node || entry->second.joined) return false;
  // This hub reaches its own records without the network, so they count only if no other hub answers.
  std::set<bool> own_families;
  std::set<bool> peer_families;
  for (const auto& [text, name] : names_.all()) {
    if (!name.records().contains(address)) continue;
    for (const std::string& record : name.records()) {
      if (!has_answered(record, links)) continue;
      (book_.entries().at(record).self ? own_families : peer_families).insert(SeedNames::is_ipv6(record));
    }
  }
  const std::set<bool>& working = peer_families.empty() ? own_families : peer_families;
  return !working.empty() && !working.contains(SeedNames::is_ipv6(address));
}

bool Topology::reaches_all(const std::string& name, const LinkPeers& links) const {
  if (!names_.is_pool(name)) return has_answered(name, links);
  return std::ranges::all_of(names_.all().at(name).records(), [&](const std::string& record) {
    return has_answered(record, links) || needs_no_link(record, links);
  });
}

// A name that is dialled anyway needs no further lookup.
void Topology::add_due_lookups(Dials& dials, const LinkPeers& links, Milliseconds now) {
  for (const auto& [text, name] : names_.all()) {
    AddressBook::Entry* const entry = book_.find(text);
    if (entry == nullptr || entry->dialling || blocked_.contains(text)) continue;
    if (may_dial(text, *entry, links) && !entry->is_apart) continue;
    const bool is_urgent = links.hubs().empty() || !reaches_all(text, links);
    // Some name servers give only a part of the records in each answer.
    const int ticks = is_looking() || is_hurried_ ? 1 : is_urgent ? resolve_soon_ticks : resolve_ticks;
    const Milliseconds due = name.asked_at() + ticks * options_.tick_interval;
    if (due > now) {
      dials.next = std::min(dials.next.value_or(due), due);
    } else {
      entry->dialling = true;
      refreshing_.insert(text);
      dials.due.push_back(text);
    }
  }
}

// ---- answers ----

void Topology::note_answer(const LinkPeer& peer, Milliseconds now) {
  AddressBook::Entry* const entry = book_.find(peer.dialled);
  const bool is_seed = entry != nullptr && entry->is_seed() && !is_device();
  const std::string remote = is_seed ? to_string(peer.remote) : std::string();
  if (*peer.node == node_) {
    // For a name, this lasts until its records change.
    if (!is_seed || remote == address_ || (peer.is_local && entry->address.port == port_))
      return book_.note_self(peer.dialled, node_);
    balancers_.handle_detour_to_self(peer.dialled, remote, now);
    entry->reason = AddressBook::Reason::told;
    entry->node.reset();
    if (entry->due <= now) entry->last_error.clear();  // Or another cluster behind it would refuse for ever.
    return book_.note_self(peer.dialled);
  }
  if (is_seed) {
    balancers_.handle_answer(peer.dialled, remote, *peer.node, now);
    entry->self = false;
  }
  if (peer.outbound()) meet(peer.dialled, peer, true, now);
  if (peer.is_device() || is_device()) return;
  for (const auto& [address, known] : book_.entries())
    if (known.node == peer.node && numeric(known.address)) balancers_.handle_address(*peer.node, address);
}

// An address without a link is dialled anyway.
void Topology::add_due_balancers(Dials& dials, const LinkPeers& links, Milliseconds now) {
  balancers_.forget_if([this](const std::string& address) {
    const AddressBook::Entry* const entry = book_.find(address);
    return entry == nullptr || !entry->is_seed() || names_.is_pool(address);
  });
  using enum Balancers::Need;
  const Balancers::Need need = is_joining_ && !is_loading_ ? looking : links.hubs().empty() ? alone : usual;
  for (auto* const one : book_.in_turn()) {
    auto& [address, entry] = *one;
    const std::optional<Milliseconds> due = balancers_.due(address, need);
    if (!due || entry.dialling || links.is_greeting(address) || blocked_.contains(address) ||
        may_dial(address, entry, links))
      continue;
    if (*due > now) {
      dials.next = std::min(dials.next.value_or(*due), *due);
    } else {
      entry.dialling = true;
      balancers_.handle_dial(address, now);
      dials.due.push_back(address);
    }
  }
}

// A name may list a stray record for a while. So other clusters refuse only if their answers are at least as
// many.
std::optional<RefusedLink> Topology::refusal(const LinkPeers& links) const {
  if (!is_joining_ || refused_.any()) return refused_.any();
  std::optional<RefusedLink> stranger;
  std::size_t strangers = 0;
  for (const auto& [address, entry] : book_.entries()) {
    if (!entry.is_seed() || entry.last_error.empty() || entry.fault != LinkFault::wrong_cluster) continue;
    if (entry.node && links.lead_to(*entry.node)) continue;
    stranger = {address, entry.last_error, entry.fault};
    ++strangers;
  }
  return strangers >= links.hubs().size() ? stranger : std::nullopt;
}

// ---- the order of dials ----

bool Topology::holds_dial(const std::string& address, const AddressBook::Entry& entry) const {
  return entry.dialling && !slow_.contains(address);
}

HubNeeds::Candidates Topology::spare_hubs(const LinkPeers& links, Milliseconds now) {
  HubNeeds::Candidates spare = book_.in_turn();
  std::erase_if(spare, [&](const auto* one) {
    const auto& [address, entry] = *one;
    // Hubs tell the addresses behind a pool, but no URLs.
    return entry.due > now || ranking_.is_shunned(address, now) ||
           (ranking_.is_pool(address) && !is_url(address)) || !may_dial(address, entry, links) ||
           links.lead_to(address) || is_former(entry, links);
  });
  std::ranges::sort(spare, {}, [this](const auto* one) { return ~ranking_.score(one->first); });
  return spare;
}

// A dead address holds its dial until the timeout. So those that may be dead leave some dials to the others.
void Topology::put_in_order(HubNeeds::Candidates& due, const LinkPeers& links, Milliseconds now) const {
  using Entry = AddressBook::Entry;
  const auto count_dialling = [this](const auto& counts) {
    return static_cast<std::size_t>(std::ranges::count_if(book_.entries(), [&](const auto& one) {
      return holds_dial(one.first, one.second) && counts(one.second);
    }));
  };
  if (is_device()) {  // Hubs that have failed take turns after the others. If it is alone, a seed goes first.
    std::ranges::stable_sort(due, {}, [&](const auto* one) {
      const bool has_failed = !one->second.last_error.empty() || ranking_.is_shunned(one->first, now);
      return std::pair(has_failed, has_failed ? 0 : ~ranking_.score(one->first));
    });
    const auto seed = std::ranges::find_if(due, [](const auto* one) { return one->second.joined; });
    if (seed != due.end() && links.size() == 0 && count_dialling(std::mem_fn(&Entry::joined)) == 0)
      std::rotate(due.begin(), seed, seed + 1);
    return;
  }
  const auto may_be_dead = [](const Entry& entry) {
    return entry.failures > 0 || (entry.node && !entry.is_seed());
  };
  const auto rank = [&](const auto* one) {
    const Entry& entry = one->second;
    if (entry.failures > 0) return std::tuple(4, std::uint64_t{0});
    if (!may_be_dead(entry)) return std::tuple(entry.is_seed() ? 0 : 1, std::uint64_t{0});
    return std::tuple(entry.is_first_hand || entry.has_listed ? 2 : 3, ~entry.met);
  };
  std::ranges::stable_sort(due, {}, rank);
  std::size_t doubtful = count_dialling(may_be_dead);
  HubNeeds::Candidates allowed;
  for (auto* const one : due) {
    if (may_be_dead(one->second)) {
      const std::size_t dials_max = tuning_of(options_).dials_max;
      if (doubtful >= dials_max - dials_max / (one->second.is_seed() ? 8 : 4)) continue;
      ++doubtful;
    }
    allowed.push_back(one);
  }
  due = std::move(allowed);
}

// ---- hubs that are gone ----

MetHubs::View Topology::view_of(const LinkPeers& links) const {
  const auto is_reached = [&](const auto& each) {
    return each.second.is_fresh() && reaches_all(each.first, links);
  };
  // Many name servers give only some of so many records. A missing one then says nothing.
  const bool may_be_partial =
      fleet_.is_on() && (!has_named_many_ || names_.records_of_pools().size() < fleet_.listed().size());
  return {links, names_, book_,
          !may_be_partial && !names_.all().empty() && std::ranges::all_of(names_.all(), is_reached), &fleet_};
}

// Among lasting hubs alone, HubList tells new ones of the absent. But hubs on loopback keep no such list.
HubDoubts Topology::doubts(const MetHubs::View& view, bool is_cut_off) const {
  const bool is_among_ephemeral = options_.ephemeral || has_met_ephemeral_ || met_.has_ephemeral();
  if (is_device() || (!is_among_ephemeral && may_leave_machine(options_))) return {};
  HubDoubts all = is_among_ephemeral ? met_.doubts(view, is_cut_off) : HubDoubts();
  for (const auto& [address, entry] : book_.entries()) {
    if (entry.reason == AddressBook::Reason::told || entry.self || entry.is_apart || entry.failures == 0)
      continue;
    // A hub that loads from this one may have nothing to do with another group.
    const bool is_of_other_group = entry.prefixes && entry.prefixes->is_narrow() && !entry.is_kin;
    const bool is_left_out = is_among_ephemeral ? met_.contains(*entry.node) : is_of_other_group;
    if (!is_left_out && !is_former(entry, view.links))
      all.hubs.push_back({MissedHub::Kind::lasting, address, store_of(*entry.node)});
  }
  return all;
}

void Topology::inherit(const HubDoubts& told, Milliseconds now) {
  bool has_news = false;
  for (const MissedHub& hub : told.hubs) {
    const std::optional<NodeId> node = any_run_on(hub.store);
    if (!node || on_same_store(*node, node_) || met_.knows_better(*node)) continue;
    if (!hub.address.empty() && !add_missed(hub, *node, now)) continue;
    met_.add_missed(*node, hub, now);
    has_news = true;
  }
  if (has_news && told.is_cut_off()) met_.join_minority(told);
}

// Returns false if the address is unusable, or this hub knows better who has it.
bool Topology::add_missed(const MissedHub& hub, const NodeId& node, Milliseconds now) {
  if (hub.address == address_ || !check_join(hub.address, true)) return false;
  const AddressBook::Entry* const known = book_.find(hub.address);
  if (known != nullptr && (known->self || known->is_apart || (known->node && known->node != node)))
    return false;
  if (hub.kind == MissedHub::Kind::ephemeral) {
    book_.meet_in_passing(hub.address, node, true, now);
  } else {
    book_.meet(hub.address, node, false, now);
  }
  AddressBook::Entry* const added = book_.find(hub.address);
  if (added != nullptr) added->lost = true;
  return added != nullptr;
}

void Topology::handle_left(const NodeId& node) {
  if (!is_device()) met_.handle_left(node, book_, names_);
  book_.handle_left(node);
}

// A new hub can't tell whether the next hub at that address has its cluster's data.
bool Topology::is_vacated(const std::string& address, const AddressBook::Entry& entry) const {
  return !is_joining_ && met_.is_vacated(address, entry, names_);
}

bool Topology::forget(const std::string& address) {
  unresolved_.erase(address);
  slow_.forget(address);
  refused_.forget(address);
  met_.forget(address);
  if (names_.forget(address)) book_.set_records(names_.records_of_pools(), Milliseconds(0));
  return book_.forget(address);
}

// A new replica may know only an old wish, and the hub that has the address now may have its data.
bool Topology::stop_missing(const std::string& address, Milliseconds now) {
  const AddressBook::Entry* const entry = book_.find(address);
  if (entry == nullptr || entry->is_forgotten || is_joining_ || names_.is_pool(address)) return false;
  const bool is_dialling = entry->dialling;
  book_.forget(address);
  if (AddressBook::Entry* const seed = book_.add(address, true, now)) {
    seed->dialling = is_dialling;
    seed->is_forgotten = true;
  }
  return true;
}

bool Topology::may_vanish(const std::string& address) const {
  const auto found = book_.entries().find(address);
  const bool is_among_ephemeral = options_.ephemeral || has_met_ephemeral_;
  if (found == book_.entries().end()) return is_among_ephemeral;
  const AddressBook::Entry& entry = found->second;
  if (entry.is_ephemeral || entry.reason != AddressBook::Reason::told) return entry.is_ephemeral;
  return is_among_ephemeral && (!entry.joined || options_.ephemeral);
}

bool Topology::forget_absent(const LinkPeers& links, Milliseconds now) {
  const MetHubs::View view = view_of(links);
  bool has_changed = met_.tend(view, book_, options_.forget_after, now);
  has_changed = refused_.tend(now) || has_changed;
  has_changed = forget_listed(links, now) || has_changed;
  if (is_device() ? links.hubs().empty() : !met_.has_majority(view)) return has_changed;
  std::vector<std::string> unheard;
  for (const auto& [address, entry] : book_.entries()) {
    if (entry.is_seed() || entry.failures == 0 || now - entry.added < options_.forget_after) continue;
    if (may_vanish(address) && !is_linked(address, entry, links) &&
        !(entry.node && met_.contains(*entry.node)))
      unheard.push_back(address);
  }
  for (const std::string& address : unheard) has_changed = book_.forget(address) || has_changed;
  return has_changed;
}

}  // namespace syncline

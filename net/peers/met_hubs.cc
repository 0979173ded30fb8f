#include "net/peers/met_hubs.h"

#include <algorithm>
#include <utility>

namespace syncline {
namespace {

// A platform may give the address to another cluster, which then refuses this hub.
bool refuses_connections(const AddressBook& book, const std::string& address) {
  const auto entry = book.entries().find(address);
  return entry != book.entries().end() && (entry->second.fault == LinkFault::nobody_listens ||
                                           entry->second.fault == LinkFault::wrong_cluster);
}

bool has_other_owner(const AddressBook& book, const std::string& address, const NodeId& node) {
  const auto entry = book.entries().find(address);
  return entry != book.entries().end() && entry->second.node && entry->second.node != node;
}

// The name of one host keeps its last record when it no longer exists. It is then like a fixed address.
bool is_in_names(const SeedNames& names, const std::string& address) {
  return std::ranges::any_of(names.all(), [&](const auto& each) {
    return (each.second.is_pool() || !each.second.is_gone()) && each.second.records().contains(address);
  });
}

// Returns the numeric addresses that an address of the book stands for.
SeedNames::Records records_of(const SeedNames& names, const std::string& address) {
  const auto name = names.all().find(address);
  return name == names.all().end() || name->second.records().empty() ? SeedNames::Records{address}
                                                                     : name->second.records();
}

}  // namespace

void MetHubs::handle_greeted(const LinkPeer& hub, Milliseconds now) {
  const auto [known, is_new] = hubs_.try_emplace(store_of(*hub.node));
  const bool is_latecomer = is_new ? is_outnumbered_ : known->second.is_latecomer;
  known->second = {.node = *hub.node,
                   .address = hub.address,
                   .is_ephemeral = hub.is_ephemeral,
                   .is_latecomer = is_latecomer,
                   .is_listed = known->second.is_listed && known->second.node == *hub.node};
  if (is_new) {
    newcomer_at_ = now;
    newcomer_ = *hub.node;
  }
  ended_.erase(known->first);
  for (const std::string& address : {hub.address, hub.dialled}) vacated_.erase(address);
}

void MetHubs::handle_listed(const NodeId& node, const std::string& address, Milliseconds now) {
  const auto known = hubs_.find(store_of(node));
  const bool is_ephemeral = known == hubs_.end() || known->second.is_ephemeral;
  handle_greeted({.node = node, .address = address, .is_ephemeral = is_ephemeral}, now);
  hubs_.at(store_of(node)).is_listed = true;
}

void MetHubs::handle_unlisted(const NodeId& node, Milliseconds now) {
  const auto hub = hubs_.find(store_of(node));
  if (hub == hubs_.end() || hub->second.node != node) return;
  hub->second.is_listed = false;
  hub->second.away_since = now;
}

bool MetHubs::is_listed(const NodeId& node) const {
  const auto hub = hubs_.find(store_of(node));
  return hub != hubs_.end() && hub->second.is_listed;
}

bool MetHubs::note_lasting(const NodeId& node) {
  const auto hub = hubs_.find(store_of(node));
  return hub != hubs_.end() && std::exchange(hub->second.is_ephemeral, false);
}

void MetHubs::forget(const std::string& address) {
  if (!counts_listed_) return;  // Then tend() notices that the book lacks the address.
  std::erase_if(hubs_,
                [&](const auto& each) { return !each.second.is_listed && each.second.address == address; });
}

// If `join` names a lasting hub itself, the operator must still hear that it is gone.
void MetHubs::handle_left(const NodeId& node, const AddressBook& book, const SeedNames& names) {
  const auto hub = hubs_.find(store_of(node));
  const bool is_ephemeral = hub != hubs_.end() && hub->second.is_ephemeral;
  for (const auto& [address, entry] : book.entries())
    if (entry.node == node && (is_ephemeral || (entry.is_record && !entry.joined)))
      vacated_.merge(records_of(names, address));
  hubs_.erase(store_of(node));
  note_ended(store_of(node));
}

bool MetHubs::is_vacated(const std::string& address, const AddressBook::Entry& entry,
                         const SeedNames& names) const {
  using enum LinkFault;
  // A wrong secret or cluster shows that a new hub is there. A failing name server may hide one.
  if (vacated_.empty() || entry.fault > silent || entry.fault == unresolved || !entry.is_seed()) return false;
  if (entry.node && contains(*entry.node)) return false;
  return std::ranges::all_of(records_of(names, address),
                             [this](const std::string& record) { return vacated_.contains(record); });
}

void MetHubs::note_ended(const std::string& store) {
  ended_.try_emplace(store, ++endings_);
  if (ended_.size() > ended_max)
    ended_.erase(std::ranges::min_element(ended_, {}, [](const auto& each) { return each.second; }));
}

void MetHubs::add_missed(const NodeId& node, const MissedHub& hub, Milliseconds now) {
  hubs_.try_emplace(store_of(node),
                    Hub{node, hub.address, hub.kind == MissedHub::Kind::ephemeral, now - hub.away});
}

void MetHubs::join_minority(const HubDoubts& doubts) {
  own_weight_ = doubts.minority;
  is_outnumbered_ = true;
  for (auto& [store, hub] : hubs_)
    hub.is_latecomer = !hub.away_since && std::ranges::count(doubts.hubs, store, &MissedHub::store) == 0;
}

void MetHubs::handle_lost(const NodeId& node, Milliseconds last_heard) {
  if (const auto hub = hubs_.find(store_of(node)); hub != hubs_.end() && !hub->second.away_since)
    hub->second.away_since = last_heard;
}

// A hub that was frozen reads the last words of the dead and the greetings of their successors at once.
bool MetHubs::has_successor(const Hub& hub) const {
  if (counts_listed_ && hub.away_since && newcomer_ != hub.node)
    return newcomer_at_ >= *hub.away_since - list_delay;
  return hub.away_since && newcomer_at_ >= *hub.away_since && newcomer_ != hub.node;
}

// Without this, a crash loop would make all survivors a minority. A partition can give both signs of death,
// too, but it rarely comes with a new hub.
MetHubs::Sign MetHubs::sign_of(const Hub& hub, const View& view) const {
  if (!hub.is_ephemeral || !has_successor(hub)) return Sign::none;
  if (hub.sign == Sign::refused || refuses_connections(view.book, hub.address)) return Sign::refused;
  if (has_other_owner(view.book, hub.address, hub.node)) return Sign::refused;
  const bool trusts_names = view.reaches_all_records || hub.sign == Sign::unlisted;
  return trusts_names && !view.names.has_record(hub.address) ? Sign::unlisted : Sign::none;
}

void MetHubs::note_signs(const View& view) {
  for (auto& [store, hub] : hubs_) hub.sign = sign_of(hub, view);
}

// Judges a hub that has been away for `forget_after`, which no partition outlasts. A lost machine with a
// fixed address gives no other sign than its successor.
bool MetHubs::has_surely_ended(const Hub& hub, const View& view) const {
  if (!hub.is_ephemeral) return false;
  return hub.sign == Sign::refused || refuses_connections(view.book, hub.address) ||
         (has_successor(hub) && !is_in_names(view.names, hub.address));
}

bool MetHubs::tend(const View& view, AddressBook& book, Milliseconds forget_after, Milliseconds now) {
  tended_at_ = now;
  std::erase_if(vacated_, [&](const std::string& address) {
    const AddressBook::Entry* const entry = book.find(address);
    return !view.names.has_record(address) && (entry == nullptr || !entry->joined);
  });
  for (auto& [store, hub] : hubs_) {
    hub.away_since = is_reached(hub, view) ? std::nullopt : std::optional(hub.away_since.value_or(now));
  }
  note_signs(view);
  const bool may_forget = has_majority(view);
  const auto forget = [&](const Hub& hub) {
    if (!hub.away_since) return false;
    const AddressBook::Entry* const entry = book.find(hub.address);
    if (entry != nullptr && entry->self) return true;  // A peer has missed the former owner of this address.
    if (counts_listed_ && hub.is_ephemeral) {
      if (!hub.address.empty() && view.fleet->lists(hub.address)) return true;  // Another hub has it now.
      // The book has no room for all that a partition hides.
      if (entry == nullptr)
        return now - *hub.away_since >= forget_after && (may_forget || has_surely_ended(hub, view));
    }
    // The address was forgotten, is of no use, or now belongs to another hub.
    if (entry == nullptr ? !hub.address.empty() : entry->is_forgotten || entry->is_apart) return true;
    if (has_other_owner(book, hub.address, hub.node)) return true;
    if (now - *hub.away_since < forget_after || !(may_forget || has_surely_ended(hub, view))) return false;
    if (entry == nullptr || !hub.is_ephemeral) return entry == nullptr;
    if (!entry->is_seed()) book.forget(hub.address);
    return true;
  };
  const std::size_t forgotten = std::erase_if(hubs_, [&](const auto& each) {
    const bool is_forgotten = forget(each.second);
    if (is_forgotten && each.second.is_ephemeral) note_ended(each.first);
    return is_forgotten;
  });
  if (has_majority(view)) {
    own_weight_ = 1;
    for (auto& [store, hub] : hubs_) hub.is_latecomer = false;
  }
  const bool was_outnumbered = std::exchange(is_outnumbered_, !has_majority(view));
  return forgotten > 0 || was_outnumbered != is_outnumbered_;
}

MetHubs::Count MetHubs::count(const View& view) const {
  Count hubs{.reached = own_weight_};
  for (const auto& [store, hub] : hubs_) {
    if (hub.is_latecomer) continue;
    if (is_reached(hub, view)) {
      ++hubs.reached;
    } else if (!is_replaced(hub, view)) {
      ++hubs.missed;
    }
  }
  return hubs;
}

bool MetHubs::has_majority(const View& view) const {
  const Count hubs = count(view);
  return hubs.reached > hubs.missed;
}

HubDoubts MetHubs::doubts(const View& view, bool is_cut_off) const {
  HubDoubts all{.minority = is_cut_off ? static_cast<std::uint32_t>(count(view).reached) : 0};
  for (const auto& [store, hub] : hubs_) {
    if (is_reached(hub, view)) continue;
    if (!hub.is_ephemeral) {
      all.hubs.push_back({MissedHub::Kind::lasting, hub.address, store});
    } else if (is_cut_off && !hub.is_latecomer && !is_replaced(hub, view)) {
      const Milliseconds away = std::max(tended_at_ - hub.away_since.value_or(tended_at_), Milliseconds(0));
      all.hubs.push_back(
          {MissedHub::Kind::ephemeral, hub.address, store, std::chrono::ceil<std::chrono::seconds>(away)});
    }
  }
  return all;
}

bool MetHubs::has_ephemeral() const {
  return std::ranges::any_of(hubs_, [](const auto& each) { return each.second.is_ephemeral; });
}

std::vector<std::string> MetHubs::stores(const View& view) const {
  std::vector<std::string> all;
  all.reserve(hubs_.size());
  for (const bool is_listed : {true, false})
    for (const auto& [store, hub] : hubs_)
      if (hub.is_listed == is_listed && (is_listed || !is_replaced(hub, view))) all.push_back(store);
  return all;
}

std::size_t MetHubs::listed() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(hubs_, [](const auto& each) { return each.second.is_listed; }));
}

}  // namespace syncline

#include "net/mesh/hub_list.h"

#include <algorithm>
#include <utility>

#include "net/peers/check_options.h"
#include "store/health/health_admin.h"

namespace syncline {
namespace {

constexpr std::string_view hub_list_key = "addresses";

// A hub that is known only from a relay's list counts as ephemeral, too, but may be lasting.
bool said_it_is_ephemeral(const AddressBook::Entry& entry) { return entry.is_ephemeral && entry.has_listed; }

}  // namespace

HubList::HubList(Replica& replica, const NodeOptions& options, Topology& topology)
    : replica_(replica),
      options_(options),
      topology_(topology),
      is_kept_(!topology.is_device() && may_leave_machine(options)) {}

void HubList::remove(const std::string& address) {
  if (is_kept_) removals_.insert(address);
}

void HubList::handle_admitted(const LinkPeer& peer) {
  if (is_kept_ && !peer.is_device() && !peer.is_ephemeral && !peer.address.empty())
    unlisted_[peer.address] = store_of(*peer.node);
}

// The last run may have left the listing to a peer that was cut off. A joined address stays in the book when
// its hub leaves, and without any list, all hubs seem unlisted.
void HubList::recall_unlisted() {
  if (listed_.empty()) return;
  std::set<std::string_view> stores;
  for (const auto& [_, store] : listed_) stores.insert(store);
  for (const auto& [address, entry] : topology_.book().entries()) {
    if (!entry.is_first_hand || !entry.node || entry.is_seed()) continue;
    if (std::string store = store_of(*entry.node); !stores.contains(store))
      unlisted_.emplace(address, std::move(store));
  }
}

bool HubList::misses_unlisted(const LinkPeers& links) const {
  return std::ranges::any_of(unlisted_, [&](const auto& each) { return !links.lead_to(each.first); });
}

bool HubList::tend(const LinkPeers& links, std::chrono::milliseconds now) {
  const bool has_forgotten = forgotten_.tend(links, now);
  if (!is_kept_) return has_forgotten;
  const bool had_news = read(links, now) || has_forgotten;
  const bool has_guessed = try_former_addresses(now);
  write(links);
  return read(links, now) || had_news || has_guessed;
}

// A hub whose address this one has got may have got ours. Returns whether the book has grown.
bool HubList::try_former_addresses(std::chrono::milliseconds now) {
  AddressBook& book = topology_.book();
  const auto displaced = std::find_if(book.entries().begin(), book.entries().end(),
                                      [](const auto& one) { return one.second.is_displaced(); });
  if (displaced == book.entries().end()) return false;
  const std::optional<NodeId> missing = displaced->second.node;
  bool has_grown = false;
  for (const auto& [address, store] : listed_) {
    if (store != store_of(topology_.node()) || book.find(address) != nullptr) continue;
    if (AddressBook::Entry* const guess = book.add(address, false, now)) {
      guess->node = missing;
      has_grown = true;
    }
  }
  return has_grown;
}

bool HubList::read(const LinkPeers& links, std::chrono::milliseconds now) {
  const auto keyspace = replica_.find_keyspace(hubs_keyspace);
  if (!keyspace) return false;
  Version version = keyspace->version();
  if (version == read_at_) return false;
  Stores found;
  const auto scanned =
      keyspace->map(hub_list_key).for_each({}, [&](std::string_view address, const Value& store) {
        if (store.text() != nullptr && parse_address(address)) found.emplace(address, *store.text());
        return found.size() < HealthAdmin::addresses_max;
      });
  if (!scanned) return false;
  AddressBook& book = topology_.book();
  for (const auto& [address, store] : listed_) {
    const AddressBook::Entry* const entry = book.find(address);
    if (entry != nullptr && !entry->is_seed() && !entry->is_ephemeral && !found.contains(address) &&
        !links.lead_to(address))
      book.forget(address);
  }
  for (const auto& [address, store] : found) {
    const AddressBook::Entry* const entry = book.find(address);
    const bool is_known =
        listed_.contains(address) ||
        (entry != nullptr && (entry->reason != AddressBook::Reason::told || said_it_is_ephemeral(*entry)));
    const bool is_own = address == topology_.address() || store == store_of(topology_.node()) ||
                        (entry != nullptr && entry->self);
    if (!is_known && !is_own && !forgotten_.contains(address))
      book.restore({{.address = address, .store = store}}, now);
  }
  listed_ = std::move(found);
  read_at_ = std::move(version);
  return true;
}

void HubList::write(const LinkPeers& links) {
  std::erase_if(removals_, [&](const std::string& address) { return !listed_.contains(address); });
  for (const auto& [address, store] : listed_) {
    // A hub before 0.6 also lists ephemeral hubs, for as long as it has a link to them.
    const AddressBook::Entry* const entry = topology_.book().find(address);
    const bool has_vanished = entry != nullptr && said_it_is_ephemeral(*entry) && entry->lost &&
                              entry->node && store_of(*entry->node) == store;
    if (has_vanished || forgotten_.contains(address)) removals_.insert(address);
  }
  Stores added;
  const auto has_room = [&] {
    return listed_.size() - removals_.size() + added.size() <= options_.peers_max;
  };
  for (const auto& [_, hub] : links.hubs()) {
    if (!must_list(*hub, links)) continue;
    remove_former_ports(*hub, links);
    if (has_room()) added.emplace(hub->address, store_of(*hub->node));
  }
  for (const auto& each : unlisted_and_away(links))
    if (has_room()) added.insert(each);
  if (added.empty() && removals_.empty()) return;
  const auto written = replica_.keyspace(hubs_keyspace).update([&](Update& tx) {
    for (const auto& [address, store] : added) tx.map(hub_list_key).set(address, Value(store));
    for (const std::string& address : removals_) tx.map(hub_list_key).erase(address);
  });
  if (written) removals_.clear();
}

HubList::Stores HubList::unlisted_and_away(const LinkPeers& links) {
  std::erase_if(unlisted_, [this](const auto& each) {
    const AddressBook::Entry* const entry = topology_.book().find(each.first);
    // Otherwise the hub has left, has moved, or was replaced.
    const bool is_missed = entry != nullptr && entry->reason != AddressBook::Reason::told &&
                           store_of(*entry->node) == each.second;
    return !is_missed || listed_.contains(each.first) || forgotten_.contains(each.first);
  });
  Stores away = unlisted_;
  std::erase_if(away, [&](const auto& each) { return links.lead_to(each.first); });
  return away;
}

// A hub that listens on 0.0.0.0 doesn't know its address. So its peer with the smallest id lists it.
bool HubList::must_list(const LinkPeer& hub, const LinkPeers& links) const {
  if (!hub.admitted || hub.is_ephemeral || hub.address.empty() || listed_.contains(hub.address)) return false;
  if (forgotten_.contains(hub.address)) return false;
  return std::none_of(links.hubs().begin(), links.hubs().end(), [&](const auto& other) {
    const LinkPeer& peer = *other.second;
    return peer.node != hub.node && *peer.node < topology_.node() && peer.may_list_hubs();
  });
}

// A hub with port 0 has another port after each start.
void HubList::remove_former_ports(const LinkPeer& hub, const LinkPeers& links) {
  const std::string host = hub.address.substr(0, hub.address.rfind(':') + 1);
  for (const auto& [address, store] : listed_)
    if (store == store_of(*hub.node) && address.starts_with(host) && !links.lead_to(address))
      removals_.insert(address);
}

}  // namespace syncline

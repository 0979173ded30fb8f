#include "net/peers/address_book.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "net/names/web_address.h"

namespace syncline {
namespace {

// A laptop gets a new address at each place. The book keeps this many old addresses of a store.
constexpr std::size_t former_addresses_max = 3;

}  // namespace

AddressBook::Entry* AddressBook::find(const std::string& address) {
  const auto at = entries_.find(address);
  return at == entries_.end() ? nullptr : &at->second;
}

AddressBook::Entry* AddressBook::add(const std::string& address, bool joined, std::chrono::milliseconds now) {
  if (Entry* known = find(address)) {
    known->joined = known->joined || joined;
    return known;
  }
  Entry* entry = create(address, Reason::told, joined ? Room::any : Room::within_bounds, now);
  if (entry != nullptr) entry->joined = joined;
  return entry;
}

AddressBook::Entry* AddressBook::add_holder(const std::string& address,
                                            std::optional<KeyspacePrefixes> prefixes, bool is_kin,
                                            std::chrono::milliseconds now) {
  Entry* entry = find(address);
  if (entry == nullptr)
    entry = create(address, Reason::told, is_kin ? Room::of_kin : Room::within_bounds, now);
  if (entry == nullptr) return nullptr;
  entry->prefixes = std::move(prefixes);
  // If the other part of the book is full, the entry stays where it is counted.
  if (entry->is_kin != is_kin && (entry->joined || make_room(entry->reason, is_kin))) entry->is_kin = is_kin;
  return entry;
}

AddressBook::Entry* AddressBook::create(const std::string& address, Reason reason, Room room,
                                        std::chrono::milliseconds now) {
  const auto parsed = is_url(address)
                          ? parse_hub_url(address).map([](const HubUrl& url) { return url.address; })
                          : parse_address(address);
  if (!parsed || parsed->port == 0) return nullptr;
  if (room != Room::any && !make_room(reason, room == Room::of_kin)) return nullptr;
  Entry& entry = entries_[address];
  entry.is_kin = room == Room::of_kin;
  entry.address = *parsed;
  entry.due = entry.added = now;
  return &entry;
}

AddressBook::Entry* AddressBook::meet(const std::string& address, const NodeId& node, bool reached,
                                      std::chrono::milliseconds now) {
  const Reason reason = reached ? Reason::reached : Reason::claimed;
  Entry* entry = find(address);
  if (entry == nullptr) entry = create(address, reason, Room::within_bounds, now);
  if (entry == nullptr) return nullptr;
  const bool same_store = entry->node && (on_same_store(*entry->node, node) || swap_places(*entry, node));
  // A node that only claims this address doesn't replace a node that answered there.
  if (!reached && !same_store && entry->reason == Reason::reached) return entry;
  entry->reason = same_store ? std::max(entry->reason, reason) : reason;
  entry->node = node;
  entry->tenant.reset();
  entry->is_ephemeral = false;
  entry->lost = false;
  entry->met = ++meetings_;
  for (auto& [_, other] : entries_)
    if (other.lost && has_moved(other)) other.reason = Reason::told;
  return entry;
}

void AddressBook::meet_in_passing(const std::string& address, const NodeId& node, bool is_ephemeral,
                                  std::chrono::milliseconds now) {
  Entry* const entry = add(address, false, now);
  if (entry == nullptr) return;
  entry->reason = Reason::told;
  entry->node = node;
  entry->tenant.reset();
  entry->is_ephemeral = is_ephemeral;
  entry->is_first_hand = entry->lost = false;
  entry->met = is_ephemeral ? ++meetings_ : 0;
}

void AddressBook::set_records(const std::set<std::string>& records, std::chrono::milliseconds now) {
  for (auto one = entries_.begin(); one != entries_.end();) {
    Entry& entry = one->second;
    const bool has_ended = !records.contains(one->first) && std::exchange(entry.is_record, false);
    const bool stays = entry.joined || entry.reason != Reason::told || entry.is_ephemeral;
    one = has_ended && !stays ? entries_.erase(one) : std::next(one);
  }
  for (const std::string& record : records) {
    Entry* entry = find(record);
    if (entry == nullptr) entry = create(record, Reason::told, Room::any, now);
    if (entry == nullptr || std::exchange(entry->is_record, true)) continue;
    entry->failures = 0;
    entry->due = now;
  }
}

void AddressBook::start_over(const std::string& name) {
  if (Entry* const entry = find(name))
    *entry = {.address = entry->address, .joined = entry->joined, .dialling = entry->dialling};
}

// If a known store turns up at the address of one that is away, the other must not vanish from the book. It
// gets the newcomer's former address, which is also the best guess. Returns whether that was the case.
bool AddressBook::swap_places(Entry& entry, const NodeId& newcomer) {
  if (!entry.lost || entry.reason == Reason::told) return false;
  Entry* former = nullptr;
  for (auto& [_, other] : entries_) {
    if (&other == &entry || other.reason == Reason::told) continue;
    if (on_same_store(*other.node, *entry.node)) return false;
    if (other.lost && *other.node != newcomer && on_same_store(*other.node, newcomer)) former = &other;
  }
  if (former != nullptr) std::swap(former->node, entry.node);
  return former != nullptr;
}

// Returns whether the node that was met at this address has moved. It has if it was met since then on another
// port of this host, because the system chose a new port. It also has if it was met on several other hosts.
bool AddressBook::has_moved(const Entry& entry) const {
  if (entry.reason == Reason::told) return false;
  std::size_t newer = 0;
  for (const auto& [_, other] : entries_) {
    if (other.reason == Reason::told || other.met <= entry.met) continue;
    if (!on_same_store(*other.node, *entry.node) || *other.node == *entry.node) continue;
    if (entry.self || other.address.host == entry.address.host || ++newer > former_addresses_max) return true;
  }
  return false;
}

bool AddressBook::forget(const std::string& address) {
  const auto gone = entries_.extract(address);
  if (!gone || !gone.mapped().node) return !gone.empty();
  std::erase_if(entries_, [&last = gone.mapped()](const auto& one) {
    const Entry& entry = one.second;
    return entry.lost && !entry.is_seed() && entry.node && entry.met < last.met &&
           on_same_store(*entry.node, *last.node);
  });
  return true;
}

std::vector<AddressBook::Entries::value_type*> AddressBook::in_turn() {
  std::vector<Entries::value_type*> all;
  all.reserve(entries_.size());
  for (auto& one : entries_) all.push_back(&one);
  std::stable_sort(all.begin(), all.end(),
                   [](const auto* a, const auto* b) { return a->second.due < b->second.due; });
  return all;
}

std::vector<NodeAddress> AddressBook::kept() const {
  std::vector<const Entries::value_type*> met;
  for (const auto& one : entries_)
    if (one.second.reason != Reason::told) met.push_back(&one);
  std::sort(met.begin(), met.end(),
            [](const auto* a, const auto* b) { return a->second.met < b->second.met; });
  std::vector<NodeAddress> kept;
  kept.reserve(met.size());
  for (const auto* one : met)
    kept.push_back({.address = one->first,
                    .store = store_of(*one->second.node),
                    .reached = one->second.reason == Reason::reached});
  return kept;
}

void AddressBook::restore(const std::vector<NodeAddress>& kept, std::chrono::milliseconds now) {
  const std::size_t from = kept.size() - std::min(kept.size(), options_.entries_max);
  for (std::size_t i = from; i < kept.size(); ++i) {
    const auto node = any_run_on(kept[i].store);
    if (!node || is_url(kept[i].address)) continue;
    if (Entry* entry = meet(kept[i].address, *node, kept[i].reached, now)) entry->lost = true;
  }
}

// Makes room for one entry with this reason. A full book gives up its least useful entry. Returns false if it
// may give up none.
bool AddressBook::make_room(Reason reason, bool is_kin) {
  const auto learned =
      static_cast<std::size_t>(std::count_if(entries_.begin(), entries_.end(), [&](const auto& one) {
        return !one.second.is_seed() && one.second.is_kin == is_kin;
      }));
  if (learned < options_.entries_max) return true;
  const auto may_go = [&](const Entry& entry) {
    if (entry.is_seed() || entry.dialling || entry.is_kin != is_kin) return false;
    if (entry.is_ephemeral) return entry.lost;
    if (entry.reason == Reason::told) return entry.failures > 0 || reason != Reason::told;
    return entry.lost && entry.reason <= reason;
  };
  const auto worth = [](const Entry& entry) {
    const std::size_t failures = entry.reason == Reason::told ? entry.failures : 0;
    return std::tuple(entry.reason, ~failures, entry.met);
  };
  auto least = entries_.end();
  for (auto one = entries_.begin(); one != entries_.end(); ++one) {
    if (!may_go(one->second)) continue;
    if (least == entries_.end() || worth(one->second) < worth(least->second)) least = one;
  }
  if (least == entries_.end()) return false;
  ++(least->second.reason == Reason::told ? forgotten_ : displaced_);
  entries_.erase(least);
  return true;
}

// Nodes that are away may take up three quarters of the book. Otherwise, no room would be left to dial new
// ones.
void AddressBook::note_loss(Entry& entry) {
  entry.lost = true;
  if (has_moved(entry)) entry.reason = Reason::told;
  const auto is_away = [&](const Entry& one) {
    if (one.is_apart && one.failures == 0) return false;
    return one.reason != Reason::told && one.lost && one.is_kin == entry.is_kin;
  };
  const auto away = static_cast<std::size_t>(
      std::count_if(entries_.begin(), entries_.end(), [&](const auto& one) { return is_away(one.second); }));
  if (away <= options_.entries_max - options_.entries_max / 4) return;
  Entry* least = nullptr;
  for (auto& [_, one] : entries_) {
    if (!is_away(one)) continue;
    if (least == nullptr || std::tie(one.reason, one.met) < std::tie(least->reason, least->met)) least = &one;
  }
  least->reason = Reason::told;
  ++displaced_;
}

void AddressBook::handle_failure(const std::string& address, const std::string& reason, bool hopeless,
                                 std::chrono::milliseconds now) {
  Entry* entry = find(address);
  if (entry == nullptr) return;
  entry->last_error = reason;
  ++entry->failures;
  note_loss(*entry);
  const bool stays = entry->is_seed() || entry->dialling || entry->reason != Reason::told ||
                     (entry->is_ephemeral && options_.keeps_ephemeral);
  if (!stays && entry->failures >= options_.failures_max) {
    entries_.erase(address);
    ++forgotten_;
    return;
  }
  entry->due = now + (hopeless ? options_.backoff_max : backoff(entry->failures));
}

void AddressBook::note_self(const std::string& address, const std::optional<NodeId>& own) {
  Entry* entry = find(address);
  if (entry == nullptr) return;
  entry->self = true;
  const bool was_others = own && entry->is_first_hand && !on_same_store(*entry->node, *own);
  if (!was_others || has_moved(*entry)) entry->reason = Reason::told;
}

void AddressBook::handle_stranger(const std::string& address) {
  if (Entry* entry = find(address)) entry->reason = Reason::told;
}

void AddressBook::handle_left(const NodeId& node) {
  const auto earlier_run = any_run_on(store_of(node));  // For addresses from the file, nothing else is known.
  std::uint64_t last_met = 0;
  for (const auto& [_, entry] : entries_)
    if (entry.node == node) last_met = std::max(last_met, entry.met);
  const auto was_its = [&](const Entry& entry) {
    if (entry.node == node || entry.node == earlier_run) return true;
    return entry.lost && entry.node && entry.met < last_met && on_same_store(*entry.node, node);
  };
  for (auto& [_, entry] : entries_)
    if (was_its(entry)) entry.reason = Reason::told;
  std::erase_if(entries_, [&](const auto& one) { return was_its(one.second) && !one.second.joined; });
}

void AddressBook::handle_lost(Entry& entry, const std::string& reason, std::chrono::milliseconds now) {
  entry.last_error = reason;
  entry.failures = 0;
  note_loss(entry);
  entry.due = now + backoff(1);
}

void AddressBook::retry_all(std::chrono::milliseconds now) {
  for (auto& [address, entry] : entries_) {
    entry.failures = 0;
    entry.due = now + backoff(1);
  }
}

std::chrono::milliseconds AddressBook::backoff(std::size_t failures) {
  auto most = options_.backoff_min;
  for (std::size_t i = 1; i < failures && most < options_.backoff_max; ++i) most *= 2;
  return vary(std::min(most, options_.backoff_max));
}

std::chrono::milliseconds AddressBook::vary(std::chrono::milliseconds most) {
  const auto half = static_cast<std::uint64_t>(most.count()) / 2;
  return most - std::chrono::milliseconds(random_() % (half + 1));
}

AddressMetrics AddressBook::metrics() const {
  AddressMetrics metrics{.known = entries_.size(), .forgotten = forgotten_, .displaced = displaced_};
  for (const auto& [_, entry] : entries_) metrics.kept += entry.reason != Reason::told ? 1 : 0;
  return metrics;
}

}  // namespace syncline

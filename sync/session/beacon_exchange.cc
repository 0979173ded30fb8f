#include "sync/session/beacon_exchange.h"

#include <algorithm>

namespace syncline {

BeaconExchange::BeaconExchange(LinkContext& link, const SharedKeyspaces& shared, Beacons& beacons)
    : link_(link),
      beacons_(beacons),
      shared_(shared),
      table_(beacons_.table()),
      id_(table_.open_link()),
      revision_seen_(table_.revision()) {}

void BeaconExchange::end() {
  for (const auto& [number, room] : rooms_) table_.withdraw_all(room.name, id_);
}

BeaconExchange::Room& BeaconExchange::room_of(std::uint32_t number, const std::string& name) {
  Room& room = rooms_[number];
  if (room.name.empty()) room.name = name;
  return room;
}

// ---- from the peer ----

void BeaconExchange::handle(const GuardedKeyspace& keyspace, const Beacon& beacon, Time now) {
  if (!has_beacons(keyspace.state.name()) || keyspace.terms.peer < Access::read) return;
  forget_dropped();
  // Only a peer that may pass on what others wrote may also speak for others.
  const std::string& proven = link_.peer.name();
  const bool is_peers = !keyspace.believes() || (beacon.hops == 0 && !proven.empty());
  const BeaconKey key{is_peers ? proven : beacon.name, beacon.sender};
  if (key.name.size() > Beacon::name_bytes_max) return;
  const Room& room = room_of(keyspace.terms.number, keyspace.state.name());
  if (beacon.number == 0) return table_.withdraw(room.name, key, id_);

  const bool is_below = link_.peer.is_attached() || !keyspace.believes() || link_.peer.is_follower();
  BeaconRoute route{.link = id_,
                    .hops = static_cast<std::uint8_t>(beacon.hops + 1),
                    .side = is_below ? BeaconRoute::Side::below : BeaconRoute::Side::elsewhere,
                    .is_limited = is_peers && (!proven.empty() || !keyspace.believes())};
  // A keeper vouches for its fronts as for itself.
  if (link_.is_inner()) route = {.link = id_, .is_limited = true};
  beacons_.offer(keyspace.state, key, route, {beacon.number, beacon.after, beacon.value, now.monotonic});
}

// ---- what has changed ----

void BeaconExchange::look_at_all(Time now) {
  beacons_.tend(now.monotonic);
  forget_dropped();
  const std::pair feeds(link_.peer.wants(), link_.peer.gives());
  if (std::exchange(feeds_seen_, feeds) != feeds)
    for (const auto& [number, room] : rooms_) note_change(number, room.name);
  look_at_new_keyspaces();
  look_at_table();
  for (const std::uint32_t number : rounds_.take_due(now.monotonic)) {
    rooms_.at(number).state = Room::State::sending;
    rounds_.call(number);
  }
}

void BeaconExchange::look_at_table() {
  const std::uint64_t since = std::exchange(revision_seen_, table_.revision());
  if (since == revision_seen_) return;
  if (link_.listener.is_narrow()) {
    for (const std::uint32_t number : link_.listener.take_with_beacons())
      if (const OpenKeyspace* const state = shared_.state_of(number)) note_change(number, state->name());
    return;
  }
  table_.for_each_changed(since, [this](const std::string& name, bool) {
    const std::uint32_t number = shared_.number_of(name);
    if (number != KeyspaceLists::none) note_change(number, name);
  });
}

bool BeaconExchange::has_any() const {
  return std::any_of(rooms_.begin(), rooms_.end(),
                     [this](const auto& each) { return !table_.entries(each.second.name).empty(); });
}

void BeaconExchange::forget_dropped() {
  if (std::exchange(drops_seen_, shared_.drops()) == shared_.drops()) return;
  std::erase_if(rooms_, [this](const auto& each) {
    if (shared_.state_of(each.first) != nullptr) return false;
    table_.withdraw_all(each.second.name, id_);
    rounds_.set_due(each.first, Agenda::never);
    return true;
  });
}

void BeaconExchange::look_at_new_keyspaces() {
  if (table_.empty()) numbers_seen_ = shared_.numbers();
  for (; numbers_seen_ < shared_.numbers(); ++numbers_seen_) {
    const OpenKeyspace* const state = shared_.state_of(numbers_seen_);
    if (state != nullptr && !table_.entries(state->name()).empty()) note_change(numbers_seen_, state->name());
  }
}

void BeaconExchange::note_change(std::uint32_t number, const std::string& name) {
  Room& room = room_of(number, name);
  if (room.state == Room::State::sending) room.is_outdated = true;
  if (room.state != Room::State::idle) return;
  room.state = Room::State::changed;
  rounds_.set_due(number, room.next_round);
}

BeaconExchange::Millis BeaconExchange::due() const {
  return has_any() ? std::min(rounds_.next_due(), table_.due()) : rounds_.next_due();
}

// ---- to the peer ----

bool BeaconExchange::send_round(Time now) {
  while (!rounds_.empty()) {
    const std::uint32_t number = rounds_.front();
    const auto room = rooms_.find(number);  // It is gone if its keyspace was dropped.
    if (room != rooms_.end()) {
      if (const auto beacon = next_difference(room->second, shared_.terms_of(number))) {
        link_.outbox.send(*beacon);
        rounds_.defer_front();
        return true;
      }
      end_round(number, room->second, now);
    }
    rounds_.finish_front();
  }
  return false;
}

// Returns whether the peer should have this beacon from us. Beacons take the same ways as changes.
bool BeaconExchange::is_on_way(const BeaconEntry& entry, const KeyspaceTerms& terms) const {
  const BeaconRoute& route = entry.route();
  if (!entry.shown() || route.link == id_ || route.hops > Beacon::hops_max) return false;
  if (link_.peer.wants() == Feed::Kind::none || link_.peer.gives() == Feed::Kind::none) return false;
  // The peer would put our name on the beacons of others.
  if (terms.here < Access::carry) return route.side == BeaconRoute::Side::here;
  if (route.side != BeaconRoute::Side::elsewhere) return true;
  return !link_.options.attached && (link_.peer.wants() == Feed::Kind::all || link_.options.relay);
}

// Returns the next message of the round, in the order of keys, and notes that the peer has it.
std::optional<Beacon> BeaconExchange::next_difference(Room& room, const KeyspaceTerms& terms) const {
  const BeaconTable::Entries& entries = table_.entries(room.name);
  auto entry = room.last_sent ? entries.upper_bound(*room.last_sent) : entries.begin();
  auto told = room.last_sent ? room.told.upper_bound(*room.last_sent) : room.told.begin();
  for (;; ++entry, ++told) {
    while (entry != entries.end() && !is_on_way(entry->second, terms)) ++entry;
    if (told != room.told.end() && (entry == entries.end() || told->first < entry->first)) {
      const BeaconKey& key = room.last_sent.emplace(told->first);
      const std::uint8_t hops = told->second.hops;
      room.told.erase(told);
      return Beacon{.keyspace = terms.mine, .sender = key.sender, .name = key.name, .hops = hops};
    }
    if (entry == entries.end()) return std::nullopt;
    // No two entries have the same revision.
    if (told == room.told.end() || told->second.revision != entry->second.revision()) break;
  }
  room.last_sent = entry->first;
  room.told[entry->first] = {entry->second.revision(), entry->second.route().hops};
  const BeaconContent& content = *entry->second.shown();
  return Beacon{.keyspace = terms.mine,
                .sender = entry->first.sender,
                .name = entry->first.name,
                .number = content.number,
                .hops = entry->second.route().hops,
                .after = content.after,
                .value = content.value};
}

void BeaconExchange::end_round(std::uint32_t number, Room& room, Time now) {
  if (std::exchange(room.last_sent, std::nullopt)) room.next_round = now.monotonic + pause;
  room.state = Room::State::idle;
  if (std::exchange(room.is_outdated, false)) note_change(number, room.name);
}

}  // namespace syncline

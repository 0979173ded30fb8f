#include "sync/beacons/beacons.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sync/keyspace/keyspace_table.h"
#include "sync/names/names.h"
#include "sync/state/id_source.h"
#include "wire/message.h"

namespace syncline {
namespace {

// Returns the last dots of the newest changes. A replica that has them has all others, too (I10).
std::vector<Dot> newest_dots(const OpenKeyspace& keyspace) {
  std::vector<IndexedDot> last = keyspace.dependencies();
  const std::uint32_t self = keyspace.self();
  if (self != ActorTable::none && keyspace.version()[self] != 0)
    last.push_back({self, keyspace.version()[self]});
  // If there are too many, those of the oldest actors are left out.
  std::vector<Dot> dots;
  for (const IndexedDot& dot : std::span(last).last(std::min(last.size(), Beacon::dots_max)))
    dots.push_back({keyspace.actors()[dot.actor], dot.counter});
  return dots;
}

auto dots_on_disk(const KeyspaceState& keyspace) {
  return [&keyspace](std::span<const Dot> dots) {
    return std::all_of(dots.begin(), dots.end(), [&](const Dot& dot) {
      const std::uint32_t actor = keyspace.actors().find(dot.actor);
      return actor != ActorTable::none && keyspace.persisted_version()[actor] >= dot.counter;
    });
  };
}

}  // namespace

bool has_beacons(std::string_view keyspace) {
  return !keyspace.starts_with("syncline.") && !has_votes(keyspace);
}

void Beacons::set_own(const KeyspaceState& keyspace, std::string value, Millis now) {
  if (!sender_) sender_ = ids_.draw();
  keyspaces_.find(keyspace.name())->note_use();
  table_.offer(keyspace.name(), {{}, *sender_}, {},
               {++number_, newest_dots(keyspaces_.of(keyspace)), std::move(value), now},
               dots_on_disk(keyspace));
}

void Beacons::clear_own(std::string_view keyspace) {
  if (sender_) table_.withdraw(keyspace, {{}, *sender_}, BeaconRoute::own);
}

void Beacons::offer(const KeyspaceState& keyspace, const BeaconKey& key, const BeaconRoute& route,
                    BeaconContent content) {
  if (key.sender != sender_)
    table_.offer(keyspace.name(), key, route, std::move(content), dots_on_disk(keyspace));
}

void Beacons::tend(Millis now) {
  const std::uint64_t seen = std::exchange(changes_seen_, changes_.end());
  if (table_.empty()) return;
  changes_.for_each_since(seen, [this](ChangeOrder::Item& item) {
    const auto& keyspace = static_cast<const KeyspaceState&>(item);
    table_.release(keyspace.name(), dots_on_disk(keyspace));
  });
  for (const std::string& name : table_.handle_timeout(now))
    set_own(*keyspaces_.find(name), table_.entries(name).at({{}, *sender_}).newest().value, now);
}

}  // namespace syncline

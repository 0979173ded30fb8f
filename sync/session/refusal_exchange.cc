#include "sync/session/refusal_exchange.h"

#include <algorithm>
#include <utility>

namespace syncline {

void RefusalExchange::begin() {
  if (link_.peer.is_hub()) delivery_.add_hub(*this);
}

void RefusalExchange::end() {
  delivery_.remove_hub(*this);
  for (RefusedWork& work : refused_work())
    if (work.obstacle == Obstacle::hub_cannot_write) turned_away_.add(std::move(work), last_look_);
}

void RefusalExchange::handle(const Hello& hello, Time now) {
  if (hello.has_waiting && link_.peer.rules().is_nothing()) {
    turned_away_.add({link_.peer.name(), hello.node, {}, Obstacle::no_access}, now.monotonic);
  } else {
    turned_away_.remove(link_.peer.name(), hello.node, {});
  }
}

// Ignores names that aren't on the device's list, so a peer can't fill the memory with them.
void RefusalExchange::handle(const std::vector<Keyspaces::Refusal>& refusals) {
  for (const auto& [name, cause] : refusals) {
    if (!has_delivery(name) || link_.is_inner()) continue;
    if (is_device()) {
      OpenKeyspace* const keyspace = link_.keyspaces.find(name);
      if (keyspace == nullptr || !shared_.lists().has_announced(keyspace->place)) continue;
      if (link_.obstacles.set_heard(name, cause)) keyspace->note_change();
    } else if (link_.peer.is_attached() &&
               (shared_.number_of(name) != KeyspaceLists::none || shared_.lists().offers().contains(name))) {
      link_.obstacles.set_heard(name, cause);
    }
  }
}

void RefusalExchange::handle_group(const std::vector<std::string>& prefixes) {
  for (const std::string& prefix : prefixes)
    if (is_device() && group_prefixes_.size() < group_prefixes_max && group_prefixes_.insert(prefix).second)
      delivery_.note_links_changed();
}

void RefusalExchange::look_at_troubled() {
  shared_.look_for_changes();
  std::vector<OpenKeyspace*> troubled;
  const auto look_at = [&](OpenKeyspace& each) {
    if (each.delivery.obstacle() || !link_.obstacles.of(each.name()).empty()) troubled.push_back(&each);
  };
  changes_.for_each_since(std::exchange(changes_seen_, changes_.end()), [&](ChangeOrder::Item& item) {
    look_at(link_.keyspaces.of(static_cast<KeyspaceState&>(item)));
  });
  if (std::exchange(revision_seen_, delivery_.revision()) != delivery_.revision())
    for (const auto& each : link_.keyspaces.all()) look_at(*each);
  for (OpenKeyspace* const each : troubled) {
    delivery_.review(*each);
    const bool is_refused = each->delivery.obstacle() && !each->delivery.waiting().empty();
    HubView view = view_of(*each);
    if (!is_refused) view.obstacle.reset();
    // A hub that doesn't have the keyspace can't see what this device has there.
    if (!is_refused && view.stance == HubView::Stance::declines && delivery_.have_hubs_lost_data(*each))
      view.obstacle = Obstacle::hub_lost_data;
    link_.obstacles.say(each->name(), view.obstacle);
  }
}

bool RefusalExchange::send_unsent() {
  constexpr std::size_t bytes_max = 4'096;
  link_.outbox.send(Keyspaces{.refusals = link_.obstacles.take_unsent(bytes_max)});
  return true;
}

// ---- on a device ----

HubView RefusalExchange::view_of(const OpenKeyspace& keyspace) const {
  if (link_.is_outdated() || !announcer_.is_served(keyspace.name())) return {};
  const std::uint32_t number = shared_.lists().at_place(keyspace.place);
  if (number == KeyspaceLists::none) return view_of_unshared(keyspace.name());
  HubView view{.access = shared_.terms_of(number).here, .has = shared_.compared_version(number)};
  view.stance = view.has ? HubView::Stance::serves : HubView::Stance::undecided;
  if (view.has) view.obstacle = link_.obstacles.of(keyspace.name()).found;
  view.is_passing = view.obstacle && link_.obstacles.of(keyspace.name()).is_passing;
  view.rule = link_.obstacles.rule_of(keyspace.name(), view.obstacle);
  view.has_lost_data = shared_.has_hub_lost_data(number) ||
                       link_.obstacles.of(keyspace.name()).heard == Obstacle::hub_lost_data;
  return view;
}

HubView RefusalExchange::view_of_unshared(const std::string& keyspace) const {
  const std::optional<Obstacle> heard = link_.obstacles.of(keyspace).heard;
  if (heard == Obstacle::no_access)
    return {.stance = HubView::Stance::declines,
            .obstacle = heard,
            .access = Access::none,
            .is_denial = link_.peer.vouches()};
  const bool is_excluded = link_.peer.excludes(keyspace);
  const auto covers = [&](const std::string& prefix) { return keyspace.starts_with(prefix); };
  if (is_excluded && std::any_of(group_prefixes_.begin(), group_prefixes_.end(), covers)) return {};
  if (!heard) return {HubView::Stance::undecided};
  HubView view{HubView::Stance::declines, heard};
  if (heard == Obstacle::read_only) view.access = Access::read;
  if (!is_excluded) view.has.emplace();  // This hub should have the keyspace, and has nothing of it.
  return view;
}

// ---- on a hub ----

std::optional<Obstacle> RefusalExchange::refuses(std::string_view keyspace) const {
  if (link_.peer.is_hub()) return std::nullopt;
  const LinkObstacles::Entry entry = link_.obstacles.of(keyspace);
  if ((!entry.found && !entry.heard) || entry.is_lost_for_reader()) return std::nullopt;
  // Only the device knows why the hub lacks earlier changes.
  return entry.said ? entry.said : entry.heard ? entry.heard : entry.found;
}

std::vector<RefusedWork> RefusalExchange::refused_work() const {
  std::vector<RefusedWork> all;
  for (const auto& [name, entry] : link_.obstacles.all())
    if (const auto obstacle = refuses(name))
      all.push_back({link_.peer.name(), link_.peer.node(), name, *obstacle,
                     std::string(link_.obstacles.rule_of(name, obstacle))});
  return all;
}

}  // namespace syncline

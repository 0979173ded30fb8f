// The part of the oracle that checks the claim to be healthy.
#include <fmt/core.h>

#include <algorithm>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

void Oracle::check_health() {
  if (site_.world().age() - changed_at_ < health_time + site_.lag()) return;
  for (Host* const hub : site_.running_hubs()) {
    const bool says_healthy = is_healthy(hub->findings());
    check_partition(*hub, says_healthy);
    if (!says_healthy) continue;
    check_lasting_hubs(*hub);
    check_majorities(*hub);
    check_loads(*hub);
  }
}

void Oracle::check_timeout(const Host& host, const PeerState& peer) {
  const Host* const other = site_.host_at(peer.address);
  const virt::Network& network = site_.world().network();
  if (peer.state == PeerState::State::connected || other == nullptr || !site_.can_link(host, *other) ||
      network.is_slow(host.machine()) || network.is_slow(other->machine()) ||
      site_.world().age() - changed_at_ < health_time + site_.lag())
    return;
  report("alarm/sound-link-ends",
         fmt::format("{} drops {}: {}", host.name(), other->name(), peer.last_error));
}

void Oracle::expect_health(Host& host, bool must_be_healthy) {
  if (host.runs() && is_healthy(host.findings()) != must_be_healthy)
    report("story/health", host.name() + (must_be_healthy ? " isn't healthy" : " is healthy"));
}

// Returns the hubs with which this one can sync, also through others.
std::set<const Host*> Oracle::side_of(Host& hub) {
  std::set<const Host*> side{&hub};
  for (std::vector<const Host*> open{&hub}; !open.empty();) {
    const Host* const next = open.back();
    open.pop_back();
    for (const Host* const other : site_.running_hubs())
      if (site_.can_link(*next, *other) && side.insert(other).second) open.push_back(other);
  }
  return side;
}

// A majority forgets an ephemeral hub after `forget_after`. A new partition shows only after ten seconds.
// Ephemeral hubs that have ended don't count against that majority.
bool Oracle::may_have_forgotten(Host& hub, const Host& absent, Micros linked_at) {
  const std::map<std::string, Micros>& met = copy_of(hub).met;
  const Micros due = linked_at + hub.plan().node.forget_after;
  const auto seemed_linked = [&](const auto& each) { return each.second + std::chrono::seconds(10) >= due; };
  const auto is_missed = [&](const auto& each) {
    return !seemed_linked(each) && (exists(each.first) || !copies_.at(each.first).host->kind().is_ephemeral);
  };
  return absent.kind().is_ephemeral && due <= site_.world().age() &&
         std::ranges::count_if(met, seemed_linked) >= std::ranges::count_if(met, is_missed);
}

// An ephemeral hub that no joined name lists looks dead once a new hub has started. Without any name, that
// takes `forget_after`, which no partition may outlast.
bool Oracle::seems_replaced(Host& hub, const Host& absent, Micros linked_at) {
  // A hub knows only when it last heard the absent one, which can be a tick earlier.
  const Micros heard_at = linked_at - std::chrono::seconds(1);
  const bool has_successor = std::ranges::any_of(copies_, [&](const auto& each) {
    const Copy& other = each.second;
    if (other.host == &hub) return other.started_at >= linked_at;
    // A hub can't tell when a newcomer has started.
    const auto greeted = copy_of(hub).greeted.find(each.first);
    return other.host->kind().is_hub && greeted != copy_of(hub).greeted.end() &&
           std::max(other.started_at, greeted->second) >= heard_at;
  });
  if (!absent.kind().is_ephemeral || !has_successor) return false;
  if (!site_.has_names())
    return site_.world().age() - linked_at >= hub.plan().node.forget_after - std::chrono::seconds(2);
  const bool has_name = site_.seeds() == Site::Seeds::name || absent.name() <= "c";
  return !has_name || site_.world().names().answers(hub.machine()) != virt::NameServer::Answers::right;
}

void Oracle::check_partition(Host& hub, bool is_healthy) {
  const std::set<const Host*> side = side_of(hub);
  std::map<std::string, Micros>& met = copy_of(hub).met;
  std::size_t hidden = 0;
  for (const auto& [store, linked_at] : met) {
    const Host* const other = copies_.at(store).host;
    if (exists(store) && other->is_on() && !side.contains(other) && !retired_.contains(store) &&
        !may_have_forgotten(hub, *other, linked_at) && !seems_replaced(hub, *other, linked_at))
      ++hidden;
  }
  if (hidden > side.size() && is_healthy)
    report("healthy/partition", fmt::format("{} is healthy, but {} hubs are on its side and {} are hidden",
                                            hub.name(), side.size(), hidden));
  if (hidden >= side.size()) return;
  // A majority forgets the ephemeral hubs that stay away.
  std::erase_if(met, [&](const auto& each) {
    return copies_.at(each.first).host->kind().is_ephemeral &&
           site_.world().age() - each.second >= hub.plan().node.forget_after;
  });
}

void Oracle::check_lasting_hubs(Host& hub) {
  for (const std::string& store : copy_of(hub).lasting) {
    const Host& other = *copies_.at(store).host;
    // A later store of that machine has taken this one's place, so its retirement counts for both.
    const auto is_of_machine = [&](const std::string& each) {
      return copies_.contains(each) && copies_.at(each).host == &other && (each == store || !exists(store));
    };
    if (other.is_on() || std::ranges::any_of(retired_, is_of_machine)) continue;
    if (hub.is_of_other_group(other) && !copy_of(hub).greeted.contains(store)) continue;
    report("healthy/lasting-hub-gone", fmt::format("{} is healthy, but {} is off", hub.name(), other.name()));
  }
}

// A damaged hub reports that it can't send its changes. Its peers can't tell that from a slow link, until it
// counts as stalled.
bool Oracle::awaits_damaged_hub(Host& hub) {
  using std::chrono::seconds;
  return std::ranges::any_of(site_.running_hubs(), [&](Host* other) {
    if (!is_damaged(*other) ||
        std::ranges::count(other->findings(), Finding::Code::values_damaged, &Finding::code) == 0)
      return false;
    const Version ours =
        hub.call([](Replica& replica, Node& /*node*/) { return replica.keyspace("app").version(); });
    const auto missing = static_cast<std::int64_t>(other->call(
        [&](Replica& replica, Node& /*node*/) { return replica.keyspace("app").lag_of(ours).changes; }));
    return missing > 0 &&
           site_.world().age() - changed_at_ < health_time + site_.lag() + seconds(60 + 3 * missing);
  });
}

void Oracle::check_majorities(Host& hub) {
  constexpr std::chrono::seconds patience{5};
  const auto is_throttled = [this](const Host* each) {
    return site_.world().network().is_slow(each->machine());
  };
  // Behind a slow link, an answer may need longer than `patience`.
  if (std::ranges::any_of(site_.running_hubs(), is_throttled)) return;
  const auto is_reported_by_another = [&](Finding::Code code) {
    return std::ranges::any_of(site_.running_hubs(), [&](Host* other) {
      return other != &hub && std::ranges::count(other->findings(), code, &Finding::code) > 0;
    });
  };
  // Peers learn only from a failed call that a linked member is in doubt, or that a linked voter can't write.
  const auto is_in_doubt = [](const Host* each) {
    return each->has_logged("this member may run on an older");
  };
  const bool is_excused =
      awaits_damaged_hub(hub) || (std::ranges::any_of(site_.running_hubs(), is_in_doubt) &&
                                  is_reported_by_another(Finding::Code::members_missing));
  const bool has_failed_voter = is_reported_by_another(Finding::Code::store_removed);
  hub.call([&](Replica& replica, Node& /*node*/) {
    if (!is_excused && !replica.members().value_or(std::vector<Member>()).empty())
      if (const auto fresh = replica.keyspace("app").catch_up(patience); !fresh)
        report("healthy/members", fmt::format("{} is healthy, but {}", hub.name(), to_string(fresh.error())));
    // A voter says where it runs on its first link. If it has lost its vote before, only it reports that.
    const std::vector<Voter> voters = replica.voting("agreed/jobs").voters;
    if (std::ranges::all_of(voters, [](const Voter& each) { return each.state == Voter::State::unknown; }))
      return;
    if (has_failed_voter) return;
    const auto count = [](Update& tx) { tx.counter("checks").add(1); };
    if (const auto agreed = replica.keyspace("agreed/jobs").agree(count, patience); !agreed)
      report("healthy/voters", fmt::format("{} is healthy, but {}", hub.name(), to_string(agreed.error())));
  });
}

void Oracle::check_loads(Host& hub) {
  if (!was_ready(hub)) check_ready();  // It may have become ready while it gave its findings.
  const Micros age = site_.world().age();
  // A hub that has just begun its cluster had nothing to give before.
  if (age - changed_at_ < load_time + site_.lag() || age - copy_of(hub).ready_at < health_time) return;
  for (Host* const peer : site_.running()) {
    if (was_ready(*peer) || !copy_of(*peer).greeted.contains(hub.store()) || !site_.can_link(hub, *peer))
      continue;
    if (is_damaged(*peer) || peer->is_of_other_group(hub) || site_.world().network().is_slow(peer->machine()))
      continue;
    // A silent or damaged hub may have the rest. A newcomer can't know that a hub in its `join` has left.
    const auto is_silent = [&](const Host* each) {
      return each != peer && each->kind().is_hub && (each->is_on() || site_.names_in_join(*peer, *each)) &&
             !site_.can_link(*peer, *each);
    };
    if (hub.has_only_part_for(*peer) && std::ranges::any_of(site_.hosts(), is_silent)) continue;
    const auto has_damage = [&](const Host* each) { return each != &hub && is_damaged(*each); };
    if (hub.has_only_part_for(*peer) && std::ranges::any_of(site_.running_hubs(), has_damage)) continue;
    report("healthy/no-peer-loads",
           fmt::format("{} is healthy, but {} doesn't get its data", hub.name(), peer->name()));
  }
}

}  // namespace syncline::lives

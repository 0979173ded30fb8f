// The part of the oracle that checks how a replica begins.
#include <fmt/core.h>

#include <algorithm>
#include <functional>

#include "tests/net/lives/drawn_options.h"
#include "tests/net/lives/oracle.h"

namespace syncline::lives {
namespace {

bool has_begun_cluster(const Host& host) { return host.has_logged("this hub began a cluster"); }

// Returns the least `bootstrap_after` with which the manual promises that a new hub waits for this device.
std::chrono::milliseconds time_for_devices(const NodeOptions& device) {
  return device.idle_interval + device.dead_after + device.handshake_timeout + device.backoff_max;
}

}  // namespace

void Oracle::check_ready() {
  // A hub may begin a cluster while it waits to stop.
  const auto can_be_ready = [](const Host* each) {
    return each->runs() || (each->state() == Host::State::stopping && has_begun_cluster(*each));
  };
  std::vector<Host*> hosts = site_.hosts();
  std::erase_if(hosts, std::not_fn(can_be_ready));
  std::erase_if(hosts, [this](const Host* each) { return was_ready(*each); });
  // Others may have loaded from a hub that has just begun a cluster, and devices from any hub.
  std::ranges::stable_sort(hosts, {}, [](const Host* each) {
    return has_begun_cluster(*each) ? 0 : each->kind().is_hub ? 1 : 2;
  });
  for (Host* const host : hosts)
    if (can_be_ready(host) && (has_begun_cluster(*host) || host->is_ready()) && !was_ready(*host))
      handle_ready(*host);
}

void Oracle::handle_ready(Host& host) {
  Copy& copy = copy_of(host);
  copy.when_ready.emplace();
  copy.ready_at = site_.world().age();
  note_links(host);
  read(host);
  // What a hub has got just after its beginning needn't have reached the others yet.
  if (!has_begun_cluster(host)) copy.when_ready = copy.has;
  if (has_begun_cluster(host)) {
    check_beginning(host);
  } else if (!has_what_another_had(copy)) {
    report(host.kind().is_hub ? "ready/hub" : "ready/device",
           host.name() + " is ready, but began no cluster, and lacks writes of each replica that was ready");
  } else {
    check_best_source(host);
  }
  inherit_doubt(host);
  if (host.kind().is_hub) excuse_by_clocks(host);
}

// A store that became ready later counts with what it had then.
bool Oracle::has_what_another_had(const Copy& copy) const {
  return std::ranges::any_of(copies_, [&](const auto& each) {
    const Copy& other = each.second;
    if (&other == &copy || !other.when_ready) return false;
    const auto then = copy.others_at_start.find(each.first);
    if (then == copy.others_at_start.end() && copy.gone_at_start.contains(each.first)) return false;
    const Writes had = then != copy.others_at_start.end() ? then->second : *other.when_ready;
    // What it has received and then dropped on request needn't come again.
    const Writes received = copy.dropped_at ? copy.had : copy.has;
    const Writes lacking = had & other.has & comparable() & ledger_.wanted_by(*copy.host) & ~received;
    return lacking.none() || copy.is_damaged;
  });
}

// Returns whether the host's first dials lead to that hub.
bool Oracle::can_find(Host& host, Host& hub) {
  const Host::Plan& plan = host.plan();
  const std::vector<std::string>& seeds = host.kind().is_hub ? plan.node.join : plan.node.attach;
  const bool is_listed = site_.seeds() == Site::Seeds::name &&
                         seeds != std::vector<std::string>{unknown_name} &&
                         site_.world().names().answers(host.machine()) == virt::NameServer::Answers::right;
  return is_listed || std::ranges::count(seeds, site_.address_of(hub)) > 0;
}

// The first hub that answers may be behind, or lack a keyspace.
void Oracle::check_best_source(Host& host) {
  const Copy& copy = copy_of(host);
  if (changed_at_ > copy.started_at || copy.started_ready || copy.dropped_at || copy.is_damaged ||
      site_.world().network().is_slow(host.machine()))
    return;
  const bool is_beside_pair = copy.began_beside_pair && site_.running_hubs().size() <= 2;
  for (Host* const hub : site_.running_hubs()) {
    // A device has only two hubs, and learns of the second from the first.
    const auto greeted = copy.greeted.find(hub->store());
    const bool was_linked = greeted != copy.greeted.end() && greeted->second <= copy.unready_at;
    if (!host.kind().is_hub && !was_linked && !is_beside_pair) continue;
    if (copy_of(*hub).dropped_at) continue;  // After a hand-over of all its data, it is new again.
    const auto had = copy.others_at_start.find(hub->store());
    if (had == copy.others_at_start.end() || is_damaged(*hub) || !can_find(host, *hub) ||
        !site_.can_link(host, *hub) || !site_.keyring().admits(host, *hub))
      continue;
    const Writes lacking =
        had->second & copy_of(*hub).has & comparable() & ledger_.wanted_by(host) & ~copy.has;
    if (lacking.any())
      report((lacking & ledger_.in("app")).any() ? "ready/behind" : "ready/without-keyspace",
             fmt::format("{} is ready without {}, which {} had", host.name(), ledger_.describe(lacking),
                         hub->name()));
  }
}

void Oracle::check_beginning(Host& host) {
  const Copy& copy = copy_of(host);
  if (copy.was_bootstrapped) return;
  const Micros age = site_.world().age();
  const auto after = host.plan().node.bootstrap_after;
  const auto had_writes = [&](const auto& each) { return &each.second != &copy && each.second.had.any(); };
  if (host.awaits_operator())
    return report(std::ranges::any_of(copies_, had_writes) ? "ready/empty" : "ready/never",
                  host.name() + " has begun a cluster without the operator");
  if (after && age - copy.started_at < *after)
    return report("ready/early", host.name() + " has begun a cluster before `bootstrap_after`");
  // Otherwise it may not have had the time to find the others.
  if (moved_at_ > copy.started_at && age - moved_at_ < finding_time + site_.lag()) return;
  const virt::Network& network = site_.world().network();
  for (Host* const other : site_.running()) {
    // A replica that has just begun, too, has no data of the cluster.
    if (other == &host || !was_ready(*other) || !copy.others_at_start.contains(other->store()) ||
        !network.reaches(host.machine(), other->machine()) ||
        !network.reaches(other->machine(), host.machine()))
      continue;
    other->kind().is_hub ? check_overlooked(host, *other) : check_devices_awaited(host, *other);
  }
}

void Oracle::check_overlooked(Host& hub, Host& other) {
  const virt::NameServer& names = site_.world().names();
  const NodeOptions& options = hub.plan().node;
  const auto complain = [&](const char* check, const char* what) {
    report(check, fmt::format("{} has begun a cluster, although {} {}", hub.name(), other.name(), what));
  };
  const auto is_in_reach = [&](const Host* each) {
    return each == &hub || !each->kind().is_hub || !each->is_on() || site_.can_link(hub, *each);
  };
  if (options.join == std::vector<std::string>{unknown_name} || other.plan().node.cluster != Keyring::cluster)
    return;
  // After a hand-over of all its data, a hub is new again. It counts once it has some that this one lacks.
  if (copy_of(other).dropped_at && (copy_of(other).has & comparable() & ~copy_of(hub).has).none()) return;
  // A hub may begin without a silent one, or begin its own group, once it has the other's part of the data.
  if (other.has_only_part_for(hub) && copy_of(hub).greeted.contains(other.store())) {
    const Writes had = copy_of(hub).others_at_start.at(other.store()) & copy_of(other).has;
    if (site_.can_link(hub, other) && !is_damaged(other) && !is_damaged(hub) &&
        (had & comparable() & ledger_.wanted_by(hub) & ~copy_of(hub).has).any())
      complain("ready/without-part", "has a part of its data");
    return;
  }
  if (names.is_down_for(hub.machine())) {
    if (site_.seeds() == Site::Seeds::name || (site_.seeds() == Site::Seeds::pods && other.name() <= "c"))
      complain("ready/in-outage", "is in a name that it can't look up");
  } else if (site_.seeds() == Site::Seeds::balancer) {
    if (options.bootstrap_after >= std::chrono::seconds(30) &&
        std::ranges::all_of(site_.hosts(), is_in_reach))
      complain("ready/behind-balancer", "is behind the balancer");
  } else if (can_find(hub, other) || (site_.seeds() == Site::Seeds::name && options.bootstrap_after &&
                                      names.answers(hub.machine()) == virt::NameServer::Answers::partial)) {
    if (options.cluster != Keyring::cluster)
      return complain("ready/other-cluster", "answers for another one");
    if (!site_.keyring().admits(hub, other)) return complain("ready/refused", "refuses it");
    complain(copy_of(hub).greeted.contains(other.store()) ? "ready/after-data" : "ready/hub-in-reach",
             "is ready and in reach");
  }
}

// Under a policy, a hub takes only a device's own writes. A device that has other hubs needn't come.
void Oracle::check_devices_awaited(Host& hub, Host& device) {
  const auto is_other_hub = [&](const Host* each) {
    return each != &hub && each->kind().is_hub && each->is_on();
  };
  // A slow link may need longer than the minute that a new hub allows its devices.
  const bool may_be_late =
      site_.world().network().is_slow(hub.machine()) &&
      site_.world().age() - copy_of(hub).started_at >=
          hub.plan().node.bootstrap_after.value_or(std::chrono::seconds(0)) + std::chrono::minutes(1);
  if (may_be_late || site_.seeds() != Site::Seeds::name || !can_find(device, hub) ||
      !site_.can_link(device, hub) || site_.keyring().links() == Keyring::Links::certificates ||
      !site_.keyring().admits(device, hub) || std::ranges::any_of(site_.hosts(), is_other_hub) ||
      is_damaged(device) || hub.plan().node.bootstrap_after < time_for_devices(device.plan().node))
    return;
  const Writes lacking = copy_of(hub).others_at_start.at(device.store()) & copy_of(device).has &
                         comparable() & ~copy_of(hub).has;
  if (lacking.any())
    report("ready/data-on-device",
           fmt::format("{} has begun a cluster, although {} has data for it", hub.name(), device.name()));
}

// A hub that loads from hubs that are cut off must count the hubs that these miss.
void Oracle::inherit_doubt(Host& host) {
  if (!host.runs()) return;
  Copy& copy = copy_of(host);
  std::map<std::string, Micros> missed;
  for (const std::string& store : host.linked_stores()) {
    if (!exists(store)) continue;
    const Copy& source = copies_.at(store);
    if (!source.host->kind().is_hub || !source.host->runs() || !source.when_ready) continue;
    if (std::ranges::count(source.host->findings(), Finding::Code::cut_off, &Finding::code) == 0) return;
    missed.insert(source.met.begin(), source.met.end());
  }
  missed.erase(host.store());
  copy.met.merge(missed);
}

void Oracle::check_early_use(Host& host) {
  if (!host.runs() || !host.is_instance()) return;
  const bool has_answered = host.call([](Replica& replica, Node& /*node*/) {
    Keyspace app = replica.keyspace("app");
    return app.reg("early").value().has_value() || app.update([](Update& tx) { tx.erase("early"); });
  });
  if (has_answered && !host.is_ready())
    report("ready/answers-early", host.name() + " answers its app without its cluster's data");
}

void Oracle::check_backup(Host& host) {
  observe();
  if (!was_ready(host) && !is_damaged(host) && !ledger_.has_writes_by(host))
    report("ready/backup",
           fmt::format("the backup of {} succeeds, but it is new, and has written nothing", host.name()));
}

}  // namespace syncline::lives

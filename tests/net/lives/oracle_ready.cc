// The part of the oracle that checks how a replica begins.
#include <fmt/core.h>

#include <algorithm>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {
namespace {

bool has_begun_cluster(const Host& host) { return host.has_logged("this hub began a cluster"); }

}  // namespace

void Oracle::check_ready() {
  std::vector<Host*> hosts = site_.running();
  std::erase_if(hosts, [this](const Host* each) { return was_ready(*each); });
  // Others may have loaded from a hub that has just begun a cluster, and devices from any hub.
  std::ranges::stable_sort(hosts, {}, [](const Host* each) {
    return has_begun_cluster(*each) ? 0 : each->kind().is_hub ? 1 : 2;
  });
  for (Host* const host : hosts)
    if (host->runs() && (has_begun_cluster(*host) || host->is_ready()) && !was_ready(*host))
      handle_ready(*host);
}

void Oracle::handle_ready(Host& host) {
  Copy& copy = copy_of(host);
  copy.when_ready.emplace();
  note_links(host);
  read(host);
  // What a hub has got just after its beginning needn't have reached the others yet.
  if (!has_begun_cluster(host)) copy.when_ready = copy.has;
  if (has_begun_cluster(host)) {
    check_beginning(host);
  } else if (!has_what_another_had(copy)) {
    report(host.kind().is_hub ? "ready/hub" : "ready/device",
           host.name() + " is ready, but began no cluster, and lacks writes of each replica that was ready");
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
    Writes lacking = had & other.has & comparable() & ~copy.has;
    if (!copy.host->kind().is_hub) lacking &= ~ledger_.of(Ledger::Sort::order);
    return lacking.none() || copy.is_damaged;
  });
}

void Oracle::check_beginning(Host& host) {
  const Copy& copy = copy_of(host);
  if (copy.was_bootstrapped) return;
  const Micros age = site_.world().age();
  const auto after = site_.bootstrap_after();
  if (after == NodeOptions::never)
    return report("ready/never", host.name() + " has begun a cluster without the operator");
  if (after && age - copy.started_at < *after)
    return report("ready/early", host.name() + " has begun a cluster before `bootstrap_after`");
  // Otherwise it may not have had the time to find the others.
  if (changed_at_ > copy.started_at && age - changed_at_ < finding_time) return;
  for (Host* const other : site_.running())
    if (other != &host && was_ready(*other)) check_overlooked(host, *other);
}

void Oracle::check_overlooked(Host& hub, Host& other) {
  using enum virt::NameServer::Answers;
  const virt::Network& network = site_.world().network();
  if (site_.seeds() != Site::Seeds::name || !network.reaches(hub.machine(), other.machine()) ||
      !network.reaches(other.machine(), hub.machine()))
    return;
  const auto answers = [this](const Host& each) { return site_.world().names().answers(each.machine()); };
  const bool looks = site_.bootstrap_after().has_value();
  const auto complain = [&](const char* check, const char* what) {
    report(check, fmt::format("{} has begun a cluster, although {} {}", hub.name(), other.name(), what));
  };
  if (other.kind().is_hub) {
    const bool is_listed = answers(hub) == right || (looks && answers(hub) == partial);
    // A hub that has just begun, too, has no data of the cluster.
    if (!is_listed || !copy_of(hub).others_at_start.contains(other.store())) return;
    site_.keyring().admits(hub, other) ? complain("ready/hub-in-reach", "is ready and in reach")
                                       : complain("ready/refused", "refuses it");
    return;
  }
  // Under a policy, a hub takes only a device's own writes. A device that has other hubs needn't come.
  const auto is_other_hub = [&](const Host* each) {
    return each != &hub && each->kind().is_hub && each->is_on();
  };
  if (!looks || answers(other) != right || site_.keyring().links() == Keyring::Links::certificates ||
      !site_.keyring().admits(other, hub) || std::ranges::any_of(site_.hosts(), is_other_hub))
    return;
  const auto had = copy_of(hub).others_at_start.find(other.store());
  if (had != copy_of(hub).others_at_start.end() && !is_damaged(other) &&
      (had->second & copy_of(other).has & comparable() & ~copy_of(hub).has).any())
    complain("ready/data-on-device", "has data for it");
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

void Oracle::check_backup(Host& host) {
  observe();
  if (!was_ready(host) && !is_damaged(host) && ledger_.held_by(host).none())
    report("ready/backup", fmt::format("the backup of {} succeeds, but it is new and empty", host.name()));
}

}  // namespace syncline::lives

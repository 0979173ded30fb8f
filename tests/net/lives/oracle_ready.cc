// The part of the oracle that checks how a replica begins.
#include <fmt/core.h>

#include <algorithm>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

// Also returns true if no other store was ready. A store that became ready later counts with what it had
// then.
bool Oracle::has_what_another_had(const Copy& copy) const {
  bool has_other = false;
  for (const auto& [store, other] : copies_) {
    if (&other == &copy || !other.when_ready) continue;
    const auto then = copy.others_at_start.find(store);
    if (then == copy.others_at_start.end() && other.started_at < copy.started_at && !exists(store)) continue;
    const Writes had = then != copy.others_at_start.end() ? then->second : *other.when_ready;
    Writes lacking = had & other.has & comparable() & ~copy.has;
    if (!copy.host->kind().is_hub) lacking &= ~ledger_.of(Ledger::Sort::order);
    if (lacking.none()) return true;
    has_other = has_other || exists(store);
  }
  return !has_other;
}

std::string Oracle::why_without_data(Host& host) {
  std::string why = "data-on-device";
  for (const auto& [store, other] : copies_) {
    Host& holder = *other.host;
    if (&holder == &host || !other.when_ready || !exists(store) || !holder.kind().is_hub) continue;
    if (site_.can_link(host, holder)) return "hub-in-reach";
    if (holder.runs() && !site_.keyring().admits(host, holder)) return "refused";
    why = holder.is_on() ? "hub-out-of-reach" : "data-on-disk";
  }
  return why;
}

void Oracle::check_ready(Host& host) {
  Copy& copy = copy_of(host);
  note_links(host);
  read(host);
  if (!has_what_another_had(copy))
    report("ready/" + (host.kind().is_hub ? why_without_data(host) : "device"),
           fmt::format("{} is ready, but lacks writes of each replica that was ready before", host.name()));
  copy.when_ready = copy.has;
  inherit_doubt(host);
  if (host.kind().is_hub) excuse_by_clocks(host);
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
    for (const auto& [other, linked_at] : source.met) missed[other] = site_.world().age();
  }
  missed.erase(host.store());
  copy.met.merge(missed);
}

void Oracle::check_backup(Host& host) {
  observe();
  if (!was_ready(host) && !has_what_another_had(copy_of(host)))
    report("ready/backup", fmt::format("the backup of {} succeeds without the cluster's data", host.name()));
}

}  // namespace syncline::lives

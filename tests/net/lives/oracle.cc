// The part of the oracle that follows the stores, and checks what they keep.
#include "tests/net/lives/oracle.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace syncline::lives {

void Oracle::report(const std::string& check, const std::string& detail) {
  if (verdict_.has(check)) return;
  const double seconds = std::chrono::duration<double>(site_.world().age()).count();
  verdict_.violations.push_back({check, fmt::format("after {:.3f} s: {}", seconds, detail)});
}

bool Oracle::exists(const std::string& store) const {
  const auto found = copies_.find(store);
  return found != copies_.end() && found->second.host->store() == store;
}

bool Oracle::has_cluster_begun() const {
  return std::ranges::any_of(copies_, [](const auto& each) { return each.second.when_ready.has_value(); });
}

// Returns what the stores of the other hosts had at the last look.
Writes Oracle::held_beside(const Host& host) const {
  Writes held;
  for (const auto& [store, copy] : copies_)
    if (copy.host != &host && exists(store)) held |= copy.has;
  return held;
}

Writes Oracle::look_at(Host& host) {
  read(host);
  const Copy& copy = copy_of(host);
  return copy.has | copy.aside;
}

// Returns the writes that arrive with a sync, and stay.
Writes Oracle::comparable() const { return ~(ledger_.of(Ledger::Sort::file) | ledger_.expiring()); }

void Oracle::handle_start(Host& host, bool is_restored) {
  const auto [place, is_new] = copies_.try_emplace(host.store());
  Copy& copy = place->second;
  copy.host = &host;
  copy.started_at = site_.world().age();
  copy.started_ready = !is_new && host.is_ready();
  if (!std::exchange(copy.keeps_count, false) || !host.is_ready()) copy.met.clear();
  std::vector<Host*> hubs = site_.hosts();
  std::erase_if(hubs, [](const Host* each) { return !each->kind().is_hub || !each->is_on(); });
  copy.began_beside_pair = !host.kind().is_hub && hubs.size() == 2 && hubs[0]->wants("") &&
                           hubs[1]->wants("") && site_.can_link(*hubs[0], *hubs[1]) &&
                           std::ranges::count(hubs[0]->linked_stores(), hubs[1]->store()) > 0 &&
                           std::ranges::count(hubs[1]->linked_stores(), hubs[0]->store()) > 0;
  if (is_restored) copy.when_ready = ledger_.held_by(host);
  if (!is_new) return;
  for (const auto& [store, other] : copies_) {
    if (!exists(store)) {
      copy.gone_at_start.insert(store);
    } else if (other.when_ready) {
      copy.others_at_start[store] = other.has;
    }
  }
}

void Oracle::handle_restart(Host& host) {
  copy_of(host).keeps_count = std::ranges::count(host.findings(), Finding::Code::cut_off, &Finding::code) > 0;
}

void Oracle::handle_drop(Host& host) {
  copy_of(host).has.reset();
  copy_of(host).dropped_at = site_.world().age();
  read(host);
}

void Oracle::observe() {
  check_ready();
  for (Host* const host : site_.running()) note_links(*host);
  for (Host* const host : site_.running_hubs()) excuse_by_clocks(*host);
  for (Host* const host : site_.running()) read(*host);
}

void Oracle::read(Host& host) {
  if (!host.runs() && host.state() != Host::State::stopping) return;
  Copy& copy = copy_of(host);
  const Writes before = copy.has;
  copy.has = ledger_.held_by(host);
  copy.had |= copy.has;
  if (!host.kind().is_hub) copy.aside = ledger_.set_aside_by(host);
  const Writes lost = before & ~copy.has & ~copy.aside & ~may_expire_;
  if (lost.none() || copy.is_damaged) return;
  const char* const check = (lost & ledger_.of(Ledger::Sort::timed)).any()     ? "expired/timed-key"
                            : (lost & ledger_.of(Ledger::Sort::session)).any() ? "expired/session"
                                                                               : "kept/write";
  report(check, fmt::format("{} no longer has {}", host.name(), ledger_.describe(lost)));
}

void Oracle::note_links(Host& host) {
  if (!host.runs()) return;
  Copy& copy = copy_of(host);
  for (const std::string& store : host.reached_stores()) {
    const auto peer = copies_.find(store);
    if (peer == copies_.end() || !peer->second.host->kind().is_hub) continue;
    if (!exists(store) || !site_.can_link(host, *peer->second.host)) continue;
    copy.met[store] = site_.world().age();
    if (!peer->second.host->kind().is_ephemeral) copy.lasting.insert(store);
    copy.lasting.insert(peer->second.lasting.begin(), peer->second.lasting.end());
  }
}

// A hub can only go by the clocks of the hubs that it knows. A lone hub has only its own.
void Oracle::excuse_by_clocks(Host& host) {
  const auto is_fast = [](const Host& each) { return each.machine().clock_lead() > Micros(0); };
  if (!is_fast(host) || !host.runs() || !was_ready(host)) return;
  int lead = 1;
  for (const auto& [store, linked_at] : copy_of(host).met) {
    const Host& other = *copies_.at(store).host;
    if (!exists(store) || !other.is_on()) continue;
    const bool may_be_gone = other.state() == Host::State::stopping ||
                             may_have_forgotten(host, other, linked_at) ||
                             (!site_.can_link(host, other) && seems_replaced(host, other, linked_at));
    lead += is_fast(other) ? 1 : may_be_gone ? 0 : -1;
  }
  if (lead > 0) may_expire_ |= ledger_.expiring();
}

// ---- synced, confirmed ----

void Oracle::check_synced(Host& host, const std::vector<std::string>& peers, const Writes& writes,
                          const std::string& check) {
  observe();
  for (const std::string& store : peers) {
    if (!exists(store) || copies_.at(store).is_damaged) continue;
    const Copy& peer = copies_.at(store);
    // The wait covers only the keyspaces that both sides list, and a drop takes one off the list for a
    // moment.
    if (peer.dropped_at && site_.world().age() - *peer.dropped_at < std::chrono::seconds(1)) continue;
    const Writes lacking = writes & comparable() & ledger_.wanted_by(*peer.host) & ~peer.has;
    if (lacking.any())
      report(check, fmt::format("{} is synced, but {} lacks {}", host.name(), peer.host->name(),
                                ledger_.describe(lacking)));
  }
}

void Oracle::check_delivered(Host& host, const Writes& writes) {
  observe();
  const Writes lacking = writes & ~held_beside(host);
  if (lacking.any())
    report((lacking & ledger_.of(Ledger::Sort::file)).any() ? "synced/unsent-file" : "synced/unsent",
           fmt::format("{} is synced, but no other store has {}", host.name(), ledger_.describe(lacking)));
}

void Oracle::check_confirmed(Host& host, const Writes& write, std::size_t held_by) {
  observe();
  const auto has_it = [&](const auto& each) { return (each.second.has & write).any(); };
  const auto holders = static_cast<std::size_t>(std::ranges::count_if(copies_, has_it));
  if (holders < held_by)
    report("confirmed/holders", fmt::format("{} says that {} members have {}, but {} stores do", host.name(),
                                            held_by, ledger_.describe(write), holders));
}

}  // namespace syncline::lives

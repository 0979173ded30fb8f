// The part of the oracle that checks how a copy goes.
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

Writes Oracle::look_trustingly_at(Host& host) {
  const auto digests = [](Host& each) {
    return each.call([](Replica& replica, Node& /*node*/) { return replica.keyspace("app").digests(); });
  };
  const auto is_known_to_differ = [&](Host& other) {
    if (!other.runs() || site_.world().age() - changed_at_ < std::chrono::seconds(3)) return false;
    const DigestPair ours = digests(host);
    const DigestPair theirs = digests(other);
    return ours.context == theirs.context && ours.state != theirs.state &&
           std::ranges::count(host.linked_stores(), other.store()) > 0;
  };
  Writes writes = look_at(host);
  for (const auto& [store, other] : copies_)
    if (other.host != &host && other.is_damaged && exists(store) && !is_known_to_differ(*other.host))
      writes &= ~(other.had & ~other.has & ~ledger_.of(Ledger::Sort::file));
  return writes;
}

void Oracle::check_partings(const std::vector<Parting>& partings) {
  std::set<const Host*> leaving;
  for (const Parting& each : partings) leaving.insert(each.host);
  observe();
  for (Host* const host : site_.hosts())
    if (host->state() == Host::State::stopping && !leaving.contains(host)) read(*host);
  for (const Parting& each : partings) check_parting(each, leaving);
}

void Oracle::check_parting(const Parting& parting, const std::set<const Host*>& leaving) {
  const bool is_lasting = parting.host->kind().is_lasting();
  // Each of these has the one before, and one more demand.
  Writes anywhere;
  Writes on_fit_kind;
  Writes on_heir;
  // An ephemeral device goes by the last word of a lasting hub that is away.
  const bool takes_last_words = parting.host->kind().is_ephemeral && !parting.host->kind().is_hub;
  Writes promised;
  for (const auto& [store, other] : copies_) {
    Host& host = *other.host;
    const bool is_away = !exists(store) || !host.runs() ||
                         !site_.world().network().reaches(host.machine(), parting.host->machine()) ||
                         !site_.world().network().reaches(parting.host->machine(), host.machine());
    if (takes_last_words && is_away && host.kind().is_hub && host.kind().is_lasting()) promised |= other.had;
    if (!exists(store) || leaving.contains(&host)) continue;
    anywhere |= other.has;
    if (is_lasting ? !host.kind().is_lasting() : !host.kind().is_hub) continue;
    on_fit_kind |= other.has;
    const bool is_sound = is_lasting ? host.is_on() && host.state() != Host::State::frozen &&
                                           std::filesystem::exists(host.database())
                                     : host.is_on() && (other.when_ready || (host.runs() && host.is_ready()));
    if (is_sound) on_heir |= other.has;
  }
  const Writes wanted = parting.writes & ~may_expire_ & ~promised;
  const Writes nowhere = wanted & ~anywhere;
  const auto check = [&](const char* kind, const Writes& lacking, const char* text) {
    if (lacking.any())
      report(fmt::format("copy/{}-{}", parting.call, kind),
             fmt::format("{} has given up {}, {}", parting.host->name(), ledger_.describe(lacking), text));
  };
  const Writes files = ledger_.of(Ledger::Sort::file);
  const Writes& aside = copy_of(*parting.host).aside;
  check("last-file", nowhere & files, "which no other store has");
  check("set-aside", nowhere & aside, "which it had set aside");
  check(parting.host->kind().is_hub ? "last-copy" : "last-copy-of-device", nowhere & ~files & ~aside,
        "which no other store has");
  check("unfit-heir", wanted & anywhere & ~on_fit_kind,
        is_lasting ? "which no lasting store has" : "which no hub has");
  check("unsound-heir", wanted & on_fit_kind & ~on_heir,
        "but no store with it is ready, healthy and running");
}

void Oracle::check_stop_in_memory(const Parting& parting) {
  observe();
  const Writes lost = parting.writes & comparable() & ~held_beside(*parting.host);
  if (lost.any())
    report("copy/stop-in-memory", fmt::format("{} has stopped without an error, but no other store has {}",
                                              parting.host->name(), ledger_.describe(lost)));
}

void Oracle::check_device_drop(Host& host, const std::string& call, const Writes& before) {
  handle_drop(host);
  observe();
  Writes lost = before & ~may_expire_;
  // A device that is offline goes by what it knew last.
  const bool is_offline = std::ranges::none_of(host.linked_stores(), [&](const std::string& store) {
    return exists(store) && site_.can_link(host, *copies_.at(store).host);
  });
  Writes anywhere = before;
  for (const auto& [store, copy] : copies_) {
    if (exists(store)) anywhere |= copy.has | copy.aside;
    // No hub looks at its files again for these calls.
    if (copy.is_damaged && copy.host != &host) lost &= ~(copy.had & ledger_.of(Ledger::Sort::file));
    if (copy.host == &host || !is_offline) {
      if (exists(store)) lost &= ~(copy.has | copy.aside);
    } else {
      lost &= ~copy.had;
    }
  }
  // A device that has started over still caches the files of the values that it gave up then.
  if (call == "evict") lost &= ~ledger_.files_named_by(~anywhere);
  if (lost.any())
    report("copy/" + call, fmt::format("{} has given up {}, which no store has or has set aside", host.name(),
                                       ledger_.describe(lost)));
}

}  // namespace syncline::lives

#include "tests/net/lives/remedies.h"

#include <fmt/core.h>

#include <algorithm>

namespace syncline::lives {
namespace {

// Peers may still repair a fault during this time.
constexpr std::chrono::seconds operator_patience{40};

// Calls work(Replica&), whose failure leaves the finding in place.
template <class Work>
bool try_on(Host& host, Work work) {
  return host.call([&](Replica& replica, Node& /*node*/) { return work(replica).has_value(); });
}

}  // namespace

void Remedies::follow() {
  const Micros now = site_.world().age();
  for (Host* const host : site_.running()) {
    if (correct_seeds(*host)) site_.tell(host->name() + " gets the address of a hub");
    const std::string store = host->store();
    for (const Finding& finding : host->findings()) {
      if (finding.level == Finding::Level::notice || host->store() != store) continue;
      const Micros since = first_seen_.try_emplace({store, finding.code}, now).first->second;
      const bool has_acted = follow(*host, finding, now - since >= operator_patience);
      site_.tell(fmt::format("{} reports {}{}: {}", host->name(), to_string(finding.code),
                             has_acted ? ", and the operator acts" : "", finding.what));
      if (has_acted) oracle_.handle_change();
    }
  }
}

bool Remedies::follow(Host& host, const Finding& finding, bool has_lasted) {
  using enum Finding::Code;
  switch (finding.code) {
    case hub_away:
    case seed_missing:
      if (finding.subject.empty()) return forget_gone_hubs(host);
      if (finding.what.find("this node now has that address") == std::string::npos)
        return forget_if_gone(finding.subject);
      crew_.forget_former_owner(host, finding.subject);
      return true;
    case joining:
      // A hub with a duration begins by itself, once the operator has forgotten the hubs that are gone.
      return ((host.awaits_operator() || has_lasted) && bootstrap_if_none_is_ready(host)) ||
             forget_gone_hubs(host);
    case keyspace_unheld:
      return has_lasted && add_lasting_hub("holder");
    case cut_off:
      return forget_gone_hubs(host);
    case member_away:
    case member_unknown:
    case members_missing:
      return remove_gone_members(host);
    case expiry_late:
      return remove_gone_members(host) || forget_gone_hubs(host);
    case expiry_needs_members:
      crew_.name_members(host);
      return true;
    case voters_missing:
    case voters_silent:
    case voters_undecided:
    case vote_lost:
      return mend_voters(host, has_lasted);
    case founded_twice:
    case votes_stranded:
      return has_lasted && try_on(host, [&](Replica& replica) { return replica.rejoin(finding.keyspace); });
    case commits_lost:
      return try_on(host, [](Replica& replica) { return replica.give_up_lost_commits(); });
    case store_removed:
    case pages_damaged:
    case scrub_failed:
      return restore(host);
    case changes_lost:
    case work_refused:
    case work_undelivered:
      if (finding.store.empty() || oracle_.exists(finding.store)) return adopt_devices();
      host.kind().is_hub && !host.kind().is_lasting() ? replace(host) : crew_.restart(host, [] {});
      return true;
    case values_damaged:
      // Agreed data and votes can't be given up, and a backup from now would have their damage.
      if (has_lasted && (finding.keyspace.starts_with("agreed/") || finding.keyspace.starts_with("votes/")))
        return empty_disk(host);
      return has_lasted ? mend_data(host, finding) : adopt_devices();
    case peer_differs:
      return mend_data(host, finding);
    default:
      return has_lasted && mend_data(host, finding);
  }
}

bool Remedies::bootstrap_if_none_is_ready(Host& host) {
  const auto is_ready = [&](const Host* hub) {
    return oracle_.was_ready(*hub) && !hub->is_of_other_group(host);
  };
  if (std::ranges::any_of(site_.running_hubs(), is_ready) || !crew_.bootstrap(host)) return false;
  oracle_.observe();
  return true;
}

// Takes two rounds if the hub is alone.
void Remedies::replace(Host& hub) {
  const std::vector<std::string> linked = hub.linked_stores();
  const auto is_heir = [&](const Host* each) {
    return oracle_.was_ready(*each) && std::ranges::count(linked, each->store()) > 0;
  };
  if (std::ranges::any_of(site_.running_hubs(), is_heir)) return crew_.leave({&hub});
  add_lasting_hub("heir");
}

bool Remedies::add_lasting_hub(const std::string& name) {
  Host& added = site_.host(name);
  if (added.is_on()) return false;
  added.set_kind(Kind::named("lasting"));
  crew_.start(added);
  return true;
}

// ---- addresses ----

bool Remedies::forget_if_gone(const std::string& address) {
  const Host* const host = site_.host_at(address);
  const bool is_pod = address.find(".pods.") != std::string::npos;
  if (host != nullptr ? host->is_on() && host->kind().is_hub : !is_pod) return false;
  if (std::exchange(forgotten_at_[address], site_.world().age()) != site_.world().age())
    crew_.forget(address);
  return true;
}

bool Remedies::forget_gone_hubs(Host& host) {
  bool has_acted = false;
  for (const PeerState& peer : host.call([](Replica& /*replica*/, Node& node) { return node.peers(); }))
    has_acted = forget_if_gone(peer.address) || has_acted;
  return has_acted;
}

// No finding can name a hub that neither the options nor a peer have ever named.
bool Remedies::correct_seeds(Host& host) {
  const std::vector<Host*> hubs = site_.running_hubs();
  if (site_.seeds() == Site::Seeds::name || site_.seeds() == Site::Seeds::balancer || hubs.empty() ||
      hubs.front() == &host)
    return false;
  return host.call([&](Replica& /*replica*/, Node& node) {
    const auto is_first_hub = [&](const PeerState& peer) {
      return site_.host_at(peer.address) == hubs.front();
    };
    return std::ranges::none_of(node.peers(), is_first_hub) && node.join(site_.address_of(*hubs.front()));
  });
}

// ---- members and voters ----

bool Remedies::remove_gone_members(Host& host) {
  // A policy lets only hubs change the list.
  Host& hub = host.kind().is_hub ? host : *site_.running_hubs().at(0);
  return hub.call([&](Replica& replica, Node& /*node*/) {
    bool has_acted = false;
    for (const Member& member : replica.members().value_or(std::vector<Member>()))
      if (!oracle_.exists(member.id)) has_acted = replica.remove_member(member.id).has_value() || has_acted;
    return has_acted;
  });
}

bool Remedies::mend_voters(Host& host, bool has_lasted) {
  std::vector<Host*> hubs = site_.running_hubs();
  std::erase_if(hubs, [](const Host* each) { return !each->kind().is_lasting(); });
  if (hubs.empty()) return add_lasting_hub("voter");
  if (&host != hubs.front() && first_seen_.contains({hubs.front()->store(), Finding::Code::voters_missing}))
    return false;
  if (std::ranges::any_of(hubs, [&](Host* hub) { return crew_.name_voters(*hub); })) return true;
  return has_lasted && std::ranges::any_of(hubs, [](Host* hub) {
           return try_on(*hub, [](Replica& replica) { return replica.recover("agreed/jobs"); });
         });
}

// ---- data ----

bool Remedies::restore(Host& host) {
  if (!crew_.back_up(host)) return empty_disk(host);
  crew_.restore(host);
  return true;
}

bool Remedies::empty_disk(Host& host) {
  host.wipe();
  crew_.start(host);
  return true;
}

bool Remedies::adopt_devices() {
  if (site_.keyring().links() != Keyring::Links::certificates) return false;
  for (Host* const hub : site_.running_hubs())
    hub->call([](Replica& /*replica*/, Node& node) {
      for (const char* const keyspaces : {"*", "syncline.members"})
        SYNCLINE_ASSERT(node.adopt("device/*", keyspaces));
    });
  return true;
}

bool Remedies::mend_data(Host& host, const Finding& finding) {
  using enum Finding::Code;
  if (finding.code == files_lost || finding.code == files_damaged) {
    ledger_.attach_again(host, ledger_.files_named_by(oracle_.look_at(host)));
    if (finding.code == files_damaged) ledger_.attach_again(host, ledger_.unnamed_files());
    return true;
  }
  if (finding.code == values_damaged)
    return try_on(host, [&](Replica& replica) { return replica.give_up_damage(finding.keyspace); });
  if (finding.code != peer_differs) return false;
  for (Host* const each : site_.running()) try_on(*each, [](Replica& replica) { return replica.scrub(); });
  if (finding.remedy.find("start over") != std::string::npos) crew_.start_over(host);
  return true;
}

}  // namespace syncline::lives

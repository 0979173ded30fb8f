#include "net/mesh/hub_switches.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "net/names/web_address.h"
#include "store/open/peer_link.h"

namespace syncline {
namespace {

// A look may cost a lookup, which must stay rare beside the traffic of a quiet link.
constexpr int idle_intervals_per_look = 10;
// After a switch, or a failed one, the next look comes so many times sooner.
constexpr int follow_up_haste = 8;
// A candidate gets so many times `dead_after` to catch up.
constexpr int proof_patience = 3;

std::chrono::milliseconds look_interval_of(const NodeOptions& options) {
  if (options.rebalance_interval.count() == 0) return {};
  return std::max(options.rebalance_interval, idle_intervals_per_look * options.idle_interval);
}

bool serves_device(TcpLink& hub) {
  return with_session(hub.replication(), &Session::peer_vouches) &&
         !with_session(hub.replication(), &Session::is_refused);
}

}  // namespace

HubSwitches::HubSwitches(const Replica& replica, const NodeOptions& options, Topology& topology,
                         const TcpLinks& links)
    : replica_(replica),
      options_(options),
      topology_(topology),
      links_(links),
      interval_(look_interval_of(options)),
      escapes_(std::max(options.tick_interval, Milliseconds(1'000)), options.dead_after) {}

HubSwitches::Step HubSwitches::review(Milliseconds now) {
  switch (state_) {
    case State::idle:
      break;
    case State::dialling:
      return {};
    case State::proving:
      return judge(now);
    case State::retiring:
      if (now < switch_.until) return {};
      state_ = State::idle;
      look_soon(now);
      return {.leaves = &links_.at(switch_.from)};
  }
  if (escapes_.is_review_due(now) && escapes_.handle_review(is_stranded(), now)) return plan(true, now);
  if (interval_.count() == 0 || now < looks_at_) return {};
  const bool is_first = looks_at_.count() == 0;
  looks_at_ = now + topology_.book().vary(interval_);
  return is_first ? Step() : plan(false, now);
}

bool HubSwitches::is_stranded() const {
  const auto& hubs = links_.peers().hubs();
  return !hubs.empty() &&
         std::ranges::none_of(hubs, [this](const auto& one) { return serves_device(links_.at(one.first)); });
}

void HubSwitches::look_soon(Milliseconds now) {
  looks_at_ = std::min(looks_at_, now + topology_.book().vary(interval_ / follow_up_haste));
}

// ---- choosing a candidate ----

HubSwitches::Step HubSwitches::plan(bool is_escape, Milliseconds now) {
  const auto& hubs = links_.peers().hubs();
  const auto is_settled = [](const auto& one) { return one.second->admitted && one.second->listed; };
  if (!std::ranges::all_of(hubs, is_settled)) return {};
  switch_ = {.is_escape = is_escape};
  if (!plan_address(now)) {
    if (!is_escape && plan_roles(now)) return {};
    if (!plan_record()) return {};
  }
  state_ = State::dialling;
  return {.dial = switch_.dialled};
}

// A device with one link dials all addresses anyway, and GroupTalk replaces one of two hubs that refuse it.
bool HubSwitches::plan_address(Milliseconds now) {
  const auto& hubs = links_.peers().hubs();
  const auto vouches = [this](const auto& one) {
    return with_session(links_.at(one.first).replication(), &Session::peer_vouches);
  };
  if (hubs.size() < HubNeeds::hubs_wanted || (switch_.is_escape && std::ranges::any_of(hubs, vouches)))
    return false;
  const HubRanking& ranking = topology_.ranking();
  for (const auto* const spare : topology_.spare_hubs(links_.peers(), now)) {
    const LinkPeer* worst = nullptr;
    for (const auto& [_, hub] : hubs) {
      if (spare->second.prefixes && spare->second.prefixes != hub->prefixes) continue;
      if (worst == nullptr || ranking.score(*hub) < ranking.score(*worst)) worst = hub;
    }
    if (worst == nullptr || (!switch_.is_escape && ranking.score(spare->first) <= ranking.score(*worst)))
      continue;
    switch_.way = Way::address;
    switch_.from = worst->link;
    switch_.dialled = switch_.target = spare->first;
    return true;
  }
  return false;
}

// The active hub carries most of the load, so that role is spread, too.
bool HubSwitches::plan_roles(Milliseconds now) {
  const HubRanking& ranking = topology_.ranking();
  for (const auto& [first, active] : links_.peers().hubs()) {
    for (const auto& [second, reserve] : links_.peers().hubs()) {
      if (active->role != PeerState::Role::hub || reserve->role != PeerState::Role::reserve_hub) continue;
      if (active->prefixes != reserve->prefixes || !topology_.needs().can_replace(*reserve, *active))
        continue;
      if (ranking.score(*reserve) <= ranking.score(*active) || ranking.is_shunned(reserve->address, now))
        continue;
      switch_.way = Way::roles;
      switch_.from = first;
      switch_.target = reserve->address;
      begin_proof(*reserve, now);
      return true;
    }
  }
  return false;
}

// Hubs tell no URLs, and may tell addresses that the device can't reach. Then only the name shows other hubs.
bool HubSwitches::plan_record() {
  const auto& hubs = links_.peers().hubs();
  std::vector<const LinkPeer*> named;
  for (const auto& [_, hub] : hubs) {
    const AddressBook::Entry* const entry = topology_.book().find(hub->dialled);
    if (entry == nullptr || !entry->joined || numeric(entry->address)) continue;
    if (is_url(hub->dialled) || hubs.size() == 1 || switch_.is_escape) named.push_back(hub);
  }
  if (named.empty()) return false;
  const auto next =
      std::ranges::find_if(named, [this](const LinkPeer* hub) { return hub->link > looked_up_; });
  const LinkPeer& old = next == named.end() ? *named.front() : **next;
  switch_.way = Way::record;
  switch_.from = looked_up_ = old.link;
  switch_.dialled = old.dialled;
  return true;
}

// ---- dialling ----

bool HubSwitches::handle_resolved(DialOrder& records, bool is_proxy, Milliseconds now) {
  topology_.arrange(switch_.dialled, records, links_.peers(), now);
  if (switch_.way == Way::address) return true;
  const HubRanking& ranking = topology_.ranking();
  const sockaddr_storage& present = links_.at(switch_.from).peer().remote;
  // A record of the other family may be the same host.
  const auto better = std::ranges::find_if(records.preferred, [&](const sockaddr_storage& each) {
    const std::string record = to_string(each);
    return each.ss_family == present.ss_family && record != to_string(present) &&
           !ranking.is_shunned(record, now) &&
           (switch_.is_escape || ranking.score(record) > ranking.score(to_string(present)));
  });
  if (is_proxy || better == records.preferred.end()) {
    state_ = State::idle;
    return false;
  }
  switch_.target = to_string(*better);
  records = {.preferred = {*better}};
  return true;
}

bool HubSwitches::handle_dial_failure(Milliseconds now) {
  fail(now);
  return switch_.way == Way::address;
}

void HubSwitches::handle_connected(const TcpLink& link, Milliseconds now) {
  link.ended() ? fail(now) : begin_proof(link.peer(), now);
}

// ---- the proof ----

void HubSwitches::begin_proof(const LinkPeer& candidate, Milliseconds now) {
  state_ = State::proving;
  switch_.to = candidate.link;
  switch_.until = now + proof_patience * options_.dead_after;
  if (switch_.is_escape) return;
  const Replica::Link& old = links_.at(switch_.from).replication();
  const std::vector<std::string> names = replica_.keyspaces();
  const std::vector<bool> listed = PeerLink::of(old).peer_lists(names);
  for (std::size_t i = 0; i < names.size(); ++i)
    if (listed[i]) switch_.goal.emplace(names[i], with_session(old, &Session::peer_version, names[i]));
}

// Under steady writes, a link is hardly ever in sync. So the goal is fixed.
bool HubSwitches::has_caught_up(TcpLink& candidate) const {
  const Replica::Link& link = candidate.replication();
  std::vector<std::string> names;
  names.reserve(switch_.goal.size());
  for (const auto& [name, _] : switch_.goal) names.push_back(name);
  const std::vector<bool> listed = PeerLink::of(link).peer_lists(names);
  const auto has = [&](const auto& one) {
    return one.second.empty() || with_session(link, &Session::peer_has, one.first, one.second);
  };
  return std::find(listed.begin(), listed.end(), false) == listed.end() &&
         (link.in_sync() || std::ranges::all_of(switch_.goal, has));
}

HubSwitches::Step HubSwitches::judge(Milliseconds now) {
  TcpLink& candidate = links_.at(switch_.to);
  const LinkPeer& hub = candidate.peer();
  const LinkPeer& old = links_.at(switch_.from).peer();
  // A hub that awaits its first sync must get that from another hub, and not from each device.
  const bool is_unfit = hub.listed && (!with_session(candidate.replication(), &Session::peer_vouches) ||
                                       hub.prefixes != old.prefixes);
  if (is_unfit || now >= switch_.until) {
    if (is_on_trial(hub)) return {.leaves = &candidate};
    fail(now);
    return {};
  }
  const Milliseconds patience = HubNeeds::patience_ticks * options_.tick_interval;
  if (!hub.listed || now < *hub.listed + patience || !serves_device(candidate) || !has_caught_up(candidate))
    return {};
  state_ = switch_.way == Way::roles ? State::idle : State::retiring;
  switch_.until = now + patience;
  switch_.goal.clear();
  if (switch_.is_escape) topology_.ranking().shun(old, false, now);
  return {.takes_over = old.role == PeerState::Role::hub ? &candidate : nullptr};
}

// ---- ending ----

bool HubSwitches::handle_ended(const LinkPeer& peer, Milliseconds now) {
  if (state_ == State::idle) return false;
  if (!is_on_trial(peer)) {
    // Without the old link, the candidate's is an ordinary one.
    if (peer.link == switch_.from || (state_ != State::dialling && peer.link == switch_.to)) cancel();
    return false;
  }
  fail(now);
  // The book has one node for a name, and that must be the old hub again.
  if (const LinkPeer& old = links_.at(switch_.from).peer(); switch_.way == Way::record) {
    topology_.handle_greeted(old, now);
    topology_.handle_listed(old, now);
  }
  return true;
}

void HubSwitches::fail(Milliseconds now) {
  cancel();
  if (switch_.target.empty()) return;  // The lookup has failed.
  topology_.ranking().shun(switch_.target, now);
  look_soon(now);
}

TcpLink* HubSwitches::cancel() {
  const bool has_trial = state_ == State::proving && switch_.way != Way::roles;
  state_ = State::idle;
  switch_.goal.clear();
  return has_trial ? links_.find(switch_.to) : nullptr;
}

}  // namespace syncline

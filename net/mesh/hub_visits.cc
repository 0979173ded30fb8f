#include "net/mesh/hub_visits.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "store/open/peer_link.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Unless a link shows a change, a survey waits a tick for so many keyspaces.
constexpr std::size_t keyspaces_per_tick = 5'000;

// Syncline's own keyspaces concern all hubs. The first election for bridges counts each hub, for example.
bool concerns_holder(const std::vector<std::string>& keyspaces, const KeyspacePrefixes& prefixes) {
  return std::any_of(keyspaces.begin(), keyspaces.end(), [&](const std::string& name) {
    return prefixes.covers(name) || name.starts_with("syncline.");
  });
}

}  // namespace

// ---- what two hubs have in common ----

bool HubVisits::is_of_other_group(const std::optional<KeyspacePrefixes>& prefixes) const {
  const KeyspacePrefixes& held = topology_.held();
  const bool announces = held.is_narrow() && held.fit_message() && options_.keyspaces.empty();
  return announces && prefixes && prefixes->is_narrow() && !held.overlaps(*prefixes);
}

bool HubVisits::is_shut_off(const LinkPeer& hub) const {
  return hub.proof && hub.proof->rules.is_limited() &&
         !links_.tls()->policy().lets_hubs_exchange(links_.own_name(), hub.proof->name);
}

// A member in doubt needs a majority of all members, of whatever group.
bool HubVisits::is_fellow_member(const std::optional<NodeId>& node) const {
  return node && members_.contains(store_of(*node)) && members_.contains(store_of(topology_.node()));
}

void HubVisits::judge(const LinkPeer& hub, const Names& keyspaces, Milliseconds now) {
  const auto shares_keyspaces = [&] {
    if (!is_of_other_group(hub.prefixes) || concerns_holder(keyspaces, *hub.prefixes)) return true;
    const std::vector<bool> listed = PeerLink::of(links_.at(hub.link).replication()).peer_lists(keyspaces);
    return std::find(listed.begin(), listed.end(), true) != listed.end();
  };
  // A hub without an address can't be called back.
  const bool can_part = !hub.address.empty() && !topology_.address().empty() && !is_fellow_member(hub.node);
  if (can_part && (is_shut_off(hub) || !shares_keyspaces())) {
    visits_.try_emplace(hub.link, now);
  } else {
    visits_.erase(hub.link);
  }
}

// ---- links ----

void HubVisits::handle_listed(const LinkPeer& hub, Milliseconds now) {
  if (topology_.is_device()) return;
  judge(hub, is_of_other_group(hub.prefixes) ? replica_.keyspaces() : Names(), now);
}

bool HubVisits::handle_ended(const LinkPeer& peer, Milliseconds now) {
  if (visits_.erase(peer.link) == 0) return false;
  if (!links_.peers().lead_to(*peer.node)) topology_.part_from(peer, now);
  return true;
}

std::vector<TcpLink*> HubVisits::finished(Milliseconds now) const {
  std::vector<TcpLink*> over;
  for (const auto& [number, since] : visits_) {
    TcpLink& link = links_.at(number);
    const int ticks = link.replication().in_sync() ? ticks_min : ticks_max;
    if (link.peer().outbound() && now - since >= ticks * options_.tick_interval) over.push_back(&link);
  }
  return over;
}

void HubVisits::visit_all(Milliseconds now) {
  for (auto& [_, since] : visits_) since = now;
  for (auto* const one : topology_.book().in_turn())
    if (one->second.is_apart) one->second.due = std::min(one->second.due, now);
}

void HubVisits::answer_waiters(Milliseconds now) {
  if (waiters_.empty() || topology_.owes_visit(now)) return;
  for (const auto& waiter : std::exchange(waiters_, {})) waiter->set_value();
}

// ---- changes of this hub ----

bool HubVisits::review(Milliseconds now) {
  const auto& known = topology_.book().entries();
  const auto& hubs = links_.peers().hubs();
  const auto is_foreign = [&](const auto& one) {
    return one.second.is_apart || is_of_other_group(one.second.prefixes);
  };
  const auto may_part = [&](const auto& one) {
    return is_of_other_group(one.second->prefixes) || is_shut_off(*one.second);
  };
  if (topology_.is_device() || (visits_.empty() && std::none_of(known.begin(), known.end(), is_foreign) &&
                                std::none_of(hubs.begin(), hubs.end(), may_part)))
    return false;

  bool has_news = read_members();
  if (must_survey() || has_news) {
    const Names keyspaces = topology_.held().is_narrow() ? replica_.keyspaces() : Names();
    ticks_to_skip_ = keyspaces.size() * (1 + hubs.size()) / keyspaces_per_tick;
    has_news = read_strays(keyspaces) || has_news;
    for (const auto& [_, hub] : hubs)
      if (hub->listed) judge(*hub, keyspaces, now);
  }
  if (has_news) visit_all(now);
  return update_book(has_news) || has_news;
}

bool HubVisits::must_survey() {
  std::uint64_t revision = 0;
  for (const auto& [link, _] : links_.peers().hubs())
    revision += with_session(links_.at(link).replication(), &Session::lists_revision);
  return std::exchange(revision_, revision) != revision || ticks_to_skip_-- == 0;
}

// Returns whether the members have changed.
bool HubVisits::read_members() {
  const auto members = replica_.members();
  if (!members) return false;
  std::set<std::string> ids;
  for (const Member& member : *members) ids.insert(member.id);
  return std::exchange(members_, ids) != ids;
}

// Returns whether there is a new one, which any other hub may have, too.
bool HubVisits::read_strays(const Names& keyspaces) {
  const Names before = std::exchange(strays_, {});
  std::copy_if(keyspaces.begin(), keyspaces.end(), std::back_inserter(strays_),
               [&](const std::string& name) { return !topology_.held().covers(name) && !has_votes(name); });
  return !std::includes(before.begin(), before.end(), strays_.begin(), strays_.end());
}

// Decides for the hubs without a link whether they are missing. Returns whether that has changed.
bool HubVisits::update_book(bool has_news) {
  bool has_changed = false;
  for (auto* const one : topology_.book().in_turn()) {
    AddressBook::Entry& hub = one->second;
    const bool was_apart = hub.is_apart;
    if (!hub.has_listed) {
      // Other hubs tell only its prefixes, and not which keyspaces it has outside them.
      hub.is_apart = is_of_other_group(hub.prefixes) && strays_.empty() && !is_fellow_member(hub.node);
    } else if (has_news &&
               (is_fellow_member(hub.node) || (hub.prefixes && concerns_holder(strays_, *hub.prefixes)))) {
      hub.is_apart = false;
    }
    has_changed = has_changed || hub.is_apart != was_apart;
  }
  return has_changed;
}

}  // namespace syncline

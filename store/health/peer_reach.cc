#include "store/health/peer_reach.h"

#include <algorithm>
#include <span>
#include <utility>

#include "store/core/links/links.h"
#include "store/core/reading/members.h"
#include "sync/session.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

// Such a link outlasts a partition for long, and so does what its peer has said.
bool is_in_reserve(const Session& session) { return session.role_of_peer() == LinkPace::Peer::reserve; }

}  // namespace

std::map<std::string, Reach::Kind> PeerReach::linked_among(const std::set<std::string>& names) const {
  std::map<std::string, Reach::Kind> linked;
  if (names.empty()) return linked;
  for (const auto& [node, around] : transports_) {
    for (const std::string& address : around.linked)
      if (names.contains(address)) linked.emplace(address, Reach::Kind::hub);
    // A follower lists the hubs to which its active relay has a link, and asks them through that relay.
    for (const std::string& store : std::span(around.met).first(around.listed))
      if (names.contains(store)) linked.emplace(store, Reach::Kind::hub);
  }
  for (const auto& link : links_.all()) {
    if (!link->session || !link->session->established()) continue;
    if (is_in_reserve(*link->session)) continue;
    if (std::string store = member_id_of(link->session->peer_node()); names.contains(store))
      linked.emplace(std::move(store), link->session->is_attached() ? Reach::Kind::device : Reach::Kind::hub);
  }
  return linked;
}

std::vector<Reach> PeerReach::find(const std::vector<std::string>& names, Millis now) {
  if (names.empty()) return {};
  for (const std::string& name : names) asked_[name].at = now;
  tend(now);
  std::vector<Reach> found;
  found.reserve(names.size());
  for (const std::string& name : names) found.push_back(asked_[name].reach);
  return found;
}

void PeerReach::tend(Millis now) {
  std::erase_if(asked_, [now](const auto& each) { return each.second.at + memory < now; });
  std::vector<std::pair<std::shared_ptr<LinkState>, HealthExchange*>> hubs;
  std::set<std::string> names;
  for (const auto& [name, asked] : asked_) names.insert(name);
  for (const auto& link : links_.all()) {
    HealthExchange* const hub =
        link->session && link->session->is_to_hub() ? link->session->health() : nullptr;
    if (hub == nullptr) continue;
    hubs.emplace_back(link, hub);
    names.insert(hub->missed_by_peer().begin(), hub->missed_by_peer().end());
  }
  const std::map<std::string, Reach::Kind> linked = linked_among(names);
  HealthExchange::Names missed;
  for (auto& [name, asked] : asked_) {
    if (const auto link = linked.find(name); link != linked.end()) {
      asked.reach = {Reach::Way::linked, link->second};
      continue;
    }
    missed.push_back(name);
    const auto reaches = [&](const auto& hub) {
      return !is_in_reserve(*hub.first->session) && hub.second->peer_reaches(missed.back());
    };
    asked.reach.way = std::ranges::any_of(hubs, reaches) ? Reach::Way::through_hub : Reach::Way::none;
  }
  for (const auto& [link, hub] : hubs) {
    HealthExchange::Names reached = hub->missed_by_peer();
    std::erase_if(reached, [&](const std::string& name) { return !linked.contains(name); });
    const bool has_question = hub->set_missed(missed);
    if (hub->set_reached(std::move(reached)) || has_question) links_.wake_later(link);
  }
}

}  // namespace syncline

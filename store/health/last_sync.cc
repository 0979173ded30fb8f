#include "store/health/last_sync.h"

#include <algorithm>

#include "fmt/core.h"
#include "store/health/first_sync.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/session/health_exchange.h"

namespace syncline {
namespace {

Error unsent_error(const std::string& keyspace, bool lacks_files, bool may_arrive,
                   std::optional<Obstacle> refusal) {
  const std::string what = fmt::format("no other hub is known to have all {} in \"{}\"",
                                       lacks_files ? "attached files" : "changes", keyspace);
  if (may_arrive) return {Errc::timeout, what + ": check the links, or allow more time"};
  if (!refusal) return {Errc::no_peer, what + ": connect a hub that holds this keyspace and stays"};
  return {Errc::denied, fmt::format("{}, because {}: {}", what, reason_of(*refusal), remedy_of(*refusal))};
}

}  // namespace

bool LastSync::has_unsent(Engine& engine, const std::string& keyspace, KeepsFiles keeps_files) const {
  return engine.pending(*engine.find_keyspace(keyspace)) > 0 ||
         (terms_.leaves && keeps_files(keyspace, nullptr));
}

LastSync::Goals LastSync::goals_of(Engine& engine, KeepsFiles keeps_files) const {
  Goals goals;
  for (const std::string& name : engine.keyspace_names()) {
    const bool is_chosen = terms_.keyspaces.empty() || std::ranges::count(terms_.keyspaces, name) > 0;
    if (name == members_keyspace ? !terms_.leaves : !has_delivery(name) || !is_chosen) continue;
    const KeyspaceState& keyspace = *engine.find_keyspace(name);
    if (!(terms_.leaves && engine.is_hub()) && (is_agreed(name) || !has_unsent(engine, name, keeps_files)))
      continue;
    if (Version version = engine.version(keyspace); !version.empty())
      goals[name].version = std::move(version);
  }
  return goals;
}

// A fixed seed of an ephemeral hub has often left, while a record may be its successor.
bool LastSync::expects_link(const SyncPoint::Facts& facts, std::size_t linked) const {
  const auto around = facts.transports.find(terms_.node);
  if (!terms_.awaits_links || around == facts.transports.end()) return false;
  if (!facts.engine.is_hub()) return linked == 0 || around->second.is_attaching;
  if (facts.first_sync.is_awaited() || around->second.met.size() > linked) return true;
  return facts.engine.is_ephemeral() ? around->second.has_silent_record : around->second.has_unlinked;
}

void LastSync::ask(const std::shared_ptr<LinkState>& link, Links& links) {
  Asked& asked = asked_[link->tag];
  if (asked.count == probes_max || link->session->answered_probe() < asked.probe) return;
  asked.probe = link->session->begin_probe();
  if (asked.count++ == 0) asked.first = asked.probe;
  links.wake_later(link);
}

std::vector<std::shared_ptr<LinkState>> LastSync::hubs_in(const Links& links) const {
  std::vector<std::shared_ptr<LinkState>> hubs;
  for (const auto& link : links.all())
    if (link->session && !link->error && link->own_node == terms_.node && link->session->is_to_hub())
      hubs.push_back(link);
  return hubs;
}

void LastSync::cancel(Links& links) const {
  for (const auto& link : hubs_in(links))
    if (HealthExchange* const hub = link->session->health(); hub != nullptr && hub->set_leaving(false))
      links.wake_later(link);
}

bool LastSync::look(const SyncPoint::Facts& facts, KeepsFiles keeps_files) {
  if (!goals_) goals_ = goals_of(facts.engine, keeps_files);
  const bool hands_over = terms_.leaves && facts.engine.is_hub();
  std::vector<std::shared_ptr<LinkState>> hubs = hubs_in(facts.links);
  const bool may_get_link = expects_link(facts, hubs.size());
  for (const auto& link : hubs) {
    if (!hands_over || !terms_.can_wait || asked_.contains(link->tag)) continue;
    if (HealthExchange* const hub = link->session->health()) hub->set_leaving(true);
    ask(link, facts.links);
  }
  std::erase_if(hubs, [&](const auto& link) {
    return hands_over && link->session->health() != nullptr && link->session->health()->is_peer_leaving();
  });
  bool waits = false;
  verdict_ = {};
  for (auto& [name, goal] : *goals_) {
    const KeyspaceState* const keyspace = facts.engine.find_keyspace(name);
    if (keyspace == nullptr ||
        (!hands_over && (goal.has_arrived || !has_unsent(facts.engine, name, keeps_files))))
      continue;
    bool is_on_its_way = false;
    bool lacks_files = false;
    std::optional<Obstacle> refusal;
    for (const auto& link : hubs) {
      Session& hub = *link->session;
      const bool has_answered =
          !hands_over || !terms_.can_wait || hub.answered_probe() >= asked_[link->tag].first;
      if (has_answered && hub.peer_has(name, goal.version)) {
        if (terms_.leaves && !goal.has_arrived &&
            keeps_files(name, hands_over && terms_.can_wait ? &hub : nullptr)) {
          lacks_files = true;
        } else {
          goal.has_arrived = true;
        }
      } else if (const auto obstacle = LinkPoint::refusal_of_hub(hub, name)) {
        refusal = obstacle;
      } else if (hub.lists_revision() == 0 || hub.peer_lists(name) || hub.peer_holds(name) ||
                 name == members_keyspace) {
        is_on_its_way = true;
        ask(link, facts.links);
      }
    }
    const bool may_arrive = is_on_its_way || lacks_files || may_get_link;
    waits = waits || (goal.has_arrived ? hands_over && is_on_its_way : may_arrive);
    if (!goal.has_arrived && verdict_)
      verdict_ = tl::unexpected(unsent_error(name, lacks_files, may_arrive, refusal));
  }
  return waits;
}

}  // namespace syncline

#include "store/core/links/hub_doubts.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/told_facts.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/replica/known_grants.h"
#include "sync/session.h"
#include "sync/session/link_point.h"

namespace syncline {
namespace {

constexpr std::string_view difference_prefix = "differs:";
constexpr std::string_view unserved_prefix = "unserved:";
constexpr std::string_view left_out_by_new_hub = "1", left_out_despite_role = "2";
constexpr std::string_view ephemeral_hubs_fact = "ephemeral hubs";

std::string difference_fact(std::string_view keyspace) {
  return std::string(difference_prefix).append(keyspace);
}

std::string unserved_fact(std::string_view keyspace) { return std::string(unserved_prefix).append(keyspace); }

bool is_equal_to_a_hub(const Links& links, std::string_view keyspace) {
  return std::ranges::any_of(links.all(), [&](const auto& link) {
    return link->session && link->session->is_to_hub() &&
           link->session->peer_copy(keyspace).value_or(PeerCopy()).equal &&
           !link->session->peer_differs(keyspace);
  });
}

bool differs_from_hubs(Engine& engine, const Links& links, const KeyspaceState& keyspace) {
  const std::string& name = keyspace.name();
  const auto differs = [&](const auto& link) {
    return link->session && link->session->is_to_hub() && link->session->peer_differs(name);
  };
  // Damage here explains an earlier difference.
  const bool has_differed = !engine.told().find(difference_fact(name)).empty() &&
                            keyspace.leaves().lost().empty() && !engine.is_unsound(keyspace);
  return (has_differed || std::ranges::any_of(links.all(), differs)) && !is_equal_to_a_hub(links, name);
}

constexpr auto leads_to_listing_hub = [](const auto& link) {
  return link->session && link->session->is_to_hub() && link->session->lists_revision() != 0;
};

// A hub does so while it awaits its own first sync, and while it has paused the user's role. The stored word
// counts only without a hub, because a removal also looks like that until its message has arrived.
bool is_left_out(Engine& engine, const Links& links, std::string_view keyspace, bool has_role) {
  if (std::ranges::none_of(links.all(), leads_to_listing_hub)) {
    const std::string_view stored = engine.told().find(unserved_fact(keyspace));
    return stored == left_out_by_new_hub || (has_role && stored == left_out_despite_role);
  }
  return std::ranges::any_of(links.all(), [&](const auto& link) {
    if (!leads_to_listing_hub(link)) return false;
    const Session& hub = *link->session;
    return (has_role || !hub.peer_vouches()) && !hub.peer_excludes(keyspace) && !hub.peer_lists(keyspace);
  });
}

}  // namespace

HubDoubt doubt_about_hubs(Engine& engine, const Links& links, std::string_view keyspace, Time now) {
  const KeyspaceState* const state = engine.find_keyspace(keyspace);
  DeliveryTracker& tracker = engine.delivery_desk();
  if (state == nullptr || !has_delivery(keyspace) || !tracker.is_device(*state)) return HubDoubt::none;
  if (differs_from_hubs(engine, links, *state)) return HubDoubt::differs;
  const std::optional<Grant> grant = engine.grants().entry(keyspace);
  const bool has_role = grant && !grant->role.empty() && grant->access > Access::none;
  const bool were_ephemeral = !engine.told().find(ephemeral_hubs_fact).empty();
  const bool may_be_unserved = is_left_out(engine, links, keyspace, has_role);
  if (!has_role && !were_ephemeral && !may_be_unserved) return HubDoubt::none;
  const Delivery delivery = tracker.state_of(*state, now);
  if (has_role && delivery.obstacle == Obstacle::no_access) return HubDoubt::lost_role;
  if (may_be_unserved && delivery.loaded && !delivery.connected && !engine.version(*state).empty())
    return HubDoubt::unserved;
  return were_ephemeral && !delivery.connected ? HubDoubt::fleeting : HubDoubt::none;
}

HubDoubt remembered_doubt(Engine& engine, std::string_view keyspace, Time now) {
  return doubt_about_hubs(engine, Links(), keyspace, now);
}

bool may_have_last_copy(Engine& engine, const Links& links, std::string_view keyspace, Time now) {
  return engine.delivery_desk().has_last_copy(*engine.find_keyspace(keyspace)) ||
         doubt_about_hubs(engine, links, keyspace, now) != HubDoubt::none;
}

std::optional<Version> version_of_failing_hub(Engine& engine, const Links& links, std::string_view keyspace) {
  for (const auto& link : links.all()) {
    if (!link->session || !link->session->is_to_hub() ||
        LinkPoint::refusal_of_hub(*link->session, std::string(keyspace)) != Obstacle::hub_cannot_write)
      continue;
    Version there = link->session->peer_copy(keyspace).value_or(PeerCopy()).version.value_or(Version());
    if (!there.includes(engine.version(*engine.find_keyspace(keyspace)))) return there;
  }
  return std::nullopt;
}

void remember_differences(Engine& engine, const Links& links, std::span<const std::string> keyspaces) {
  const auto remember = [&](const std::string& name) {
    if (!is_equal_to_a_hub(links, name)) engine.told().set(difference_fact(name), "1");
  };
  std::ranges::for_each(keyspaces, remember);
  // The link to a damaged hub may end before its difference counts as a stall.
  for (const auto& link : links.all()) {
    if (!link->session || !link->session->established() || !link->session->is_to_hub()) continue;
    for (const PeerGap& gap : link->session->gaps())
      if (link->session->peer_differs(gap.keyspace)) remember(gap.keyspace);
  }
  std::vector<std::string> ended;
  const ToldFacts::All& facts = engine.told().all();
  for (auto each = facts.lower_bound(difference_prefix);
       each != facts.end() && each->first.starts_with(difference_prefix); ++each)
    if (const std::string name = each->first.substr(difference_prefix.size());
        engine.find_keyspace(name) == nullptr || is_equal_to_a_hub(links, name))
      ended.push_back(name);
  for (const std::string& name : ended) forget_difference(engine, name);
}

void remember_unserved(Engine& engine, const Links& links, Time now) {
  if (std::ranges::none_of(links.all(), leads_to_listing_hub)) return;
  std::vector<std::string> names;
  engine.for_each_opened(0, [&](std::string_view name) { names.emplace_back(name); });
  for (const std::string& name : names) {
    const HubDoubt doubt = doubt_about_hubs(engine, links, name, now);
    if (doubt == HubDoubt::none) engine.told().set(unserved_fact(name), {});
    if (doubt != HubDoubt::unserved) continue;
    const bool is_hub_new = is_left_out(engine, links, name, false);
    engine.told().set(unserved_fact(name), is_hub_new ? left_out_by_new_hub : left_out_despite_role);
  }
}

void forget_served(Engine& engine, const Session& session) {
  if (!session.is_to_hub()) return;
  std::vector<std::string> ended;
  const ToldFacts::All& facts = engine.told().all();
  for (auto each = facts.lower_bound(unserved_prefix);
       each != facts.end() && each->first.starts_with(unserved_prefix); ++each)
    if (const std::string name = each->first.substr(unserved_prefix.size());
        engine.find_keyspace(name) == nullptr || session.peer_lists(name))
      ended.push_back(each->first);
  for (const std::string& fact : ended) engine.told().set(fact, {});
}

void remember_kind_of_hubs(Engine& engine, const Links& links, const Session& session) {
  if (engine.is_hub() || !session.is_to_hub()) return;
  const auto lasts = [](const auto& link) {
    return link->session && link->session->is_to_hub() && !link->session->is_to_ephemeral();
  };
  const bool are_ephemeral = session.is_to_ephemeral() && std::ranges::none_of(links.all(), lasts);
  engine.told().set(ephemeral_hubs_fact, are_ephemeral ? "1" : "");
}

void forget_difference(Engine& engine, std::string_view keyspace) {
  engine.told().set(difference_fact(keyspace), {});
  engine.told().set(unserved_fact(keyspace), {});
}

}  // namespace syncline

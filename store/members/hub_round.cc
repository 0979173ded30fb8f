#include "store/members/hub_round.h"

#include <algorithm>

#include "fmt/core.h"
#include "store/core/reading/members.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/session.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

bool has_any_change(const KeyspaceState* keyspace) {
  return keyspace != nullptr && !LocalVersion().includes(keyspace->version());
}

Session* vouching_hub(LinkState& link) {
  return link.session && !link.error && link.session->peer_vouches() ? &*link.session : nullptr;
}

Error no_hub_error(Engine& engine, const Links& links) {
  if (engine.delivery_desk().is_denied())
    return {Errc::denied, std::string(reason_of(Obstacle::no_access)) + ": ask its operator for access"};
  const bool is_joining = std::ranges::any_of(links.all(), [](const auto& link) {
    return link->session && link->session->is_to_hub() && link->session->peer_joining() != 0;
  });
  return {Errc::timeout, is_joining ? "the connected hubs still await their own first sync: wait longer"
                                    : "no hub is connected: reads still work, but may miss newer writes"};
}

Error loading_error(std::string_view keyspace, Obstacle obstacle) {
  const Errc code = obstacle == Obstacle::no_access ? Errc::denied
                    : obstacle == Obstacle::quota   ? Errc::limit
                                                    : Errc::no_peer;
  return {code, fmt::format("keyspace \"{}\" can't be loaded, because {}: {}", keyspace, reason_of(obstacle),
                            remedy_of(obstacle))};
}

HubRound::Word HubRound::ask(Hub& hub, bool is_here) {
  const Session& session = hub.session();
  // The hub lists what it has, and says why it serves nothing else, before it answers a probe.
  if (!is_here || !session.syncs(keyspace_) || !session.peer_lists(keyspace_)) {
    if (hub.probes() == 0) hub.probe();
    return hub.awaits_probe() ? Word::awaited : Word::lacks;
  }
  if (hub.ask_version(keyspace_)) return Word::awaited;
  if (!hub.is_answered) {
    // Without members, the doubts of a restored hub never end. So an answer in doubt counts.
    std::optional<Version> answer = hub.version(keyspace_);
    if (!answer) return Word::awaited;
    hub.is_answered = true;
    // A hub that comes back with less has lost the rest.
    const auto [goal, is_new] = goals_.try_emplace(member_id_of(session.peer_node()), *answer);
    if (!is_new && !answer->includes(goal->second)) goal->second = std::move(*answer);
  }
  return session.peer_differs(keyspace_) ? Word::differs : Word::has;
}

std::optional<Error> HubRound::why_not(const WriteAccess& access) {
  Engine& engine = access.engine();
  const KeyspaceState* const keyspace = engine.find_keyspace(keyspace_);
  std::optional<Word> best;
  std::string silent;
  hubs_.follow(links_, vouching_hub);
  for (Hub& hub : hubs_.all()) {
    const Word word = ask(hub, keyspace != nullptr);
    if (word == Word::awaited) silent = member_id_of(hub.session().peer_node());
    best = std::max(best.value_or(word), word);
  }
  if (!best) return no_hub_error(engine, links_);
  if (!silent.empty())
    return Error{Errc::timeout,
                 fmt::format("hub {} hasn't answered: wait longer, or check the link", silent)};
  if (keyspace == nullptr) return std::nullopt;
  const ReadAccess reading(access, view_);
  const Version version = reading.engine().version(*keyspace);
  for (const auto& [store, goal] : goals_)
    if (!version.includes(goal))
      return Error{Errc::timeout,
                   fmt::format("hub {} had changes in keyspace \"{}\" that haven't arrived: wait "
                               "longer, or call again if that hub is gone",
                               store, keyspace_)};
  return has_delivery(keyspace_) ? why_unserved(engine, *keyspace, *best) : std::nullopt;
}

std::optional<Error> HubRound::why_unserved(Engine& engine, const KeyspaceState& keyspace, Word best) const {
  const DeliveryTracker& tracker = engine.delivery_desk();
  if (const auto obstacle = tracker.obstacle_to_loading(keyspace)) return loading_error(keyspace_, *obstacle);
  const auto because = [&](std::string_view reason) {
    return Error{Errc::timeout, fmt::format("keyspace \"{}\" {}", keyspace_, reason)};
  };
  if (best == Word::differs || !keyspace.leaves().lost().empty() || engine.is_unsound(keyspace))
    return because("is damaged here or at the hub: wait for the repair");
  if (best == Word::lacks && !tracker.is_empty_at_hubs(keyspace))
    return because("isn't served by a connected hub: wait longer, or connect a hub that replicates it");
  if (!tracker.is_loaded(keyspace)) return because("hasn't finished its first sync: wait longer");
  return std::nullopt;
}

}  // namespace syncline

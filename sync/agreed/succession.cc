// How a store that has lost its vote asks for its seat again. sync/agreed/README.md has the rules.
#include <utility>

#include "sync/agreed/council.h"
#include "sync/agreed/order_state.h"
#include "sync/names/name_quotas.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// The payloads of both leaves are too short for a vote, so VoteBook ignores them.
std::string claim_leaf(const ActorId& heir) {
  return leaf_key(Place(), vote_type, std::string(heir.view()) + "heir");
}
std::string objection_leaf(const ActorId& voter, const ActorId& heir) {
  return leaf_key(Place(), vote_type, std::string(voter.view()).append("keeps").append(heir.view()));
}

bool has_written(const Engine& engine, const KeyspaceState& votes, const std::string& leaf,
                 const ActorId& writer, std::string_view payload) {
  bool has = false;
  if (const auto found = engine.find(votes, leaf); found && *found)
    engine.for_each_live(votes, **found, [&](const LiveDotView& live) {
      has = has || (live.dot.actor == writer && live.bytes == payload);
    });
  return has;
}

}  // namespace

bool Council::claim(std::string_view name, const ActorId& former, Time now) {
  succeed(name, former);
  const auto self = voter(name, now);
  if (!self || !node_ || !prefix_of(former).begins(*self)) return false;
  KeyspaceState& votes = *engine_.find_keyspace(votes_about(name));
  bool has_news = false;
  if (seat(name, *self) != node_)
    has_news = write_vote_leaf(votes, seat_leaf(*self), std::string(node_->begin(), node_->end()), now);
  if (has_written(engine_, votes, claim_leaf(*self), *self, former.view())) return has_news;
  return write_vote_leaf(votes, claim_leaf(*self), std::string(former.view()), now) || has_news;
}

std::vector<ActorId> Council::heirs(std::string_view name, const ActorId& former) const {
  const KeyspaceState* const votes = engine_.find_keyspace(votes_about(name));
  if (votes == nullptr) return {};
  std::string prefix = leaf_prefix(Place(), vote_type);
  append_escaped_prefix(prefix, former.view().substr(0, sizeof(ActorPrefix)));
  std::vector<ActorId> found;
  const auto visit = [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(prefix)) return false;
    engine_.for_each_live(*votes, value, [&](const LiveDotView& live) {
      if (live.bytes == former.view() && leaf == claim_leaf(live.dot.actor)) found.push_back(live.dot.actor);
    });
    return true;
  };
  if (!engine_.scan_prefix(*votes, prefix, prefix, visit)) return {};
  std::erase_if(found, [&](const ActorId& heir) {
    return has_written(engine_, *votes, objection_leaf(former, heir), former, "1");
  });
  return found;
}

bool Council::object(std::string_view name, const ActorId& self, Time now) {
  bool has_news = false;
  for (const ActorId& heir : heirs(name, self))
    if (write_vote_leaf(*engine_.find_keyspace(votes_about(name)), objection_leaf(self, heir), "1", now))
      has_news = true;
  return has_news;
}

}  // namespace syncline

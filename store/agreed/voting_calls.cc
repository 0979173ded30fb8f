#include "store/voting.h"

#include <algorithm>

#include "store/agreed/voter_facts.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// The first half of a node's id names its store, and the second half names one run of its process.
Voter find_voter(const ReplicaState& state, std::string_view keyspace, const ActorId& id) {
  if (present_voter(state, keyspace) == id) return {id, Voter::State::self, member_id_of(state.node)};
  const auto seat = state.agreed.council->seat(keyspace, id);
  if (!seat) return {.id = id};
  Voter voter{id, Voter::State::unlinked, member_id_of(*seat)};
  if (is_on_member(state.node, voter.store)) voter.state = Voter::State::silent;
  for (const auto& link : state.links.all()) {
    if (!link->session || !link->session->established()) continue;
    if (link->session->peer_node() == *seat) return {id, Voter::State::linked, voter.store};
    if (is_on_member(link->session->peer_node(), voter.store)) voter.state = Voter::State::silent;
  }
  return voter;
}

}  // namespace

Voting Replica::voting(std::string_view keyspace) const {
  const auto lock = state_->mutex.lock();
  if (state_->closed() || !is_agreed(keyspace)) return {};
  Voting voting{.lost_vote = former_voter(*state_, keyspace).value_or(std::nullopt),
                .undecided_at = state_->agreed.undecided_at(keyspace),
                .is_founded_twice = state_->links.has_rival_order(keyspace)};
  for (const ActorId& id : state_->agreed.council->voters(keyspace))
    voting.voters.push_back(find_voter(*state_, keyspace, id));
  return voting;
}

}  // namespace syncline

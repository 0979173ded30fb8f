
#include "store/agreed/voter_facts.h"
#include "store/core/reading/members.h"
#include "store/core/replica_state.h"
#include "store/voting.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// The first half of a node's id names its store, and the second half names one run of its process.
Voter find_voter(const WriteAccess& access, const Agreements& agreements, const Links& links,
                 const ReplicaState::NodeId& node, std::string_view keyspace, const ActorId& id) {
  if (present_voter(access, agreements, keyspace) == id) return {id, Voter::State::self, member_id_of(node)};
  const auto seat = agreements.council(access).seat(keyspace, id);
  if (!seat) return {.id = id};
  Voter voter{id, Voter::State::unlinked, member_id_of(*seat)};
  if (is_on_member(node, voter.store)) voter.state = Voter::State::silent;
  for (const auto& link : links.all()) {
    if (!link->session || !link->session->established()) continue;
    if (link->session->peer_node() == *seat) return {id, Voter::State::linked, voter.store};
    if (is_on_member(link->session->peer_node(), voter.store)) voter.state = Voter::State::silent;
  }
  return voter;
}

}  // namespace

Voting Replica::voting(std::string_view keyspace) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access || !is_agreed(keyspace)) return {};
  Voting voting{
      .lost_vote = former_voter(*access, state_->agreements, state_->file, keyspace).value_or(std::nullopt),
      .undecided_at = state_->agreements.undecided_at(*access, keyspace),
      .is_founded_twice = state_->links.has_rival_order(keyspace)};
  for (const ActorId& id : state_->agreements.council(*access).voters(keyspace))
    voting.voters.push_back(
        find_voter(*access, state_->agreements, state_->links, state_->node, keyspace, id));
  return voting;
}

}  // namespace syncline

// Keeps the keyspace with the votes in order: removes orphaned requests, and says where each voter runs.
#include <algorithm>
#include <cstddef>

#include "sync/agreed/council.h"
#include "sync/agreed/order_state.h"
#include "sync/names/names.h"

namespace syncline {

void Council::attend(const NodeId& node) {
  if (node_) return;
  node_ = node;
  for (const auto& [name, position] : positions_) asked_.insert(name);
}

std::optional<Council::NodeId> Council::seat(std::string_view name, const ActorId& voter) const {
  const KeyspaceState* const votes = engine_.find_keyspace(votes_about(name));
  if (votes == nullptr) return std::nullopt;
  const auto found = engine_.find(*votes, seat_leaf(voter));
  if (!found || !*found) return std::nullopt;
  std::optional<NodeId> node;
  engine_.for_each_live(*votes, **found, [&](const LiveDotView& live) {
    if (live.dot.actor == voter && live.bytes.size() == sizeof(NodeId))
      std::copy(live.bytes.begin(), live.bytes.end(), node.emplace().begin());
  });
  return node;
}

std::vector<std::string> Council::keyspaces() const {
  std::vector<std::string> names;
  names.reserve(positions_.size());
  for (const auto& [name, position] : positions_) names.push_back(name);
  return names;
}

Council::Step Council::take_seat(const Order& order, KeyspaceState& votes, const ActorId& self, Time now) {
  const std::string& name = order.keyspace->name();
  if (!node_ || std::exchange(early_of(name).seated, self) == self || seat(name, self) == node_)
    return Step::none;
  write_vote_leaf(votes, seat_leaf(self), std::string(node_->begin(), node_->end()), now);
  return Step::noted;
}

Council::Step Council::remove_orphans(const Order& order, KeyspaceState& votes, Time now) {
  constexpr std::size_t rows_max = 1'024;  // Of one change, so that each can be pushed.
  const std::string& name = order.keyspace->name();
  const std::optional<ActorId> self = engine_.own_actor(votes);
  // A store that is opened only to be read stays as it is.
  if (!self || (!node_ && own_[name].is_empty()) || !orphans_[name].is_due(now.monotonic)) return Step::none;
  // Hubs let a limited device remove only its own requests.
  const bool removes_all = order.last_maker == *self && engine_.access(votes) == Access::carry;
  const std::vector<std::string> leaves = orphans_[name].find(
      engine_, votes, own_[name], removes_all ? Orphans::Scope::all : Orphans::Scope::own, now.monotonic);
  for (std::size_t begin = 0; begin < leaves.size(); begin += rows_max) {
    Transaction open = engine_.begin(votes, now);
    for (std::size_t i = begin; i < std::min(begin + rows_max, leaves.size()); ++i)
      open.remove(open.open(leaves[i]));
    if (open.failed() || !engine_.apply(open, Origin::here)) break;  // The next search finds them again.
  }
  return leaves.empty() ? Step::none : Step::noted;
}

}  // namespace syncline

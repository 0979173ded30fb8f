// How a voter votes, and how replicas apply what was decided. vote.h has the rules.
#include <algorithm>
#include <utility>

#include "sync/agreed/council.h"
#include "sync/agreed/order_state.h"
#include "sync/agreed/vote.h"
#include "sync/agreed/vote_book.h"
#include "sync/keyspace/keyspace_table.h"
#include "sync/names/names.h"

namespace syncline {

Council::Step Council::step(absl::FunctionRef<Time()> clock) {
  proposals_.clear();
  const auto add = [&](const std::string& name) {
    if (is_agreed(name)) asked_.insert(name);
    if (has_votes(name)) asked_.insert(agreed_by(name));
  };
  // The order has what is on disk. A vote that just came isn't, and the answer should share its commit.
  for (const KeyspaceState* const keyspace : work_.unrecorded) add(keyspace->name());
  work_.changes.for_each_since(
      seen_, [&](const ChangeOrder::Item& item) { add(static_cast<const KeyspaceState&>(item).name()); });
  seen_ = work_.changes.end();
  if (asked_.empty()) return Step::none;
  Step done = Step::none;
  for (const std::string& name : std::exchange(asked_, {})) done = std::max(done, step(name, clock()));
  return done;
}

Council::Step Council::step(const std::string& name, Time now) {
  KeyspaceState* const votes = engine_.find_keyspace(votes_about(name));
  if (votes == nullptr) return Step::none;
  const std::optional<ActorId> self = engine_.own_actor(*votes);
  Step done = Step::none;
  std::optional<Order> order = order_of(name);
  while (order) {
    const Step decided = decide(*order, *votes, self.value_or(ActorId()), now);
    if (decided == Step::none) break;
    done = std::max(done, decided);
    order = order_of(name);
  }
  if (!order) return done;
  if (std::exchange(positions_[name], order->position) != order->position) ++decisions_;
  const bool is_voter = self && std::binary_search(order->voters.begin(), order->voters.end(), *self);
  done = std::max(done, publish(*order, *votes, is_voter && order->last_maker == *self, now));
  done = std::max(done, remove_orphans(*order, *votes, now));
  if (!is_voter) return done;
  done = std::max(done, take_seat(*order, *votes, *self, now));
  return std::max(done, vote(*order, *votes, *self, now));
}

Council::Early& Council::early_of(const std::string& name) {
  Early& early = early_[name];
  if (early.generation != engine_.generation()) early = {.generation = engine_.generation()};
  return early;
}

void Council::handle_proposal(const EarlyVote& proposal) {
  auto heard = Vote::from_bytes(proposal.vote);
  if (!heard || !has_votes(proposal.keyspace)) return;
  const std::string name = agreed_by(proposal.keyspace);
  early_of(name).heard = std::move(*heard);
  asked_.insert(name);
}

// Returns what this replica knows about the next decision.
Poll Council::look(const Order& order, const KeyspaceState& votes) {
  VoteBook& book = books_[order.keyspace->name()];
  book.follow(engine_, votes);
  Poll poll(order.position, order.voters, order.last_maker);
  const std::optional<ActorId> self = engine_.own_actor(votes);
  for (const auto& [actor, known] : book.votes())
    // This replica's own vote counts when it can't be forgotten any more.
    if (actor != self || votes.persisted_version()[keyspaces_.of(votes).self()] >= known.counter)
      poll.add(actor, known.vote);
  return poll;
}

// Applies the next decision, if the known votes make one.
Council::Step Council::decide(const Order& order, const KeyspaceState& votes, const ActorId& self, Time now) {
  const Poll poll = look(order, votes);
  const std::string* const bytes = poll.decision();
  const auto decision = bytes != nullptr ? Decision::from_bytes(*bytes) : std::nullopt;
  if (!decision || !apply(order, *decision, self, now)) return Step::none;
  early_of(order.keyspace->name()).first.note_decision(poll, self, order.keyspace->version()[order.common]);
  const bool is_awaited = std::any_of(decision->requests.begin(), decision->requests.end(),
                                      [&](const RequestId& id) { return !poll.is_voter(id.replica); });
  return is_awaited ? Step::awaited : Step::noted;
}

bool Council::can_commit_later() const {
  if (engine_.has_unrecorded_drops()) return false;
  bool has_any = false;
  for (const KeyspaceState* const keyspace : work_.unrecorded) {
    if (!keyspace->has_record()) continue;
    if (!is_agreed(keyspace->name()) && !has_votes(keyspace->name())) return false;
    has_any = true;
  }
  return has_any;
}

// Writes this replica's requests for the others, unless this replica `proposes` them itself.
Council::Step Council::publish(const Order& order, KeyspaceState& votes, bool proposes, Time now) {
  const auto own = own_.find(order.keyspace->name());
  if (own == own_.end()) return Step::none;
  if (!proposes) own->second.release();
  Step done = Step::none;
  for (const auto& [id, request] : own->second.take_news()) {
    if (id.replica != engine_.own_actor(votes)) continue;  // Nobody would believe it under another actor.
    write_vote_leaf(votes, request_leaf(id), request ? std::optional(request->to_bytes()) : std::nullopt,
                    now);
    done = std::max(done, request ? Step::spoken : Step::noted);
  }
  return done;
}

// Returns whether the request can take effect now.
bool Council::is_open(const Order& order, const Settled& settled, const Request& request) const {
  const bool may_ask = !writes_order(request) ||
                       std::binary_search(order.voters.begin(), order.voters.end(), request.id.replica);
  return may_ask && request.base <= order.position &&
         request.touched.fits_order(order.keyspace->actors()[order.common]) &&
         fate(order, settled, request) == Fate::open;
}

// Returns the requests that can take effect now.
std::vector<const Request*> Council::open_requests(const Order& order) {
  std::vector<const Request*> open;
  std::map<ActorId, Settled> settled;  // Read once for each replica.
  const auto add = [&](const Request& request) {
    auto known = settled.find(request.id.replica);
    if (known == settled.end())
      known = settled.emplace(request.id.replica, settled_of(order, request.id.replica)).first;
    if (is_open(order, known->second, request)) open.push_back(&request);
  };
  for (const auto& [replica, requests] : books_[order.keyspace->name()].requests())
    for (const auto& [number, request] : requests) add(request);
  own_[order.keyspace->name()].for_each_held(add);
  return open;
}

// The first turn is the last maker's. Each further attempt of a request gives one to the next voter. Returns
// whether it is the turn of `self` for the first time.
bool Council::is_turn(const Order& order, const ActorId& self) {
  const auto place = [&](const ActorId& actor) {
    return std::lower_bound(order.voters.begin(), order.voters.end(), actor) - order.voters.begin();
  };
  const auto count = static_cast<std::ptrdiff_t>(order.voters.size());
  const auto turn =
      static_cast<std::uint64_t>((place(self) - place(order.last_maker) % count + count) % count);
  Insisted& insisted = insisted_[order.keyspace->name()];
  if (insisted.position != order.position) insisted = {order.position, {}};
  bool is_new = false;
  for (const auto& [replica, requests] : books_[order.keyspace->name()].requests()) {
    for (const auto& [number, request] : requests) {
      if (request.attempts % order.voters.size() != turn) continue;
      if (request.attempts == 0 && self == order.last_maker) continue;  // It has the lowest ballot anyway.
      std::uint64_t& next = insisted.attempts[{replica, number}];
      if (request.attempts < next) continue;
      // The replica has a decision that is missing here, and a device can't pass it on. A ballot finds it.
      const bool is_ahead = request.attempts > 0 && request.base > order.position;
      if (!is_ahead && !is_open(order, settled_of(order, replica), request)) continue;
      next = request.attempts + 1;
      is_new = true;
    }
  }
  return is_new;
}

// Writes the next vote of this replica, unless its last one stands.
Council::Step Council::vote(const Order& order, KeyspaceState& votes, const ActorId& self, Time now) {
  bool leaves_early = false;
  const auto wish = [&] {
    const std::vector<const Request*> requests = open_requests(order);
    if (requests.empty()) return std::string();
    Decision decision = Decision::of(requests, Decision::bytes_max);
    decision.hlc = clock_.not_far_ahead(decision.hlc);
    decision.maker = self;
    leaves_early = std::all_of(decision.requests.begin(), decision.requests.end(), [&](const RequestId& id) {
      return id.replica != self || may_leave_early(id);
    });
    return decision.to_bytes();
  };
  Early& early = early_of(order.keyspace->name());
  Poll poll = look(order, votes);
  poll.offer(early.heard);
  if (early.first.position() != order.position) poll.forbid_first_ballot();
  const auto& known = books_[order.keyspace->name()].votes();
  const Vote own = known.contains(self) ? known.at(self).vote : Vote();
  const auto next = poll.next_vote(self, own, wish, is_turn(order, self));
  if (!next) return Step::none;
  std::string bytes = next->to_bytes();
  if (!write_vote_leaf(votes, vote_leaf(self), bytes, now)) return Step::spoken;
  early.first.note_vote(own, *next);
  if (!leaves_early || next->accepted != Ballot{0, self} || order.voters.size() == 1 ||
      bytes.size() > Proposal::bytes_max)
    return Step::spoken;
  proposals_.push_back({votes.name(), std::move(bytes)});
  return Step::proposed;
}

void Council::write_rows(Transaction& open, const Decision& decision) {
  for (const WantedRow& row : decision.rows) {
    const Transaction::Slot slot = open.open(row.leaf);
    if (row.has_payload) {
      open.put(slot, row.stamp, row.payload);
    } else {
      open.remove(slot);
    }
  }
}

// Makes the decided change. All replicas make the same one, because they have the same state before it.
bool Council::apply(const Order& order, const Decision& decision, const ActorId& self, Time now) {
  clock_.observe(decision.hlc, now.wall);
  Transaction open = engine_.begin_as(*order.keyspace, order.keyspace->actors()[order.common], decision.hlc);
  open.lift_limits();
  write_rows(open, decision);
  std::map<ActorId, Settled> settled;
  for (const RequestId& id : decision.requests)
    settled.try_emplace(id.replica, settled_of(order, id.replica)).first->second.add(id);
  for (const auto& [replica, outcomes] : settled)
    open.put(open.open(settled_leaf(replica)), 0, outcomes.to_bytes());
  open.put(open.open(maker_leaf()), 0, decision.maker.view());
  if (open.failed()) return false;
  // Its maker brings it to the replicas that don't see the votes.
  return engine_.apply(open, decision.maker == self ? Origin::below : Origin::elsewhere).has_value();
}

}  // namespace syncline

// The requests of a replica, and the voters of a keyspace. voting.cc has the votes.
#include "sync/agreed/council.h"

#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "sync/agreed/order_state.h"
#include "sync/agreed/vote.h"
#include "sync/agreed/vote_book.h"
#include "sync/names/name_quotas.h"
#include "sync/names/names.h"
#include "sync/replica/engine_parts.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {
namespace {

std::string to_bytes(const std::vector<ActorId>& actors) {
  std::string bytes;
  for (const ActorId& actor : actors) bytes += actor.view();
  return bytes;
}
std::vector<ActorId> actors_in(std::string_view bytes) {
  std::vector<ActorId> actors;
  for (; bytes.size() >= ActorId::size_bytes; bytes.remove_prefix(ActorId::size_bytes))
    actors.push_back(*ActorId::from(bytes.substr(0, ActorId::size_bytes)));
  return actors;
}

Result<void> check_size(std::size_t bytes, std::string_view name) {
  if (bytes <= Decision::bytes_max) return {};
  return failure(Errc::too_large,
                 fmt::format("a change of {} bytes to \"{}\"; at most {} can be decided at once", bytes, name,
                             Decision::bytes_max));
}

}  // namespace

Result<void> check_agreed(std::string_view name) {
  if (is_agreed(name)) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("the name of an agreed keyspace begins with \"{}\", but this is \"{}\"",
                             agreed_prefix, name));
}

Council::Council(Engine& engine)
    : engine_(engine),
      clock_(EngineParts::of(engine).clock),
      ids_(EngineParts::of(engine).ids),
      work_(EngineParts::of(engine).work),
      keyspaces_(EngineParts::of(engine).keyspaces),
      admission_(EngineParts::of(engine).admission) {}

std::optional<Council::Order> Council::order_of(std::string_view name) const {
  KeyspaceState* const keyspace = engine_.find_keyspace(name);
  if (keyspace == nullptr) return std::nullopt;
  Order order;
  order.keyspace = keyspace;
  for (std::uint32_t actor = 0; actor < keyspace->actors().size(); ++actor)
    if (is_common_actor(keyspace->actors()[actor])) order.common = actor;
  if (order.common == ActorTable::none) return std::nullopt;
  order.position = keyspace->version()[order.common];
  const auto read = [&](const std::string& leaf) {
    std::vector<ActorId> actors;
    const auto found = engine_.find(*keyspace, leaf);
    if (found && *found)
      engine_.for_each_live(*keyspace, **found,
                            [&](const LiveDotView& live) { actors = actors_in(live.bytes); });
    return actors;
  };
  if (!read_ || read_->state != keyspace->digests().state) {
    std::vector<ActorId> voters = read(voters_leaf());
    const std::vector<ActorId> maker = read(maker_leaf());
    if (voters.empty() && outside(name)) return order;
    if (voters.empty() || maker.empty()) return std::nullopt;
    read_ = {keyspace->digests().state, std::move(voters), maker.front()};
  }
  order.voters = read_->voters;
  order.last_maker = read_->last_maker;
  return order;
}

// ---- founding, and the voters ----

Result<void> Council::found(std::string_view name, Time now) {
  if (const auto checked = check_agreed(name); !checked) return checked;
  auto keyspace = engine_.open_keyspace(name);
  if (!keyspace) return tl::unexpected(keyspace.error());
  if ((*keyspace)->version() != LocalVersion())
    return failure(Errc::invalid_argument, fmt::format("there is a keyspace \"{}\" already", name));
  const auto self = voter(name, now);
  if (!self) return tl::unexpected(self.error());
  ActorId common = ids_.draw();
  std::copy(common_actor_mark.begin(), common_actor_mark.end(), common.bytes.begin());
  Transaction first = engine_.begin_as(**keyspace, common, clock_.next_present(now.wall));
  first.put(first.open(voters_leaf()), 0, self->view());
  first.put(first.open(maker_leaf()), 0, self->view());
  const auto applied = engine_.apply(first, Origin::below);
  return applied ? Result<void>() : tl::unexpected(applied.error());
}

Result<ActorId> Council::voter(std::string_view name, Time now) {
  if (const auto checked = check_agreed(name); !checked) return tl::unexpected(checked.error());
  auto votes = engine_.open_keyspace(votes_about(name));
  if (!votes) return tl::unexpected(votes.error());
  // Hubs that limit this replica accept only the prefix of its name, which a former id has anyway.
  if (const auto former = former_.find(name);
      former != former_.end() && !engine_.own_actor(**votes) && engine_.access(**votes) == Access::carry)
    keyspaces_.of(**votes).writers.write_as(
        (*votes)->actors().intern(ids_.draw_writer(prefix_of(former->second))));
  const ActorId self = engine_.reserve_actor(**votes);
  const std::string leaf = vote_leaf(self);
  const auto known = engine_.find(**votes, leaf);
  if (!known) return tl::unexpected(known.error());
  if (!*known) write_vote_leaf(**votes, leaf, Vote().to_bytes(), now);  // Makes the others know this voter.
  return self;
}

Result<void> Council::vote_as(std::string_view name, const ActorId& id, Time now) {
  OpenKeyspace* const votes = keyspaces_.find(votes_about(name));
  VoteBook book;
  if (votes != nullptr) book.follow(engine_, *votes);
  const auto own = book.votes().find(id);
  if (own == book.votes().end())
    return failure(
        Errc::denied,
        fmt::format("this store has lost the vote of {}: call set_voters() on another voter", to_string(id)));
  early_.erase(std::string(name));
  votes->writers.write_as(votes->actors().find(id));
  write_vote_leaf(*votes, vote_leaf(id), own->second.vote.to_bytes(), now);  // Takes the id to the disk.
  return {};
}

void Council::forget(std::string_view name) {
  const std::string key(name);
  own_.erase(key);
  insisted_.erase(key);
  given_up_.erase(key);
  positions_.erase(key);
  orphans_.erase(key);
  former_.erase(key);
}

void Council::readmit(const Version& version) {
  for (const auto& [order, position] : version.entries()) admission_.readmit(order);
}

void Council::abandon(std::string_view name) {
  if (const auto order = order_of(name)) admission_.abandon(order->keyspace->actors()[order->common]);
}

std::vector<ActorId> Council::voters(std::string_view name) const {
  const auto order = order_of(name);
  return order ? order->voters : std::vector<ActorId>();
}

std::uint64_t Council::position(std::string_view name) const {
  const auto order = order_of(name);
  return order ? order->position : 0;
}

// ---- requests ----

Result<Transaction> Council::begin(std::string_view name, Time now) {
  const auto order = order_of(name);
  if (!order)
    return failure(Errc::no_peer,
                   fmt::format("keyspace \"{}\" isn't here yet: connect to a replica that has it, or "
                               "create it with Replica::found()",
                               name));
  Transaction open = engine_.begin_as(*order->keyspace, order->keyspace->actors()[order->common],
                                      clock_.next_present(now.wall));
  open.scratch_->reads.emplace();
  return open;
}

Result<Request> Council::ask(Transaction&& transaction, Time now) {
  KeyspaceState& keyspace = *transaction.keyspace_;
  auto request = take(std::move(transaction));
  return request ? publish(keyspace, std::move(*request), now) : std::move(request);
}

// Returns what the transaction read and wrote, and ends it.
Result<Request> Council::take(Transaction&& transaction) const {
  const Transaction open = std::move(transaction);  // Its destructor clears the scratch.
  TransactionScratch& scratch = *open.scratch_;
  if (const auto checked = engine_.check_limits(true); !checked) return tl::unexpected(checked.error());
  Request request;
  request.touched = std::move(*scratch.reads);
  for (const TransactionScratch::Op& op : scratch.ops) {
    request.touched.add(op.leaf);
    if (op.write == TransactionScratch::Write::none) continue;
    WantedRow& row = request.rows.emplace_back();
    row.leaf = op.leaf;
    row.has_payload = op.write == TransactionScratch::Write::put;
    if (!row.has_payload) continue;
    row.stamp = op.stamp;
    row.payload = op.payload;
  }
  std::sort(request.rows.begin(), request.rows.end(),
            [](const WantedRow& a, const WantedRow& b) { return a.leaf < b.leaf; });
  if (writes_order(request)) return failure(Errc::invalid_argument, "only set_voters() changes the voters");
  request.id.number = clock_.last();  // Never goes back, unlike the time of the change.
  return request;
}

// Otherwise, a wrong id could leave the keyspace without a majority that answers.
Result<void> Council::check_known(std::string_view name, const std::vector<ActorId>& voters) const {
  const KeyspaceState* const votes = engine_.find_keyspace(votes_about(name));
  for (const ActorId& each : voters) {
    const auto vote = votes == nullptr ? std::nullopt : std::optional(engine_.find(*votes, vote_leaf(each)));
    if (!vote || !*vote || !**vote)
      return failure(Errc::no_peer,
                     fmt::format("voter {} isn't known here: call voter_id() on its replica, and "
                                 "connect it first",
                                 to_string(each)));
  }
  return {};
}

Result<Request> Council::ask_for_voters(std::string_view name, std::vector<ActorId> voters, Time now) {
  const auto order = order_of(name);
  const auto self = voter(name, now);
  if (!self) return tl::unexpected(self.error());
  if (!order || !std::binary_search(order->voters.begin(), order->voters.end(), *self))
    return failure(Errc::denied,
                   fmt::format("this replica isn't a voter of \"{}\": call set_voters() on one", name));
  std::sort(voters.begin(), voters.end());
  voters.erase(std::unique(voters.begin(), voters.end()), voters.end());
  if (const auto known = check_known(name, voters); !known) return tl::unexpected(known.error());
  if (voters.empty()) return failure(Errc::invalid_argument, "an agreed keyspace needs a voter");
  Request request;
  request.touched.add(voters_leaf());
  request.rows.push_back({voters_leaf(), true, 0, to_bytes(voters)});
  request.id.number = clock_.next(now.wall);
  return publish(*order->keyspace, std::move(request), now);
}

// A crash can take the clock back behind the numbers in a proposal that has left. A new request with such a
// number would count as applied. So only even numbers leave early. A run uses odd ones until the positions of
// earlier runs are decided, because the keyspace then lists their numbers.
Result<void> Council::choose_number(const Order& order, RequestId& id, Time now) {
  const bool even = early_of(order.keyspace->name()).first.position().has_value();
  const Settled settled = settled_of(order, id.replica);
  while (may_leave_early(id) != even || settled.of(id.number) != Settled::Outcome::none)
    id.number = clock_.next(now.wall);
  if (!settled.forgot(id.number)) return {};
  return failure(
      Errc::limit,
      fmt::format(
          "the clock is behind this replica's last change to \"{}\": set the clock, or try again later",
          order.keyspace->name()));
}

Result<Request> Council::publish(KeyspaceState& agreed, Request request, Time now) {
  const Order order = *order_of(agreed.name());
  request.base = order.position;
  request.touched.name_order(agreed.actors()[order.common]);
  const auto self = voter(agreed.name(), now);
  if (!self) return tl::unexpected(self.error());
  request.id.replica = *self;
  if (const auto chosen = choose_number(order, request.id, now); !chosen)
    return tl::unexpected(chosen.error());
  if (const auto checked = check_size(request.to_bytes().size(), agreed.name()); !checked)
    return tl::unexpected(checked.error());
  own_[agreed.name()].add(request);
  asked_.insert(agreed.name());
  return request;
}

Result<Request> Council::prepare(Transaction&& transaction) const {
  const KeyspaceState& keyspace = *transaction.keyspace_;
  auto request = take(std::move(transaction));
  if (!request) return request;
  request->base = order_of(keyspace.name())->position;
  if (const auto checked = check_size(request->to_bytes().size(), keyspace.name()); !checked)
    return tl::unexpected(checked.error());
  return request;
}

std::string Council::propose(const std::vector<const Request*>& requests) {
  // Some systems take less than Decision::bytes_max.
  constexpr std::size_t bytes_max = std::size_t{256} << 10;
  Decision decision = Decision::of(requests, bytes_max);
  decision.hlc = clock_.not_far_ahead(decision.hlc);
  decision.maker = ids_.draw();  // Names the decision, because no replica owns the order.
  return decision.to_bytes();
}

void Council::cancel(std::string_view name, Request& request) {
  const auto order = order_of(name);
  if (order) request = {.id = request.id, .base = order->position, .attempts = request.attempts};
  request.id.cancels = true;
  urge(name, request);
}

void Council::urge(std::string_view name, Request& request) {
  ++request.attempts;
  own_[std::string(name)].urge(request);
  asked_.emplace(name);
}

void Council::withdraw(std::string_view name, const Request& request) {
  own_[std::string(name)].end(request.id.number);
  asked_.emplace(name);
  if (request.attempts > 0 && fate(name, request) == Fate::open)
    given_up_[std::string(name)] = position(name);
}

bool Council::is_stalled(std::string_view name) const {
  constexpr std::uint64_t attempts_in_vain = 3;  // Fewer are normal after a voter died.
  const auto given_up = given_up_.find(name);
  if (given_up != given_up_.end() && given_up->second == position(name)) return true;
  const auto book = books_.find(name);
  if (book == books_.end()) return false;
  for (const auto& [replica, requests] : book->second.requests()) {
    for (const auto& [number, request] : requests) {
      const auto order = request.attempts >= attempts_in_vain ? order_of(name) : std::nullopt;
      if (order && is_open(*order, settled_of(*order, replica), request)) return true;
    }
  }
  return false;
}

bool Council::write_vote_leaf(KeyspaceState& votes, std::string_view leaf, std::optional<std::string> payload,
                              Time now) {
  Transaction open = engine_.begin(votes, now);
  const Transaction::Slot slot = open.open(leaf);
  if (payload) {
    open.put(slot, 0, *payload);
  } else {
    open.remove(slot);
  }
  // If the disk fails, the next step tries again, or the request's time runs out.
  return !open.failed() && engine_.apply(open, Origin::here).has_value();
}

Council::Fate Council::fate(std::string_view name, const Request& request) const {
  const auto order = order_of(name);
  return order ? fate(*order, settled_of(*order, request.id.replica), request) : Fate::open;
}

Settled Council::settled_of(const Order& order, const ActorId& replica) const {
  Settled settled;
  const auto found = engine_.find(*order.keyspace, settled_leaf(replica));
  if (found && *found)
    engine_.for_each_live(*order.keyspace, **found,
                          [&](const LiveDotView& live) { settled = Settled(live.bytes); });
  return settled;
}

// Only a decided change can refuse a request. So a refusal is final, and everybody sees the same one.
Council::Fate Council::fate(const Order& order, const Settled& settled, const Request& request) const {
  const Settled::Outcome outcome = settled.of(request.id.number);
  if (outcome != Settled::Outcome::none)
    return request.id.cancels == (outcome == Settled::Outcome::cancelled) ? Fate::applied : Fate::refused;
  if (settled.forgot(request.id.number)) return Fate::refused;
  if (request.base >= order.position) return Fate::open;
  const RecentLog& log = order.keyspace->log();
  if (!log.covers(order.common, request.base + 1, order.position)) return Fate::unknown;
  bool touched = false;
  log.for_each_name(order.common, request.base + 1, order.position,
                    [&](const RowName& name) { touched = touched || request.touched.contains(name.leaf); });
  return touched ? Fate::refused : Fate::open;
}

}  // namespace syncline

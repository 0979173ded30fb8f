// Changes that the voters of a keyspace decide one after the other; see sync/agreed/council.h.
#include <algorithm>
#include <chrono>
#include <utility>

#include "fmt/core.h"
#include "store/keyspace.h"
#include "store/ordering.h"
#include "store/replica/voter_facts.h"
#include "store/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// If nothing is decided in this time, another voter takes its turn. Each further try waits longer.
constexpr milliseconds first_patience{100};
// While other requests are decided, the voters are only busy. More turns would make them slower.
constexpr milliseconds longest_patience{1'000};

// Commits what the council wrote, and sends it.
Result<void> spread(ReplicaState& state) {
  Result<void> stored = state.drain_engine(ReplicaState::Commit::now);
  state.links.wake_later();
  return stored;
}

// Lets the council vote or publish requests. Others hear of it once it is on disk.
Result<void> speak(ReplicaState& state) {
  constexpr auto when = ReplicaState::Commit::with_next_vote;
  // A caller that waits for a commit lets the council act for all.
  if (state.writer.is_busy() && state.callers.has_members()) return state.commit_soon(when);
  Result<void> stored = state.share_commit(when);
  while (stored && !state.closed() && !state.writer.is_busy() && !state.callers.has_members() &&
         state.schedule.take_look())
    stored = state.share_commit(when);
  return stored;
}

// Returns the error for a request that may have left. A failed disk then no longer means that nothing
// changed.
tl::unexpected<Error> uncertain(const Error& error) {
  if (error.code == Errc::timeout || error.code == Errc::closed) return tl::unexpected(error);
  return failure(Errc::timeout, to_string(error) + "; the change may still take effect");
}

// Returns the error of a call that has sent only an empty request.
tl::unexpected<Error> unavailable(const Error& error, std::string_view name) {
  if (error.code != Errc::timeout) return tl::unexpected(error);
  return failure(Errc::no_peer, fmt::format("keyspace \"{}\" is unavailable, because no majority of its "
                                            "voters answers: nothing changed, so try again later",
                                            name));
}

Result<void> check_has_voters(const ReplicaState& state, std::string_view name) {
  if (!state.agreed.council->outside(name)) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("keyspace \"{}\" has no voters, because a system outside keeps its order: call "
                             "Replica::use_order() on this replica before it writes",
                             name));
}

Result<void> check_may_ask(const ReplicaState& state, std::string_view name) {
  if (const auto checked = check_agreed(name); !checked) return checked;
  const KeyspaceState* const votes = state.engine->find_keyspace(votes_about(name));
  if (votes == nullptr || state.engine->access(*votes) >= Access::write) return {};
  return failure(Errc::denied,
                 fmt::format("the hubs let this replica only read keyspace \"{}\": change their "
                             "policy if it should ask the voters",
                             name));
}

Result<void> check_voters(const ReplicaState& state, std::string_view name, const ActorId& self) {
  const std::vector<ActorId> voters = state.agreed.council->voters(name);
  if (!state.links.all().empty() || voters == std::vector<ActorId>{self}) return {};
  return failure(Errc::no_peer,
                 fmt::format("no peer is connected that could ask the voters of \"{}\"", name));
}

// Returns the voter that this store is, or was before it lost its proof.
Result<ActorId> own_voter(ReplicaState& state, std::string_view name) {
  if (const auto present = present_voter(state, name)) return *present;
  const auto former = former_voter(state, name);
  if (!former) return tl::unexpected(former.error());
  if (*former) return **former;
  return failure(Errc::denied,
                 fmt::format("this store wasn't a voter of \"{}\": call set_voters() on one", name));
}

}  // namespace

// Asks the voters of one keyspace, and waits for them.
class Agreeing {
 public:
  using Make = absl::FunctionRef<Result<Request>()>;  // Makes a request, under the lock.

  // stale -> trusted. If `make` fails, that is final only on a trusted copy.
  enum class Copy {
    stale,    // It may lack decisions from before this call.
    trusted,  // It has them all, because a request of this call took effect. Or the caller doesn't mind.
  };

  Agreeing(const Keyspace& keyspace, Copy copy)
      : state_(keyspace.state_), slot_(keyspace.slot_), name_(keyspace.name()), copy_(copy) {}

  // Makes requests until one takes effect.
  Result<void> decide(Make make, milliseconds timeout);
  // Makes a request from what `write` does to this replica's copy.
  Result<Request> run(absl::FunctionRef<void(Update&)> write);

 private:
  bool must_run_again(const Error& refusal) const;
  Result<Request> ask(Make make);
  Result<Request> publish(ReplicaState& state, Make make) const;
  Result<Council::Fate> wait(Request& request, steady_clock::time_point end);
  Result<Council::Fate> look(const Request& request, steady_clock::time_point deadline) const;
  Result<Council::Fate> cancel(Request& request, steady_clock::time_point end);

  std::shared_ptr<ReplicaState> state_;
  KeyspaceSlot* slot_;
  std::string name_;
  Copy copy_;
};

// If other callers wait for the lock, the last of them proposes the requests of all.
Result<Request> Agreeing::ask(Make make) {
  ++state_->agreed.askers;
  Turn turn(state_);
  const bool is_last = --state_->agreed.askers == 0;
  if (turn->find(*slot_) == nullptr) return turn.fail(slot_->problem);
  auto request = publish(*turn, make);
  const Result<void> stored = is_last ? speak(*turn) : Result<void>();
  return turn.finish(request && !stored ? Result<Request>(uncertain(stored.error())) : std::move(request));
}

Result<Request> Agreeing::publish(ReplicaState& state, Make make) const {
  if (const auto refused = state.refusal()) return tl::unexpected(*refused);
  if (const auto checked = check_has_voters(state, name_); !checked) return tl::unexpected(checked.error());
  if (const auto checked = check_may_ask(state, name_); !checked) return tl::unexpected(checked.error());
  const auto self = state.agreed.council->voter(name_, state.now());
  if (!self) return tl::unexpected(self.error());
  if (const auto checked = check_voters(state, name_, *self); !checked)
    return tl::unexpected(checked.error());
  return make();
}

// Waits until the fate of the request is known, or until `deadline`. Then it may still be open.
Result<Council::Fate> Agreeing::look(const Request& request, steady_clock::time_point deadline) const {
  auto lock = state_->mutex.lock();
  for (bool late = false;; late = !state_->agreed.wait_for_decision(lock, deadline)) {
    if (state_->find(*slot_) == nullptr) return tl::unexpected(slot_->problem);
    const Council::Fate fate = state_->agreed.council->fate(name_, request);
    if (fate != Council::Fate::open || late) return fate;
  }
}

// Waits until the fate of the request is known. From time to time, makes another voter take it up.
Result<Council::Fate> Agreeing::wait(Request& request, steady_clock::time_point end) {
  milliseconds patience = first_patience;
  auto urged = steady_clock::now();
  for (std::uint64_t position = request.base;;) {
    const auto fate = look(request, std::min(steady_clock::now() + patience, end));
    if (!fate || *fate != Council::Fate::open) return fate;
    const auto now = steady_clock::now();
    if (now >= end)
      return failure(
          Errc::timeout,
          fmt::format("the voters of \"{}\" didn't decide in time: the change may still take effect", name_));
    Turn turn(state_);
    if (turn->closed()) return turn.fail(slot_->problem);
    const std::uint64_t reached = turn->agreed.council->position(name_);
    if (std::exchange(position, reached) == reached || now - urged >= longest_patience) {
      turn->agreed.council->urge(name_, request);
      if (const auto stored = speak(*turn); !stored) return turn.fail(stored.error());
      urged = now;
      patience = std::min(patience * 5 / 4, longest_patience);
    }
    turn.finish();
  }
}

// Settles a request whose fate can't be told here: if the voters can cancel it, it had no effect.
Result<Council::Fate> Agreeing::cancel(Request& request, steady_clock::time_point end) {
  {
    Turn turn(state_);
    if (turn->closed()) return turn.fail(slot_->problem);
    turn->agreed.council->cancel(name_, request);
    if (const auto stored = speak(*turn); !stored) return turn.fail(stored.error());
    turn.finish();
  }
  const auto fate = wait(request, end);
  if (!fate) return fate;
  return *fate == Council::Fate::refused ? Council::Fate::applied : Council::Fate::refused;
}

// Returns whether a refusal may come from an old copy. Call it under the lock.
bool Agreeing::must_run_again(const Error& refusal) const {
  if (copy_ == Copy::trusted || !may_depend_on_data(refusal)) return false;
  // A lone voter lacks nothing.
  return state_->agreed.council->voters(name_).size() > 1 || !present_voter(*state_, name_);
}

Result<void> Agreeing::decide(Make make, milliseconds timeout) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto end = steady_clock::now() + std::min(timeout, milliseconds(std::chrono::hours(24 * 365)));
  for (bool is_first = true;; is_first = false) {
    // A request that has left can't be called back. So stalled voters must decide an empty one first.
    bool is_probe = false;
    auto request = ask([&] {
      is_probe = is_first && state_->agreed.council->is_stalled(name_);
      if (!is_probe) {
        auto made = make();
        if (made || !must_run_again(made.error())) return made;
        is_probe = true;  // Its decision comes after all earlier ones, and so brings them here.
      }
      return run([](Update&) {});
    });
    if (!request) return tl::unexpected(request.error());
    auto fate = wait(*request, end);
    if (fate && *fate == Council::Fate::unknown) fate = cancel(*request, end);
    Turn turn(state_);
    // What others know of the request is removed together with the next change.
    if (!turn->closed()) turn->agreed.council->withdraw(name_, *request);
    if (!turn->closed() && !fate && request->attempts > 0)
      turn->agreed.note_undecided(name_, turn->now().monotonic);
    turn.finish();
    if (!fate) return is_probe ? unavailable(fate.error(), name_) : uncertain(fate.error());
    if (*fate != Council::Fate::applied) continue;
    if (!is_probe) return {};
    copy_ = Copy::trusted;
  }
}

Result<Request> Agreeing::run(absl::FunctionRef<void(Update&)> write) {
  auto transaction = state_->agreed.council->begin(name_, state_->now());
  if (!transaction) return tl::unexpected(transaction.error());
  {
    const Inside inside(state_->mutex);
    Update update(*transaction);
    write(update);
  }
  return state_->agreed.council->ask(std::move(*transaction), state_->now());
}

Result<Version> Keyspace::agree(absl::FunctionRef<void(Update&)> write, milliseconds timeout) {
  Agreeing agreeing(*this, Agreeing::Copy::stale);
  const auto outside = find_outside(*state_, slot_->name);
  const Result<void> decided = outside ? Ordering(state_, *slot_, outside, timeout).agree(write)
                                       : agreeing.decide([&] { return agreeing.run(write); }, timeout);
  return decided ? Result<Version>(version()) : tl::unexpected(decided.error());
}

Result<void> Replica::found(std::string_view keyspace) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  const Result<void> founded = turn->agreed.council->found(keyspace, turn->now());
  const Result<void> stored = spread(*turn);
  return turn.finish(founded ? stored : founded);
}

Result<ActorId> Replica::voter_id(std::string_view keyspace) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  auto id = turn->agreed.council->voter(keyspace, turn->now());
  const Result<void> stored = spread(*turn);
  return turn.finish(stored ? std::move(id) : Result<ActorId>(tl::unexpected(stored.error())));
}

Result<void> Replica::vouch(std::string_view keyspace) {
  if (const auto checked = check_agreed(keyspace); !checked) return checked;
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  const auto voter = own_voter(*turn, keyspace);
  if (!voter) return turn.fail(voter.error());
  const Result<void> taken = turn->agreed.council->vote_as(keyspace, *voter, turn->now());
  return turn.finish(taken ? spread(*turn) : taken);
}

std::vector<ActorId> Replica::voters(std::string_view keyspace) const {
  const auto lock = state_->mutex.lock();
  return state_->closed() ? std::vector<ActorId>() : state_->agreed.council->voters(keyspace);
}

Result<void> Replica::set_voters(std::string_view name, const std::vector<ActorId>& voters,
                                 milliseconds timeout) {
  if (const auto checked = check_agreed(name); !checked) return checked;
  {
    const auto lock = state_->mutex.lock();
    if (!state_->closed())
      if (auto checked = check_has_voters(*state_, name); !checked) return checked;
    // The votes of a replica with another order must never count here.
    if (state_->links.has_rival_order(name))
      return failure(Errc::invalid_argument,
                     fmt::format("\"{}\" was founded twice: first call Replica::rejoin() or run `syncline "
                                 "rejoin` where the wrong order is",
                                 name));
  }
  // The first sign of a new voter may still be on its way.
  const auto why_not = [&](const KeyspaceState*) -> std::optional<Error> {
    const auto known = state_->agreed.council->check_known(name, voters);
    return known ? std::nullopt : std::optional(known.error());
  };
  if (auto known = keyspace(votes_about(name)).wait(timeout, why_not); !known) return known;
  Keyspace agreed = keyspace(name);
  auto replaced =
      Agreeing(agreed, Agreeing::Copy::trusted)
          .decide([&] { return state_->agreed.council->ask_for_voters(name, voters, state_->now()); },
                  timeout);
  if (!replaced) return replaced;
  // The new voters decide this one, and each stores all earlier changes with its vote.
  const Result<void> stored = agreed.catch_up(timeout);
  return stored ? stored : uncertain(stored.error());
}

}  // namespace syncline

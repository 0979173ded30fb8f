// Changes that the voters of a keyspace decide one after the other; see sync/agreed/council.h.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/access/interruption.h"
#include "store/keyspace.h"
#include "store/agreed/ordering.h"
#include "store/replica/polled_call.h"
#include "store/agreed/voter_facts.h"
#include "store/replica/replica_state.h"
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
  Result<void> stored = state.share_commit(ReplicaState::Commit::now);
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

// Asks the voters of one keyspace for one change. Each request is a round, until one takes effect.
class Agreeing {
 public:
  using Make = absl::FunctionRef<Result<Request>()>;  // Makes a request, under the lock.

  // stale -> trusted. If `make` fails, that is final only on a trusted copy.
  enum class Copy {
    stale,    // It may lack decisions from before this call.
    trusted,  // It has them all, because a request of this call took effect. Or the caller doesn't mind.
  };

  // How a call spends its time.
  using Instant = steady_clock::duration;
  struct Pace {
    absl::FunctionRef<Instant()> now;  // The steady clock if the call `blocks`.
    Instant end;
    bool blocks;
  };

  Agreeing(const Keyspace& keyspace, Copy copy)
      : state_(keyspace.state_), slot_(keyspace.slot_), name_(keyspace.name()), copy_(copy) {}

  // Makes requests until one takes effect.
  Result<void> decide(Make make, milliseconds timeout);
  // Like decide(), but may return nothing while the voters haven't decided. Then call it again after each
  // event and at next_look(), or call give_up().
  std::optional<Result<void>> advance(Make make, const Pace& pace);
  Instant next_look() const { return round_ ? round_->next_look : Instant::zero(); }
  void give_up() {
    if (round_) end_round(false);
  }
  // Makes a request from what `write` does to this replica's copy.
  Result<Request> run(absl::FunctionRef<void(Update&)> write);

 private:
  // One request, until its fate is known.
  struct Round {
    // asked -> cancelled, if its fate can't be told here
    enum class State { asked, cancelled };

    Request request;
    bool is_probe = false;  // The request is empty.
    State state = State::asked;
    std::uint64_t position = 0;  // How many decisions there were at the last look.
    milliseconds patience{0};
    Instant urged{0};
    Instant next_look{0};

    void begin_waiting(Instant now) {
      position = request.base;
      patience = first_patience;
      urged = now;
      next_look = now + patience;
    }
  };

  bool must_run_again(const Error& refusal) const;
  Result<Request> ask(Make make);
  Result<Request> publish(ReplicaState& state, Make make) const;
  Result<void> begin_round(Make make, const Pace& pace);
  Result<Council::Fate> follow(const Pace& pace);
  Result<Council::Fate> look(const Pace& pace) const;
  Result<void> urge(const Pace& pace);
  Result<void> cancel(const Pace& pace);
  void end_round(bool was_in_vain);

  std::shared_ptr<ReplicaState> state_;
  KeyspaceSlot* slot_;
  std::string name_;
  Copy copy_;
  bool is_first_ = true;  // No round has begun yet.
  std::optional<Round> round_;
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

// Returns the fate of the request. A call that blocks first waits for it, up to its next look.
Result<Council::Fate> Agreeing::look(const Pace& pace) const {
  const steady_clock::time_point deadline(std::min(round_->next_look, pace.end));
  auto lock = state_->mutex.lock();
  for (bool late = !pace.blocks;; late = !state_->agreed.wait_for_decision(lock, deadline)) {
    if (state_->find(*slot_) == nullptr) return tl::unexpected(slot_->problem);
    const Council::Fate fate = state_->agreed.council->fate(name_, round_->request);
    if (fate != Council::Fate::open || late) return fate;
  }
}

// Does what the request needs now. Returns whether it is `applied`, `refused` or still `open`.
Result<Council::Fate> Agreeing::follow(const Pace& pace) {
  using Fate = Council::Fate;
  for (;;) {
    auto fate = look(pace);
    if (!fate) return fate;
    if (*fate == Fate::open) {
      const Instant now = pace.now();
      if (now >= pace.end || Interruption::has_come())
        return failure(Errc::timeout,
                       fmt::format("the voters of \"{}\" didn't decide in time: the change may "
                                   "still take effect",
                                   name_));
      if (now < round_->next_look) return fate;
    } else if (round_->state == Round::State::cancelled) {
      return *fate == Fate::refused ? Fate::applied : Fate::refused;
    } else if (*fate != Fate::unknown) {
      return fate;
    }
    const Result<void> done = *fate == Fate::open ? urge(pace) : cancel(pace);
    if (!done) return tl::unexpected(done.error());
  }
}

// Makes another voter take the request up, unless the voters are only busy.
Result<void> Agreeing::urge(const Pace& pace) {
  Round& round = *round_;
  const Instant now = pace.now();
  Turn turn(state_);
  if (turn->closed()) return turn.fail(slot_->problem);
  const std::uint64_t reached = turn->agreed.council->position(name_);
  if (std::exchange(round.position, reached) == reached || now - round.urged >= longest_patience) {
    turn->agreed.council->urge(name_, round.request);
    if (const auto stored = speak(*turn); !stored) return turn.fail(stored.error());
    round.urged = now;
    round.patience = std::min(round.patience * 5 / 4, longest_patience);
  }
  turn.finish();
  round.next_look = pace.now() + round.patience;
  return {};
}

// Settles a request whose fate can't be told here: if the voters can cancel it, it had no effect.
Result<void> Agreeing::cancel(const Pace& pace) {
  Turn turn(state_);
  if (turn->closed()) return turn.fail(slot_->problem);
  turn->agreed.council->cancel(name_, round_->request);
  if (const auto stored = speak(*turn); !stored) return turn.fail(stored.error());
  turn.finish();
  round_->state = Round::State::cancelled;
  round_->begin_waiting(pace.now());
  return {};
}

// Returns whether a refusal may come from an old copy. Call it under the lock.
bool Agreeing::must_run_again(const Error& refusal) const {
  if (copy_ == Copy::trusted || !may_depend_on_data(refusal)) return false;
  // A lone voter lacks nothing.
  return state_->agreed.council->voters(name_).size() > 1 || !present_voter(*state_, name_);
}

Result<void> Agreeing::begin_round(Make make, const Pace& pace) {
  // A request that has left can't be called back. So stalled voters must decide an empty one first.
  bool is_probe = false;
  auto request = ask([&] {
    is_probe = is_first_ && state_->agreed.council->is_stalled(name_);
    if (!is_probe) {
      auto made = make();
      if (made || !must_run_again(made.error())) return made;
      is_probe = true;  // Its decision comes after all earlier ones, and so brings them here.
    }
    return run([](Update&) {});
  });
  if (!request) return tl::unexpected(request.error());
  is_first_ = false;
  round_ = Round{.request = std::move(*request), .is_probe = is_probe};
  round_->begin_waiting(pace.now());
  return {};
}

// What others know of the request is removed together with the next change.
void Agreeing::end_round(bool was_in_vain) {
  Turn turn(state_);
  if (!turn->closed()) turn->agreed.council->withdraw(name_, round_->request);
  if (!turn->closed() && was_in_vain && round_->request.attempts > 0)
    turn->agreed.note_undecided(name_, turn->now().monotonic);
  round_.reset();
  turn.finish();
}

std::optional<Result<void>> Agreeing::advance(Make make, const Pace& pace) {
  for (;;) {
    if (!round_)
      if (auto begun = begin_round(make, pace); !begun) return begun;
    const auto fate = follow(pace);
    if (fate && *fate == Council::Fate::open) return std::nullopt;
    const bool is_probe = round_->is_probe;
    end_round(!fate);
    if (!fate) return Result<void>(is_probe ? unavailable(fate.error(), name_) : uncertain(fate.error()));
    if (*fate != Council::Fate::applied) continue;
    if (!is_probe) return Result<void>();
    copy_ = Copy::trusted;
  }
}

Result<void> Agreeing::decide(Make make, milliseconds timeout) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto now = [] { return steady_clock::now().time_since_epoch(); };
  const Pace pace{now, now() + std::min(timeout, milliseconds(std::chrono::hours(24 * 365))), true};
  for (;;)
    if (auto result = advance(make, pace)) return std::move(*result);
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

namespace {

class PolledAgree final : public PolledCall<Version> {
 public:
  PolledAgree(std::shared_ptr<ReplicaState> replica, const Keyspace& keyspace,
              std::function<void(Update&)> write, Millis timeout)
      : PolledCall(std::move(replica), timeout),
        keyspace_(keyspace),
        agreeing_(keyspace, Agreeing::Copy::stale),
        write_(std::move(write)) {}
  ~PolledAgree() override { agreeing_.give_up(); }

 private:
  std::optional<Result<Version>> step(Millis now) override {
    if (find_outside(*state(), keyspace_.name()))
      return Result<Version>(failure(
          Errc::unsupported,
          fmt::format("a system outside keeps the order of keyspace \"{}\": call agree() or catch_up()",
                      keyspace_.name())));
    const auto clock = [now] { return Agreeing::Instant(now); };
    const auto decided = agreeing_.advance([this] { return agreeing_.run(write_); }, {clock, end(), false});
    if (!decided) return std::nullopt;
    return *decided ? Result<Version>(keyspace_.version()) : tl::unexpected(decided->error());
  }
  Millis next_step() const override { return std::chrono::ceil<Millis>(agreeing_.next_look()); }

  Keyspace keyspace_;
  Agreeing agreeing_;
  std::function<void(Update&)> write_;
};

}  // namespace

std::unique_ptr<Polled<Version>> Keyspace::begin_agree(std::function<void(Update&)> write,
                                                       milliseconds timeout) {
  return std::make_unique<PolledAgree>(state_, *this, std::move(write), timeout);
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

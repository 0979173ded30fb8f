#include "store/agreed/agreeing.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "fmt/core.h"
#include "store/agreed/ordering.h"
#include "store/agreed/replaced_order.h"
#include "store/agreed/voter_facts.h"
#include "store/core/access/interruption.h"
#include "store/core/access/write_inside.h"
#include "store/keyspace.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// While other requests are decided, the voters are only busy. More turns would make them slower.
constexpr milliseconds longest_patience{1'000};

// Returns the error of a call that has sent only an empty request.
tl::unexpected<Error> unavailable(const Error& error, std::string_view name) {
  if (error.code != Errc::timeout) return tl::unexpected(error);
  return failure(Errc::no_peer, fmt::format("keyspace \"{}\" is unavailable, because no majority of its "
                                            "voters answers: nothing changed, so try again later",
                                            name));
}

Result<void> check_may_ask(const WriteAccess& access, std::string_view name) {
  if (const auto checked = check_agreed(name); !checked) return checked;
  const KeyspaceState* const votes = access.engine().find_keyspace(votes_about(name));
  if (votes == nullptr || access.engine().access(*votes) >= Access::write) return {};
  return failure(Errc::denied,
                 fmt::format("the hubs let this replica only read keyspace \"{}\": change their "
                             "policy if it should ask the voters",
                             name));
}

Result<void> check_voters(const Council& council, const Links& links, std::string_view name,
                          const ActorId& self) {
  const std::vector<ActorId> voters = council.voters(name);
  if (!links.all().empty() || voters == std::vector<ActorId>{self}) return {};
  return failure(Errc::no_peer,
                 fmt::format("no peer is connected that could ask the voters of \"{}\"", name));
}

}  // namespace

tl::unexpected<Error> uncertain(const Error& error) {
  if (error.code == Errc::timeout || error.code == Errc::closed) return tl::unexpected(error);
  return failure(Errc::timeout, to_string(error) + "; the change may still take effect");
}

Result<void> check_has_voters(const Council& council, std::string_view name) {
  if (!council.outside(name)) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("keyspace \"{}\" has no voters, because a system outside keeps its order: call "
                             "Replica::use_order() on this replica before it writes",
                             name));
}

// If other callers wait for the lock, the last of them proposes the requests of all.
Result<Request> Agreeing::ask(Make make) {
  agreements_.announce_request();
  Turn turn(turns_);
  const bool is_last = agreements_.begin_request();
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  auto request = publish(*access, make);
  const Result<void> stored =
      is_last ? committer_.commit(std::move(*access), Need::own_vote).stored : Result<void>();
  return turn.finish(request && !stored ? Result<Request>(uncertain(stored.error())) : std::move(request));
}

Result<Request> Agreeing::publish(const WriteAccess& access, Make make) const {
  Council& council = agreements_.council(access);
  if (const auto refused = committer_.refusal(access)) return tl::unexpected(*refused);
  if (const auto checked = check_has_voters(council, name_); !checked) return tl::unexpected(checked.error());
  if (const auto checked = check_may_ask(access, name_); !checked) return tl::unexpected(checked.error());
  // The former voters may still have a majority, and would give out a name or a fence again.
  if (is_order_replaced(council, links_, name_))
    return failure(Errc::no_peer,
                   fmt::format("a hub has recovered keyspace \"{}\", and this replica is about "
                               "to fetch it: nothing changed, so try again",
                               name_));
  const auto self = council.voter(name_, access.now());
  if (!self) return tl::unexpected(self.error());
  if (const auto checked = check_voters(council, links_, name_, *self); !checked)
    return tl::unexpected(checked.error());
  return make(access);
}

// Returns the fate of the request. A call that blocks first waits for it, up to its next look.
Result<Council::Fate> Agreeing::look(const Pace& pace) const {
  const steady_clock::time_point deadline(std::min(round_->next_look, pace.end));
  auto lock = turns_->gate().lock();
  for (bool late = !pace.blocks;; late = !agreements_.wait_for_decision(lock, deadline)) {
    const auto access = slot_->enter(lock);
    if (!access) return tl::unexpected(access.error());
    const Council::Fate fate = agreements_.council(*access).fate(name_, round_->request);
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
  Turn turn(turns_);
  auto access = turn.access();
  if (!access) return turn.fail(slot_->problem());
  const std::uint64_t reached = agreements_.council(*access).position(name_);
  if (std::exchange(round.position, reached) == reached || now - round.urged >= longest_patience) {
    agreements_.council(*access).urge(name_, round.request);
    if (const auto stored = committer_.commit(std::move(*access), Need::own_vote).stored; !stored)
      return turn.fail(stored.error());
    round.urged = now;
    round.patience = std::min(round.patience * 5 / 4, longest_patience);
  }
  turn.finish();
  round.next_look = pace.now() + round.patience;
  return {};
}

// Settles a request whose fate can't be told here: if the voters can cancel it, it had no effect.
Result<void> Agreeing::cancel(const Pace& pace) {
  Turn turn(turns_);
  auto access = turn.access();
  if (!access) return turn.fail(slot_->problem());
  agreements_.council(*access).cancel(name_, round_->request);
  if (const auto stored = committer_.commit(std::move(*access), Need::own_vote).stored; !stored)
    return turn.fail(stored.error());
  turn.finish();
  round_->state = Round::State::cancelled;
  round_->begin_waiting(pace.now());
  return {};
}

// Returns whether a refusal may come from an old copy.
bool Agreeing::must_run_again(const WriteAccess& access, const Error& refusal) const {
  if (copy_ == Copy::trusted || !may_depend_on_data(refusal)) return false;
  // A lone voter lacks nothing.
  return agreements_.council(access).voters(name_).size() > 1 || !present_voter(access, agreements_, name_);
}

Result<void> Agreeing::begin_round(Make make, const Pace& pace) {
  // A request that has left can't be called back. So stalled voters must decide an empty one first.
  bool is_probe = false;
  auto request = ask([&](const WriteAccess& access) {
    is_probe = is_first_ && agreements_.council(access).is_stalled(name_);
    if (!is_probe) {
      auto made = make(access);
      if (made || !must_run_again(access, made.error())) return made;
      is_probe = true;  // Its decision comes after all earlier ones, and so brings them here.
    }
    return run(access, [](Update&) {});
  });
  if (!request) return tl::unexpected(request.error());
  is_first_ = false;
  round_ = Round{.request = std::move(*request), .is_probe = is_probe};
  round_->begin_waiting(pace.now());
  return {};
}

// What others know of the request is removed together with the next change.
void Agreeing::end_round(bool was_in_vain) {
  Turn turn(turns_);
  if (const auto access = turn.access()) {
    agreements_.council(*access).withdraw(name_, round_->request);
    if (was_in_vain && round_->request.attempts > 0) agreements_.note_undecided(*access, name_);
  }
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

AwaitedState Agreeing::decision() const {
  const auto why_not = [this](const WriteAccess& access) -> std::optional<Error> {
    if (agreements_.council(access).fate(name_, round_->request) != Council::Fate::open) return std::nullopt;
    return Error{Errc::timeout, {}};
  };
  return {slot_, AwaitedState::Trigger::peers, why_not};
}

Result<void> Agreeing::decide(Make make, milliseconds timeout) {
  if (turns_->gate().is_barred()) return tl::unexpected(turns_->gate().refusal());
  const auto now = [] { return steady_clock::now().time_since_epoch(); };
  const Pace pace{now, now() + std::min(timeout, milliseconds(std::chrono::hours(24 * 365))), true};
  for (;;)
    if (auto result = advance(make, pace)) return std::move(*result);
}

Result<Request> Agreeing::run(const WriteAccess& access, absl::FunctionRef<void(Update&)> write) {
  auto transaction = agreements_.council(access).begin(name_, access.now());
  if (!transaction) return tl::unexpected(transaction.error());
  write_inside(access, *transaction, write);
  return agreements_.council(access).ask(std::move(*transaction), access.now());
}

}  // namespace syncline

#include "store/agreed/ordering.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "fmt/core.h"
#include "store/core/access/write_inside.h"
#include "store/replica.h"

namespace syncline {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

// The pause between two tries.
constexpr milliseconds retry_pause{100};
constexpr std::uint64_t newest = std::numeric_limits<std::uint64_t>::max();

// Returns whether a call of Order that failed with this error has stored nothing.
bool had_no_effect(const Error& why) {
  return why.code == Errc::no_peer || why.code == Errc::too_large || why.code == Errc::denied;
}

}  // namespace

std::shared_ptr<OutsideOrder> find_outside(ReplicaGate& gate, const Agreements& agreements,
                                           std::string_view keyspace) {
  if (gate.is_barred()) return nullptr;  // The caller refuses that.
  const auto lock = gate.lock();
  return agreements.find_outside(keyspace);
}

Ordering::Ordering(std::shared_ptr<Turns> turns, Committer& committer, Agreements& agreements, Links& links,
                   KeyspaceSlot& slot, std::shared_ptr<OutsideOrder> outside, milliseconds timeout)
    : turns_(std::move(turns)),
      committer_(committer),
      agreements_(agreements),
      links_(links),
      slot_(slot),
      outside_(std::move(outside)),
      end_(steady_clock::now() + std::min(timeout, milliseconds(std::chrono::hours(24 * 365)))) {}

// ---- the order's keys ----

std::string Ordering::founding_key() const {
  return absl::CHexEscape({slot_.name.data(), slot_.name.size()}) + "/founded";
}

// The id of the order is in the key. So a replica can't continue another one by mistake, after the keyspace
// was founded again.
std::string Ordering::key(const Council::Outside& place, std::uint64_t position) const {
  std::string id;
  for (const std::uint8_t byte : place.order.bytes) id += fmt::format("{:02x}", byte);
  return fmt::format("{}/{}/{:016}", absl::CHexEscape({slot_.name.data(), slot_.name.size()}),
                     id.substr(id.size() / 2), position);
}

Result<Council::Outside> Ordering::place() const {
  auto lock = turns_->gate().lock();
  const auto access = slot_.enter(lock);
  if (!access) return tl::unexpected(access.error());
  if (const auto place = agreements_.council(*access).outside(slot_.name)) return *place;
  return failure(Errc::no_peer, fmt::format("keyspace \"{}\" isn't here yet", slot_.name));
}

Error Ordering::behind(const Council::Outside& place) const {
  return {
      Errc::no_peer,
      fmt::format("this replica has {} decisions of \"{}\", and the order no longer has the last of them: "
                  "connect this replica to one with newer changes. If all replicas get this error, the "
                  "server has lost data: see docs/bridges/order.md",
                  place.decided, slot_.name)};
}

// ---- asking ----

milliseconds Ordering::left() const {
  return std::max(std::chrono::duration_cast<milliseconds>(end_ - steady_clock::now()), milliseconds(0));
}

std::optional<Error> Ordering::give_up(const Error& why, bool is_lost) {
  if (why.code == Errc::closed || (had_no_effect(why) && !is_lost)) return why;
  if (left() == milliseconds(0))
    return Error{Errc::timeout,
                 fmt::format("the order of \"{}\" didn't answer in time{}: {}", slot_.name,
                             is_lost ? ", and the change may still take effect" : "", why.detail)};
  auto lock = turns_->gate().lock();
  const auto next = std::min(end_, steady_clock::now() + retry_pause);
  while (lock.is_open() && lock.wait_for_change(next)) {
  }
  return lock.is_open() ? std::nullopt : std::optional(slot_.problem());
}

Ordering::Answer Ordering::insist(Ask ask) {
  for (;;) {
    Answer answer = ask(left());
    if (answer) return answer;
    if (auto why = give_up(answer.error(), false)) return tl::unexpected(std::move(*why));
  }
}

Result<void> Ordering::begin() {
  if (turns_->gate().is_barred()) return tl::unexpected(turns_->gate().refusal());
  {
    auto lock = turns_->gate().lock();
    const auto access = slot_.enter(lock);
    if (!access) return tl::unexpected(access.error());
    if (agreements_.council(*access).outside(slot_.name)) return {};
  }
  return found_here();
}

// ---- the beginning ----

Result<void> Ordering::found() {
  if (turns_->gate().is_barred()) return tl::unexpected(turns_->gate().refusal());
  std::string founding;
  {
    auto lock = turns_->gate().lock();
    const auto access = slot_.enter(lock);
    if (!access) return tl::unexpected(access.error());
    if (const auto refused = committer_.refusal(*access)) return tl::unexpected(*refused);
    const Council& council = agreements_.council(*access);
    if (council.outside(slot_.name) || !council.voters(slot_.name).empty())
      return failure(Errc::invalid_argument, fmt::format("there is a keyspace \"{}\" already", slot_.name));
    founding = agreements_.council(*access).draw_founding(access->now());
  }
  // The first position comes first, so that a founded keyspace always has it.
  const auto id = ActorId::from(std::string_view(founding).substr(0, ActorId::size_bytes));
  const std::string first = key({*id, 0}, 0);
  Order& order = *outside_->order;
  auto made = insist([&](milliseconds timeout) { return order.create(first, "", founding, timeout); });
  if (!made) return tl::unexpected(made.error());
  made = insist([&](milliseconds timeout) { return order.create(founding_key(), first, founding, timeout); });
  if (!made) return tl::unexpected(made.error());
  if (*made != founding)
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" was founded before: call use_order() instead", slot_.name));
  return found_here();
}

// Begins the keyspace on this replica with what the order has.
Result<void> Ordering::found_here() {
  const auto founding =
      insist([&](milliseconds timeout) { return outside_->order->read(founding_key(), timeout); });
  if (!founding) return tl::unexpected(founding.error());
  if (!*founding)
    return failure(Errc::no_peer,
                   fmt::format("nobody has founded keyspace \"{}\": call Replica::found() once", slot_.name));
  Turn turn(turns_);
  auto access = slot_.enter(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = committer_.refusal(*access)) return turn.fail(*refused);
  if (agreements_.council(*access).outside(slot_.name)) {  // A peer was faster.
    turn.finish();
    return {};
  }
  const auto founded = agreements_.council(*access).found_outside(slot_.name, **founding, access->now());
  const auto stored = committer_.commit(std::move(*access), Need::durable).stored;
  links_.wake_later();
  return turn.finish(founded ? stored : founded);
}

// ---- changes ----

Result<void> Ordering::agree(absl::FunctionRef<void(Update&)> write) {
  if (const auto begun = begin(); !begun) return begun;
  for (bool is_current = false;;) {
    const auto number = run(write);
    if (!number) {
      // A refusal counts only if the function ran on a copy with all decisions from before this call.
      if (std::exchange(is_current, true) || !may_depend_on_data(number.error()))
        return tl::unexpected(number.error());
      const auto followed = follow(newest);
      if (followed) continue;
      const Error& why = followed.error();
      return failure(why.code == Errc::timeout ? Errc::no_peer : why.code, why.detail);  // Nothing was sent.
    }
    const auto took_effect = decide(*number);
    withdraw(*number);
    if (!took_effect) return tl::unexpected(took_effect.error());
    if (*took_effect) return {};
  }
}

Result<std::uint64_t> Ordering::run(absl::FunctionRef<void(Update&)> write) {
  Turn turn(turns_);
  auto access = slot_.enter(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = committer_.refusal(*access)) return turn.fail(*refused);
  auto transaction = agreements_.council(*access).begin(slot_.name, access->now());
  if (!transaction) return turn.fail(transaction.error());
  write_inside(*access, *transaction, write);
  auto request = agreements_.council(*access).prepare(std::move(*transaction));
  if (!request) return turn.fail(request.error());
  const std::uint64_t number = request->id.number;
  outside_->waiting.emplace(number, std::move(*request));
  return turn.finish(Result<std::uint64_t>(number));
}

void Ordering::withdraw(std::uint64_t number) {
  const auto lock = turns_->gate().lock();
  outside_->waiting.erase(number);
}

Result<bool> Ordering::decide(std::uint64_t number) {
  const auto turn = take_turn(number);
  if (!turn) return turn;
  if (!*turn) return true;
  Result<bool> took_effect = settle(number);
  const auto lock = turns_->gate().lock();
  outside_->is_asking = false;
  outside_->changed.notify_all();
  return took_effect;
}

Result<bool> Ordering::take_turn(std::uint64_t number) {
  auto lock = turns_->gate().lock();
  const auto is_done = [&] { return !outside_->waiting.contains(number); };
  if (!outside_->changed.wait_until(lock.to_release(), end_,
                                    [&] { return !outside_->is_asking || is_done(); }))
    return failure(
        Errc::timeout,
        fmt::format("the order of \"{}\" didn't answer another thread of this replica in time, and "
                    "the change may still take effect",
                    slot_.name));
  if (is_done()) return false;
  return outside_->is_asking = true;
}

Result<bool> Ordering::settle(std::uint64_t number) {
  for (;;) {
    // A proposal without an answer comes first, also if another thread made it.
    if (!outside_->attempt.is_lost()) {
      const Council::Fate fate = propose(number);
      if (fate != Council::Fate::open) return fate == Council::Fate::applied;
    }
    if (const auto asked = ask(); !asked) return tl::unexpected(asked.error());
  }
}

Council::Fate Ordering::propose(std::uint64_t number) {
  auto lock = turns_->gate().lock();
  const auto own = outside_->waiting.find(number);
  if (own == outside_->waiting.end()) return Council::Fate::applied;
  const auto access = lock.access();
  if (!access) return Council::Fate::open;  // ask() returns the reason.
  Council& council = agreements_.council(*access);
  const Council::Fate fate = council.fate(slot_.name, own->second);
  const auto at = council.outside(slot_.name);
  if (fate != Council::Fate::open || !at) return fate;
  std::vector<const Request*> requests{&own->second};
  for (const auto& [each, request] : outside_->waiting)
    if (each != number && council.fate(slot_.name, request) == Council::Fate::open)
      requests.push_back(&request);
  outside_->proposal = council.propose(requests);
  outside_->decided = at->decided;
  return fate;
}

Result<void> Ordering::ask() {
  Attempt& attempt = outside_->attempt;
  for (;;) {
    const auto at = place();
    if (!at) return tl::unexpected(at.error());
    const std::uint64_t position = attempt.position(outside_->decided);
    const auto decision =
        outside_->order->create(key(*at, position), key(*at, position - 1), outside_->proposal, left());
    if (!decision) {
      if (!had_no_effect(decision.error())) attempt.lose(position);
      if (auto why = give_up(decision.error(), attempt.is_lost())) return tl::unexpected(std::move(*why));
      continue;
    }
    const bool was_lost = attempt.is_lost();
    attempt.settle();
    if (!*decision) {
      Error why = behind(*at);
      if (!was_lost) return tl::unexpected(std::move(why));
      return failure(Errc::timeout, "the change may have taken effect: " + why.detail);
    }
    const bool is_own = **decision == outside_->proposal;
    Result<void> applied = apply(position, **decision, is_own);
    // If the disk failed meanwhile, this replica may lack earlier decisions, too.
    if (applied) applied = follow(position);
    if (is_own && applied) finish_proposal();
    if (is_own && !applied) attempt.lose(position);  // The next turn applies it.
    return applied;
  }
}

// Tells the threads whose requests took effect.
void Ordering::finish_proposal() {
  const auto decision = Decision::from_bytes(outside_->proposal);
  const auto lock = turns_->gate().lock();
  for (const RequestId& id : decision->requests) outside_->waiting.erase(id.number);
  outside_->changed.notify_all();
}

Result<void> Ordering::apply(std::uint64_t position, const std::string& decision, bool is_own) {
  Turn turn(turns_);
  auto access = slot_.enter(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = committer_.refusal(*access)) return turn.fail(*refused);
  Council& council = agreements_.council(*access);
  const auto before = council.outside(slot_.name);
  Result<void> applied;
  if (before && before->decided + 1 == position)
    applied = council.apply_outside(slot_.name, decision, is_own, access->now());
  const auto stored = committer_.commit(std::move(*access), Need::durable).stored;
  links_.wake_later();
  return turn.finish(applied ? stored : applied);
}

// ---- reading ----

Result<void> Ordering::catch_up() {
  const auto begun = begin();
  return begun ? follow(newest) : begun;
}

Result<void> Ordering::follow(std::uint64_t position) {
  const auto read = [&](const std::string& key) {
    return insist([&](milliseconds timeout) { return outside_->order->read(key, timeout); });
  };
  for (;;) {
    const auto at = place();
    if (!at) return tl::unexpected(at.error());
    if (at->decided >= position) return {};
    const auto next = read(key(*at, at->decided + 1));
    if (!next) return tl::unexpected(next.error());
    if (!*next) {
      // Old positions are deleted from the first on. So if the present one is there, nothing comes after it.
      const auto present = read(key(*at, at->decided));
      if (!present) return tl::unexpected(present.error());
      return *present ? Result<void>() : tl::unexpected(behind(*at));
    }
    if (const auto applied = apply(at->decided + 1, **next, false); !applied) return applied;
  }
}

Result<std::uint64_t> Ordering::trim(std::uint64_t decided) {
  const auto at = place();
  if (!at) return tl::unexpected(at.error());
  // Finds the oldest position that the order still has.
  std::uint64_t oldest = 0;
  for (std::uint64_t end = decided; oldest < end;) {
    const std::uint64_t middle = oldest + (end - oldest) / 2;
    const auto found =
        insist([&](milliseconds timeout) { return outside_->order->read(key(*at, middle), timeout); });
    if (!found) return tl::unexpected(found.error());
    if (*found) {
      end = middle;
    } else {
      oldest = middle + 1;
    }
  }
  // A position may only be created after the one before it. So if the oldest go first, no replica that is
  // behind can create one again.
  for (std::uint64_t position = oldest; position < decided; ++position) {
    const auto removed = insist([&](milliseconds timeout) -> Answer {
      const auto done = outside_->order->remove(key(*at, position), timeout);
      return done ? Answer(std::nullopt) : tl::unexpected(done.error());
    });
    if (!removed) return tl::unexpected(removed.error());
  }
  return decided - oldest;
}

}  // namespace syncline

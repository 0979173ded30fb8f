// What applications do with members: list them, and ask what all of them have.
#include <utility>

#include "store/core/async/shared_replica.h"
#include "store/core/keyspaces/polled_call.h"
#include "store/core/replica_state.h"
#include "store/keyspace.h"
#include "store/members/quorums.h"

namespace syncline {
namespace {

constexpr std::size_t label_bytes_max = 256;

AwaitedState stability_of(KeyspaceSlot& slot, const Members& members, const Version& version) {
  auto why_not = [&slot, &members, version,
                  is_first = true](const WriteAccess& access) mutable -> std::optional<Error> {
    KeyspaceState& keyspace = slot.keyspace(access);
    if (std::exchange(is_first, false) && access.engine().members_of(keyspace).empty())
      return Error{Errc::invalid_argument, "there are no members: add one with Replica::add_member()"};
    const ReadAccess view(access, slot.view);
    access.engine().acknowledge(keyspace, access.now());
    if (access.engine().is_stable(keyspace, version)) return std::nullopt;
    std::string detail = "not all members are known to have the version";
    const char* before = "; waiting for ";
    for (const std::string& id :
         members.stability(access.engine(), keyspace, slot.name, access.now()).waiting_for)
      detail += std::exchange(before, ", ") + id;
    return Error{Errc::timeout, std::move(detail)};
  };
  return {&slot, AwaitedState::Trigger::peers, std::move(why_not)};
}

}  // namespace

std::string Replica::member_id() const { return state_->quorums.members().own_id(); }

Result<void> Replica::add_member(std::string_view id, std::string_view label) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (!is_member_id(id))
    return failure(Errc::invalid_argument,
                   "a member's id has 16 hexadecimal digits: use member_id() of that replica");
  if (label.size() > label_bytes_max) return failure(Errc::invalid_argument, "a label has at most 256 bytes");
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  const auto is_its_link = [&](const auto& link) {
    return link->session && link->session->is_to_ephemeral() && is_on_member(link->session->peer_node(), id);
  };
  if ((turn.open_access().engine().is_ephemeral() && id == member_id()) ||
      std::any_of(turn->links.all().begin(), turn->links.all().end(), is_its_link))
    return turn.fail({Errc::invalid_argument,
                      "an ephemeral node can't be a member, because all would wait for it after its end: "
                      "choose a lasting hub"});
  return turn.finish(
      turn->quorums.write_list(turn.open_access(), [&](Update& tx) { tx.reg(id).set(Value(label)); }));
}

Result<void> Replica::remove_member(std::string_view id) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.fail(turn.lock().refusal());
  return turn.finish(turn->quorums.remove_member(turn.open_access(), id));
}

Result<std::vector<Member>> Replica::members() const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return tl::unexpected(lock.refusal());
  const WriteAccess access = lock.open_access();
  const ReadAccess on_disk(access, ReadAccess::View::persisted);
  return state_->quorums.members().read(access.engine());
}

// ---- waiting for members ----

Result<Reached> Keyspace::confirm(const Version& version, Quorum quorum,
                                  std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(state_->quorums.confirmation(*slot_, version, quorum), timeout);
}

PendingCall Keyspace::confirm_async(const Version& version, Quorum quorum, std::chrono::milliseconds timeout,
                                    Completion<Reached> done) const {
  return await_async(state_, state_->quorums.confirmation(*slot_, version, quorum), timeout, std::move(done));
}

std::unique_ptr<Polled<Reached>> Keyspace::begin_confirm(Version version, Quorum quorum,
                                                         std::chrono::milliseconds timeout) const {
  return begin_polled(turns_of(state_), state_->quorums.confirmation(*slot_, std::move(version), quorum),
                      timeout);
}

Result<std::optional<Keyspace>> Replica::catch_up(std::string_view name, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + clamped_timeout(timeout);
  const Result<void> asked = state_->notifier.wait(state_->quorums.search_for(name), timeout);
  if (!asked) return tl::unexpected(asked.error());
  std::optional<Keyspace> found = find_keyspace(name);
  if (!found) return found;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  if (const auto done = found->catch_up(std::max(left, std::chrono::milliseconds(0))); !done)
    return tl::unexpected(done.error());
  return found;
}

PendingCall Replica::catch_up_async(std::string_view name, std::chrono::milliseconds timeout,
                                    Completion<std::optional<Keyspace>> done) {
  const detail::ReplicaHandle state = state_;
  const std::string wanted(name);
  const Promise<std::optional<Keyspace>> promise(state, std::move(done));
  const std::chrono::milliseconds end = promise->end_after(timeout);
  promise->await(state->quorums.search_for(wanted), end, [=](const Result<void>& asked) {
    if (!asked) return promise.finish(tl::unexpected(asked.error()));
    const std::optional<Keyspace> found = SharedReplica(state)->find_keyspace(wanted);
    if (state->gate.is_closed()) return promise.finish(tl::unexpected(closed_error()));
    if (!found) return promise.finish(std::nullopt);
    const std::optional<Keyspace> for_caller = Keyspace(state, *found->slot_);
    promise->follow(found->catch_up_async(end - promise->now(), [=](const Result<void>& fresh) {
      promise.finish(fresh.map([&] { return for_caller; }));
    }));
  });
  return promise.pending();
}

// ---- stability ----

Version Keyspace::stable_version() const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  if (!access) return {};
  access->engine().acknowledge(slot_->keyspace(*access), access->now());
  return access->engine().stable_version(slot_->keyspace(*access));
}

StabilityReport Keyspace::stability() const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  if (!access) return {};
  return state_->quorums.members().stability(access->engine(), slot_->keyspace(*access), slot_->name,
                                             access->now());
}

Result<void> Keyspace::wait_stable(const Version& version, std::chrono::milliseconds timeout) const {
  return state_->notifier.wait(stability_of(*slot_, state_->quorums.members(), version), timeout);
}

PendingCall Keyspace::wait_stable_async(const Version& version, std::chrono::milliseconds timeout,
                                        Completion<void> done) const {
  return await_async(state_, {stability_of(*slot_, state_->quorums.members(), version)}, timeout,
                     std::move(done));
}

}  // namespace syncline

// What applications do with members: list them, and ask what all of them have.
#include <utility>

#include "store/keyspace.h"
#include "store/replica/replica_state.h"

namespace syncline {
namespace {

constexpr std::size_t label_bytes_max = 256;

}  // namespace

std::string Replica::member_id() const { return state_->quorums.members().own_id(); }

Result<void> Replica::add_member(std::string_view id, std::string_view label) {
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  if (!is_member_id(id))
    return failure(Errc::invalid_argument,
                   "a member's id has 16 hexadecimal digits: use member_id() of that replica");
  if (label.size() > label_bytes_max) return failure(Errc::invalid_argument, "a label has at most 256 bytes");
  CallTurn turn(state_);
  return turn.finish(
      turn->quorums.write_list(turn.open_access(), [&](Update& tx) { tx.reg(id).set(Value(label)); }));
}

Result<void> Replica::remove_member(std::string_view id) {
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  CallTurn turn(state_);
  return turn.finish(turn->quorums.remove_member(turn.open_access(), id));
}

Result<std::vector<Member>> Replica::members() const {
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  auto lock = state_->gate.lock();
  const WriteAccess access = lock.open_access();
  const ReadAccess on_disk(access, ReadAccess::View::persisted);
  return state_->quorums.members().read(access.engine());
}

// ---- waiting for members ----

Result<Reached> Keyspace::confirm(const Version& version, Quorum quorum,
                                  std::chrono::milliseconds timeout) const {
  return state_->quorums.confirm(turns_of(state_), *slot_, version, quorum, timeout);
}

std::unique_ptr<Polled<Reached>> Keyspace::begin_confirm(Version version, Quorum quorum,
                                                         std::chrono::milliseconds timeout) const {
  return state_->quorums.begin_confirm(turns_of(state_), *slot_, std::move(version), quorum, timeout);
}

Result<std::optional<Keyspace>> Replica::catch_up(std::string_view name, std::chrono::milliseconds timeout) {
  const Quorums::Deadline deadline = Quorums::deadline_after(timeout);
  const Result<void> asked = state_->quorums.look_for(name, deadline);
  if (!asked) return tl::unexpected(asked.error());
  std::optional<Keyspace> found = find_keyspace(name);
  if (!found) return found;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  if (const auto done = found->catch_up(std::max(left, std::chrono::milliseconds(0))); !done)
    return tl::unexpected(done.error());
  return found;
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
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  {
    auto lock = state_->gate.lock();
    const auto access = slot_->enter(lock);
    if (access && access->engine().members_of(slot_->keyspace(*access)).empty())
      return failure(Errc::invalid_argument, "there are no members: add one with Replica::add_member()");
  }
  const auto why_not = [&](const WriteAccess& access) -> std::optional<Error> {
    KeyspaceState& keyspace = slot_->keyspace(access);
    access.engine().acknowledge(keyspace, access.now());
    if (access.engine().is_stable(keyspace, version)) return std::nullopt;
    std::string detail = "not all members are known to have the version";
    const char* before = "; waiting for ";
    for (const std::string& id : state_->quorums.members()
                                     .stability(access.engine(), keyspace, slot_->name, access.now())
                                     .waiting_for)
      detail += std::exchange(before, ", ") + id;
    return Error{Errc::timeout, std::move(detail)};
  };
  return state_->notifier.wait(*slot_, timeout, why_not);
}

}  // namespace syncline

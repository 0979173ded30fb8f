// What applications do with members: list them, and ask what all of them have.
#include "store/keyspace.h"
#include "store/replica/replica_state.h"
#include "sync/holding.h"

namespace syncline {
namespace {

constexpr std::size_t label_bytes_max = 256;

// Changes the list of members, and returns when the change is on disk.
Result<void> write_members(ReplicaState& state, absl::FunctionRef<void(Update&)> write) {
  if (const auto why = state.refusal()) return tl::unexpected(*why);
  auto list = state.engine->open_keyspace(members_keyspace);
  if (!list) return tl::unexpected(list.error());
  if (state.engine->access(**list) < Access::carry)
    return failure(Errc::denied,
                   "the policy doesn't let this replica change the members: do it on a hub without limits, "
                   "or give this hub carry in syncline.members");
  Transaction transaction = state.engine->begin(**list, state.now());
  Update update(transaction);
  write(update);
  const auto written = state.engine->commit(std::move(transaction));
  auto stored = state.share_commit(ReplicaState::Commit::now);
  state.links.wake_later();
  if (!written) return tl::unexpected(written.error());
  return stored;
}

Result<void> remove_listed(ReplicaState& state, std::string_view id) {
  const auto listed = state.members.read(*state.engine);
  if (!listed) return tl::unexpected(listed.error());
  if (std::none_of(listed->begin(), listed->end(), [&](const Member& each) { return each.id == id; }))
    return failure(Errc::invalid_argument, "no member has this id: members() returns the list");
  return write_members(state, [&](Update& tx) { tx.erase(id); });
}

// A member lacks what others confirmed before it began to hold a keyspace. So fresh reads mustn't count it
// there until it has caught up.
Result<void> doubt_new_share(ReplicaState& state) {
  const HeldKeyspaces& holding = state.engine->holding();
  const MemberShare listed = state.members.listed_share();
  if (holding.has_prefix_beyond(listed)) state.recovery.doubt_everything(state);
  const std::vector<std::string> names = holding.others_beyond(listed);
  return names.empty() ? Result<void>() : state.recovery.doubt(state, names);
}

}  // namespace

// Reads the list if it changed on disk, and makes sure that it has this store's current id.
void ReplicaState::tend_members(Hold hold) {
  KeyspaceState* const list = engine->find_keyspace(members_keyspace);
  // Looks again after this store wrote to the list. If the list keeps changing, the next call goes on.
  for (int looks = 0; looks < 3 && list != nullptr && members.is_outdated(*engine, *list); ++looks) {
    const auto must_announce = members.look(*engine, *list);
    if (!must_announce) return;
    if (*must_announce && (writer.refusal() || !doubt_new_share(*this))) return;
    if (!*must_announce || !members.announce(*engine, *list, now())) {
      if (members.settle(*engine, *list)) links.wake_later();
      return;
    }
    // On error, everything was undone, and the next call tries again.
    if (!commit(hold) || closed() || writer.flight()) return;
  }
}

std::string Replica::member_id() const { return state_->members.own_id(); }

Result<void> Replica::add_member(std::string_view id, std::string_view label) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (!is_member_id(id))
    return failure(Errc::invalid_argument,
                   "a member's id has 16 hexadecimal digits: use member_id() of that replica");
  if (label.size() > label_bytes_max) return failure(Errc::invalid_argument, "a label has at most 256 bytes");
  Turn turn(state_);
  return turn.finish(write_members(*turn, [&](Update& tx) { tx.reg(id).set(Value(label)); }));
}

Result<void> Replica::remove_member(std::string_view id) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  return turn.finish(remove_listed(*turn, id));
}

Result<std::vector<Member>> Replica::members() const {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto lock = state_->mutex.lock();
  const PersistedView view(*state_->engine);
  return state_->members.read(*state_->engine);
}

// ---- stability ----

Version Keyspace::stable_version() const {
  const auto lock = state_->mutex.lock();
  KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return {};
  state_->engine->acknowledge(*keyspace, state_->now());
  return state_->engine->stable_version(*keyspace);
}

StabilityReport Keyspace::stability() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return {};
  return state_->members.stability(*state_->engine, *keyspace, slot_->name, state_->now());
}

Result<void> Keyspace::wait_stable(const Version& version, std::chrono::milliseconds timeout) const {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  {
    const auto lock = state_->mutex.lock();
    const KeyspaceState* const keyspace = state_->find(*slot_);
    if (keyspace != nullptr && state_->engine->members_of(*keyspace).empty())
      return failure(Errc::invalid_argument, "there are no members: add one with Replica::add_member()");
  }
  return wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    state_->engine->acknowledge(*slot_->keyspace, state_->now());
    if (state_->engine->is_stable(*keyspace, version)) return std::nullopt;
    std::string detail = "not all members are known to have the version";
    const char* before = "; waiting for ";
    for (const std::string& id :
         state_->members.stability(*state_->engine, *keyspace, slot_->name, state_->now()).waiting_for)
      detail += std::exchange(before, ", ") + id;
    return Error{Errc::timeout, std::move(detail)};
  });
}

}  // namespace syncline

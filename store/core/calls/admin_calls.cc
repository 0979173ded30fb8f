#include <algorithm>
#include <utility>

#include "store/core/keyspaces/first_change.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/core/replica_state.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/own/printed_token.h"

namespace syncline {
namespace {

bool is_listed_by_hub(const Links& links, std::string_view name) {
  return std::any_of(links.all().begin(), links.all().end(), [name](const auto& link) {
    return link->session && link->session->is_to_hub() && link->session->peer_lists(name);
  });
}

}  // namespace

std::optional<Result<Version>> KeyspaceAdmin::create(std::string_view name, const FirstChange& change) const {
  if (name == members_keyspace || name == hubs_keyspace || is_agreed(name) || has_votes(name))
    return failure(Errc::invalid_argument, "only an ordinary keyspace begins with a write");
  if (change.token &&
      (change.token->empty() || PrintedToken::of(*change.token).name.size() > Keyspace::token_bytes_max))
    return failure(Errc::invalid_argument, "a token has 1 to 256 bytes");
  CallTurn turn(state_);
  turn->keyspaces.finish_drop(turn.lock(), name);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (access->engine().find_keyspace(name) != nullptr) return turn.finish(std::nullopt);
  return turn.finish(
      create_on_trial(std::move(*access), turn->committer, turn->keyspaces, turn->links, name, change));
}

Keyspace KeyspaceAdmin::handle(std::string_view name) const {
  const auto lock = state_->gate.lock();
  return {state_, state_->keyspaces.slot(name)};
}

Result<void> KeyspaceAdmin::check_whole(std::string_view name) const {
  {
    // Most calls needn't wait for a long write.
    const ReadAccess reading(state_->gate, ReadAccess::View::persisted);
    if (reading.find_keyspace(dropped_keyspace) == nullptr) return {};
    const KeyspaceSlot* const slot = state_->keyspaces.find_slot(name);
    if (slot != nullptr && slot->is_whole) return {};
  }
  auto lock = state_->gate.lock();
  if (!lock.is_open() || !awaits_former_data(lock.open_access(), state_->links, name)) return {};
  return tl::unexpected(former_data_error(name));
}

void KeyspaceAdmin::wait_whole(std::string_view name, std::chrono::milliseconds timeout) const {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto lock = state_->gate.lock();
  while (lock.is_open() && is_listed_by_hub(state_->links, name) &&
         awaits_former_data(lock.open_access(), state_->links, name))
    if (!lock.wait_for_change(deadline)) return;
}

bool KeyspaceAdmin::is_on_hub(std::string_view name) const {
  const auto lock = state_->gate.lock();
  return is_listed_by_hub(state_->links, name);
}

bool KeyspaceAdmin::is_device(std::string_view name) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  const KeyspaceState* const keyspace = access ? access->engine().find_keyspace(name) : nullptr;
  return keyspace != nullptr && access->engine().delivery_desk().is_device(*keyspace);
}

KeyspaceAdmin::Lags KeyspaceAdmin::lags() const {
  Lags lags;
  const auto add = [&lags](const std::string& name, const PeerLag& lag) {
    KeyspaceLag& sum = lags[name];
    ++(lag.changes > 0 ? sum.behind : sum.comparing);
    sum.worst.changes = std::max(sum.worst.changes, lag.changes);
    if (lag.since) sum.worst.since = std::min(*lag.since, sum.worst.since.value_or(*lag.since));
  };
  const auto lock = state_->gate.lock();
  for (const auto& link : state_->links.all())
    if (link->session) link->session->for_each_unequal(add);
  return lags;
}

void KeyspaceAdmin::for_each_session(absl::FunctionRef<void(const Session&)> visit) const {
  const auto lock = state_->gate.lock();
  for (const auto& link : state_->links.all())
    if (link->session && link->session->established()) visit(*link->session);
}

Result<void> KeyspaceAdmin::await_disk() const {
  CallTurn turn(state_);
  const auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  return turn.finish(Result<void>());
}

}  // namespace syncline

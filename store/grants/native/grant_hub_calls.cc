// The calls of a hub that keeps grants.
#include <algorithm>
#include <array>
#include <utility>

#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/dropping/drops.h"
#include "store/grants/replica_grants.h"

namespace syncline {

void ReplicaGrants::serve(std::shared_ptr<const GrantSource> source,
                          std::weak_ptr<GrantAuthority> authority) const {
  auto lock = state_->gate.lock();
  if (const auto access = lock.access()) access->engine().grants().use(std::move(source));
  state_->grant_authority = std::move(authority);
}

std::shared_ptr<GrantCall> ReplicaGrants::take_call() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access ? access->engine().grants().take_call() : nullptr;
}

void ReplicaGrants::answer(GrantCall& call, std::string bytes) const {
  {
    const auto lock = state_->gate.lock();
    call.answer = std::move(bytes);
  }
  call.name.empty() ? wake_links() : wake_links_of(call.name);
}

void ReplicaGrants::wake_links_of(const std::string& name) const {
  auto lock = state_->gate.lock();
  state_->named_links.wake_later(name, state_->links);
  state_->notifier.wake_links(lock);
}

void ReplicaGrants::wake_links() const {
  auto lock = state_->gate.lock();
  state_->links.wake_all_later();
  state_->notifier.wake_links(lock);
}

bool ReplicaGrants::has_link_to_hub() const {
  const auto lock = state_->gate.lock();
  return std::ranges::any_of(state_->links.all(),
                             [](const auto& link) { return link->session && link->session->is_to_hub(); });
}

std::vector<std::string> ReplicaGrants::keyspaces_under(std::string_view prefix) const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  return lock.open_access().engine().keyspace_names_under(prefix);
}

Result<bool> ReplicaGrants::drop_if_deleted(const std::string& keyspace) const {
  const auto is_due = [&](Engine& engine) {
    return engine.find_keyspace(keyspace) != nullptr && engine.grants().refusal(engine, keyspace);
  };
  CallTurn turn(state_);
  if (!turn.is_open() || !is_due(turn.open_access().engine())) return turn.finish(Result<bool>(false));
  auto access = turn->committer.await_idle(turn.lock());
  if (!access || !is_due(access->engine())) return turn.finish(Result<bool>(false));
  const Result<void> dropped = turn->drops.drop(std::move(*access), std::array{keyspace}).stored;
  if (!dropped) return turn.fail(dropped.error());
  turn->log.add(Notice{Notice::Kind::evicted, keyspace, "it was deleted"});
  return turn.finish(Result<bool>(true));
}

std::string ReplicaGrants::fact(std::string_view key) const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access ? std::string(access->engine().told().find(key)) : std::string();
}

Result<void> ReplicaGrants::store_fact(std::string_view key, std::string_view bytes) const {
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  access->engine().told().set(key, bytes);
  turn->evictions.save(*access);
  return turn.finish(turn->committer.commit(std::move(*access), Need::durable).stored);
}

Result<void> ReplicaGrants::vote_as(std::string_view keyspace, const ActorId& voter) const {
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  const Result<void> taken = turn->agreements.council(*access).vote_as(keyspace, voter, access->now());
  if (!taken) return turn.fail(taken.error());
  return turn.finish(turn->committer.commit(std::move(*access), Need::durable).stored);
}

}  // namespace syncline

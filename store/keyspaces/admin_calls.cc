#include "store/keyspaces/keyspace_admin.h"

#include <algorithm>
#include <utility>

#include "store/dropping/former_data.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"
#include "sync/seed.h"

namespace syncline {
namespace {

// A keyspace on trial (Engine::begin_trial()). It is discarded unless keep() was called.
class KeyspaceTrial {
 public:
  KeyspaceTrial(ReplicaState& state, std::string_view name) : state_(state), name_(name) {
    // Watchers that wait for the keyspace must get its first change.
    if (const auto found = state_.slots.find(name_); found != state_.slots.end()) state_.find(found->second);
  }
  KeyspaceTrial(const KeyspaceTrial&) = delete;
  KeyspaceTrial& operator=(const KeyspaceTrial&) = delete;
  ~KeyspaceTrial() {
    if (state_.engine->end_trial(keeps_)) {
      state_.links.wake_later();
    } else if (const auto found = state_.slots.find(name_); found != state_.slots.end()) {
      found->second.keyspace = nullptr;
    }
  }

  void keep() { keeps_ = true; }

 private:
  ReplicaState& state_;
  std::string_view name_;
  bool keeps_ = false;
};

Result<Version> apply_first_change(ReplicaState& state, KeyspaceState& keyspace, std::string_view name,
                                   const KeyspaceAdmin::FirstChange& change) {
  const auto write = [&](Transaction& transaction) {
    const Inside inside(state.mutex);
    Update update(transaction);
    change.write(update);
  };
  const FairLock::Pausing pausing(state.mutex.base());
  if (change.is_seed) {
    const auto seed = Seed::make(name, state.engine->options(), write);
    return seed ? state.engine->seed(keyspace, *seed) : tl::unexpected(seed.error());
  }
  const bool lacks_data = awaits_former_data(state, name);
  Transaction transaction = state.engine->begin(keyspace, {.wall = state.keeper.wall_time()});
  write(transaction);
  if (lacks_data) return commit_without_former_data(*state.engine, name, std::move(transaction));
  return state.engine->commit(std::move(transaction));
}

// Keeps the lock until the store has taken the change, so that no link can announce the keyspace before.
Result<Version> create_on_trial(ReplicaState& state, std::string_view name,
                                const KeyspaceAdmin::FirstChange& change) {
  if (change.token)
    if (auto repeated = repeated_since_drop(state, name, *change.token)) return *std::move(repeated);
  if (const auto refused = state.refusal()) return tl::unexpected(*refused);
  const auto keyspace = state.engine->begin_trial(name);
  if (!keyspace) return tl::unexpected(keyspace.error());
  std::optional<KeyspaceTrial> trial(std::in_place, state, name);
  Result<Version> written = apply_first_change(state, **keyspace, name, change);
  if (!written) return written;
  KeyspaceSlot& slot = state.slot(name);
  // Once hubs have the new keyspace, they no longer show that the former one is gone.
  if (state.find(slot) != nullptr) begin_without_former_data(state, slot);
  if (change.token) {
    state.writer.tokens().remember(slot.life, *change.token);
    if (state.has_store) state.writer.tokens().store_later(slot.life, slot.name, *change.token);
  }
  const Result<void> stored = state.commit_alone([&](const Result<void>& taken) {
    if (taken) trial->keep();
    trial.reset();
  });
  return stored ? written : tl::unexpected(stored.error());
}

bool is_listed_by_hub(const Links& links, std::string_view name) {
  return std::any_of(links.all().begin(), links.all().end(), [name](const auto& link) {
    return link->session && link->session->is_to_hub() && link->session->peer_lists(name);
  });
}

}  // namespace

std::optional<Result<Version>> KeyspaceAdmin::create(std::string_view name, const FirstChange& change) const {
  if (name == members_keyspace || name == hubs_keyspace || is_agreed(name) || has_votes(name))
    return failure(Errc::invalid_argument, "only an ordinary keyspace begins with a write");
  if (change.token && (change.token->empty() || change.token->size() > Keyspace::token_bytes_max))
    return failure(Errc::invalid_argument, "a token has 1 to 256 bytes");
  Turn turn(state_);
  turn->finish_drop(name);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  if (turn->engine->find_keyspace(name) != nullptr) return turn.finish(std::nullopt);
  return turn.finish(create_on_trial(*turn, name, change));
}

Keyspace KeyspaceAdmin::handle(std::string_view name) const {
  const auto lock = state_->mutex.lock();
  return {state_, state_->slot(name)};
}

Result<void> KeyspaceAdmin::check_whole(std::string_view name) const {
  {
    const auto lock = state_->mutex.lock_to_read();  // Most calls needn't wait for a long write.
    if (state_->closed() || DropNotes(*state_->engine).empty()) return {};
    const auto slot = state_->slots.find(name);
    if (slot != state_->slots.end() && slot->second.is_whole) return {};
  }
  const auto lock = state_->mutex.lock();
  if (state_->closed() || !awaits_former_data(*state_, name)) return {};
  return tl::unexpected(former_data_error(name));
}

void KeyspaceAdmin::wait_whole(std::string_view name, std::chrono::milliseconds timeout) const {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto lock = state_->mutex.lock();
  while (!state_->closed() && is_listed_by_hub(state_->links, name) && awaits_former_data(*state_, name))
    if (!state_->mutex.wait_for_change(lock, deadline)) return;
}

bool KeyspaceAdmin::is_on_hub(std::string_view name) const {
  const auto lock = state_->mutex.lock();
  return is_listed_by_hub(state_->links, name);
}

KeyspaceAdmin::Lags KeyspaceAdmin::lags() const {
  Lags lags;
  const auto add = [&lags](const std::string& name, const PeerLag& lag) {
    KeyspaceLag& sum = lags[name];
    ++(lag.changes > 0 ? sum.behind : sum.comparing);
    sum.worst.changes = std::max(sum.worst.changes, lag.changes);
    if (lag.since) sum.worst.since = std::min(*lag.since, sum.worst.since.value_or(*lag.since));
  };
  const auto lock = state_->mutex.lock();
  for (const auto& link : state_->links.all())
    if (link->session) link->session->for_each_unequal(add);
  return lags;
}

}  // namespace syncline

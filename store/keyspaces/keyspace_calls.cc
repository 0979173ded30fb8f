#include "store/keyspace.h"

#include <algorithm>
#include <type_traits>

#include "crdt/reading.h"
#include "store/dropping/former_data.h"
#include "store/keyspaces/leaf_group.h"
#include "store/keyspaces/update_batch.h"
#include "store/replica/replica_state.h"
#include "store/watch/document_events.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// Longer waits would overflow steady_clock.
constexpr std::chrono::milliseconds longest_wait = std::chrono::hours(24 * 365);

Result<Version> wrong_token() { return failure(Errc::invalid_argument, "a token has 1 to 256 bytes"); }

Result<void> need_logs(ReplicaState& state) {
  if (state.mutex.is_inside()) return tl::unexpected(inside_error());
  const auto lock = state.mutex.lock();
  return state.need_logs();
}

}  // namespace

Keyspace::Keyspace(std::shared_ptr<ReplicaState> state, KeyspaceSlot& slot)
    : state_(std::move(state)), slot_(&slot) {}

const std::string& Keyspace::name() const { return slot_->name; }
const std::string& Keyspace::kept_name() const { return slot_->name; }

// ---- writing ----

Result<Version> Keyspace::update(absl::FunctionRef<void(Update&)> write) {
  return this->write(nullptr, write);
}
Result<Version> Keyspace::update(std::string_view token, absl::FunctionRef<void(Update&)> write) {
  if (token.empty() || token.size() > token_bytes_max) return wrong_token();
  return this->write(&token, write);
}

namespace {

// Runs `write`, and applies what it wrote.
[[gnu::always_inline]] inline Result<Version> run_update(ReplicaState& state, KeyspaceSlot& slot,
                                                         absl::FunctionRef<void(Update&)> write) {
  const bool lacks_data = !slot.is_whole && begin_without_former_data(state, slot);
  Transaction transaction = state.engine->begin(*slot.keyspace, {.wall = state.keeper.wall_time()});
  {
    const Inside inside(state.mutex);
    Update update(transaction);
    write(update);
  }
  if (state.writer.refusal()) state.screen_update(transaction);
  state.links.wake_later();
  if (lacks_data) return commit_without_former_data(*state.engine, slot.name, std::move(transaction));
  return state.engine->commit(std::move(transaction));
}

// Like run_update(), for a replica without a file. It has nothing to commit.
Result<Version> write_in_memory(ReplicaState& state, KeyspaceSlot& slot,
                                absl::FunctionRef<void(Update&)> write) {
  Result<Version> written = run_update(state, slot, write);
  if (state.engine->has_events()) static_cast<void>(state.drain_engine());  // Only a file can fail.
  return written;
}

// Like run_update(), but also remembers the token, if there is one.
Result<Version> write_to(ReplicaState& state, KeyspaceSlot& slot, const std::string_view* token,
                         absl::FunctionRef<void(Update&)> write) {
  const FairLock::Pausing pausing(state.mutex.base());
  const std::size_t before = state.engine->leaf_memory_bytes(*slot.keyspace);
  Result<Version> written = run_update(state, slot, write);
  if (written && token != nullptr) {
    UpdateTokens& tokens = state.writer.tokens();
    tokens.remember(slot.life, *token);
    if (state.has_store) tokens.store_later(slot.life, slot.name, std::string(*token));
  }
  state.schedule.add(std::max(state.engine->leaf_memory_bytes(*slot.keyspace), before) - before);
  return written;
}

// Writes, commits, and ends the turn.
[[gnu::noinline]] Result<Version> write_and_commit(Turn& turn, KeyspaceSlot& slot,
                                                   const std::string_view* token,
                                                   absl::FunctionRef<void(Update&)> write) {
  if (turn->has_store) turn->callers.arrive();
  if (turn->find(slot) == nullptr) return turn.fail(slot.problem);
  const auto repeated = token != nullptr ? repeated_update(*turn, slot, *token) : std::nullopt;
  if (repeated && turn->schedule.gathers()) return turn.finish(Result<Version>(*repeated));
  if (!repeated)
    if (const auto refused = turn->update_refusal()) return turn.fail(*refused);
  Result<Version> written = repeated ? *repeated : write_to(*turn, slot, token, write);
  // Even an update that wrote nothing waits, because its result may rest on changes that aren't on disk yet.
  const Result<void> stored = turn.finish_update();
  if (!stored) return tl::unexpected(stored.error());
  return written;
}

[[gnu::cold]] Result<Version> refuse_write(const ReplicaState& state, const KeyspaceSlot& slot) {
  if (state.mutex.is_inside()) return tl::unexpected(inside_error());
  if (slot.name == members_keyspace) return tl::unexpected(system_error());
  if (is_local_keyspace(slot.name)) return tl::unexpected(aside_error());
  return failure(Errc::invalid_argument, "only Keyspace::agree() writes to the votes of an agreed keyspace");
}

bool takes_updates(const ReplicaState& state, const KeyspaceSlot& slot) {
  return !state.mutex.is_inside() && slot.name != members_keyspace && !has_votes(slot.name) &&
         !is_local_keyspace(slot.name);
}

// Makes one update of a batch, and commits nothing.
Result<Version> write_in_batch(ReplicaState& state, KeyspaceSlot& slot, const std::string_view* token,
                               absl::FunctionRef<void(Update&)> write) {
  if (token != nullptr && (token->empty() || token->size() > Keyspace::token_bytes_max)) return wrong_token();
  if (!takes_updates(state, slot)) return refuse_write(state, slot);
  if (state.find(slot) == nullptr) return tl::unexpected(slot.problem);
  if (token != nullptr)
    if (auto repeated = repeated_update(state, slot, *token)) return *std::move(repeated);
  if (const auto refused = state.update_refusal()) return tl::unexpected(*refused);
  return write_to(state, slot, token, write);
}

}  // namespace

std::vector<Result<Version>> UpdateBatch::run(absl::FunctionRef<void()> before_waiting) const {
  std::vector<Result<Version>> results;
  if (entries_.empty()) {
    before_waiting();
    return results;
  }
  const std::shared_ptr<ReplicaState>& state = entries_.front().keyspace.state_;
  SYNCLINE_ASSERT(!state->mutex.is_inside());
  state->callers.announce();
  Turn turn(state);
  state->callers.arrive();
  for (const Entry& entry : entries_) {
    const std::string_view token = entry.token ? std::string_view(*entry.token) : std::string_view();
    results.push_back(
        write_in_batch(*turn, *entry.keyspace.slot_, entry.token ? &token : nullptr, entry.write));
  }
  before_waiting();
  if (turn->closed()) return turn.finish(std::move(results));
  if (const Result<void> stored = turn.finish_update(); !stored)
    results.assign(results.size(), tl::unexpected(stored.error()));
  return results;
}

Result<Version> Keyspace::write(const std::string_view* token, absl::FunctionRef<void(Update&)> write) {
  if (!takes_updates(*state_, *slot_)) return refuse_write(*state_, *slot_);
  if (state_->has_store) state_->callers.announce();
  Turn turn(state_);
  if (token != nullptr || turn->has_store || slot_->keyspace == nullptr)
    return write_and_commit(turn, *slot_, token, write);
  Result<Version> written = write_in_memory(*turn, *slot_, write);
  turn.finish();
  return written;
}

// ---- reads ----

// Returns the result of fn(Reader&), or the error of the read.
template <class Fn>
auto Keyspace::look(Fn&& fn) const {
  using Answer = std::invoke_result_t<Fn, Reader&>;
  if (state_->mutex.is_inside()) return Result<Answer>(tl::unexpected(inside_error()));
  const auto lock = state_->mutex.lock_to_read(slot_->shows_persisted);
  KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return Result<Answer>(tl::unexpected(slot_->problem));
  const PersistedView view(*state_->engine, slot_->shows_persisted);
  Reader reader(*state_->engine, *keyspace);
  const auto see_to_damage = [&] {
    if (reader.error() && reader.error()->code == Errc::damaged) state_->scrub_soon();
  };
  if constexpr (std::is_void_v<Answer>) {
    fn(reader);
    see_to_damage();
    return reader.error() ? Result<void>(tl::unexpected(*reader.error())) : Result<void>();
  } else {
    Result<Answer> answer = fn(reader);
    see_to_damage();
    if (reader.error()) answer = tl::unexpected(*reader.error());
    return answer;
  }
}

Result<void> Keyspace::read(absl::FunctionRef<void(Reader&)> look_at) const {
  return look([&](Reader& reader) {
    const Inside inside(state_->mutex);
    look_at(reader);
  });
}

Result<void> Keyspace::for_each_key(std::string_view prefix,
                                    absl::FunctionRef<bool(std::string_view key, Type type)> visit) const {
  return look([&](Reader& reader) {
    const Inside inside(state_->mutex);
    for_each_group(reader, prefix, [&](const LeafGroup& group) {
      return !object_exists(reader, group.key, group.type) || visit(group.key, group.type);
    });
  });
}

Result<std::string> Keyspace::to_json(std::string_view prefix, JsonTypes types) const {
  return look([&](Reader& reader) { return syncline::to_json(reader, prefix, types); });
}

Result<std::vector<LiveWrite>> Keyspace::describe(std::string_view key) const {
  if (auto logs = need_logs(*state_); !logs) return tl::unexpected(logs.error());
  return look([&](Reader& reader) {
    std::vector<LiveWrite> all;
    std::vector<std::string> documents;
    std::string buffer;
    reader.scan(Place(key).path(), [&](std::string_view leaf, std::span<const LiveDotView> live) {
      if (const auto document = enclosing_document(leaf)) {
        if (documents.empty() || documents.back() != document->place) documents.emplace_back(document->place);
        return true;
      }
      const auto object = object_leaf(leaf);
      std::string_view element;
      if (!object || !flat_element(leaf, object->prefix_size(), buffer, element)) return true;
      LiveWrite write;
      for (auto& [map, name] : path_names(object->place).names) write.path.push_back(std::move(name));
      write.type = object->type;
      write.element = element;
      const std::vector<Value> shown = leaf_reading(write.type, element, live);
      for (const LiveDotView& dot : live) {
        write.dot = dot.dot;
        const auto made = state_->engine->made_at(*slot_->keyspace, dot.dot);
        const std::uint64_t hlc = made.value_or(dot.stamp);
        write.time = hlc == 0 ? std::nullopt : std::optional(Hlc::to_wall(hlc));
        write.values = leaf_reading(write.type, element, {&dot, 1});
        write.lost = !std::includes(shown.begin(), shown.end(), write.values.begin(), write.values.end());
        all.push_back(write);
      }
      return true;
    });
    for (const std::string& path : documents) add_document_writes(reader, Place::at(path), all);
    return all;
  });
}

// ---- waiting ----

Result<void> Keyspace::wait_for(const Version& version, std::chrono::milliseconds timeout) const {
  return wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    if (state_->engine->version(*keyspace).includes(version)) return std::nullopt;
    return Error{Errc::timeout, "the version didn't arrive in time"};
  });
}

// Waits until `why_not` returns nothing. After the timeout, fails with the last reason that it returned.
Result<void> Keyspace::wait(std::chrono::milliseconds timeout,
                            absl::FunctionRef<std::optional<Error>(const KeyspaceState*)> why_not) const {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  const auto deadline = std::chrono::steady_clock::now() + std::min(timeout, longest_wait);
  auto lock = state_->mutex.lock();
  Result<void> outcome;
  for (bool late = false;;) {
    KeyspaceState* keyspace = state_->find(*slot_);
    if (keyspace == nullptr) {
      outcome = tl::unexpected(slot_->problem);
      break;
    }
    auto reason = [&] {
      const PersistedView view(*state_->engine, slot_->shows_persisted);
      return why_not(keyspace);
    }();
    if (!reason) break;
    if (late) {
      outcome = tl::unexpected(std::move(*reason));
      break;
    }
    // `why_not` may have asked peers. Waking links releases the lock, so look again.
    if (state_->links.wake(lock, nullptr, state_->log)) continue;
    late = !state_->mutex.wait_for_change(lock, deadline);
  }
  return outcome;
}

Result<void> Keyspace::wait_until(absl::FunctionRef<bool(Reader&)> enough,
                                  std::chrono::milliseconds timeout) const {
  return wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    Reader reader(*state_->engine, *keyspace);
    const Inside inside(state_->mutex);
    const bool done = enough(reader);
    if (reader.error()) return reader.error();
    if (done) return std::nullopt;
    return Error{Errc::timeout, "the condition wasn't met in time"};
  });
}

Result<std::vector<std::string>> Keyspace::changes_since(const Version& version) const {
  if (auto logs = need_logs(*state_); !logs) return tl::unexpected(logs.error());
  auto answer = look([&](Reader& reader) { return reader.changes_since(version); });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

Result<std::vector<std::string>> Reader::changes_since(const Version& version) const {
  auto leaves = engine_.touched_since(keyspace_, version);
  if (!leaves) return leaves;
  std::vector<std::string> keys;
  LeafGroup group;
  for (const std::string& leaf : *leaves) {  // The leaves are sorted, and so are their keys.
    if (parse_group(leaf, group) != 0 && (keys.empty() || keys.back() != group.key))
      keys.push_back(group.key);
  }
  return keys;
}

std::uint64_t Keyspace::repairs() const {
  const auto lock = state_->mutex.lock_to_read(slot_->shows_persisted);
  const KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return 0;
  const PersistedView view(*state_->engine, slot_->shows_persisted);
  return state_->engine->repairs(*keyspace);
}

Version Keyspace::version() const {
  const auto lock = state_->mutex.lock_to_read(slot_->shows_persisted);
  const KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return {};
  const PersistedView view(*state_->engine, slot_->shows_persisted);
  return state_->engine->version(*keyspace);
}

DigestPair Keyspace::digests() const {
  const auto lock = state_->mutex.lock_to_read(slot_->shows_persisted);
  const KeyspaceState* keyspace = state_->find(*slot_);
  if (keyspace == nullptr) return {};
  const PersistedView view(*state_->engine, slot_->shows_persisted);
  return state_->engine->digests(*keyspace);
}

std::optional<ActorId> Keyspace::actor() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* keyspace = state_->find(*slot_);
  return keyspace == nullptr ? std::nullopt : state_->engine->own_actor(*keyspace);
}

Result<ActorId> Keyspace::reserve_actor() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  KeyspaceState* const keyspace = turn->find(*slot_);
  if (keyspace == nullptr) return turn.fail(slot_->problem);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  const ActorId actor = turn->engine->reserve_actor(*keyspace);
  const auto stored = turn->share_commit(ReplicaState::Commit::now);
  return turn.finish(stored ? Result<ActorId>(actor) : tl::unexpected(stored.error()));
}

std::uint64_t Keyspace::pending() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* keyspace = state_->find(*slot_);
  return keyspace == nullptr ? 0 : state_->engine->pending(*keyspace);
}

PeerLag Keyspace::lag_of(const Version& version) const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* keyspace = state_->find(*slot_);
  return keyspace == nullptr ? PeerLag() : lag_behind(*keyspace, version);
}

Result<void> Keyspace::flush() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (turn->find(*slot_) == nullptr) return turn.fail(slot_->problem);
  if (const auto done = turn->share_commit(ReplicaState::Commit::now); !done) return turn.fail(done.error());
  if (const auto undone = std::exchange(slot_->undone, std::nullopt)) return turn.fail(*undone);
  return turn.finish(Result<void>());
}

bool Keyspace::durable(const Version& version) const {
  const auto lock = state_->mutex.lock_to_read();
  const KeyspaceState* keyspace = state_->find(*slot_);
  return keyspace != nullptr && state_->engine->persisted_version(*keyspace).includes(version);
}

}  // namespace syncline

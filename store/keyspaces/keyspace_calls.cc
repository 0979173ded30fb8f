#include <algorithm>
#include <type_traits>
#include <utility>

#include "crdt/reading.h"
#include "store/edits/judge_access.h"
#include "store/json/keyspace_json.h"
#include "store/keyspace.h"
#include "store/keyspaces/leaf_group.h"
#include "store/keyspaces/update_batch.h"
#include "store/replica/replica_state.h"
#include "store/watch/document_events.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

Result<Version> wrong_token() { return failure(Errc::invalid_argument, "a token has 1 to 256 bytes"); }

Result<void> need_logs(ReplicaGate& gate, Committer& committer) {
  if (gate.is_inside()) return tl::unexpected(inside_error());
  auto lock = gate.lock();
  return lock.is_open() ? committer.need_logs(lock.open_access()) : Result<void>();
}

Result<std::vector<std::string>> keys_changed_since(const Engine& engine, const KeyspaceState& keyspace,
                                                    const Version& version) {
  auto leaves = engine.touched_since(keyspace, version);
  if (!leaves) return leaves;
  std::vector<std::string> keys;
  LeafGroup group;
  for (const std::string& leaf : *leaves) {  // The leaves are sorted, and so are their keys.
    if (parse_group(leaf, group) != 0 && (keys.empty() || keys.back() != group.key))
      keys.push_back(group.key);
  }
  return keys;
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

[[gnu::cold]] Result<Version> refuse_write(const ReplicaGate& gate, const KeyspaceSlot& slot) {
  if (gate.is_inside()) return tl::unexpected(inside_error());
  if (slot.name == members_keyspace) return tl::unexpected(system_error());
  if (is_local_keyspace(slot.name)) return tl::unexpected(aside_error());
  return failure(Errc::invalid_argument, "only Keyspace::agree() writes to the votes of an agreed keyspace");
}

bool takes_updates(const ReplicaGate& gate, const KeyspaceSlot& slot) {
  return !gate.is_inside() && slot.name != members_keyspace && !has_votes(slot.name) &&
         !is_local_keyspace(slot.name);
}

}  // namespace

std::vector<Result<Version>> UpdateBatch::run(absl::FunctionRef<void()> before_waiting) const {
  std::vector<Result<Version>> results;
  if (entries_.empty()) {
    before_waiting();
    return results;
  }
  const auto& state = entries_.front().keyspace.state_;
  SYNCLINE_ASSERT(!state->gate.is_inside());
  state->committer.announce_update();
  CallTurn turn(state);
  turn->committer.begin_update();
  for (const Entry& entry : entries_) {
    const std::string_view token = entry.token ? std::string_view(*entry.token) : std::string_view();
    KeyspaceSlot& slot = *entry.keyspace.slot_;
    if (entry.token && (token.empty() || token.size() > Keyspace::token_bytes_max)) {
      results.push_back(wrong_token());
    } else if (!takes_updates(turn->gate, slot)) {
      results.push_back(refuse_write(turn->gate, slot));
    } else {
      results.push_back(
          turn->updater.write_in_batch(turn.lock(), slot, entry.token ? &token : nullptr, entry.write));
    }
  }
  before_waiting();
  if (!turn.is_open()) return turn.finish(std::move(results));
  if (const Result<void> stored = turn.finish_update(turn.open_access()); !stored)
    results.assign(results.size(), tl::unexpected(stored.error()));
  return results;
}

Result<Version> Keyspace::write(const std::string_view* token, absl::FunctionRef<void(Update&)> write) {
  if (!takes_updates(state_->gate, *slot_)) return refuse_write(state_->gate, *slot_);
  state_->committer.announce_update();
  CallTurn turn(state_);
  if (token != nullptr || turn->committer.has_store() || !slot_->is_found())
    return turn->updater.write_and_commit(turn, *slot_, token, write);
  WriteAccess access = turn.open_access();
  Result<Version> written = turn->updater.run(access, *slot_, write);
  turn->committer.end_update_in_memory(std::move(access));
  turn.finish();
  return written;
}

// ---- reads ----

// Returns the result of fn(const ReadAccess&, Reader&), or the error of the read.
template <class Fn>
auto Keyspace::look(Fn&& fn) const {
  using Answer = std::invoke_result_t<Fn, const ReadAccess&, Reader&>;
  if (state_->gate.is_inside()) return Result<Answer>(tl::unexpected(inside_error()));
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr) return Result<Answer>(tl::unexpected(slot_->problem()));
  Reader reader(reading.engine(), *keyspace);
  const auto see_to_damage = [&] {
    if (reader.error()) state_->chores.note_failed_read(*reader.error());
  };
  if constexpr (std::is_void_v<Answer>) {
    fn(reading, reader);
    see_to_damage();
    return reader.error() ? Result<void>(tl::unexpected(*reader.error())) : Result<void>();
  } else {
    Result<Answer> answer = fn(reading, reader);
    see_to_damage();
    if (reader.error()) answer = tl::unexpected(*reader.error());
    return answer;
  }
}

Result<void> Keyspace::read(absl::FunctionRef<void(Reader&)> look_at) const {
  return look([&](const ReadAccess& reading, Reader& reader) {
    const Inside inside = reading.inside();
    look_at(reader);
  });
}

Result<void> Keyspace::for_each_key(std::string_view prefix,
                                    absl::FunctionRef<bool(std::string_view key, Type type)> visit) const {
  return look([&](const ReadAccess& reading, Reader& reader) {
    const Inside inside = reading.inside();
    for_each_group(reader, prefix, [&](const LeafGroup& group) {
      return !object_exists(reader, group.key, group.type) || visit(group.key, group.type);
    });
  });
}

Result<std::string> Keyspace::to_json(std::string_view prefix, JsonTypes types) const {
  return look([&](const ReadAccess&, Reader& reader) { return syncline::to_json(reader, prefix, types); });
}

Result<std::vector<LiveWrite>> Keyspace::describe(std::string_view key) const {
  if (auto logs = need_logs(state_->gate, state_->committer); !logs) return tl::unexpected(logs.error());
  return look([&](const ReadAccess& reading, Reader& reader) {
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
        const auto made = reading.engine().made_at(*slot_->find(reading), dot.dot);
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
  const auto why_not = [&](const WriteAccess& access) -> std::optional<Error> {
    const KeyspaceState& keyspace = slot_->keyspace(access);
    if (access.engine().version(keyspace).includes(version)) return std::nullopt;
    return Error{Errc::timeout, "the version didn't arrive in time"};
  };
  return state_->notifier.wait(*slot_, timeout, why_not);
}

Result<void> Keyspace::wait_until(absl::FunctionRef<bool(Reader&)> enough,
                                  std::chrono::milliseconds timeout) const {
  const auto why_not = [&](const WriteAccess& access) -> std::optional<Error> {
    const KeyspaceState& keyspace = slot_->keyspace(access);
    Reader reader(access.engine(), keyspace);
    const Inside inside = access.inside();
    const bool done = enough(reader);
    if (reader.error()) return reader.error();
    if (done) return std::nullopt;
    return Error{Errc::timeout, "the condition wasn't met in time"};
  };
  return state_->notifier.wait(*slot_, timeout, why_not);
}

Result<std::vector<std::string>> Keyspace::changes_since(const Version& version) const {
  if (auto logs = need_logs(state_->gate, state_->committer); !logs) return tl::unexpected(logs.error());
  auto answer = look([&](const ReadAccess&, Reader& reader) { return reader.changes_since(version); });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

Result<std::vector<std::string>> Reader::changes_since(const Version& version) const {
  auto keys = keys_changed_since(engine_, keyspace_, version);
  if (keys && is_judged()) std::erase_if(*keys, is_reserved_for_edits);
  return keys;
}

Result<std::vector<std::string>> JudgeAccess::changes_since(const Keyspace& keyspace,
                                                            const Version& version) {
  if (auto logs = need_logs(keyspace.state_->gate, keyspace.state_->committer); !logs)
    return tl::unexpected(logs.error());
  auto answer = keyspace.look([&](const ReadAccess&, Reader& reader) {
    return keys_changed_since(reader.engine_, reader.keyspace_, version);
  });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

std::uint64_t Keyspace::repairs() const {
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr) return 0;
  return reading.engine().repairs(*keyspace);
}

Version Keyspace::version() const {
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr) return {};
  return reading.engine().version(*keyspace);
}

DigestPair Keyspace::digests() const {
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr) return {};
  return reading.engine().digests(*keyspace);
}

std::optional<ActorId> Keyspace::actor() const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  return access ? access->engine().own_actor(slot_->keyspace(*access)) : std::nullopt;
}

Result<ActorId> Keyspace::reserve_actor() {
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  KeyspaceState* const keyspace = slot_->find(*access);
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  const ActorId actor = access->engine().reserve_actor(*keyspace);
  const auto stored = turn->committer.commit(std::move(*access), Need::durable).stored;
  return turn.finish(stored ? Result<ActorId>(actor) : tl::unexpected(stored.error()));
}

std::uint64_t Keyspace::pending() const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  return access ? access->engine().pending(slot_->keyspace(*access)) : 0;
}

PeerLag Keyspace::lag_of(const Version& version) const {
  auto lock = state_->gate.lock();
  const auto access = slot_->enter(lock);
  return access ? lag_behind(slot_->keyspace(*access), version) : PeerLag();
}

Result<void> Keyspace::flush() {
  if (state_->gate.is_inside()) return tl::unexpected(inside_error());
  CallTurn turn(state_);
  auto access = slot_->enter(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto done = turn->committer.commit(std::move(*access), Need::durable).stored; !done)
    return turn.fail(done.error());
  if (const auto undone = slot_->take_undone()) return turn.fail(*undone);
  return turn.finish(Result<void>());
}

bool Keyspace::durable(const Version& version) const {
  const ReadAccess reading(state_->gate, ReadAccess::View::persisted);
  const KeyspaceState* keyspace = slot_->find(reading);
  return keyspace != nullptr && reading.engine().persisted_version(*keyspace).includes(version);
}

}  // namespace syncline

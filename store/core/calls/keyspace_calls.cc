#include <algorithm>
#include <type_traits>
#include <utility>

#include "crdt/reading.h"
#include "store/core/access/read_pacers.h"
#include "store/core/commit/cached_leaves.h"
#include "store/core/json/keyspace_json.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/core/replica_state.h"
#include "store/core/watch/document_events.h"
#include "store/disk/leaf_group.h"
#include "store/keyspace.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

Result<void> need_logs(ReplicaGate& gate, Committer& committer) {
  if (gate.is_barred()) return tl::unexpected(gate.refusal());
  auto lock = gate.lock();
  committer.load_logs(lock);
  return lock.is_open() ? committer.need_logs(lock.open_access()) : Result<void>();
}

std::optional<Error> why_no_read(const ReplicaGate& gate, const AppGate& app, const KeyspaceSlot& slot) {
  return app.is_open() || gate.is_closed() ? std::nullopt : app.read_refusal(slot.name);
}

const Engine& engine_of(const KeyspaceReading& reading) { return static_cast<const Engine&>(reading); }

// With `hides_reserved`, leaves out the keys of edit records.
Result<std::vector<std::string>> keys_of_leaves(Result<std::vector<std::string>> leaves,
                                                bool hides_reserved) {
  if (!leaves) return leaves;
  std::vector<std::string> keys;
  LeafGroup group;
  for (const std::string& leaf : *leaves) {  // The leaves are sorted, and so are their keys.
    if (parse_group(leaf, group) != 0 && (keys.empty() || keys.back() != group.key))
      keys.push_back(group.key);
  }
  if (hides_reserved) std::erase_if(keys, is_reserved_for_edits);
  return keys;
}

}  // namespace

Keyspace::Keyspace(const detail::ReplicaHandle& state, KeyspaceSlot& slot) : state_(state), slot_(&slot) {}

const std::string& Keyspace::name() const { return slot_->name; }

// ---- writing ----

Result<Version> Keyspace::update(absl::FunctionRef<void(Update&)> write) {
  return this->write(nullptr, write);
}
Result<Version> Keyspace::update(std::string_view token, absl::FunctionRef<void(Update&)> write) {
  return this->write(&token, write);
}

Result<Version> Keyspace::write(const std::string_view* token, absl::FunctionRef<void(Update&)> write) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (auto refused = why_no_update(*slot_, token)) return tl::unexpected(std::move(*refused));
  write_gathered(state_, *slot_);
  state_->committer.announce_update();
  CallTurn turn(state_);
  if (token != nullptr || turn->committer.has_store() || !slot_->is_found())
    return turn->updater.write_and_commit(turn, *slot_, token, write);
  WriteAccess access = turn.open_access();
  Result<Version> written = turn->updater.run(access, *slot_, write);
  turn->committer.end_update_in_memory(std::move(access));
  turn.finish(Notifier::Room::needed);
  return written;
}

// ---- reads ----

// Returns the result of fn(const ReadAccess&, Reader&), or the error of the read. Returns nothing if a brief
// read has given up.
template <class Fn>
auto Keyspace::try_look(FairLock::Claims claims, Fn&& fn) const {
  using Answer = std::invoke_result_t<Fn, const ReadAccess&, Reader&>;
  using Outcome = std::optional<Result<Answer>>;
  if (state_->gate.is_barred()) return Outcome(tl::unexpected(state_->gate.refusal()));
  ReadAccess reading(state_->gate, slot_->view, claims, ReadAccess::SharingEnds::later);
  if constexpr (std::is_void_v<Answer> && os::has_threads) {
    // Sharing may have begun while this read waited. If it ended that, two threads would take turns for ever.
    const bool may_share = claims == FairLock::no_claims && reading.is_file_shared();
    if (may_share && try_without_lock([&](Reader& reader) { fn(reading, reader); }))
      return Outcome(Result<void>());
  }
  reading.end_sharing_of_file();
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr)
    return Outcome(tl::unexpected(reading.is_open() ? slot_->problem() : state_->gate.refusal()));
  LockedRead pacer(reading, claims);
  Reader reader(reading.engine(), *keyspace);
  if (os::has_threads) reader.pacer_ = &pacer;
  if (const KeyScreens* const screens = slot_->screens())
    screens->screen(reader, state_->keeper.wall_time(), {});
  if ((claims & FairLock::newest_state) != 0) state_->committer.lend_logs(reader);
  const Inside inside = reading.inside();
  // `fn` may destroy this handle.
  const auto checked = [&, &chores = state_->chores, &file = state_->file](Result<Answer> answer) -> Outcome {
    if (pacer.has_given_up()) return std::nullopt;
    if (os::has_threads && file.store() && !pacer.is_guest() && file.store()->take_run_of_hits())
      pacer.admit_shared_readers();
    if (inside.has_nested_call()) answer = tl::unexpected(inside_error());
    if (!reader.error()) return answer;
    chores.note_failed_read(*reader.error());
    return Result<Answer>(tl::unexpected(*reader.error()));
  };
  if constexpr (std::is_void_v<Answer>) {
    fn(reading, reader);
    return checked({});
  } else {
    return checked(fn(reading, reader));
  }
}

// While the logs load, `fn` may have to finish that. So it can't be the guest of a writer.
template <class Fn>
auto Keyspace::look(Fn&& fn) const {
  using Answer = Result<std::invoke_result_t<Fn, const ReadAccess&, Reader&>>;
  if (auto refused = why_no_read(state_->gate, state_->committer.app_gate(), *slot_))
    return Answer(tl::unexpected(*std::move(refused)));
  const bool may_load = state_->committer.is_loading_logs();
  return Answer(
      *try_look(FairLock::app_function | (may_load ? FairLock::newest_state : FairLock::no_claims), fn));
}

bool Keyspace::try_without_lock(absl::FunctionRef<void(Reader&)> look_at) const {
  if (state_->gate.is_barred()) return false;
  SharedRead shared(state_->gate);
  const KeyspaceState* const keyspace = shared.engine() != nullptr ? slot_->found(shared) : nullptr;
  if (keyspace == nullptr) return false;
  const CachedLeaves cached(state_->file.store().get(), *keyspace);
  Reader reader(*shared.engine(), *keyspace);
  reader.pacer_ = &shared;
  if (cached.are_usable(*shared.engine(), slot_->view)) reader.cached_ = &cached;
  if (reader.cached_ == nullptr && !shared.engine()->can_share_reads(*keyspace)) return false;
  if (const KeyScreens* const screens = slot_->screens())
    screens->screen(reader, state_->keeper.wall_time(), {});
  look_at(reader);
  return !reader.error();
}

Result<void> detail::read_repeatable(const Keyspace& keyspace, absl::FunctionRef<void(Reader&)> look) {
  // A deadline needs the clock, and the app's own clock runs under the lock, like its other functions.
  if (!os::has_threads ||
      (keyspace.slot_->screens() != nullptr && keyspace.state_->keeper.has_clock_of_app()))
    return keyspace.read(look);
  if (auto refused =
          why_no_read(keyspace.state_->gate, keyspace.state_->committer.app_gate(), *keyspace.slot_))
    return tl::unexpected(*std::move(refused));
  if (SharedRead::is_worth_trying(keyspace.state_->gate) && keyspace.try_without_lock(look)) return {};
  const auto under_lock = [look](const ReadAccess&, Reader& reader) { look(reader); };
  if (auto done = keyspace.try_look(FairLock::no_claims, under_lock)) return std::move(*done);
  return *keyspace.try_look(FairLock::long_time, under_lock);
}

Result<void> Keyspace::read(absl::FunctionRef<void(Reader&)> look_at) const {
  return look([&](const ReadAccess&, Reader& reader) { look_at(reader); });
}

Result<void> KeyspaceAdmin::inspect(const Keyspace& keyspace, absl::FunctionRef<void(Reader&)> look) {
  const bool may_load = keyspace.state_->committer.is_loading_logs();
  return *keyspace.try_look(
      FairLock::app_function | (may_load ? FairLock::newest_state : FairLock::no_claims),
      [look](const ReadAccess&, Reader& reader) { look(reader); });
}

Result<void> Keyspace::for_each_key(std::string_view prefix,
                                    absl::FunctionRef<bool(std::string_view key, Type type)> visit) const {
  return look([&](const ReadAccess&, Reader& reader) {
    for_each_group(reader, prefix, [&](const LeafGroup& group) {
      return !object_exists(reader, group.key, group.type) || visit(group.key, group.type);
    });
  });
}

Result<std::string> Keyspace::to_json(std::string_view prefix, JsonTypes types) const {
  std::string json;
  return detail::read_repeatable(*this,
                                 [&](Reader& reader) { json = syncline::to_json(reader, prefix, types); })
      .map([&] { return std::move(json); });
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
    for (LiveWrite& write : all)  // The elements of an array have no timestamps.
      if (const auto made =
              write.time ? std::nullopt : reading.engine().made_at(*slot_->find(reading), write.dot);
          made > 0U)
        write.time = Hlc::to_wall(*made);
    return all;
  });
}

// ---- versions ----

Result<std::vector<std::string>> Keyspace::changes_since(const Version& version) const {
  if (auto logs = need_logs(state_->gate, state_->committer); !logs) return tl::unexpected(logs.error());
  auto answer = look([&](const ReadAccess&, Reader& reader) { return reader.changes_since(version); });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

// On error, the log seems too short, and the next write reports it. Loading changes no data.
void Reader::need_log_since(const Version& version) const {
  if (log_loader_ == nullptr || !log_loader_->is_loading_logs() ||
      engine_of(engine_).touched_since(keyspace_, version))
    return;
  while (log_loader_->is_loading_logs())
    static_cast<void>(log_loader_->load_log_slice(const_cast<Engine&>(engine_of(engine_))));
}

Result<std::vector<std::string>> Reader::changes_since(const Version& version) const {
  need_log_since(version);
  return keys_of_leaves(engine_of(engine_).changed_since(keyspace_, version), is_judged());
}

Result<std::vector<std::string>> Keyspace::logged_changes_since(const Version& version) const {
  if (auto logs = need_logs(state_->gate, state_->committer); !logs) return tl::unexpected(logs.error());
  auto answer = look([&](const ReadAccess&, Reader& reader) { return reader.logged_changes_since(version); });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

Result<std::vector<std::string>> Reader::logged_changes_since(const Version& version) const {
  if (const auto checked = engine_of(engine_).check_none_lost(keyspace_, version); !checked)
    return tl::unexpected(checked.error());
  need_log_since(version);
  return keys_of_leaves(engine_of(engine_).touched_since(keyspace_, version), is_judged());
}

Result<std::vector<std::string>> Keyspace::all_changes_since(const Version& version) const {
  if (auto logs = need_logs(state_->gate, state_->committer); !logs) return tl::unexpected(logs.error());
  auto answer = look([&](const ReadAccess& reading, Reader& reader) {
    return keys_of_leaves(reading.engine().changed_since(reader.keyspace_, version), false);
  });
  if (!answer) return tl::unexpected(std::move(answer.error()));
  return std::move(*answer);
}

std::uint64_t Keyspace::repairs() const {
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr) return 0;
  return reading.engine().repairs(*keyspace) + reading.engine().restore_number();
}

Version Keyspace::version() const {
  const ReadAccess reading(state_->gate, slot_->view);
  const KeyspaceState* keyspace = slot_->find(reading);
  if (keyspace == nullptr && reading.is_open() && slot_->is_locked())
    keyspace = reading.find_keyspace(slot_->name);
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
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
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
  if (state_->committer.is_loading_logs()) state_->committer.load_logs(lock);
  const auto access = slot_->enter(lock);
  return access ? lag_behind(slot_->keyspace(*access), version) : PeerLag();
}

Result<void> Keyspace::flush() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  write_gathered(state_);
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

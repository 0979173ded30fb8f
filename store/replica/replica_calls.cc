#include "store/replica.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "store/delivery/setting_aside.h"
#include "store/dropping/former_data.h"
#include "store/file/sqlite_backup.h"
#include "store/chores/record_backup.h"
#include "store/chores/hidden_sweep.h"
#include "store/delivery/only_here.h"
#include "store/agreed/voter_facts.h"
#include "store/replica/replica_state.h"
#include "store/system/machine.h"
#include "store/watch/companion.h"
#include "sync/agreed/names.h"

namespace syncline {
namespace {

// Fills an array of integers with the system's random bits.
template <class Bits>
Result<void> draw(Bits& bits) {
  return os::draw_random(bits.data(), sizeof bits);
}

Result<std::shared_ptr<SqliteStore>> open_file(const ReplicaOptions& options) {
#ifdef SYNCLINE_WITHOUT_FILES  // The WebAssembly build leaves out store/file/.
  return failure(Errc::unsupported, "this build can't open the file " + options.path + ": pass a store");
#else
  const std::size_t sixteenth =
      options.memory_bytes / 16;  // Four are for the logs, one for malloc's overhead.
  return SqliteStore::open({.path = options.path,
                            .page_cache_bytes = 5 * sixteenth,
                            .leaf_cache_bytes = 6 * sixteenth,
                            .relaxed = options.durability == Durability::relaxed});
#endif
}

// Restores the state from the store.
Result<void> restore(ReplicaState& state, const EngineOptions& options, std::shared_ptr<RecordStore> store,
                     Head head) {
  state.cluster = {std::move(head.cluster), std::move(head.addresses)};
  for (const TokenRecord& one : head.tokens)
    state.writer.tokens().remember(state.slot(one.keyspace).life, one.token);
  Doubts doubts = Recovery::doubts_of(head);
  const std::string stored_doubts = std::move(head.doubts);
  auto engine = Engine::restore(options, *store, std::move(head));
  if (!engine) return tl::unexpected(engine.error());
  state.engine = std::move(*engine);
  state.writer.open(std::move(store), &state.mutex.base());
  state.recovery.begin(state, std::move(doubts), stored_doubts);
  state.file.report_damage(*state.engine, state.log);
  if (const KeyspaceState* list = state.engine->find_keyspace(members_keyspace))
    state.members.continue_as(state.engine->own_actor(*list));
  return {};
}

// The work of a replica's own thread: does chores until the replica is closed.
void keep_time(const std::shared_ptr<ReplicaState>& state) {
  ReplicaMutex::Lock lock = state->mutex.lock();
  while (state->keeper.wait(lock, [&] { return state->next_chore(); })) {
    lock.unlock();
    Turn turn(state);
    if (!turn->closed()) turn->do_chores();
    turn.finish();
    lock.lock();
  }
}

}  // namespace

Result<Replica> Replica::open(ReplicaOptions options) {
  if (!options.path.empty() && options.store)
    return failure(Errc::invalid_argument, "set either a path or a store, not both");
  if (options.engine.entropy == EngineOptions{}.entropy)
    if (auto drawn = draw(options.engine.entropy); !drawn) return tl::unexpected(drawn.error());
  if (options.engine.pass_memory_bytes == 0) options.engine.pass_memory_bytes = options.memory_bytes / 16;
  ReplicaState::NodeId node{};
  if (auto drawn = draw(node); !drawn) return tl::unexpected(drawn.error());

  std::shared_ptr<SqliteStore> file;
  if (!options.path.empty()) {
    auto opened = open_file(options);
    if (!opened) return tl::unexpected(opened.error());
    options.store = file = std::move(*opened);
  }
  auto head = options.store ? options.store->load() : Head();
  if (!head) return tl::unexpected(head.error());
  if (head->store_id != 0) std::memcpy(node.data(), &head->store_id, sizeof head->store_id);

  const auto state = std::make_shared<ReplicaState>(options, std::move(file), node);
  if (options.store) {
    auto restored = restore(*state, options.engine, std::move(options.store), std::move(*head));
    if (!restored) return tl::unexpected(restored.error());
  } else {
    state->engine = std::make_unique<Engine>(options.engine);
  }
  state->engine->hold(std::move(options.hold), std::min(options.hold_max, options.engine.keyspaces_max));
  state->agreed.council = std::make_unique<Council>(*state->engine);
  {
    Turn turn(state);  // If this store is a member, announces its current id.
    const auto done = turn->drain_engine(ReplicaState::Commit::now);
    report_lost_votes(*turn);
    turn.finish();
    // A full disk must not keep users from reading. The replica writes again when there is room.
    if (!done && done.error().code != Errc::disk_full) return tl::unexpected(done.error());
  }
  state->file.schedule(state->keeper.chore_time());
  if (!options.host_runs && state->writer.store() != nullptr)
    state->keeper.start([state] { keep_time(state); });
  return Replica(state);
}

Replica::Replica(std::shared_ptr<ReplicaState> state) : state_(std::move(state)) {}
Replica::Replica(Replica&&) noexcept = default;

Replica& Replica::operator=(Replica&& other) noexcept {
  if (this != &other) {
    const Replica closes(std::move(*this));
    state_ = std::move(other.state_);
  }
  return *this;
}

Replica::~Replica() {
  if (!state_) return;
  {
    Turn turn(state_);
    turn->close(turn.lock());
    turn.finish();
  }
  state_->keeper.join();
}

// ---- keyspaces ----

namespace {

// Creates the slot's keyspace. If that fails, slot.problem and each later call on the keyspace report why.
void create(ReplicaState& state, KeyspaceSlot& slot) {
  if (auto opened = state.engine->open_keyspace(slot.name); !opened) {
    slot.problem = std::move(opened.error());
    return;
  }
  state.links.wake_later();
  state.find(slot);
}

// Creates the slot's keyspace unless it exists, and commits. May release the lock.
void open_slot(ReplicaState& state, KeyspaceSlot& slot) {
  state.finish_drop(slot.name);
  if (state.closed() || state.find(slot) != nullptr) return;
  create(state, slot);
  static_cast<void>(state.commit_soon(ReplicaState::Commit::when_due));
}

Result<void> drop(ReplicaState& state, std::string_view name) { return drop_and_set_aside(state, name); }

// Drops a keyspace from the engine, and tells its handles and watchers.
Result<void> let_go_of(ReplicaState& state, std::string_view name) {
  const Error why{Errc::closed, "the keyspace was dropped"};
  if (auto dropped = state.links.drop_keyspace(*state.engine, name, why); !dropped) return dropped;
  if (is_agreed(name)) state.agreed.forget(name);
  if (const auto found = state.slots.find(name); found != state.slots.end()) {
    KeyspaceSlot& slot = found->second;
    slot.keyspace = nullptr;
    slot.problem = why;
    slot.watchers.forget_version();
    state.watch_queue.add_drop(slot.watchers);
    state.presence.notify(state, name);
    state.watched_indexes.drop(&slot);
    slot.life = state.writer.tokens().begin_life();
    state.writer.tokens().drop_unsaved(name);
    slot.is_whole = false;
    slot.collecting.reset();
    slot.leases.reset();
  }
  return {};
}

}  // namespace

Result<void> ReplicaState::drop(std::span<const std::string> names, absl::FunctionRef<void()> when_gone) {
  if (const auto refused = admit_removal()) return tl::unexpected(*refused);
  if (auto noted = recovery.doubt(*this, names); !noted) return noted;
  for (const std::string& name : names)
    if (auto dropped = let_go_of(*this, name); !dropped) return dropped;
  return commit_alone([&](const Result<void>& written) {
    if (written) when_gone();
  });
}

void ReplicaState::finish_drop(std::string_view name) {
  if (!closed() && engine->awaits_drop(name) && !refusal()) static_cast<void>(share_commit(Commit::now));
}

Keyspace Replica::keyspace(std::string_view name) {
  if (auto found = find_keyspace(name)) return std::move(*found);  // Doesn't wait for a long write.
  Turn turn(state_);
  KeyspaceSlot& slot = turn->slot(name);
  open_slot(*turn, slot);
  return turn.finish(Keyspace(state_, slot));
}

std::optional<Keyspace> Replica::find_keyspace(std::string_view name) {
  const auto lock = state_->mutex.lock_to_read();
  const KeyspaceState* const found = state_->engine->find_keyspace(name);
  if (found == nullptr || state_->engine->is_on_trial(*found)) return std::nullopt;
  return Keyspace(state_, state_->slot(name));
}

std::vector<std::string> Replica::keyspaces() const {
  const auto lock = state_->mutex.lock();
  std::vector<std::string> names = state_->engine->keyspace_names();
  std::erase(names, members_keyspace);
  std::erase(names, hubs_keyspace);
  std::erase_if(names, is_local_keyspace);
  return names;
}

Result<void> Replica::drop_keyspace(std::string_view name) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (name == members_keyspace) return tl::unexpected(system_error());
  Turn turn(state_);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  Bequest bequest(*turn);
  bequest.add_unchecked(std::string(name));
  Result<void> dropped = drop(*turn, name);
  if (dropped) bequest.try_commit();
  return turn.finish(std::move(dropped));
}

Result<std::string> Replica::only_here(std::string_view name) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  return turn.finish(read_only_here(*turn, name));
}

Result<std::string> Replica::start_over(std::string_view name) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (name == members_keyspace || has_votes(name)) return tl::unexpected(system_error());
  Turn turn(state_);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  auto given_up = read_only_here(*turn, name);
  if (!given_up) return turn.fail(given_up.error());
  const auto dropped = drop_and_set_aside(*turn, name, *given_up, [&] { create(*turn, turn->slot(name)); });
  if (!dropped) return turn.fail(dropped.error());
  return turn.finish(std::move(given_up));
}

Result<bool> Replica::borrow(std::string_view name, const Loan& loan) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (name == members_keyspace) return tl::unexpected(system_error());
  Turn turn(state_);
  KeyspaceSlot& slot = turn->slot(name);
  open_slot(*turn, slot);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  if (turn->find(slot) == nullptr) return turn.fail(slot.problem);
  std::uint64_t store = 0;
  std::memcpy(&store, turn->node.data(), sizeof store);
  const Result<bool> continues = turn->engine->can_continue(*slot.keyspace, loan, store);
  if (!continues) return turn.fail(continues.error());
  if (*continues) {
    turn->engine->borrow(*slot.keyspace, loan);
    return turn.finish(Result<bool>(false));
  }
  const auto dropped = turn->drop(std::array{slot.name}, [&] {
    create(*turn, slot);
    if (slot.keyspace != nullptr) turn->engine->borrow(*slot.keyspace, loan);
  });
  if (!dropped) return turn.fail(dropped.error());
  if (turn->find(slot) == nullptr) return turn.fail(slot.problem);
  return turn.finish(Result<bool>(true));
}

Result<std::string> Replica::rejoin(std::string_view name) {
  if (const auto checked = check_agreed(name); !checked) return tl::unexpected(checked.error());
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  auto given_up = read_to_rejoin(*turn, name);
  if (!given_up) return turn.fail(given_up.error());
  if (turn->links.has_rival_order(name)) turn->agreed.council->abandon(name);
  const std::uint64_t repairs = turn->engine->repairs(*turn->engine->find_keyspace(name));
  // One commit drops both, so that the replica never votes without the data.
  std::vector names{votes_about(name), std::string(name)};
  std::erase_if(names, [&](const std::string& each) { return turn->engine->find_keyspace(each) == nullptr; });
  const auto dropped = turn->drop(names, [&] {
    for (const std::string& each : names) create(*turn, turn->slot(each));
    if (KeyspaceState* const empty = turn->engine->find_keyspace(name))
      turn->engine->note_replaced(*empty, repairs);
  });
  if (!dropped) return turn.fail(dropped.error());
  return turn.finish(std::move(given_up));
}

// ---- chores, the log, and the file ----

void Replica::run() {
  Turn turn(state_);
  turn->do_chores();
  const auto companions = turn.finish(turn->companions.all());
  for (const auto& companion : companions) companion->run();
}

std::chrono::milliseconds Replica::deadline() const {
  const auto lock = state_->mutex.lock();
  return state_->keeper.host_runs() ? std::min(state_->next_chore(), state_->companions.due())
                                    : Timekeeper::never;
}

EngineMetrics Replica::metrics() const {
  const auto lock = state_->mutex.lock();
  return state_->engine->metrics();
}

std::vector<PassProgress> Replica::passes() const {
  const auto lock = state_->mutex.lock();
  return state_->engine->passes(state_->now());
}

std::vector<Notice> Replica::notices() {
  const auto lock = state_->mutex.lock();
  return state_->log.take_notices();
}

Time Replica::now() const {
  const auto lock = state_->mutex.lock_to_read();
  return state_->now();
}

void Replica::log(LogLevel level, std::string_view text,
                  const std::vector<std::pair<std::string, std::string>>& fields) const {
  state_->log.write_now(level, text, fields);
}

Result<void> Replica::check_writable() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto refused = turn->refusal()) return turn.fail(*refused);
  return turn.finish(Result<void>());
}

FileHealth Replica::health() const {
  const auto lock = state_->mutex.lock();
  return state_->file.health();
}

Result<FileHealth> Replica::scrub() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  for (bool begun = false;; begun = true) {
    Turn turn(state_);
    if (turn->closed()) return turn.fail({Errc::closed, "the replica was closed"});
    if (!turn->file.store()) return turn.fail({Errc::unsupported, "this replica isn't in a file"});
    if (!begun) turn->file.store()->scrub_from_start();
    const auto more = turn->scrub();
    if (!more) return turn.fail(more.error());
    if (!*more) return turn.finish(Result<FileHealth>(turn->file.health()));
    turn.finish();
  }
}

namespace {

// Copies a replica a step at a time, releasing the lock between steps. `begin` makes the copy's Backup.
template <class Begin>
Result<void> back_up(const std::shared_ptr<ReplicaState>& state, bool copies_file, Begin&& begin) {
  typename std::invoke_result_t<Begin, ReplicaState&>::value_type backup;
  const auto copy = [&]() -> Result<bool> {
    if (copies_file && state->file.store()->hides_commit())
      return failure(Errc::storage, "a commit failed during the backup: make the backup again");
    return backup->step();
  };
  const auto step = [&](Turn& turn) -> Result<bool> {
    ReplicaState& now = *turn;
    if (now.closed()) return failure(Errc::closed, "the replica was closed");
    // A backup must rescue the data even if the logs can't be read.
    if (const auto logs = backup ? Result<void>() : now.need_logs(); !logs)
      now.log.add(LogLevel::error, "the backup lacks any changes that wait for a hub",
                  {{"detail", logs.error().detail}});
    if (!backup) {
      auto begun = begin(now);
      if (!begun) return tl::unexpected(begun.error());
      backup = std::move(*begun);
    }
    if (!backup->needs_commit()) return copy();
    if (!copies_file) {  // It reads the engine, which must have nothing that waits for a commit.
      auto done = now.share_commit(ReplicaState::Commit::now);
      if (now.closed()) return failure(Errc::closed, "the replica was closed");
      if (done) done = now.drain_engine(ReplicaState::Commit::now);
      return done ? copy() : tl::unexpected(done.error());
    }
    if (const auto idle = turn.await_writer(); !idle) return tl::unexpected(idle.error());
    Result<bool> more;
    const Result<void> done = now.commit_alone([&](const Result<void>& written) {
      if (written) more = copy();
    });
    return done ? more : tl::unexpected(done.error());
  };
  for (bool more = true; more;) {
    Turn turn(state);
    const auto stepped = turn.finish(step(turn));
    if (!stepped) return tl::unexpected(stepped.error());
    if (auto saved = backup->save_step(); !saved) return saved;
    more = *stepped;
  }
  if (backup->changes_kept() > 0) {
    state->log.write_now(LogLevel::warning,
                         "the backup has changes that wait for a hub, and these may have erased values",
                         {{"changes", std::to_string(backup->changes_kept())}});
  }
  return backup->finish();
}

}  // namespace

Result<void> Replica::backup(const std::string& path) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  // A backup must rescue the data even if this fails.
  if (const auto swept = sweep_hidden_leaves(state_); !swept)
    log(LogLevel::warning, "the backup may have edits inside erased documents or elements",
        {{"detail", swept.error().detail}});
  bool in_file = false;
  {
    const auto lock = state_->mutex.lock();
    // After a failed sync, the file's pages have a commit that was undone.
    in_file = state_->file.store() != nullptr && !state_->file.store()->hides_commit();
  }
  const auto of_file = [&](ReplicaState& state) {
    return SqliteBackup::begin(state.file.store(), *state.engine, path);
  };
  const auto of_records = [&](ReplicaState& state) { return RecordBackup::begin(state, path); };
  Result<void> done = in_file ? back_up(state_, true, of_file) : back_up(state_, false, of_records);
  if (done || done.error().code != Errc::disk_full) return done;
  return failure(Errc::disk_full, "the disk is too full for the backup " + path +
                                      ", which needs room for two copies of the store: make room, or close "
                                      "the store and copy its files to another disk");
}

}  // namespace syncline

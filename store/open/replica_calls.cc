#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "store/agreed/voter_admin.h"
#include "store/agreed/voter_facts.h"
#include "store/attachments/file_connector.h"
#include "store/attachments/native/file_workers.h"
#include "store/attachments/restore_pause.h"
#include "store/core/access/guarded.h"
#include "store/core/access/guarded_parts.h"
#include "store/core/commit/told_store.h"
#include "store/core/links/pasted_keyspace.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/disk/file/denied_files.h"
#include "store/disk/file/restore_mark.h"
#include "store/disk/file/sqlite_store.h"
#include "store/health/replica_health.h"
#include "store/replica.h"
#include "store/system/machine.h"
#include "sync/names/names.h"
#include "sync/replica/judged_keyspaces.h"
#include "sync/tuning.h"

namespace syncline {
namespace {

// Fills an array of integers with the system's random bits.
template <class Bits>
Result<void> draw(Bits& bits) {
  return os::draw_random(bits.data(), sizeof bits);
}

Result<std::shared_ptr<SqliteStore>> open_file(const ReplicaOptions& options) {
#ifdef SYNCLINE_WITHOUT_FILES  // SQLite needs files.
  return failure(Errc::unsupported, "this build can't open the file " + options.path + ": pass a store");
#else
  const std::size_t sixteenth =
      options.memory_bytes / 16;  // Four are for the logs, one for malloc's overhead.
  auto store = SqliteStore::open({.path = options.path,
                                  .page_cache_bytes = 5 * sixteenth,
                                  .leaf_cache_bytes = 5 * sixteenth,
                                  .relaxed = options.durability == Durability::relaxed,
                                  .block_cache_bytes = sixteenth});
  if (!store) return tl::unexpected(explain_if_denied(options.path, std::move(store.error())));
  // Only load() calls this, while the options still have the hook.
  const auto log = [&hook = options.log](LogLevel level, std::string_view text, const auto& fields) {
    if (hook) static_cast<void>(guarded([&] { hook(level, text, fields); }));
  };
  // SQLite opens a log that it may only read, and then fails at the first write.
  if (const auto denied = denial_in_store(options.path))
    log(LogLevel::error, "the store may fail to write", ReplicaLog::Fields{{"detail", *denied}});
  // The tables of queries may mix states, too, and have no digests.
  const auto remove_tables = [](const std::string& path) {
    static_cast<void>(Companions::remove_files(path, [](std::string_view) { return false; }));
  };
  (*store)->check_copies({.log = log, .handle_live_copy = remove_tables});
  return std::move(*store);
#endif
}

#ifndef SYNCLINE_WITHOUT_FILES  // Both functions need files.
void report_origin(const StoreOrigin& origin, ReplicaLog& log) {
  if (origin.verdict <= StoreOrigin::Verdict::same) return;
  log.add(LogLevel::info, std::string(describe(origin)),
          {{"origin", std::string(to_string(origin.verdict))},
           {"evidence", std::string(to_string(origin.evidence))}});
}

// After a failed commit, the pause lasts only until the replica closes.
void pause_if_restored(WriteAccess access, const StoreOrigin& origin, Committer& committer,
                       const FileExchange* files) {
  if (!origin.begins_restore() || !committer.cluster().name || files == nullptr || files->stored().empty())
    return;
  begin_restore_pause(access);
  if (!committer.refusal(access) && save_told(access.engine()))
    static_cast<void>(committer.commit(std::move(access), Need::durable));
}

// Fails with `unsupported` if the folder of attached files is from a newer release.
Result<void> start_file_workers(const std::shared_ptr<ReplicaState>& state, FileOptions options,
                                bool has_store, std::chrono::milliseconds scrub_period) {
  const std::string store = store_path_of(state->file);
  if (options.folder.empty() && !store.empty()) options.folder = store + "-files";
  const std::string folder = options.folder;
  state->files.set_driver(std::make_unique<FileWorkers>(std::move(options), !has_store,
                                                        state->keeper.host_runs(), turns_of(state),
                                                        state->files, state->notifier, state->log));
  if (state->file.health().origin.begins_restore()) state->files.suspect_loss();
  Result<void> done = FileWorkers::of(state->files).folder().claim(store);
  if (done) done = FileWorkers::of(state->files).load(scrub_period);
  if (const auto denied = denial_in_folder(folder); denied && done) {
    state->log.write_now(LogLevel::error, "attached files can't be used", {{"detail", *denied}});
  } else if (denied) {
    done.error().detail = *denied;
  }
  return done;
}
#endif

struct ClosedKeyspace {
  ClosedKeyspace(const detail::ReplicaHandle& replica, std::string_view name)
      : state(replica), slot(name, ReadAccess::View::newest, 0) {}

  detail::ReplicaHandle state;
  KeyspaceSlot slot;
};

// Returns the state of each Replica that was moved from. It is never destroyed, because these may be globals.
const detail::ReplicaHandle& moved_state() {
  static const auto* const handle = [] {
    ReplicaOptions none;
    const auto state = std::make_shared<ReplicaState>(none, nullptr, ReplicaState::NodeId{});
#ifndef SYNCLINE_WITHOUT_FILES  // The workers need files and threads.
    state->files.set_driver(std::make_unique<FileWorkers>(FileOptions(), true, true, turns_of(state),
                                                          state->files, state->notifier, state->log));
#endif
    state->notifier.of_app().close();
    return new detail::ReplicaHandle(state);
  }();
  return *handle;
}

}  // namespace

Result<Replica> Replica::open(ReplicaOptions options) {
  if (!options.path.empty() && options.store)
    return failure(Errc::invalid_argument, "set either a path or a store, not both");
  if (auto checked = check_judged_prefixes(options.judged); !checked) return tl::unexpected(checked.error());
  if (tuning_of(options.engine).entropy == EngineTuning().entropy)
    if (auto drawn = draw(tune(options.engine).entropy); !drawn) return tl::unexpected(drawn.error());
  if (options.engine.pass_memory_bytes == 0) options.engine.pass_memory_bytes = options.memory_bytes / 16;
  if (options.engine.index_memory_bytes == 0) options.engine.index_memory_bytes = options.memory_bytes / 8;
  ReplicaState::NodeId node{};
  if (auto drawn = draw(node); !drawn) return tl::unexpected(drawn.error());

  if (as_file(options.store.get()) == nullptr) options.store = guard_store(std::move(options.store));
  std::shared_ptr<SqliteStore> file;
  if (!options.path.empty()) {
    auto opened = open_file(options);
    if (!opened) return tl::unexpected(opened.error());
    options.store = file = std::move(*opened);
  }
  auto head = options.store ? options.store->load() : Head();
#ifndef SYNCLINE_WITHOUT_FILES  // Needs the store's file.
  if (!head && file && file->rebuild(SqliteStore::Passes::unused)) {
    options.store = file = nullptr;
    auto opened = open_file(options);
    if (!opened) return tl::unexpected(opened.error());
    options.store = file = std::move(*opened);
    file->count_rebuild();
    head = file->load();
  }
  if (!head && file) head.error() = explain_if_denied(options.path, std::move(head.error()));
#endif
  if (!head) return tl::unexpected(head.error());
  if (head->store_id != 0) std::memcpy(node.data(), &head->store_id, sizeof head->store_id);

  [[maybe_unused]] const bool has_store = options.store != nullptr;
  // In a forked child, destroying the parts would close the files of the parent.
  const std::shared_ptr<ReplicaState> state(new ReplicaState(options, std::move(file), node),
                                            [](auto* parts) {
                                              if (!parts->gate.is_inherited()) delete parts;
                                            });
  if (auto opened = state->open(options, std::move(*head)); !opened) return tl::unexpected(opened.error());
  {
    CallTurn turn(state);  // If this store is a member, announces its current id.
    const auto done = turn->committer.commit(turn.open_access(), Need::exclusive).stored;
#ifndef SYNCLINE_WITHOUT_FILES  // Both reports need the store's file.
    report_origin(turn->file.health().origin, turn->log);
    report_lost_votes(turn.open_access(), turn->agreements, turn->file, turn->log);
#endif
    turn.finish();
    // A full disk must not keep users from reading. The replica writes again when there is room.
    if (!done && done.error().code != Errc::disk_full) return tl::unexpected(done.error());
  }
#ifndef SYNCLINE_WITHOUT_FILES  // The workers need files and threads.
  if (auto started = start_file_workers(state, std::move(options.files), has_store, options.scrub_period);
      !started)
    return tl::unexpected(started.error());
  {
    // An eviction must know the unsent files, to set them aside. In the npm package, a FileHost brings them
    // later, and Grants::mine() then evicts.
    CallTurn turn(state);
    turn->evictions.tend(turn.lock());
    if (turn.is_open())
      pause_if_restored(turn.open_access(), state->file.health().origin, state->committer,
                        state->files.exchange());
    turn.finish();
  }
#endif
  Replica replica((detail::ReplicaHandle(state)));
  if (os::has_threads && options.executor)
    state->log.use_executor(
        [parts = state.get()] { parts->notifier.post([parts] { parts->log.write_kept(); }); });
  VoterAdmin(replica).finish_recoveries();
  if constexpr (os::has_threads) HealthAdmin(replica).find_former_rights();
  // Closing waits for the thread of the chores, so the state outlives this function.
  if constexpr (os::has_threads)
    state->chores.set_review(
        [parts = state.get()] { HealthAdmin(detail::ReplicaHandle(parts->shared_from_this())).tend(); });
  if (auto started = state->chores.start(turns_of(state)); !started) return tl::unexpected(started.error());
  return replica;
}

Result<void> Replica::declare_restored(const std::string& path) { return RestoreMark(path).set(); }

Replica::Replica(const detail::ReplicaHandle& state) : state_(state) {}
Replica::Replica(Replica&& other) noexcept : state_(std::exchange(other.state_, moved_state())) {}

Replica& Replica::operator=(Replica&& other) noexcept {
  if (this == &other) return *this;
  close();
  state_ = std::exchange(other.state_, moved_state());
  return *this;
}

Replica::~Replica() { close(); }

void Replica::close() noexcept {
  ReplicaGate& gate = state_->gate;
  if (state_.user() == detail::ReplicaHandle::User::library || gate.is_inherited() || gate.is_closed())
    return;
  if (gate.is_inside()) state_->notifier.of_app().end_subscriptions();
  gate.after_lock([state = state_] { state->close(); });
}

// ---- keyspaces ----

Keyspace Replica::keyspace(std::string_view name) {
  if (auto found = find_keyspace(name)) return std::move(*found);  // Doesn't wait for a long write.
  CallTurn turn(state_);
  if (turn->gate.is_closed() || turn->gate.is_inherited()) {
    // The handle owns its slot, so that the parts stay untouched.
    const auto own = std::make_shared<ClosedKeyspace>(state_, name);
    return turn.finish(Keyspace(detail::ReplicaHandle({own, state_.get()}, state_.user()), own->slot));
  }
  Keyspace opened(state_, turn->keyspaces.slot(name));
  turn->keyspaces.open(turn.lock(), *opened.slot_);
  return turn.finish(opened);
}

std::optional<Keyspace> Replica::find_keyspace(std::string_view name) {
  const ReadAccess reading(state_->gate, ReadAccess::View::persisted);
  const KeyspaceState* const found = reading.find_keyspace(name);
  if (found == nullptr || reading.engine().is_on_trial(*found)) return std::nullopt;
  return Keyspace(state_, state_->keyspaces.slot(name));
}

std::vector<std::string> Replica::keyspaces() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  const WriteAccess access = lock.open_access();
  std::vector<std::string> names = access.engine().keyspace_names();
  std::erase(names, members_keyspace);
  std::erase(names, hubs_keyspace);
  std::erase_if(names, is_local_keyspace);
  // A node must go on seeking hubs for a locked keyspace. The npm package has its own list for the app.
  if (state_.user() == detail::ReplicaHandle::User::app && os::has_threads)
    std::erase_if(names, [this](const std::string& name) { return state_->keyspaces.is_locked(name); });
  return names;
}

// ---- metrics and the log ----

EngineMetrics Replica::metrics() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  const WriteAccess access = lock.open_access();
  return access.engine().metrics();
}

std::vector<PassProgress> Replica::passes() const {
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return {};
  const WriteAccess access = lock.open_access();
  return access.engine().passes(access.now());
}

std::vector<Notice> Replica::notices() {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->log.take_notices() : std::vector<Notice>();
}

PastedKeyspace::PastedKeyspace(const Replica& front, std::string_view name)
    : lock_(detail::ReplicaHandle::of(front)->gate),
      access_(lock_.open_access()),
      links_(detail::ReplicaHandle::of(front)->links),
      state_(engine().find_keyspace(name)) {}

Time Replica::now() const { return state_->gate.now(); }

void Replica::log(LogLevel level, std::string_view text,
                  const std::vector<std::pair<std::string, std::string>>& fields) const {
  // After the end of the replica, the hook may be gone.
  if (!state_->gate.is_closed() && !state_->gate.is_inherited()) state_->log.write_now(level, text, fields);
}

Result<void> Replica::check_writable() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  turn->committer.load_logs(turn.lock());
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  if (const auto owned = turn->health->check_store(); !owned) return turn.fail(owned.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  return turn.finish(turn->file.store() ? turn->file.store()->check_running() : Result<void>());
}

}  // namespace syncline

#include "store/replica/replica_state.h"

#include <algorithm>
#include <iterator>

#include "store/file/sqlite_store.h"
#include "sync/agreed/names.h"
#include "sync/delivery/delivery_desk.h"
#include "sync/removals.h"

namespace syncline {
namespace {

// Returns the limit for the recent logs of all keyspaces together, or zero for none.
std::size_t logs_bytes_max(const ReplicaOptions& options) {
  return options.path.empty() ? 0 : options.memory_bytes / 4;
}

}  // namespace

ReplicaState::ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id)
    : has_store(options.store != nullptr),
      keeper(std::move(options.clock), options.host_runs),
      log(std::move(options.log)),
      give_rights(std::move(options.give_rights)),
      schedule(options.commit_window),
      writer(logs_bytes_max(options)),
      file(std::move(store), options.scrub_period),
      node(id),
      members(member_id_of(id)),
      collecting(options.collect_leaves),
      watch_queue(options.events_max) {}

KeyspaceState* ReplicaState::find(KeyspaceSlot& slot) const {
  if (slot.keyspace == nullptr && engine) {
    slot.keyspace = engine->find_keyspace(slot.name);
    if (slot.keyspace != nullptr && !slot.watchers.empty())
      engine->watch_only(*slot.keyspace, slot.watchers.leaves());
  }
  return slot.keyspace;
}

KeyspaceSlot& ReplicaState::slot(std::string_view name) {
  const auto found = slots.find(name);
  if (found != slots.end()) return found->second;
  KeyspaceSlot& made = slots[std::string(name)];
  made.name = name;
  made.shows_persisted = shows_persisted(name);
  made.life = writer.tokens().begin_life();
  return made;
}

bool ReplicaState::shows_persisted(std::string_view name) const {
  return has_store && !schedule.gathers() && !is_agreed(name) && !has_votes(name);
}

// ---- writing ----

std::optional<Error> ReplicaState::refusal() {
  if (writer.refusal() && writer.ask_again(now().monotonic)) {
    engine->set_read_only(writer.refusal().has_value());
    links.wake_later();
    if (writer.has_unsaved_doubts()) commit_later();
  }
  if (writer.refusal()) return writer.refusal();
  const auto logs = need_logs();
  return logs ? std::nullopt : std::optional(logs.error());
}

std::optional<Error> ReplicaState::update_refusal() {
  std::optional<Error> refused = refusal();
  if (refused && writer.takes_removals() && need_logs()) refused.reset();
  return refused;
}

std::optional<Error> ReplicaState::admit_removal() {
  std::optional<Error> refused = update_refusal();
  if (!refused && writer.refusal()) writer.admit_removal();
  return refused;
}

void ReplicaState::screen_update(Transaction& transaction) {
  if (!writer.refusal() || transaction.failed()) return;
  only_removes(transaction) ? writer.admit_removal() : transaction.fail(*writer.refusal());
}

Result<void> ReplicaState::need_logs() {
  if (writer.state() == RecordWriter::State::in_memory || writer.logs().is_loaded()) return {};
  auto loaded = writer.logs().load(*writer.store(), *engine);
  file.report_damage(*engine, log);
  return loaded;
}

// ---- events of the engine ----

// Returns whether the engine has new changes, because this replica answered a request.
bool ReplicaState::handle_events() {
  std::vector<LeavesChanged> changes;
  std::vector<Asked> requests;
  while (auto event = engine->poll_event()) {
    if (auto* notice = std::get_if<Notice>(&*event)) {
      if (notice->kind == Notice::Kind::amnesia) recovery.doubt_everything(*this);
      log.add(std::move(*notice));
    } else if (auto* asked = std::get_if<Asked>(&*event)) {
      requests.push_back(std::move(*asked));
    } else if (auto* offer = std::get_if<KeyspacesOffered>(&*event)) {
      watch_queue.add_offer(std::move(offer->names));
    } else {
      changes.push_back(std::move(std::get<LeavesChanged>(*event)));
    }
  }
  if (!changes.empty()) queue_changes(std::move(changes));
  bool answered = false;
  for (const Asked& asked : requests) answered = answer(asked) || answered;
  return answered;
}

void ReplicaState::queue_changes(std::vector<LeavesChanged> changes) {
  const PersistedView view(*engine);  // The engine may have newer changes, which wait for the next commit.
  std::stable_sort(changes.begin(), changes.end(),
                   [](const LeavesChanged& a, const LeavesChanged& b) { return a.keyspace < b.keyspace; });
  for (auto begin = changes.begin(); begin != changes.end();) {
    const auto end = std::find_if(begin, changes.end(), [&](const LeavesChanged& change) {
      return change.keyspace != begin->keyspace;
    });
    const auto found = slots.find(begin->keyspace);
    if (found != slots.end() && !found->second.watchers.empty() && find(found->second) != nullptr) {
      for (TypedChange& change : typed_changes(*engine, found->second, {begin, end}, watched_indexes))
        watch_queue.add(found->second.watchers, std::move(change));
    }
    begin = end;
  }
}

// Writes may go on during the commit. They have events, so the watcher can start from the state on disk.
Result<void> ReplicaState::prepare_watch(KeyspaceSlot& slot, const Watcher& watcher) {
  Result<void> done;
  for (UpdateTokens::Life life = 0; done && find(slot) != nullptr && life != slot.life;) {
    if (writer.is_busy() && engine->is_persisted(*slot.keyspace)) break;
    life = slot.life;  // It changes if the keyspace is dropped meanwhile.
    slot.watchers.expect(watcher);
    engine->watch_only(*slot.keyspace, slot.watchers.leaves());
    done = share_commit(Commit::now);
    slot.watchers.stop_expecting(watcher);
  }
  if (closed()) return failure(Errc::closed, "the replica was closed");
  report();
  if (slot.watchers.empty() && slot.keyspace != nullptr) engine->watch(*slot.keyspace, false);
  return done;
}

// ---- chores ----

std::chrono::milliseconds ReplicaState::next_chore() const {
  return std::min({schedule.due().value_or(Timekeeper::never), file.due().value_or(Timekeeper::never),
                   !closed() && engine->is_untidy() ? tidying.due() : Timekeeper::never});
}

void ReplicaState::do_chores() {
  const std::chrono::milliseconds time = keeper.chore_time();
  if (schedule.due() && *schedule.due() <= time)
    static_cast<void>(share_commit(Commit::now));  // On error, flush() and the links report it.
  if (!closed() && file.due() && *file.due() <= time) {
    static_cast<void>(scrub());  // On error, the next read or write reports it.
    file.schedule(keeper.chore_time());
  }
  if (!closed() && engine->is_untidy() && tidying.due() <= time) {
    const bool has_worked = !refusal() && engine->tidy() && share_commit(Commit::now);
    tidying.note_slice(has_worked, keeper.chore_time());
  }
}

Result<bool> ReplicaState::scrub() {
  auto more = file.check_slice();
  static_cast<void>(
      commit_soon(Commit::when_due));  // If the store has failed, the next write reports it, too.
  return more;
}

void ReplicaState::scrub_soon() {
  if (file.hurry(keeper.chore_time())) keeper.reconsider();
}

// ---- the end ----

void ReplicaState::close(ReplicaMutex::Lock& lock) {
  const Error why{Errc::closed, "the replica was closed"};
  links.end_sessions(why);
  recovery.close(*this);
  close_store();
  callers.end_commit(tl::unexpected(why));
  keeper.stop();
  for (auto& [name, slot] : slots) {
    slot.keyspace = nullptr;
    slot.problem = why;
    slot.watchers.end();
  }
  watch_queue.close();
  companions.close();
  agreed.council.reset();
  engine.reset();
  writer.release_store();
  file.close();
  mutex.notify_change();
  agreed.notify();
  watch_queue.wait_idle(lock);
}

void ReplicaState::close_store() {
  if (writer.state() == RecordWriter::State::in_memory) return;
  engine->delivery_desk().record_all();
  Result<void> done = drain_engine(Commit::now);
  if (done) done = writer.close();
  if (!done)
    log.add(LogLevel::error, "the store couldn't be closed completely",
            {{"detail", to_string(done.error())}});
}

void Turn::finish() {
  call_leader();
  state_->presence.tend(*state_);
  state_->delivery_watch.tend(*state_);
  state_->mutex.notify_change();
  state_->agreed.notify();
  if (state_->log.has_lines()) state_->log.write(lock_);
  if (state_->links.must_wake()) state_->links.wake(lock_, caller_, state_->log);
  if (state_->watch_queue.has_waiting()) {
    for (std::string& thrown : state_->watch_queue.deliver(lock_))
      state_->log.add(LogLevel::error, "a watcher threw", {{"what", std::move(thrown)}});
  }
  if (state_->log.has_lines()) state_->log.write(lock_);
  lock_.unlock();
}

}  // namespace syncline

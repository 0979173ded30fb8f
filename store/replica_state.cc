#include "store/replica_state.h"

#include <algorithm>
#include <iterator>

#include "store/file/sqlite_store.h"

namespace syncline {
namespace {

// How long votes of others and decisions wait for the next vote of this replica, which takes them to the
// disk. Voters learn of a decision by the votes. Other replicas hear of it only when it is on a voter's disk.
constexpr std::chrono::milliseconds vote_patience{10};
constexpr std::chrono::milliseconds vote_patience_if_awaited{1};

// Returns the limit for the recent logs of all keyspaces together, or zero for none.
std::size_t logs_bytes_max(const ReplicaOptions& options) {
  return options.path.empty() ? 0 : options.memory_bytes / 4;
}

}  // namespace

ReplicaState::ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id)
    : keeper(std::move(options.clock), options.host_runs),
      log(std::move(options.log)),
      give_rights(std::move(options.give_rights)),
      writer(options.commit_window, logs_bytes_max(options)),
      file(std::move(store), options.scrub_period),
      node(id),
      members(member_id_of(id)),
      collecting(options.collect_leaves),
      watch_queue(options.events_max) {}

KeyspaceState* ReplicaState::find(KeyspaceSlot& slot) const {
  if (slot.keyspace == nullptr && engine) {
    slot.keyspace = engine->find_keyspace(slot.name);
    if (slot.keyspace != nullptr && !slot.watchers.empty()) engine->watch(*slot.keyspace, true);
  }
  return slot.keyspace;
}

KeyspaceSlot& ReplicaState::slot(std::string_view name) {
  const auto found = slots.find(name);
  if (found != slots.end()) return found->second;
  KeyspaceSlot& made = slots[std::string(name)];
  made.name = name;
  made.life = writer.tokens().begin_life();
  return made;
}

// ---- commits ----

Result<void> ReplicaState::drain_engine(Commit when) {
  // Before the commit, so that it takes the votes along.
  Council::Step step =
      writer.refusal() ? Council::Step::none : agreed.council->step([this] { return now(); });
  if (step == Council::Step::proposed) {
    agreed.commits_after_sending =
        writer.state() == RecordWriter::State::writing && links.propose(agreed.council->take_proposals());
    if (!agreed.commits_after_sending) step = Council::Step::spoken;
  }
  const bool can_wait = when == Commit::with_next_vote && step != Council::Step::spoken &&
                        writer.state() == RecordWriter::State::writing && !engine->is_moving();
  if (can_wait && agreed.council->can_commit_later()) {
    if (handle_events()) {  // This replica answered a request, and a peer waits for that.
      links.wake_later();
      return drain_engine();
    }
    const auto patience = step == Council::Step::awaited ? vote_patience_if_awaited : vote_patience;
    const std::chrono::milliseconds time = keeper.chore_time();
    if (writer.window().open(time, patience)) keeper.reconsider(time + patience);
    agreed.commits_later = true;
    return {};
  }
  if (std::exchange(agreed.commits_after_sending, false)) step = Council::Step::spoken;
  const bool hurries = step == Council::Step::spoken || when == Commit::now || engine->is_moving();
  const Result<void> outcome = commit(hurries ? Commit::now : Commit::when_due);
  tend_members();
  file.report_damage(*engine, log);
  if (!links.follows(engine->generation()))
    links.follow(engine->generation(), Error{Errc::closed, "this replica undid changes: see its notices"});
  const bool answered = engine->has_events() && handle_events();
  // After a failure, the council would write the same vote again at once. The next call tries that.
  if (!answered && (step == Council::Step::none || !outcome)) return outcome;
  links.wake_later();
  agreed.looks_later = !answered && when == Commit::with_next_vote;
  if (agreed.looks_later) return outcome;
  const Result<void> stored = drain_engine(when);  // Commits answers and decisions like any other change.
  return outcome ? stored : outcome;
}

// Commits the engine's records, or schedules the commit.
Result<void> ReplicaState::commit(Commit when) {
  if (writer.state() != RecordWriter::State::writing) return {};
  if (when == Commit::when_due && !writer.window().is_full()) {
    if (writer.window().open(keeper.chore_time())) keeper.reconsider();
    return {};
  }
  const bool gathered = writer.window().close();
  agreed.commits_later = false;
  Result<void> done = writer.commit(*engine);
  if (!done) fail_commit(done.error());
  // Links were woken when the changes were made, but couldn't send them before they were on disk (I4).
  if (gathered) links.wake_later();
  if (gathered) links.device_waits().tend(*this, nullptr);
  return done;
}

void ReplicaState::fail_commit(const Error& error) {
  links.end_sessions(error);
  engine->handle_failed(error);
  links.follow(engine->generation(), error);
  if (writer.window().gathers())
    for (auto& [name, slot] : slots) slot.undone = error;
  writer.refuse(error);
  static_cast<void>(refusal());  // The store may be able to continue at once.
}

std::optional<Error> ReplicaState::refusal() {
  if (writer.refusal() && writer.ask_again(now().monotonic)) {
    engine->set_read_only(writer.refusal().has_value());
    links.wake_later();
  }
  if (writer.refusal()) return writer.refusal();
  const auto logs = need_logs();
  return logs ? std::nullopt : std::optional(logs.error());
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

// ---- chores ----

std::chrono::milliseconds ReplicaState::next_chore() const {
  return std::min(writer.window().due().value_or(Timekeeper::never), file.due().value_or(Timekeeper::never));
}

void ReplicaState::do_chores() {
  const std::chrono::milliseconds time = keeper.chore_time();
  if (writer.window().due() && *writer.window().due() <= time)
    static_cast<void>(drain_engine(Commit::now));  // On error, flush() and the links report it.
  if (file.due() && *file.due() <= time) {
    static_cast<void>(scrub());  // On error, the next read or write reports it.
    file.schedule(keeper.chore_time());
  }
}

Result<bool> ReplicaState::scrub() {
  auto more = file.check_slice();
  static_cast<void>(drain_engine());  // If the store has failed, the next write reports it, too.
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
  keeper.stop();
  for (auto& [name, slot] : slots) {
    slot.keyspace = nullptr;
    slot.problem = why;
    slot.watchers.end();
  }
  watch_queue.close();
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
  Result<void> done = drain_engine(Commit::now);
  if (done) done = writer.close();
  if (!done)
    log.add(LogLevel::error, "the store couldn't be closed completely",
            {{"detail", to_string(done.error())}});
}

void Turn::finish() {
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

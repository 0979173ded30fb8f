#include "store/replica_state.h"

#include <algorithm>
#include <iterator>

#include "store/file/sqlite_store.h"

namespace syncline {
namespace {

// Returns the limit for the recent logs of all keyspaces together, or zero for none.
std::size_t logs_bytes_max(const ReplicaOptions& options) {
  return options.path.empty() ? 0 : options.memory_bytes / 4;
}

}  // namespace

ReplicaState::ReplicaState(ReplicaOptions& options, std::shared_ptr<SqliteStore> store, const NodeId& id)
    : keeper(std::move(options.clock), options.host_runs),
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
  Result<void> first;
  for (std::optional<Commit> next = when; next;) {
    const CommitSchedule::Plan plan = schedule.plan(step_council(*next));
    const Result<void> done = carry_out(plan.action);
    const bool has_answered = engine->has_events() && handle_events();
    const CommitSchedule::Sequel sequel = schedule.follow_up(plan, {!done, has_answered});
    if (sequel.wakes_links) links.wake_later();
    if (sequel.patience) commit_within(*sequel.patience);
    if (first) first = done;
    next = sequel.again;
  }
  return first;
}

// The council acts before the commit, so that the commit takes its votes along.
CommitSchedule::Situation ReplicaState::step_council(Commit when) {
  const Council::Step step =
      writer.refusal() ? Council::Step::none : agreed.council->step([this] { return now(); });
  const bool can_write = writer.state() == RecordWriter::State::writing;
  return {.urgency = engine->awaits_slice() ? Commit::now : when,
          .step = step,
          .can_write = can_write,
          .is_moving = engine->is_moving(),
          .has_only_votes = when == Commit::with_next_vote && agreed.council->can_commit_later(),
          .sends_proposal = step == Council::Step::proposed && can_write &&
                            links.propose(agreed.council->take_proposals())};
}

Result<void> ReplicaState::carry_out(CommitSchedule::Action action) {
  if (action == CommitSchedule::Action::await_vote) return {};
  if (action == CommitSchedule::Action::gather && schedule.gather(keeper.chore_time())) keeper.reconsider();
  Result<void> done = action == CommitSchedule::Action::commit ? commit() : Result<void>();
  if (engine->is_untidy()) keeper.reconsider(tidying.due());
  tend_members();
  file.report_damage(*engine, log);
  if (!links.follows(engine->generation()))
    links.follow(engine->generation(), Error{Errc::closed, "this replica undid changes: see its notices"});
  return done;
}

void ReplicaState::commit_within(std::chrono::milliseconds patience) {
  const std::chrono::milliseconds time = keeper.chore_time();
  if (schedule.commit_within(time, patience)) keeper.reconsider(time + patience);
}

// Commits the engine's records.
Result<void> ReplicaState::commit() {
  if (writer.state() != RecordWriter::State::writing) return {};
  const bool gathered = schedule.begin_commit();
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
  if (schedule.gathers())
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
  return std::min({schedule.due().value_or(Timekeeper::never), file.due().value_or(Timekeeper::never),
                   !closed() && engine->is_untidy() ? tidying.due() : Timekeeper::never});
}

void ReplicaState::do_chores() {
  const std::chrono::milliseconds time = keeper.chore_time();
  if (schedule.due() && *schedule.due() <= time)
    static_cast<void>(drain_engine(Commit::now));  // On error, flush() and the links report it.
  if (file.due() && *file.due() <= time) {
    static_cast<void>(scrub());  // On error, the next read or write reports it.
    file.schedule(keeper.chore_time());
  }
  if (!closed() && engine->is_untidy() && tidying.due() <= time) {
    const bool has_worked = !refusal() && engine->tidy() && drain_engine(Commit::now);
    tidying.note_slice(has_worked, keeper.chore_time());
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

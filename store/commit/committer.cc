// Brings the engine's changes to the disk. docs/internals/commits.md explains the steps.
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "store/commit/disk_flight.h"
#include "store/replica/replica_state.h"

namespace syncline {
namespace {

// If no other call commits a change that was put off, the replica's chores do so after this time.
constexpr std::chrono::milliseconds put_off_patience{10};

}  // namespace

// ---- the ways to ask for a commit ----

Result<void> ReplicaState::drain_engine(Commit when) {
  const Result<void> earlier = writer.flight() ? complete(Hold::keep) : Result<void>();
  const Result<void> done = drain(when, Hold::keep);
  return earlier ? done : earlier;
}

Result<void> ReplicaState::share_commit(Commit when) {
  if (!writer.is_busy()) return drain(when, Hold::release);
  if (when == Commit::when_due && schedule.can_gather()) return commit_soon(when);
  auto ended = await_commit();
  if (!ended) return drain(when, Hold::release);
  mutex.base().lock();
  return std::move(*ended);
}

Result<void> ReplicaState::commit_soon(Commit when) {
  if (!writer.is_busy()) return drain(when, Hold::release);
  if (schedule.is_overfull() || engine->is_moving()) return share_commit(Commit::now);
  put_off();
  report();
  return {};
}

void ReplicaState::put_off() {
  schedule.put_off();
  commit_later();
}

void ReplicaState::commit_later() {
  if (writer.state() == RecordWriter::State::refusing) return;  // No commit would end the wait.
  if (!schedule.gathers()) {
    commit_within(put_off_patience);
  } else if (schedule.gather(keeper.chore_time())) {
    keeper.reconsider();
  }
}

Result<void> ReplicaState::commit_alone(WhenWritten when_written) {
  SYNCLINE_ASSERT(!writer.flight());
  const bool commits = schedule.plan(step_council(Commit::now)).action == CommitSchedule::Action::commit;
  Result<void> done = commits ? begin_commit() : Result<void>();
  when_written(done);
  if (writer.flight()) done = complete(Hold::release);
  if (closed() || writer.flight()) return done;
  links.wake_later();
  if (!done) report();
  if (done) static_cast<void>(drain(Commit::now, Hold::release));  // On error, the next write reports it.
  return done;
}

Result<void> ReplicaState::commit_facts(const Record& record) {
  SYNCLINE_ASSERT(!writer.flight());
  Result<void> begun = writer.store() != nullptr ? writer.begin_facts(record) : Result<void>();
  if (writer.flight()) return complete(Hold::release);
  if (begun) cluster.note(record);
  return begun;
}

std::optional<Result<void>> ReplicaState::await_commit() {
  return callers.wait(mutex.base(), [this] { return writer.is_busy(); });
}

Result<void> Turn::await_writer() {
  for (;;) {
    state_->writer.await_turn(lock_);
    if (state_->closed()) return failure(Errc::closed, "the replica was closed");
    if (!state_->engine->is_moving() || state_->writer.refusal()) break;
    // Only its own commit ends a move, so the keyspace mustn't be dropped or moved again before.
    static_cast<void>(state_->share_commit(ReplicaState::Commit::now));  // On error, the move is undone.
  }
  call_leader();
  return {};
}

Result<void> Turn::finish_update() {
  ReplicaState& state = *state_;
  const bool leaves_it_to_others = state.writer.state() == RecordWriter::State::writing &&
                                   !state.schedule.gathers() && !state.schedule.is_overfull() &&
                                   state.callers.expects_writer();
  if (leaves_it_to_others || (state.writer.is_busy() && !state.schedule.can_gather())) {
    if (auto ended = state.await_commit()) {
      lock_.release();  // The thread that commits tells links and watchers.
      return std::move(*ended);
    }
  }
  return finish(state.share_commit());
}

// ---- the loop ----

// No commit may be running.
Result<void> ReplicaState::drain(Commit when, Hold hold) {
  Result<void> first;
  for (std::optional<Commit> next = when; next;) {
    const CommitSchedule::Plan plan = schedule.plan(step_council(*next));
    const Result<void> done = carry_out(plan.action, hold);
    if (first) first = done;
    if (closed() || writer.flight()) return first;  // Another thread has completed the commit.
    const bool has_answered = engine->has_events() && handle_events();
    const CommitSchedule::Sequel sequel = schedule.follow_up(plan, {!done, has_answered});
    if (sequel.wakes_links) links.wake_later();
    if (sequel.patience) commit_within(*sequel.patience);
    next = sequel.again;
    // A waiting caller goes on, so that this one doesn't work for others without end.
    if (hold == Hold::release && callers.has_members()) break;
    const bool owes_round = next || schedule.state() == CommitSchedule::State::sending_vote;
    if (hold == Hold::release && owes_round && writer.is_busy()) {
      put_off();
      break;
    }
  }
  if (!writer.is_busy() && writer.take_need_for_log_room()) free_log_room();
  if (writer.begin_merge()) static_cast<void>(complete(hold));  // On error, the next commit reports it.
  return first;
}

// Drops the recent logs as a purge does, because they keep the room of erased values. On error, the next
// write reports it.
void ReplicaState::free_log_room() {
  if (admit_removal() || !drain(Commit::now, Hold::keep) || engine->has_record() || admit_removal()) return;
  engine->purge();
  if (!links.follows(engine->generation()))
    links.follow(engine->generation(), {Errc::closed, "this replica made room on its disk: connect again"});
  static_cast<void>(drain(Commit::now, Hold::keep));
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

Result<void> ReplicaState::carry_out(CommitSchedule::Action action, Hold hold) {
  if (action == CommitSchedule::Action::await_vote) return {};
  if (action == CommitSchedule::Action::gather) commit_later();
  Result<void> done = action == CommitSchedule::Action::commit ? commit(hold) : Result<void>();
  if (closed() || writer.flight()) return done;
  if (engine->is_untidy()) keeper.reconsider(tidying.due());
  tend_members(hold);
  if (!closed()) report_problems();
  return done;
}

// Does what follows a commit, but makes none.
void ReplicaState::report() {
  report_problems();
  if (engine->has_events() && handle_events()) commit_later();
}

void ReplicaState::report_problems() {
  file.report_damage(*engine, log);
  if (!links.follows(engine->generation()))
    links.follow(engine->generation(), Error{Errc::closed, "this replica undid changes: see its notices"});
}

void ReplicaState::commit_within(std::chrono::milliseconds patience) {
  const std::chrono::milliseconds time = keeper.chore_time();
  if (schedule.commit_within(time, patience)) keeper.reconsider(time + patience);
}

// ---- one commit ----

// Commits the engine's records. No commit may be running.
Result<void> ReplicaState::commit(Hold hold) {
  while (writer.state() == RecordWriter::State::writing) {
    if (auto begun = begin_commit(); !writer.flight()) return begun;
    const std::shared_ptr<DiskFlight> flight = writer.flight();
    Result<void> done = complete(hold);
    // The end of a commit can cause another record, for example when it truncates the recent log.
    if (!flight->has_sequel() || writer.is_busy() || callers.has_members()) return done;
  }
  return {};
}

// Hands the engine's record to the store. If that leaves a flight, the caller must complete() it.
Result<void> ReplicaState::begin_commit() {
  const bool gathered = schedule.begin_commit();
  const bool is_awaited = callers.begin_commit();
  Result<void> done = aside.redo(*engine);
  if (done) done = writer.begin_commit(*engine, mutex.base(), gathered || is_awaited);
  if (!writer.flight()) end_commit(done, gathered || is_awaited);
  return done;
}

// Waits for the disk, and ends the running commit or merge, unless another thread has done so meanwhile.
Result<void> ReplicaState::complete(Hold hold) {
  const std::shared_ptr<DiskFlight> flight = writer.flight();
  const auto wait_for_disk = [&flight] { flight->run(); };
  const bool releases = hold == Hold::release && flight->is_slow();
  if (releases) {
    agreed.notify();
    mutex.base().leave_for(wait_for_disk);
  } else if (flight->is_slow()) {
    mutex.base().lend_for(wait_for_disk);
  }
  if (flight != writer.flight()) return flight->result();
  if (releases) links.wake_later();  // Links may have looked for the changes too early.
  const bool has_waited = flight->has_waited() || schedule.due();
  end_commit(writer.finish(*engine), has_waited);
  if (flight->record() && flight->result()) cluster.note(*flight->record());
  return flight->result();
}

void ReplicaState::end_commit(const Result<void>& done, bool has_waited) {
  if (!done) fail_commit(done.error());
  aside.note_commit(*engine);
  callers.end_commit(done);
  if (!has_waited) return;
  // Links were woken when the changes were made, but couldn't send them before they were on disk (I4).
  links.wake_later();
  links.device_waits().tend(*this, nullptr);
}

void ReplicaState::fail_commit(const Error& error) {
  links.end_sessions(error);
  engine->handle_failed(error);
  aside.note_failed_commit();
  links.follow(engine->generation(), error);
  schedule.begin_commit();  // The changes that waited for the next commit are gone.
  if (schedule.gathers())
    for (auto& [name, slot] : slots) slot.undone = error;
  writer.refuse(error);
  static_cast<void>(refusal());  // The store may be able to continue at once.
}

}  // namespace syncline

#include "store/core/commit/committer.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "store/core/commit/disk_flight.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// If no other call commits a change that was put off, the replica's chores do so after this time.
constexpr std::chrono::milliseconds put_off_patience{10};

// Returns the limit for the recent logs of all keyspaces together, or zero for none.
std::size_t logs_bytes_max(const ReplicaOptions& options) {
  if (!options.path.empty()) return options.memory_bytes / 4;
  if (!os::has_threads || options.store != nullptr) return 0;
  const bool wants_long_logs = options.engine.log_bytes_max > EngineOptions().log_bytes_max &&
                               options.memory_bytes == ReplicaOptions().memory_bytes;
  return wants_long_logs ? 0 : options.memory_bytes / 4;
}

FairLock& fair_lock_of(ReplicaLock& lock) { return *lock.to_release().mutex(); }

}  // namespace

Committer::Committer(const ReplicaOptions& options, CommitListener& listener, Timekeeper& keeper,
                     ReplicaLog& log, Links& links, ScrubbedFile& file, Agreements& agreements,
                     AsideList& aside)
    : listener_(listener),
      keeper_(keeper),
      log_(log),
      links_(links),
      file_(file),
      agreements_(agreements),
      aside_(aside),
      has_store_(options.store != nullptr),
      schedule_(options.commit_window),
      writer_(logs_bytes_max(options)) {}

void Committer::open(ReplicaLock& lock, std::shared_ptr<RecordStore> store, KnownCluster cluster) {
  cluster_ = std::move(cluster);
  writer_.open(std::move(store), &fair_lock_of(lock));
}

void Committer::close(WriteAccess access) {
  if (has_store_) {
    access.engine().delivery_desk().record_all();
    ReplicaLock& lock = std::move(access).give_up();
    Result<void> done = commit_exclusively(lock, Urgency::now);
    if (done && writer_.logs().owes_cut() && need_logs(lock.open_access()))
      done = commit_exclusively(lock, Urgency::now);
    if (done) done = writer_.close();
    if (!done)
      log_.add(LogLevel::error, "the store couldn't be closed completely",
               {{"detail", to_string(done.error())}});
  }
  callers_.end_commit(tl::unexpected(closed_error()));
}

ReadAccess::View Committer::view_of(std::string_view keyspace) const {
  const bool shows_persisted =
      has_store_ && !schedule_.gathers() && !is_agreed(keyspace) && !has_votes(keyspace);
  return shows_persisted ? ReadAccess::View::persisted : ReadAccess::View::newest;
}

// ---- the ways to ask for a commit ----

Committed Committer::commit(WriteAccess access, Need need, std::optional<WhenWritten> when_written) {
  SYNCLINE_ASSERT(need == Need::alone || !when_written);
  ReplicaLock& lock = std::move(access).give_up();
  Result<void> stored = meet(lock, need, when_written);
  return {std::move(stored), lock.access()};
}

Result<void> Committer::meet(ReplicaLock& lock, Need need, std::optional<WhenWritten> when_written) {
  switch (need) {
    case Need::durable:
      return share_commit(lock, Urgency::now);
    case Need::when_due:
      return share_commit(lock, Urgency::when_due);
    case Need::soon:
      return commit_soon(lock, Urgency::when_due);
    case Need::with_next_vote:
      return commit_soon(lock, Urgency::with_next_vote);
    case Need::own_vote:
      return speak(lock);
    case Need::alone:
      return commit_alone(lock, when_written);
    case Need::exclusive:
      break;
  }
  return commit_exclusively(lock, Urgency::now);
}

Result<void> Committer::commit_exclusively(ReplicaLock& lock, Urgency when) {
  const Result<void> earlier = writer_.flight() ? complete(lock, Hold::keep) : Result<void>();
  const Result<void> done = drain(lock, when, Hold::keep);
  return earlier ? done : earlier;
}

Result<void> Committer::share_commit(ReplicaLock& lock, Urgency when) {
  if (!writer_.is_busy()) return drain(lock, when, Hold::release);
  if (when == Urgency::when_due && schedule_.can_gather()) return commit_soon(lock, when);
  auto ended = await_commit(lock);
  if (!ended) return drain(lock, when, Hold::release);
  fair_lock_of(lock).lock();
  return std::move(*ended);
}

Result<void> Committer::commit_soon(ReplicaLock& lock, Urgency when) {
  if (!writer_.is_busy()) return drain(lock, when, Hold::release);
  if (schedule_.is_overfull() || lock.open_access().engine().is_moving())
    return share_commit(lock, Urgency::now);
  put_off();
  report(lock.open_access());
  return {};
}

Result<void> Committer::speak(ReplicaLock& lock) {
  constexpr auto when = Urgency::with_next_vote;
  // A caller that waits for a commit lets the council act for all.
  if (writer_.is_busy() && callers_.has_members()) return commit_soon(lock, when);
  Result<void> stored = share_commit(lock, when);
  while (stored && lock.is_open() && !writer_.is_busy() && !callers_.has_members() && schedule_.take_look())
    stored = share_commit(lock, when);
  return stored;
}

void Committer::put_off() {
  schedule_.put_off();
  commit_later();
}

void Committer::commit_later() {
  if (writer_.state() == RecordWriter::State::refusing) return;  // No commit would end the wait.
  if (!schedule_.gathers()) {
    commit_within(put_off_patience);
  } else if (schedule_.gather(keeper_.chore_time())) {
    keeper_.reconsider();
  }
}

Result<void> Committer::commit_alone(ReplicaLock& lock, std::optional<WhenWritten> when_written) {
  SYNCLINE_ASSERT(!writer_.flight());
  const bool commits =
      schedule_.plan(step_council(lock.open_access(), Urgency::now)).action == CommitSchedule::Action::commit;
  Result<void> done = commits ? begin_commit(lock) : Result<void>();
  if (when_written) (*when_written)(lock.open_access(), done);
  if (writer_.flight()) done = complete(lock, Hold::release);
  if (!lock.is_open() || writer_.flight()) return done;
  links_.wake_later();
  if (!done) report(lock.open_access());
  if (done)
    static_cast<void>(drain(lock, Urgency::now, Hold::release));  // On error, the next write reports it.
  return done;
}

Result<void> Committer::store_facts(WriteAccess access, const Record& record) {
  ReplicaLock& lock = std::move(access).give_up();
  SYNCLINE_ASSERT(!writer_.flight());
  Result<void> begun = writer_.store() != nullptr ? writer_.begin_facts(record) : Result<void>();
  if (writer_.flight()) return complete(lock, Hold::release);
  if (begun) cluster_.note(record);
  return begun;
}

Result<void> Committer::store_doubts(const WriteAccess& access) {
  if (!has_store_) return {};
  const bool is_refused = writer_.state() == RecordWriter::State::refusing;
  Result<void> saved = is_refused ? tl::unexpected(*writer_.refusal())
                                  : writer_.store_doubts(access.engine().doubts().to_bytes());
  if (writer_.has_unsaved_doubts()) commit_later();
  return saved;
}

Result<void> Committer::store_first_doubts(const WriteAccess& access) {
  Record record;
  record.doubts = access.engine().doubts().to_bytes();
  return writer_.store()->commit(record);
}

std::optional<Result<void>> Committer::await_commit(ReplicaLock& lock) {
  return callers_.wait(fair_lock_of(lock), [this] { return writer_.is_busy(); });
}

Result<WriteAccess> Committer::await_idle(ReplicaLock& lock) {
  if (!lock.is_open()) return tl::unexpected(lock.refusal());
  for (;;) {
    writer_.await_turn(lock.to_release());
    if (!lock.is_open()) return tl::unexpected(closed_error());
    if (!lock.open_access().engine().is_moving() || writer_.refusal()) break;
    // Only its own commit ends a move, so the keyspace mustn't be dropped or moved again before.
    static_cast<void>(share_commit(lock, Urgency::now));  // On error, the move is undone.
  }
  call_leader();
  return lock.open_access();
}

Result<void> Committer::end_update(WriteAccess access) {
  ReplicaLock& lock = std::move(access).give_up();
  const bool leaves_it_to_others = writer_.state() == RecordWriter::State::writing && !schedule_.gathers() &&
                                   !schedule_.is_overfull() && callers_.expects_writer();
  if (leaves_it_to_others || (writer_.is_busy() && !schedule_.can_gather())) {
    if (auto ended = await_commit(lock)) {
      lock.to_release().release();  // The thread that commits tells links and watchers.
      return std::move(*ended);
    }
  }
  return share_commit(lock, Urgency::when_due);
}

// ---- the loop ----

// No commit may be running.
Result<void> Committer::drain(ReplicaLock& lock, Urgency when, Hold hold) {
  Result<void> first;
  for (std::optional<Urgency> next = when; next;) {
    const CommitSchedule::Plan plan = schedule_.plan(step_council(lock.open_access(), *next));
    const Result<void> done = carry_out(lock, plan.action, hold);
    if (first) first = done;
    if (!lock.is_open() || writer_.flight()) return first;  // Another thread has completed the commit.
    const bool has_answered = handle_events(lock.open_access());
    const CommitSchedule::Sequel sequel = schedule_.follow_up(plan, {!done, has_answered});
    if (sequel.wakes_links) links_.wake_later();
    if (sequel.patience) commit_within(*sequel.patience);
    next = sequel.again;
    // A waiting caller goes on, so that this one doesn't work for others without end.
    if (hold == Hold::release && callers_.has_members()) break;
    const bool owes_round = next || schedule_.state() == CommitSchedule::State::sending_vote;
    if (hold == Hold::release && owes_round && writer_.is_busy()) {
      put_off();
      break;
    }
  }
  if (!writer_.is_busy() && writer_.take_need_for_log_room()) free_log_room(lock);
  if (writer_.begin_merge())
    static_cast<void>(complete(lock, hold));  // On error, the next commit reports it.
  return first;
}

// Drops the recent logs as a purge does, because they keep the room of erased values. On error, the next
// write reports it.
void Committer::free_log_room(ReplicaLock& lock) {
  if (admit_removal(lock.open_access()) || !drain(lock, Urgency::now, Hold::keep)) return;
  const WriteAccess access = lock.open_access();
  Engine& engine = access.engine();
  if (engine.has_record() || admit_removal(access)) return;
  engine.purge();
  if (!links_.follows(engine.generation()))
    links_.follow(engine.generation(), {Errc::closed, "this replica made room on its disk: connect again"});
  static_cast<void>(drain(lock, Urgency::now, Hold::keep));
}

// The council acts before the commit, so that the commit takes its votes along.
CommitSchedule::Situation Committer::step_council(const WriteAccess& access, Urgency when) {
  Council& council = agreements_.council(access);
  const Council::Step step =
      writer_.refusal() ? Council::Step::none : council.step([this] { return keeper_.now(); });
  const bool can_write = writer_.state() == RecordWriter::State::writing;
  return {.urgency = access.engine().awaits_slice() ? Urgency::now : when,
          .step = step,
          .can_write = can_write,
          .is_moving = access.engine().is_moving(),
          .has_only_votes = when == Urgency::with_next_vote && council.can_commit_later(),
          .sends_proposal =
              step == Council::Step::proposed && can_write && links_.propose(council.take_proposals())};
}

Result<void> Committer::carry_out(ReplicaLock& lock, CommitSchedule::Action action, Hold hold) {
  if (action == CommitSchedule::Action::await_vote) return {};
  if (action == CommitSchedule::Action::gather) commit_later();
  Result<void> done = action == CommitSchedule::Action::commit ? commit_records(lock, hold) : Result<void>();
  if (!lock.is_open() || writer_.flight()) return done;
  if (lock.open_access().engine().is_untidy() || file_.needs_upkeep()) listener_.handle_untidy();
  tend_members(lock, hold);
  if (lock.is_open()) report_problems(lock.open_access());
  return done;
}

// Looks again after this store wrote to the list. If the list keeps changing, the next call goes on.
void Committer::tend_members(ReplicaLock& lock, Hold hold) {
  for (int looks = 0; looks < 3 && listener_.tend_members(lock.open_access()); ++looks) {
    // On error, everything was undone, and the next call tries again.
    if (!commit_records(lock, hold) || !lock.is_open() || writer_.flight()) return;
  }
}

void Committer::report(const WriteAccess& access) {
  report_problems(access);
  if (handle_events(access)) commit_later();
}

void Committer::report_problems(const WriteAccess& access) {
  file_.report_damage(access.engine(), log_);
  if (!links_.follows(access.engine().generation()))
    links_.follow(access.engine().generation(),
                  Error{Errc::closed, "this replica undid changes: see its notices"});
}

void Committer::commit_within(std::chrono::milliseconds patience) {
  const std::chrono::milliseconds time = keeper_.chore_time();
  if (schedule_.commit_within(time, patience)) keeper_.reconsider(time + patience);
}

// ---- one commit ----

// Commits the engine's records. No commit may be running.
Result<void> Committer::commit_records(ReplicaLock& lock, Hold hold) {
  while (writer_.state() == RecordWriter::State::writing) {
    if (auto begun = begin_commit(lock); !writer_.flight()) return begun;
    const std::shared_ptr<DiskFlight> flight = writer_.flight();
    Result<void> done = complete(lock, hold);
    // The end of a commit can cause another record, for example when it truncates the recent log.
    if (!flight->has_sequel() || writer_.is_busy() || callers_.has_members()) return done;
  }
  return {};
}

// Hands the engine's record to the store. If that leaves a flight, the caller must complete() it.
Result<void> Committer::begin_commit(ReplicaLock& lock) {
  if (os::has_threads) disk_wait_.begin();
  const bool gathered = schedule_.begin_commit();
  const bool is_awaited = callers_.begin_commit();
  Engine& engine = lock.open_access().engine();
  aside_.add_removed_keys(lock.open_access());
  Result<void> done = aside_.redo(engine);
  if (done) done = writer_.begin_commit(engine, fair_lock_of(lock), gathered || is_awaited);
  if (!writer_.flight()) end_commit(lock.open_access(), done, gathered || is_awaited);
  return done;
}

// Waits for the disk, and ends the running commit or merge, unless another thread has done so meanwhile.
Result<void> Committer::complete(ReplicaLock& lock, Hold hold) {
  const std::shared_ptr<DiskFlight> flight = writer_.flight();
  if (os::has_threads) disk_wait_.begin();
  const auto wait_for_disk = [&flight] { static_cast<void>(flight->run()); };  // The flight keeps it.
  const bool releases = hold == Hold::release && flight->is_slow();
  if (releases) {
    agreements_.notify();
    fair_lock_of(lock).leave_for(wait_for_disk);
  } else if (flight->is_slow()) {
    fair_lock_of(lock).pause_for(wait_for_disk);
  }
  if (flight != writer_.flight()) return flight->result();
  if (releases) links_.wake_later();  // Links may have looked for the changes too early.
  const bool has_waited = flight->has_waited() || schedule_.due();
  const WriteAccess access = lock.open_access();
  end_commit(access, writer_.finish(access.engine()), has_waited);
  if (flight->record() && flight->result()) cluster_.note(*flight->record());
  return flight->result();
}

void Committer::end_commit(const WriteAccess& access, const Result<void>& done, bool has_waited) {
  if (os::has_threads) disk_wait_.end();
  if (!done) fail_commit(access, done.error());
  aside_.note_commit(access.engine());
  callers_.end_commit(done);
  if (!has_waited) return;
  // Links were woken when the changes were made, but couldn't send them before they were on disk (I4).
  links_.wake_later();
  listener_.handle_awaited_commit(access);
}

void Committer::fail_commit(const WriteAccess& access, const Error& error) {
  links_.end_sessions(error);
  access.engine().handle_failed(error);
  aside_.note_failed_commit();
  links_.follow(access.engine().generation(), error);
  schedule_.begin_commit();  // The changes that waited for the next commit are gone.
  if (schedule_.gathers()) listener_.handle_undone(error);
  writer_.refuse(error);
  static_cast<void>(refusal(access));  // The store may be able to continue at once.
}

}  // namespace syncline

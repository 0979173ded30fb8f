#include "store/attachments/native/file_workers.h"

#include <algorithm>
#include <system_error>
#include <utility>

namespace syncline {
namespace {

constexpr std::chrono::milliseconds file_save_delay{100};  // Lets many records share a commit.
constexpr std::chrono::milliseconds file_save_retry{10'000};
constexpr std::chrono::milliseconds file_sweep_period = std::chrono::hours(1);
// The application's clock may jump, and the clerk waits on the system's.
constexpr std::chrono::milliseconds file_clerk_rest_max = std::chrono::minutes(1);

}  // namespace

FileWorkers::FileWorkers(FileOptions options, bool may_be_temporary, bool host_runs,
                         const std::shared_ptr<Turns>& turns, FileConnector& connector, Notifier& notifier,
                         ReplicaLog& log)
    : host_runs_(host_runs),
      turns_(turns),
      gate_(turns->gate()),
      connector_(connector),
      log_(log),
      folder_(std::move(options), may_be_temporary),
      watch_(notifier) {}

Result<void> FileWorkers::with(Change change) {
  if (gate_.is_barred()) return tl::unexpected(gate_.refusal());
  Turn turn(turns_.lock());
  const auto access = turn.access();
  if (!access) return turn.fail(access.error());
  Result<void> changed = change(connector_.open(*access), *access);
  connector_.tend(*access);
  return turn.finish(std::move(changed));
}

Result<void> FileWorkers::perform(const FileId* file, std::optional<FileJob::Kind> kind, Change change) {
  FileJobQueue::Share share{.file = file, .kind = kind};
  Result<void> changed = with([&](FileExchange& files, const WriteAccess& access) {
    Result<void> done = change(files, access);
    handle_work(access);
    if (done) jobs_.join(share);
    return done;
  });
  if (!changed) return changed;
  for (;;) {
    if (do_job(share)) continue;
    auto lock = gate_.lock();
    job_ended_.wait(lock.to_release(),
                    [&] { return !lock.is_open() || jobs_.is_done(share) || jobs_.can_begin(share); });
    if (lock.is_open() && !jobs_.is_done(share)) continue;
    jobs_.leave(share);
    return lock.is_open() ? share.outcome : tl::unexpected(closed_error());
  }
}

void FileWorkers::handle_work(const WriteAccess& access) {
  FileExchange& files = *connector_.exchange();
  if (access.engine().is_hub()) folder_.declare_hub();
  while (std::optional<FileJob> job = files.poll_job()) jobs_.add(std::move(*job));
  watch_.notify(files.take_changed());
  if (files.has_records() && save_at_ == Timekeeper::never)
    save_at_ = access.now().monotonic + file_save_delay;
  if (survey_at_ == Timekeeper::never && scrub_period_.count() > 0 && files.has_records())
    survey_at_ = access.now().monotonic + scrub_period_;
  plan_probe(access);
  call_worker();
  if (host_runs_ || chores_due() >= clerk_wakes_at_) return;
  has_clerk_ = has_clerk_ || start_thread(&FileWorkers::clerk);
  wake();
}

// The thread keeps the replica's parts alive, because one of its watchers may close the replica.
bool FileWorkers::start_thread(void (FileWorkers::*loop)()) {
  auto thread = os::Thread::start("sl-files", [this, loop, kept = turns_.lock()] { (this->*loop)(); });
  if (!thread) {
    note_error(thread.error());
    return false;
  }
  threads_.push_back(std::move(*thread));
  return true;
}

// ---- jobs ----

void FileWorkers::call_worker() {
  if (host_runs_ || !jobs_.can_begin({})) return;
  if (idle_workers_ > 0) return worker_signal_.notify_all();
  if (workers_ == workers_max || !start_thread(&FileWorkers::work)) return;
  ++workers_;
  ++idle_workers_;
}

bool FileWorkers::do_job(const FileJobQueue::Share& share) {
  const FileJob* job = nullptr;
  if (const auto lock = gate_.lock(); lock.is_open()) {
    job = jobs_.begin(share);
    call_worker();
  }
  if (job == nullptr) return false;
  Result<FileJobResult> result = folder_.run(*job);

  Turn turn(turns_.lock());
  if (turn.is_open()) {
    FileJobResult answer{job->number};
    if (result) {
      answer = std::move(*result);
    } else {
      answer.obstacle =
          result.error().code == Errc::disk_full ? FileObstacle::disk_full : FileObstacle::storage;
      note_error(result.error(), job->kind == FileJob::Kind::read || job->kind == FileJob::Kind::check);
    }
    const bool stores = job->kind == FileJob::Kind::finish || job->kind == FileJob::Kind::adopt;
    if (stores && answer.obstacle == FileObstacle::none) last_error_.reset();
    if (!answer.bytes.empty()) note_read();
    if (answer.is_absent || answer.obstacle == FileObstacle::wrong_hash) {
      log_.add(LogLevel::warning,
               stores ? "a file has arrived with a wrong hash" : "a stored file is damaged or gone",
               {{"keyspace", job->file.keyspace}, {"file", storage_name(job->file)}});
      result = tl::unexpected(file_error(FileObstacle::wrong_hash));
    }
    connector_.exchange()->handle_result(std::move(answer), turn.open_access().now());
  }
  jobs_.end(*job, result ? nullptr : &result.error());
  job_ended_.notify_all();
  if (turn.is_open()) connector_.tend(turn.open_access());
  return turn.finish(true);
}

void FileWorkers::work() {
  for (auto lock = gate_.lock();; ++idle_workers_) {
    worker_signal_.wait(lock.to_release(), [&] { return !lock.is_open() || jobs_.can_begin({}); });
    if (!lock.is_open()) return;
    --idle_workers_;
    lock.to_release().unlock();
    do_job({});
    lock.to_release().lock();
  }
}

// ---- chores ----

FileWorkers::Millis FileWorkers::chores_due() const {
  return std::min({connector_.due(), save_at_, sweep_at_,
                   surveyor_ == Surveyor::busy ? Timekeeper::never : survey_due()});
}

FileWorkers::Millis FileWorkers::due() const { return jobs_.can_begin({}) ? Millis(0) : chores_due(); }

void FileWorkers::do_chores() {
  bool saves = false, sweeps = false;
  static_cast<void>(with([&](FileExchange&, const WriteAccess& access) {
    connector_.run(access);
    const Millis now = access.now().monotonic;
    call_surveyor(now);
    saves = save_at_ <= now;
    sweeps = sweep_at_ <= now;
    if (sweeps) sweep_at_ = now + file_sweep_period;
    return Result<void>();
  }));
  if (saves) static_cast<void>(save_records());  // It reports its error, and plans the next try.
  if (sweeps) folder_.sweep(std::chrono::hours(24), false);
}

void FileWorkers::clerk() {
  for (auto lock = gate_.lock(); lock.is_open();) {
    const Millis now = lock.open_access().now().monotonic;
    clerk_wakes_at_ = std::min(chores_due(), now + file_clerk_rest_max);
    if (clerk_wakes_at_ > now) {
      clerk_signal_.wait_until(lock.to_release(), std::chrono::steady_clock::now() + (clerk_wakes_at_ - now));
      continue;
    }
    lock.to_release().unlock();
    do_chores();
    lock.to_release().lock();
  }
}

void FileWorkers::run() {
  if (!host_runs_) return;
  if (!is_in_use()) return;
  do_survey_work();
  while (do_job({})) continue;
  do_chores();
}

Result<void> FileWorkers::save_records() {
  Result<void> saved;
  {
    const std::lock_guard saving(ledger_mutex_);
    {
      const auto lock = gate_.lock();
      FileExchange* const files = connector_.exchange();
      std::vector<FileRecord> records =
          files != nullptr ? files->take_records() : std::exchange(last_records_, {});
      if (!folder_.is_temporary()) ledger_.add(std::move(records));
      save_at_ = Timekeeper::never;
    }
    if (!ledger_.has_unsaved()) return {};
    const Result<std::string> path = folder_.make();
    saved = path ? ledger_.save(*path, folder_.rights()) : tl::unexpected(path.error());
    if (path && !saved && saved.error().code == Errc::damaged) {  // The ledger has deleted its database.
      if (const auto lock = gate_.lock(); const FileExchange* const files = connector_.exchange())
        for (const FileId& file : files->stored())
          ledger_.add({files->record(file).value_or(FileRecord{file})});
      saved = ledger_.save(*path, folder_.rights());
    }
  }
  if (saved) return saved;
  static_cast<void>(with([&](FileExchange&, const WriteAccess& access) {
    save_at_ = access.now().monotonic + file_save_retry;
    note_error(saved.error());
    return Result<void>();
  }));
  return saved;
}

// Logs only the first of similar errors, because each waiting file meets them again and again.
void FileWorkers::note_error(const Error& error, bool is_of_read) {
  if (!last_error_ || last_error_->code != error.code)
    log_.add(LogLevel::error, "the storage for files has failed", {{"detail", to_string(error)}});
  last_error_ = error;
  has_read_failed_ = is_of_read;
}

void FileWorkers::report(const Error& error, bool is_of_read) {
  Turn turn(turns_.lock());
  if (turn.is_open()) note_error(error, is_of_read);
  if (turn.is_open()) connector_.tend(turn.open_access());
  turn.finish();
}

// ---- the end ----

void FileWorkers::close() {
  if (FileExchange* const files = connector_.exchange()) last_records_ = files->take_records();
  for (ReplicaSignal* const signal : {&worker_signal_, &clerk_signal_, &job_ended_, &surveyor_signal_})
    signal->notify_all();
}

void FileWorkers::join() {
  folder_.interrupt();
  for (os::Thread& thread : threads_) thread.join();
  std::list<FileJob> left;
  {
    const auto lock = gate_.lock();
    left = jobs_.take_waiting();
  }
  // Their records go, so these files would come back as unsent.
  for (const FileJob& job : left)
    if ((job.kind == FileJob::Kind::remove || job.kind == FileJob::Kind::discard) && !folder_.run(job)) break;
  static_cast<void>(save_records());
  folder_.close();
}

}  // namespace syncline

// Goes through all files of a replica: at its start, to scrub them, and to collect garbage.
#include <algorithm>
#include <utility>

#include "store/attachments/native/file_workers.h"
#include "store/attachments/reference_search.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds storage_survey_retry{10'000};

FileId as_listed(const FileId& file) { return {keyspace_folder(file.keyspace), file.hash, file.size}; }

// Returns the files to hash in this period. They take turns if they are large, whenever the replica restarts.
std::vector<FileId> files_of_period(std::vector<FileId> all, std::uint64_t period) {
  constexpr std::uint64_t period_bytes = std::uint64_t{1} << 30, periods_max = 32;
  std::uint64_t bytes = 0;
  for (const FileId& file : all) bytes += file.size;
  const std::uint64_t periods = std::min(bytes / period_bytes + 1, periods_max);
  std::erase_if(all, [&](const FileId& file) { return file.hash.front() % periods != period % periods; });
  return all;
}

}  // namespace

Result<void> FileWorkers::load(Millis scrub_period) {
  scrub_period_ = std::min<Millis>(scrub_period, std::chrono::hours(24 * 365));
  if (!folder_.exists() && !folder_.has_storage()) return {};
  folder_.sweep(std::chrono::hours(24), true);
  Result<std::vector<FileRecord>> records;
  if (folder_.exists()) records = FileLedger::load(folder_.root(), folder_.rights());
  if (!records && records.error().code == Errc::unsupported) return tl::unexpected(records.error());
  if (!records && records.error().code == Errc::damaged) {
    log_.write_now(LogLevel::warning,
                   "the list of attached files was damaged, and is made again without its pins",
                   {{"detail", records.error().detail}});
  } else if (!records) {
    report(records.error());  // The data must stay usable without its files.
  }
  {
    auto lock = gate_.lock();
    if (!records) connector_.suspect_loss();
    connector_.open(lock.open_access(), records ? std::move(*records) : std::vector<FileRecord>());
  }
  if (const Result<void> surveyed = survey(false); !surveyed) report(surveyed.error());
  return with([this](FileExchange&, const WriteAccess& access) {
    sweep_at_ = access.now().monotonic + std::chrono::hours(1);
    // A replica may never run for a whole period.
    if (scrub_period_.count() > 0) survey_at_ = std::min(access.now().monotonic + scrub_period_, sweep_at_);
    if (folder_.has_storage()) survey_at_ = {};
    return Result<void>();
  });
}

bool FileWorkers::is_in_use() {
  const auto lock = gate_.lock();
  return connector_.exchange() != nullptr;
}

std::vector<FileId> FileWorkers::stored_files() {
  const auto lock = gate_.lock();
  return connector_.exchange() != nullptr ? connector_.exchange()->stored() : std::vector<FileId>();
}

// Adds the files that have no record, and checks those whose record the listing contradicts.
Result<void> FileWorkers::survey(bool asks_storage) {
  const std::vector<FileId> recorded = stored_files();
  Result<FileFolder::Listing> listing = folder_.list_folder();
  if (!listing) return tl::unexpected(listing.error());
  if (asks_storage) {
    Result<FileFolder::Listing> more = folder_.list_storage();
    if (!more) return tl::unexpected(more.error());
    listing->merge(*more);
  }
  std::vector<bool> is_listed(recorded.size());
  for (std::size_t i = 0; i < recorded.size(); ++i) is_listed[i] = listing->erase(as_listed(recorded[i])) > 0;
  return perform(nullptr, std::nullopt, [&](FileExchange& files, const WriteAccess& access) {
    for (std::size_t i = 0; i < recorded.size() && (asks_storage || !folder_.has_storage()); ++i) {
      const bool is_damaged =
          files.record(recorded[i]).value_or(FileRecord()).bytes == FileRecord::Bytes::damaged;
      if (is_listed[i] == is_damaged) files.check(recorded[i], access.now());
    }
    if (asks_storage || !folder_.has_storage()) surveyed_at_ = access.now().monotonic;
    strays_ = std::move(*listing);
    if (strays_.empty()) return Result<void>();
    for (const std::string& name : access.engine().keyspace_names()) handle_followed(access, name);
    for (const std::string& name : files.keyspaces()) handle_followed(access, name);
    for (const FileId& file : connector_.set_aside(access).value_or(std::vector<FileId>()))
      handle_followed(access, file.keyspace);
    return Result<void>();
  });
}

void FileWorkers::handle_followed(const WriteAccess& access, const std::string& keyspace) {
  if (strays_.empty()) return;
  const FileId first{keyspace_folder(keyspace)};
  for (auto each = strays_.lower_bound(first); each != strays_.end() && each->keyspace == first.keyspace;
       each = strays_.erase(each))
    connector_.exchange()->handle_found({keyspace, each->hash, each->size}, access.now());
}

// ---- the surveyor ----

FileWorkers::Millis FileWorkers::survey_due() const {
  return to_check_.empty() ? std::min(survey_at_, probe_at_) : Millis(0);
}

// A small probe says nothing about the room for a file.
void FileWorkers::plan_probe(const WriteAccess& access) {
  if (last_error_ && last_error_->code != Errc::disk_full && folder_.has_storage())
    probe_at_ = std::min(probe_at_, access.now().monotonic + storage_survey_retry);
}

void FileWorkers::probe() {
  const Result<void> probed = folder_.probe_storage();
  static_cast<void>(with([&](FileExchange&, const WriteAccess&) {
    probe_at_ = Timekeeper::never;
    if (probed && !has_survey_failed_ && last_error_ && last_error_->code != Errc::disk_full)
      last_error_.reset();
    return Result<void>();
  }));
}

// Only a scrub hashes the files of a storage, because reading them may cost money.
void FileWorkers::do_regular_survey() {
  Result<void> done = survey(true);
  if (done && folder_.has_storage()) done = folder_.move_to_storage();
  static_cast<void>(with([&](FileExchange& files, const WriteAccess& access) {
    const Time now = access.now();
    if (!done) note_error(done.error());
    if (std::exchange(has_survey_failed_, !done) && done) last_error_.reset();
    survey_at_ = done ? Timekeeper::never : now.monotonic + storage_survey_retry;
    if (!done || scrub_period_.count() <= 0) return Result<void>();
    survey_at_ = now.monotonic + scrub_period_;
    if (!folder_.has_storage())
      to_check_ = files_of_period(files.stored(), static_cast<std::uint64_t>(now.wall / scrub_period_));
    return Result<void>();
  }));
}

void FileWorkers::do_survey_work() {
  std::optional<FileId> file;
  bool surveys = false, probes = false;
  if (auto lock = gate_.lock(); lock.is_open()) {
    const Millis now = lock.open_access().now().monotonic;
    probes = probe_at_ <= now;
    surveys = survey_at_ <= now && to_check_.empty();
    if (!to_check_.empty()) file = std::move(to_check_.back()), to_check_.pop_back();
  }
  if (file) static_cast<void>(check(*file));  // Its job reports damage and errors.
  if (surveys) do_regular_survey();
  if (probes) probe();
}

// If its thread can't start, the surveyor stays busy, and storage_error() has the reason.
void FileWorkers::call_surveyor(Millis now) {
  if (host_runs_ || survey_due() > now) return;
  if (std::exchange(surveyor_, Surveyor::busy) == Surveyor::absent) start_thread(&FileWorkers::surveyor);
  surveyor_signal_.notify_all();
}

void FileWorkers::surveyor() {
  for (auto lock = gate_.lock();;) {
    surveyor_signal_.wait(lock.to_release(), [&] { return !lock.is_open() || surveyor_ == Surveyor::busy; });
    if (!lock.is_open()) return;
    lock.to_release().unlock();
    do_survey_work();
    lock.to_release().lock();
    surveyor_ = Surveyor::idle;
    wake();
  }
}

// ---- on demand ----

Result<void> FileWorkers::search(const std::string& keyspace) {
  ReferenceWalk walk;
  for (Result<bool> has_more = true; *has_more;) {
    Turn turn(turns_.lock());
    const auto access = turn.access();
    if (!access) return turn.fail(access.error());
    std::vector<FileId> found;
    has_more = walk.step(access->engine(), keyspace, found);
    for (const FileId& file : found) connector_.open(*access).handle_reference(file, access->now());
    connector_.tend(*access);
    if (!has_more) return turn.fail(has_more.error());
    turn.finish();
  }
  return {};
}

Result<void> FileWorkers::search() {
  if (gate_.is_barred()) return tl::unexpected(gate_.refusal());
  std::vector<std::string> keyspaces;
  {
    auto lock = gate_.lock();
    if (!lock.is_open()) return tl::unexpected(closed_error());
    keyspaces = lock.open_access().engine().keyspace_names();
  }
  Result<void> outcome;
  for (const std::string& keyspace : keyspaces)
    if (auto searched = has_delivery(keyspace) ? search(keyspace) : Result<void>(); !searched)
      outcome = std::move(searched);
  return outcome;
}

Result<bool> FileWorkers::check(const FileId& file) {
  const Result<void> checked =
      perform(&file, FileJob::Kind::check, [&](FileExchange& files, const WriteAccess& access) {
        files.check(file, access.now());
        return Result<void>();
      });
  if (checked) return true;
  if (checked.error() == file_error(FileObstacle::wrong_hash)) return false;
  return tl::unexpected(checked.error());
}

Result<ScrubbedAttachments> FileWorkers::scrub() {
  ScrubbedAttachments scrubbed;
  static_cast<void>(search());  // The scrub of the store reports the leaves that can't be read.
  if (!is_in_use() && !folder_.exists()) return scrubbed;
  std::set<FileId> seen;
  // The survey comes second, because a file that it misses may be fetched again before it is counted.
  for (const bool has_surveyed : {false, true}) {
    if (has_surveyed)
      if (const Result<void> surveyed = survey(true); !surveyed) return tl::unexpected(surveyed.error());
    for (const FileId& file : stored_files()) {
      if (!seen.insert(file).second) continue;
      const Result<bool> is_sound = check(file);
      if (!is_sound) return tl::unexpected(is_sound.error());
      if (!*is_sound) scrubbed.damaged.push_back(file);
    }
  }
  scrubbed.files = seen.size();
  const auto lock = gate_.lock();
  if (const FileExchange* const files = connector_.exchange())
    for (const std::string& keyspace : files->keyspaces())
      scrubbed.lacking += files->report(keyspace).lacking;
  return scrubbed;
}

Result<std::uint64_t> FileWorkers::collect(FileExchange::Garbage garbage) {
  std::vector<std::string> keyspaces;
  std::uint64_t before = 0;
  Result<void> done = with([&](FileExchange& files, const WriteAccess&) {
    keyspaces = files.keyspaces();
    before = connector_.collected();
    return Result<void>();
  });
  for (const std::string& keyspace : keyspaces) {
    for (bool has_begun = false, has_more = true; done && has_more; has_begun = true) {
      done = perform(nullptr, FileJob::Kind::remove,
                     [&](FileExchange&, const WriteAccess& access) -> Result<void> {
                       if (!has_begun) connector_.begin_collecting(keyspace);
                       const Result<bool> stepped = connector_.collect(access, keyspace, garbage);
                       if (!stepped) return tl::unexpected(stepped.error());
                       has_more = *stepped;
                       return {};
                     });
    }
  }
  // A drop may have left jobs, too.
  if (done)
    done = perform(nullptr, FileJob::Kind::remove,
                   [](FileExchange&, const WriteAccess&) { return Result<void>(); });
  if (done) done = save_records();
  if (!done) return tl::unexpected(done.error());
  const auto lock = gate_.lock();
  return connector_.collected() - before;
}

Result<void> FileWorkers::purge(Purged& purged) {
  if (!is_in_use()) return {};
  const Result<std::uint64_t> deleted = collect(FileExchange::Garbage::older_than_an_hour);
  if (!deleted) return tl::unexpected(deleted.error());
  purged.files_deleted = *deleted;
  folder_.sweep(std::chrono::hours(1), false);
  return with([&](FileExchange& files, const WriteAccess&) {
    for (const std::string& keyspace : files.keyspaces())
      purged.files_kept += files.report(keyspace).unreferenced;
    purged.files_kept += strays_.size();
    return Result<void>();
  });
}

}  // namespace syncline

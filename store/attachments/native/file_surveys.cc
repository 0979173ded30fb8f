// Goes through all files of a replica: at its start, to scrub them, and to collect garbage.
#include <utility>

#include "store/attachments/native/file_workers.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds storage_survey_retry{10'000};

FileId as_listed(const FileId& file) { return {keyspace_folder(file.keyspace), file.hash, file.size}; }

}  // namespace

Result<void> FileWorkers::load() {
  if (!folder_.exists() && !folder_.has_storage()) return {};
  folder_.sweep(std::chrono::hours(24), true);
  Result<std::vector<FileRecord>> records;
  if (folder_.exists()) records = FileLedger::load(folder_.root());
  if (!records && records.error().code == Errc::unsupported) return tl::unexpected(records.error());
  if (!records) report(records.error());  // The data must stay usable without its files.
  {
    auto lock = gate_.lock();
    connector_.open(lock.open_access(), records ? std::move(*records) : std::vector<FileRecord>());
  }
  if (const Result<void> surveyed = survey(false); !surveyed) report(surveyed.error());
  return with([this](FileExchange&, const WriteAccess& access) {
    sweep_at_ = access.now().monotonic + std::chrono::hours(1);
    if (folder_.has_storage()) survey_at_ = {};
    if (folder_.has_storage() && !host_runs_) start_thread(&FileWorkers::surveyor);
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

// Returns whether it has succeeded.
bool FileWorkers::survey_storage() {
  Result<void> done = survey(true);
  if (done) done = folder_.move_to_storage();
  static_cast<void>(with([&](FileExchange&, const WriteAccess& access) {
    if (!done) note_error(done.error());
    if (done && survey_at_ != Millis(0)) last_error_.reset();  // That of the last try.
    survey_at_ = done ? Timekeeper::never : access.now().monotonic + storage_survey_retry;
    return Result<void>();
  }));
  return done.has_value();
}

void FileWorkers::surveyor() {
  while (!survey_storage()) {
    auto lock = gate_.lock();
    const auto next_try = std::chrono::steady_clock::now() + storage_survey_retry;
    if (closed_.wait_until(lock.to_release(), next_try, [&] { return !lock.is_open(); })) return;
  }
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

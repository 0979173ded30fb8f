#include "store/disk/file/deferred_io.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "store/system/files.h"

namespace syncline {
namespace {

constexpr std::int64_t log_header_bytes = LogFrames::header_bytes;
constexpr std::int64_t frame_header_bytes = LogFrames::frame_header_bytes;

bool is_page_of_log(int size, std::int64_t offset) {
  return size >= 512 && (size & (size - 1)) == 0 &&
         (offset - log_header_bytes) % (size + frame_header_bytes) == frame_header_bytes;
}

// On Apple's systems, only a full sync (F_FULLFSYNC) empties the drive's cache. Elsewhere, both kinds are
// equal.
int sync_fully(sqlite3_file* file, int flags) {
  return file->pMethods->xSync(file, flags | SQLITE_SYNC_FULL);
}

// A failed sync is never a full disk, because it must not be tried again.
int sync_file(sqlite3_file* file, int flags) {
  return sync_fully(file, flags) == SQLITE_OK ? SQLITE_OK : SQLITE_IOERR_FSYNC;
}

}  // namespace

void DeferredIo::handle_opened(sqlite3_file* file, int flags) {
  if ((flags & SQLITE_OPEN_MAIN_DB) != 0 && database_ == nullptr) database_ = file;
  if ((flags & SQLITE_OPEN_WAL) != 0 && log_ == nullptr) log_ = file;
}

void DeferredIo::handle_closing(sqlite3_file* file) {
  if (!is_own(file)) return;
  const std::lock_guard working(working_);
  failure_ = finish();
  is_log_void_ = false;
  (file == log_ ? log_ : database_) = nullptr;
}

// ---- for the database ----

void DeferredIo::begin(Mode mode) {
  mode_ = defers_ ? mode : Mode::direct;
  asked_ = {};
  first_frame_.reset();
}

void DeferredIo::end(bool has_succeeded) {
  const std::lock_guard working(working_);
  if (has_succeeded && mode_ == Mode::commit && work_.log_sync) unsynced_commit_ = first_frame_;
  mode_ = Mode::direct;
}

bool DeferredIo::has_work() const {
  const std::lock_guard working(working_);
  return work_ != Work() || !uncopied_.empty();
}

bool DeferredIo::needs_log() const {
  const std::lock_guard working(working_);
  return !uncopied_.empty();
}

int DeferredIo::run() {
  const std::lock_guard working(working_);
  return finish();
}

// ---- the work ----

int DeferredIo::finish() {
  if (failure_ != SQLITE_OK) return failure_;
  int code = sync_log();
  if (code == SQLITE_OK) code = merge_log();
  if (code != SQLITE_FULL) failure_ = code;
  return code;
}

int DeferredIo::sync_log() {
  if (!work_.log_sync) return SQLITE_OK;
  const int code = sync_file(log_, *std::exchange(work_.log_sync, std::nullopt));
  const auto commit = std::exchange(unsynced_commit_, std::nullopt);
  // The callers of this commit get an error, so the next opening shouldn't find it. SQLite stops at a frame
  // without a valid header. If this fails too, the commit may still be found, but only whole.
  if (code != SQLITE_OK && commit && put(log_, std::string(frame_header_bytes, '\0'), *commit) == SQLITE_OK)
    sync_file(log_, SQLITE_SYNC_NORMAL);
  return code;
}

int DeferredIo::merge_log() {
  if (work_ == Work() && uncopied_.empty()) return SQLITE_OK;
  std::string page(static_cast<std::size_t>(page_bytes_), '\0');
  for (const auto& [to, from] : uncopied_)
    if (const int code = copy_page(to, from, page); code != SQLITE_OK) return code;
  if (work_.database_size) {
    const std::lock_guard files(files_);
    if (const int code = database_->pMethods->xTruncate(database_, *work_.database_size); code != SQLITE_OK)
      return code;
  }
  if (work_.database_sync)
    if (const int code = sync_file(database_, *work_.database_sync); code != SQLITE_OK) return code;
  std::map<std::int64_t, LoggedPage> copied;
  {
    const std::lock_guard files(files_);
    copied.swap(uncopied_);
  }
  work_ = {.log_sync = {}, .database_size = {}, .database_sync = {}, .ends_log = work_.ends_log};
  if (!work_.ends_log) return SQLITE_OK;
  // Keeps the size of the log, because commits are slower while it grows. The old header must be gone before
  // new frames arrive. Otherwise a power failure could leave only the first of the old commits valid.
  int code = put(log_, std::string(log_header_bytes, '\0'), 0);
  if (code == SQLITE_OK) code = sync_file(log_, SQLITE_SYNC_NORMAL);
  is_log_void_ = code == SQLITE_OK;
  work_.ends_log = !is_log_void_;
  return code;
}

int DeferredIo::copy_page(std::int64_t to, const LoggedPage& from, std::string& page) {
  {
    const std::lock_guard files(files_);
    if (log_->pMethods->xRead(log_, page.data(), page_bytes_, from.offset) != SQLITE_OK)
      return SQLITE_IOERR_READ;
  }
  store_page_sum(page, from.sum);
  return put(database_, page, to);
}

int DeferredIo::put(sqlite3_file* file, std::string_view bytes, std::int64_t offset) {
  const std::lock_guard files(files_);
  errno = 0;
  const int code = file->pMethods->xWrite(file, bytes.data(), static_cast<int>(bytes.size()), offset);
  return code == SQLITE_IOERR_WRITE && os::is_over_quota(errno) ? SQLITE_FULL : code;
}

// ---- for SQLite ----

int DeferredIo::read(sqlite3_file* file, void* out, int size, std::int64_t offset) {
  // A checkpoint reads a page only to write it at once. copy_later() checks that.
  if (mode_ == Mode::merge && file == log_ && is_page_of_log(size, offset)) {
    defers_ = defers_ && asked_.buffer == nullptr;
    if (!defers_) return SQLITE_IOERR_READ;
    asked_ = {out, offset};
    page_bytes_ = size;
    return SQLITE_OK;
  }
  const std::lock_guard files(files_);
  const bool may_be_in_log = file == database_ && !uncopied_.empty();
  const auto copy = may_be_in_log ? uncopied_.find(offset - offset % page_bytes_) : uncopied_.end();
  if (copy == uncopied_.end()) return file->pMethods->xRead(file, out, size, offset);
  const std::int64_t skipped = offset - copy->first;
  std::string page(static_cast<std::size_t>(page_bytes_), '\0');
  if (skipped + size > page_bytes_ ||
      log_->pMethods->xRead(log_, page.data(), page_bytes_, copy->second.offset) != SQLITE_OK)
    return SQLITE_IOERR_READ;
  store_page_sum(page, copy->second.sum);
  std::memcpy(out, page.data() + skipped, static_cast<std::size_t>(size));
  return SQLITE_OK;
}

int DeferredIo::copy_later(const void* page, std::int64_t offset) {
  const Asked asked = std::exchange(asked_, {});
  const auto logged = asked.buffer == page
                          ? frames_->page_at(asked.offset, static_cast<std::size_t>(page_bytes_))
                          : std::nullopt;
  defers_ = defers_ && logged;
  if (!defers_) return SQLITE_IOERR_WRITE;
  const std::lock_guard working(working_);
  const std::lock_guard files(files_);
  uncopied_.insert_or_assign(uncopied_.end(), offset, LoggedPage{asked.offset, logged->sum});
  return SQLITE_OK;
}

int DeferredIo::write(sqlite3_file* file, std::string_view bytes, std::int64_t offset) {
  if (!is_own(file)) return put(file, bytes, offset);
  const std::lock_guard working(working_);
  const bool is_frame = file == log_ && offset >= log_header_bytes;
  // SQLite syncs a new header only to replace the old one, which is gone already.
  if (is_frame && std::exchange(is_log_void_, false)) work_.log_sync.reset();
  if (const int code = finish(); code != SQLITE_OK) return code;
  if (is_frame) first_frame_ = std::min(offset, first_frame_.value_or(offset));
  return put(file, bytes, offset);
}

int DeferredIo::write_back(sqlite3_file* file, std::string_view page, std::int64_t offset) {
  if (const std::lock_guard files(files_); uncopied_.contains(offset)) return SQLITE_OK;
  return put(file, page, offset);
}

int DeferredIo::truncate(sqlite3_file* file, std::int64_t size) {
  const std::lock_guard working(working_);
  if (is_merging(file)) {
    work_.database_size = size;
    return SQLITE_OK;
  }
  if (mode_ == Mode::merge && file == log_ && size == 0) {
    work_.ends_log = true;
    return SQLITE_OK;
  }
  // After the first commit in a new log, SQLite removes the end of the old one. That can't harm the commit.
  if (is_own(file) && (mode_ != Mode::commit || file != log_ || !first_frame_))
    if (const int code = finish(); code != SQLITE_OK) return code;
  return file->pMethods->xTruncate(file, size);
}

int DeferredIo::sync(sqlite3_file* file, int flags) {
  if (!is_own(file)) return sync_fully(file, flags);
  const std::lock_guard working(working_);
  if (is_merging(file) || (mode_ != Mode::direct && file == log_)) {
    (file == log_ ? work_.log_sync : work_.database_sync) = flags;
    return SQLITE_OK;
  }
  const int code = finish();
  return code != SQLITE_OK ? code : sync_fully(file, flags);
}

int DeferredIo::file_size(sqlite3_file* file, sqlite3_int64* out) {
  const std::lock_guard files(files_);
  return file->pMethods->xFileSize(file, out);
}

}  // namespace syncline

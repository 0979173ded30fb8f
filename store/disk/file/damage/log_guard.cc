#include "store/disk/file/damage/log_guard.h"

#include <array>
#include <utility>

namespace syncline {

std::optional<CheckedLog> LogGuard::check(std::int64_t bytes, bool syncs_commits) const {
  const auto reader_of = [](sqlite3_file* file) {
    return [file](std::span<char> out, std::int64_t offset) {
      return file->pMethods->xRead(file, out.data(), static_cast<int>(out.size()), offset) == SQLITE_OK;
    };
  };
  return check_log(reader_of(log_), bytes, reader_of(database_), syncs_commits);
}

int LogGuard::open(sqlite3_file* log, sqlite3_file* database, bool syncs_commits) {
  log_ = log;
  database_ = database;
  sqlite3_int64 bytes = 0;
  if (const int code = log->pMethods->xFileSize(log, &bytes); code != SQLITE_OK || bytes == 0) return code;
  auto checked = check(bytes, syncs_commits);
  if (!checked) return SQLITE_IOERR_READ;
  if (checked->is_foreign || is_beside_backup()) {  // SQLite would mix the pages of two databases.
    found_ = Found::foreign;
    return SQLITE_CANTOPEN;
  }
  frames_ = LogFrames(std::move(checked->pages));
  patches_ = std::move(checked->patches);
  has_dropped_commits_ = checked->drops_commits;
  found_ = patches_.empty() || frames_.committed() == 0 ? Found::whole : Found::mended;
  if (has_dropped_commits_ && syncs_commits) found_ = Found::with_loss;
  if (!patches_.empty())  // They may hide a log whose merge isn't on disk yet.
    if (const int code = database->pMethods->xSync(database, SQLITE_SYNC_FULL); code != SQLITE_OK)
      return code;
  return log->pMethods->xSync(log, SQLITE_SYNC_FULL);
}

// A backup has the versions 1 in its header. SQLite stores the versions 2 before it first writes to a log.
bool LogGuard::is_beside_backup() const {
  constexpr sqlite3_int64 versions_at = 18;
  std::array<char, 2> versions{};
  return database_ != nullptr &&
         database_->pMethods->xRead(database_, versions.data(), 2, versions_at) == SQLITE_OK &&
         versions == std::array<char, 2>{1, 1};
}

bool LogGuard::is_whole() const {
  const auto checked = check(LogFrames::offset_of(frames_.committed()), false);
  return checked && checked->patches.empty() && checked->pages.size() == frames_.committed();
}

int LogGuard::before_write(std::string_view bytes, std::int64_t offset) {
  // Behind new commits, the dropped ones could pass for their successors.
  if (has_dropped_commits_) {
    int code = log_->pMethods->xTruncate(log_, LogFrames::offset_of(frames_.committed()));
    if (code == SQLITE_OK) code = log_->pMethods->xSync(log_, SQLITE_SYNC_FULL);
    if (code != SQLITE_OK) return code;
    has_dropped_commits_ = false;
  }
  if (offset == 0) patches_.clear();
  frames_.note_write(bytes, offset);
  return SQLITE_OK;
}

// If a large transaction has overwritten one of its frames, SQLite reads the later ones back to renew their
// sums.
int LogGuard::after_read(std::span<char> bytes, std::int64_t offset) const {
  apply_patches(patches_, bytes, offset);
  if (std::ssize(bytes) != LogFrames::frame_bytes || offset < LogFrames::offset_of(frames_.committed()))
    return SQLITE_OK;
  const std::string_view frame(bytes.data(), bytes.size());
  const auto page = frames_.page_at(offset + LogFrames::frame_header_bytes, file_page_bytes);
  const bool is_damaged =
      page && (offset_of_page(number32(frame, 0)) != page->offset ||
               page_sum(frame.substr(LogFrames::frame_header_bytes), page->offset) != page->sum);
  return is_damaged ? SQLITE_IOERR_READ : SQLITE_OK;
}

void LogGuard::note_emptied() {
  frames_.clear();
  patches_.clear();
  has_dropped_commits_ = false;
}

}  // namespace syncline

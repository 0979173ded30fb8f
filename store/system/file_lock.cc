#include "store/system/file_lock.h"

#if defined(__linux__) || defined(__APPLE__)

#include <fcntl.h>
#include <pthread.h>
#include <sys/file.h>

#include <cerrno>
#include <mutex>
#include <set>

namespace syncline::os {
namespace {

// The locked files of this process. A forked child closes them, or their locks would outlive the parent.
struct LockedFiles {
  std::mutex mutex;
  std::set<File*> files;
};

// The object is never destroyed, because a static replica may close after it.
LockedFiles& locked_files() {
  static auto* const all = new LockedFiles();
  return *all;
}

void close_locked_files_in_child() {
  for (File* const file : locked_files().files) *file = File();
  locked_files().mutex.unlock();
}

bool set_file_lock(int descriptor, bool is_held) {
#ifdef __APPLE__
  // Apple's systems keep these locks and POSIX locks in one list.
  return ::flock(descriptor, is_held ? LOCK_EX | LOCK_NB : LOCK_UN) == 0;
#else
  struct flock range {};
  range.l_type = static_cast<short>(is_held ? F_WRLCK : F_UNLCK);
  range.l_whence = SEEK_SET;
  // These are the bytes that SQLite locks and never uses. Some file systems refuse to read locked bytes.
  range.l_start = 1 << 30;
  range.l_len = 512;
  return ::fcntl(descriptor, F_OFD_SETLK, &range) == 0;
#endif
}

}  // namespace

OrError<std::unique_ptr<FileLock>> FileLock::take(const std::string& path) {
  static const int registered =
      ::pthread_atfork([] { locked_files().mutex.lock(); }, [] { locked_files().mutex.unlock(); },
                       close_locked_files_in_child);
  std::unique_ptr<FileLock> lock;
  const std::lock_guard guard(locked_files().mutex);
  auto file = File::open(path, File::Use::write);
  if (!file || registered != 0) return lock;
  if (set_file_lock(file->descriptor_, true)) {
    lock.reset(new FileLock(std::move(*file)));
    locked_files().files.insert(&lock->file_);
  } else if (errno == EAGAIN || errno == EACCES) {
    return tl::unexpected(std::make_error_code(std::errc::device_or_resource_busy));
  }
  return lock;
}

FileLock::~FileLock() {
  const std::lock_guard guard(locked_files().mutex);
  // Closing isn't enough while a new child still has the descriptor.
  if (file_.descriptor_ >= 0) set_file_lock(file_.descriptor_, false);
  locked_files().files.erase(&file_);
}

}  // namespace syncline::os

#else

namespace syncline::os {

OrError<std::unique_ptr<FileLock>> FileLock::take(const std::string& /*path*/) {
  return std::unique_ptr<FileLock>();
}
FileLock::~FileLock() = default;

}  // namespace syncline::os

#endif

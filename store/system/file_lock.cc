#include "store/system/file_lock.h"

#if defined(__linux__) || defined(__APPLE__)

#include <fcntl.h>
#include <pthread.h>
#include <sqlite3.h>
#include <sys/file.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <map>
#include <mutex>
#include <thread>

namespace syncline::os {
namespace {

constexpr std::chrono::seconds parent_patience{2};
constexpr std::chrono::milliseconds parent_pause{2};

// A child could never use SQLite if another thread held one of these at fork(). SQLite nests them in this
// order.
constexpr std::array sqlite_mutexes = {SQLITE_MUTEX_STATIC_VFS1, SQLITE_MUTEX_STATIC_PRNG,
                                       SQLITE_MUTEX_STATIC_MAIN, SQLITE_MUTEX_STATIC_LRU,
                                       SQLITE_MUTEX_STATIC_PMEM, SQLITE_MUTEX_STATIC_MEM};

// The locked files of this process. A forked child closes them, or their locks would outlive the parent.
struct LockedFiles {
  struct Entry {
    FileIdentity identity;
    bool is_inherited = false;
  };

  std::mutex mutex;
  std::map<File*, Entry> files;
};

// The object is never destroyed, because a static replica may close after it.
LockedFiles& locked_files() {
  static auto* const all = new LockedFiles();
  return *all;
}

void lock_for_fork() {
  locked_files().mutex.lock();
  for (const int which : sqlite_mutexes) sqlite3_mutex_enter(sqlite3_mutex_alloc(which));
}

void unlock_after_fork() {
  for (const int which : sqlite_mutexes) sqlite3_mutex_leave(sqlite3_mutex_alloc(which));
  locked_files().mutex.unlock();
}

void close_locked_files_in_child() {
  for (auto& [file, entry] : locked_files().files) {
    *file = File();
    entry.is_inherited = true;
  }
  unlock_after_fork();
}

bool was_locked_by_parent(const std::string& path) {
  const auto identity = Folder().identity_of(path);
  const std::lock_guard guard(locked_files().mutex);
  return std::any_of(locked_files().files.begin(), locked_files().files.end(), [&](const auto& each) {
    return each.second.is_inherited && identity && each.second.identity == *identity;
  });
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
  const auto deadline = std::chrono::steady_clock::now() + parent_patience;
  for (;; std::this_thread::sleep_for(parent_pause)) {
    auto lock = try_take(path);
    if (lock || !was_locked_by_parent(path) || std::chrono::steady_clock::now() > deadline) return lock;
  }
}

OrError<std::unique_ptr<FileLock>> FileLock::try_take(const std::string& path) {
  static const int registered =
      ::pthread_atfork(lock_for_fork, unlock_after_fork, close_locked_files_in_child);
  std::unique_ptr<FileLock> lock;
  const std::lock_guard guard(locked_files().mutex);
  auto file = File::open(path, File::Use::write);
  if (!file || registered != 0) return lock;
  if (set_file_lock(file->descriptor_, true)) {
    lock.reset(new FileLock(std::move(*file)));
    locked_files().files[&lock->file_] = {Folder().identity_of(path).value_or(FileIdentity())};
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

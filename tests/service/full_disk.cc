// A library for LD_PRELOAD that fills the disk or holds its syncs. While the file in SYNCLINE_FULL_DISK
// exists, SQLite finds no room for its log.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

bool is_log(int descriptor) {
  std::array<char, 4'096> path{};
  const std::string link = "/proc/self/fd/" + std::to_string(descriptor);
  return ::readlink(link.c_str(), path.data(), path.size() - 1) > 0 &&
         std::string_view(path.data()).ends_with("-wal");
}

bool has_no_room(int descriptor) {
  const char* const mark = std::getenv("SYNCLINE_FULL_DISK");
  return mark != nullptr && ::access(mark, F_OK) == 0 && is_log(descriptor);
}

// If SYNCLINE_HELD_DISK names a file, each sync appends a byte to it, and waits while a test has locked it.
void pass_gate() {
  const char* const path = std::getenv("SYNCLINE_HELD_DISK");
  if (path == nullptr) return;
  const int gate = ::open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (::write(gate, "s", 1) == 1) ::flock(gate, LOCK_SH);
  ::close(gate);
}

}  // namespace

extern "C" [[gnu::visibility("default")]] ssize_t pwrite64(int descriptor, const void* bytes, size_t size,
                                                           off64_t place) {
  static auto* const real = reinterpret_cast<decltype(&pwrite64)>(::dlsym(RTLD_NEXT, "pwrite64"));
  if (!has_no_room(descriptor)) return real(descriptor, bytes, size, place);
  errno = ENOSPC;
  return -1;
}

// It depends on the build of SQLite which of these two it calls.
extern "C" [[gnu::visibility("default")]] int fdatasync(int descriptor) {
  static auto* const real = reinterpret_cast<decltype(&fdatasync)>(::dlsym(RTLD_NEXT, "fdatasync"));
  pass_gate();
  return real(descriptor);
}

extern "C" [[gnu::visibility("default")]] int fsync(int descriptor) {
  static auto* const real = reinterpret_cast<decltype(&fsync)>(::dlsym(RTLD_NEXT, "fsync"));
  if (is_log(descriptor)) pass_gate();
  return real(descriptor);
}

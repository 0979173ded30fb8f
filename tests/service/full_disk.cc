// A library for LD_PRELOAD. While the file in SYNCLINE_FULL_DISK exists, SQLite finds no room for its log.
#include <dlfcn.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

bool has_no_room(int descriptor) {
  const char* const mark = std::getenv("SYNCLINE_FULL_DISK");
  if (mark == nullptr || ::access(mark, F_OK) != 0) return false;
  std::array<char, 4'096> path{};
  const std::string link = "/proc/self/fd/" + std::to_string(descriptor);
  return ::readlink(link.c_str(), path.data(), path.size() - 1) > 0 &&
         std::string_view(path.data()).ends_with("-wal");
}

}  // namespace

extern "C" [[gnu::visibility("default")]] ssize_t pwrite64(int descriptor, const void* bytes, size_t size,
                                                           off64_t place) {
  static auto* const real = reinterpret_cast<decltype(&pwrite64)>(::dlsym(RTLD_NEXT, "pwrite64"));
  if (!has_no_room(descriptor)) return real(descriptor, bytes, size, place);
  errno = ENOSPC;
  return -1;
}

// What the demo needs in different ways on Linux and on macOS.
#pragma once

#include <fcntl.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#endif

#include <array>
#include <climits>
#include <cstdint>
#include <string>

namespace gossip {

// Returns a path that starts this program again.
inline std::string own_program() {
#ifdef __APPLE__
  std::array<char, PATH_MAX> path{};
  std::uint32_t size = PATH_MAX;
  return ::_NSGetExecutablePath(path.data(), &size) == 0 ? path.data() : "";
#else
  return "/proc/self/exe";
#endif
}

// Keeps both descriptors from the programs that this one starts. No other thread may start one meanwhile.
inline void close_on_exec(const std::array<int, 2>& ends) {
  for (const int end : ends) ::fcntl(end, F_SETFD, FD_CLOEXEC);
}

}  // namespace gossip

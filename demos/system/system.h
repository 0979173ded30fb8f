// What the demos need in different ways on Linux and on macOS.
#pragma once

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#endif
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include <array>
#include <chrono>
#include <climits>
#include <cstdint>
#include <string>
#include <thread>

namespace demo {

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

// Kills this process when its parent ends, however that happens.
inline void end_with_parent() {
#ifdef __linux__
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
#else
  std::thread([parent = ::getppid()] {
    while (::getppid() == parent) std::this_thread::sleep_for(std::chrono::milliseconds(200));
    ::kill(::getpid(), SIGKILL);
  }).detach();
#endif
}

// Keeps both descriptors from the programs that this one starts. No other thread may start one meanwhile.
inline void close_on_exec(const std::array<int, 2>& ends) {
  for (const int end : ends) ::fcntl(end, F_SETFD, FD_CLOEXEC);
}

// Returns the ends of a pipe that never blocks, so that a signal handler may write to it. Both are -1 if the
// system can't create a pipe.
inline std::array<int, 2> open_signal_pipe() {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) return {-1, -1};
  close_on_exec(ends);
  for (const int end : ends) ::fcntl(end, F_SETFL, O_NONBLOCK);
  return ends;
}

}  // namespace demo

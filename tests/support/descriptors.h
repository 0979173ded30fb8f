// Opens sockets and pipes that the programs which a test starts don't inherit. Only Linux does that in one
// step. Elsewhere, a program that another thread starts at the same moment may still inherit them.
#pragma once

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

namespace syncline {

// Returns a stream socket of this address family, or -1.
inline int open_socket(int family) {
#ifdef __linux__
  return ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
#else
  const int socket = ::socket(family, SOCK_STREAM, 0);
  ::fcntl(socket, F_SETFD, FD_CLOEXEC);
  return socket;
#endif
}

// Waits for a connection. Returns its socket, or -1.
inline int accept_socket(int listener) {
#ifdef __linux__
  return ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
#else
  const int socket = ::accept(listener, nullptr, nullptr);
  ::fcntl(socket, F_SETFD, FD_CLOEXEC);
  return socket;
#endif
}

// Returns false if the system can't create a pipe.
inline bool open_pipe(std::array<int, 2>& ends) {
#ifdef __linux__
  return ::pipe2(ends.data(), O_CLOEXEC) == 0;
#else
  if (::pipe(ends.data()) != 0) return false;
  for (const int end : ends) ::fcntl(end, F_SETFD, FD_CLOEXEC);
  return true;
#endif
}

}  // namespace syncline

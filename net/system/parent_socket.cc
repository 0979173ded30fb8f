#include "net/system/parent_socket.h"

#ifdef _WIN32  // It has no fork().

namespace syncline::os {

ParentSocket::ParentSocket(const uv_tcp_t& /*socket*/) {}
ParentSocket::~ParentSocket() = default;

}  // namespace syncline::os

#else

#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <optional>
#include <utility>

namespace syncline::os {
namespace {

using SocketIdentity = std::pair<decltype(stat::st_dev), decltype(stat::st_ino)>;

struct ParentSockets {
  std::mutex mutex;
  std::map<const ParentSocket*, std::pair<int, SocketIdentity>> all;
};

// It is never destroyed, because a global node may stop during the exit.
ParentSockets& parent_sockets() {
  static auto* const sockets = new ParentSockets;
  return *sockets;
}

std::optional<SocketIdentity> socket_identity(int descriptor) {
  struct stat status {};
  if (::fstat(descriptor, &status) != 0 || !S_ISSOCK(status.st_mode)) return std::nullopt;
  return SocketIdentity(status.st_dev, status.st_ino);
}

void lock_parent_sockets() { parent_sockets().mutex.lock(); }
void unlock_parent_sockets() { parent_sockets().mutex.unlock(); }

// The app may have closed the handles of its loop, so a number may mean another file by now.
void close_parent_sockets() {
  for (auto& [owner, socket] : parent_sockets().all)
    if (const int descriptor = std::exchange(socket.first, -1); socket_identity(descriptor) == socket.second)
      ::close(descriptor);
  unlock_parent_sockets();
}

}  // namespace

ParentSocket::ParentSocket(const uv_tcp_t& socket) {
  uv_os_fd_t descriptor = -1;
  if (uv_fileno(reinterpret_cast<const uv_handle_t*>(&socket), &descriptor) != 0) return;
  const std::optional<SocketIdentity> identity = socket_identity(descriptor);
  if (!identity) return;
  ParentSockets& sockets = parent_sockets();
  [[maybe_unused]] static const int registered =
      ::pthread_atfork(lock_parent_sockets, unlock_parent_sockets, close_parent_sockets);
  const std::lock_guard guard(sockets.mutex);
  sockets.all[this] = {descriptor, *identity};
}

ParentSocket::~ParentSocket() {
  const std::lock_guard guard(parent_sockets().mutex);
  parent_sockets().all.erase(this);
}

}  // namespace syncline::os

#endif

#include "tests/net/raw_peer.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "store/open/peer_link.h"
#include "tests/support/descriptors.h"

namespace syncline::test {
namespace {

sockaddr_in loopback(std::uint16_t port, std::uint8_t host = 1) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host);
  address.sin_port = htons(port);
  return address;
}

// Binds the socket to a port that the kernel chooses, and returns the port.
std::uint16_t bind_any(int socket) {
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  EXPECT_EQ(::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  EXPECT_EQ(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size), 0);
  return ntohs(address.sin_port);
}

// Linux doesn't restart an interrupted call on a socket that has a timeout. Newer versions of libuv use
// io_uring, whose end interrupts the thread that made the loop.
template <class Call>
auto uninterrupted(const Call& call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

}  // namespace

bool has_loopback_host(std::uint8_t host) {
  const int probe = open_socket(AF_INET);
  const sockaddr_in address = loopback(0, host);
  const bool is_bound = ::bind(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(probe);
  return is_bound;
}

RawPeer::RawPeer(std::uint16_t port, int receive_bytes, std::uint8_t host) : socket_(open_socket(AF_INET)) {
  const timeval patience{.tv_sec = 30, .tv_usec = 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  if (receive_bytes > 0) ::setsockopt(socket_, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof receive_bytes);
  const sockaddr_in here = loopback(0, host);
  EXPECT_EQ(::bind(socket_, reinterpret_cast<const sockaddr*>(&here), sizeof here), 0);
  const sockaddr_in address = loopback(port);
  const int connected = uninterrupted(
      [&] { return ::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address); });
  const int error = connected == 0 ? 0 : errno;
  EXPECT_TRUE(error == 0) << "connect() failed with errno " << error;
}

RawPeer::~RawPeer() {
  if (socket_ >= 0) ::close(socket_);
}

bool RawPeer::send(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent =
        uninterrupted([&] { return ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); });
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

std::string RawPeer::receive() {
  std::array<char, 4096> buffer{};
  const ssize_t size = uninterrupted([&] { return ::recv(socket_, buffer.data(), buffer.size(), 0); });
  return size <= 0 ? std::string() : std::string(buffer.data(), static_cast<std::size_t>(size));
}

bool RawPeer::closed_by_peer() {
  std::array<char, 4096> buffer{};
  while (true) {
    const ssize_t size = uninterrupted([&] { return ::recv(socket_, buffer.data(), buffer.size(), 0); });
    if (size == 0) return true;
    if (size < 0) return errno == ECONNRESET;
  }
}

void RawPeer::end_sending() { ::shutdown(socket_, SHUT_WR); }

void RawPeer::reset() {
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  ::close(socket_);
  socket_ = -1;
}

bool RawPeer::greet(Replica& replica, const std::string& cluster, const std::string& address) {
  link_ = PeerLink::open(replica, {.cluster = cluster, .address = address}, [] {});
  flush();
  while (!with_session(*link_, &Session::established)) {
    const std::string bytes = receive();
    if (bytes.empty() || !link_->receive(bytes)) return false;
  }
  flush();
  return true;
}

void RawPeer::flush() {
  while (const auto frame = link_->send()) send(*frame);
}

BoundPort::BoundPort() : socket_(open_socket(AF_INET)), port_(bind_any(socket_)) {}

BoundPort::~BoundPort() { ::close(socket_); }

#ifdef __APPLE__
// macOS doesn't answer for a port that is only bound. It refuses connections once the port is free.
DeadPort::DeadPort() { ::close(std::exchange(socket_, -1)); }
SilentPort::SilentPort() = default;
#else
DeadPort::DeadPort() = default;

SilentPort::SilentPort() {
  EXPECT_EQ(::listen(socket_, 0), 0);
  // Fills the queue, which has one place. The test never accepts this connection.
  first_ = std::make_unique<RawPeer>(port());
}
#endif

}  // namespace syncline::test

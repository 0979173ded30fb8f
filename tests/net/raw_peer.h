// A peer with a plain socket. It sends and reads exactly what a test wants.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "store/replica.h"

namespace syncline::test {

// Returns whether this machine has the address 127.0.0.`host`. macOS has only 127.0.0.1.
bool has_loopback_host(std::uint8_t host);

class RawPeer {
 public:
  // Connects to 127.0.0.1, from 127.0.0.`host`. `receive_bytes` sets the size of the receive buffer, unless
  // it is 0.
  explicit RawPeer(std::uint16_t port, int receive_bytes = 0, std::uint8_t host = 1);
  RawPeer(const RawPeer&) = delete;
  RawPeer& operator=(const RawPeer&) = delete;
  ~RawPeer();

  // Returns false once the other end has closed the connection.
  bool send(std::string_view bytes);
  // Waits for the next bytes and returns them. Returns nothing at the end of the stream, or if nothing came
  // for a while.
  std::string receive();
  // Drops incoming bytes until the other end closes the connection. Returns false if it doesn't for a long
  // time.
  bool closed_by_peer();
  // Sends the end of the stream, but continues to read.
  void end_sending();
  // Ends the connection with a reset, so that the other end's next write fails.
  void reset();

  // Completes a handshake like a node of `cluster`. Afterwards, link() can be used.
  bool greet(Replica& replica, const std::string& cluster, const std::string& address = {});
  Replica::Link& link() { return *link_; }
  // Sends the frames that the link has ready.
  void flush();

 private:
  int socket_ = -1;
  std::unique_ptr<Replica::Link> link_;
};

// A port of 127.0.0.1 that no other program can take.
class BoundPort {
 public:
  BoundPort();
  BoundPort(const BoundPort&) = delete;
  BoundPort& operator=(const BoundPort&) = delete;
  ~BoundPort();
  std::uint16_t port() const { return port_; }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

 protected:
  int socket_;

 private:
  std::uint16_t port_;
};

// It refuses connections, because no program listens there.
class DeadPort : public BoundPort {
 public:
  DeadPort();
};

// It never answers. Its queue of connections is full, so the kernel drops new ones.
class SilentPort : public BoundPort {
 public:
  SilentPort();

 private:
  std::unique_ptr<RawPeer> first_;
};

}  // namespace syncline::test

// A connected TCP socket on a loop. It reads bytes, writes frames, and closes without losing data.
//
// Use this class on the loop's thread only. libuv opens sockets close-on-exec, and TCP_NODELAY sends small
// frames at once. On Linux, a write can raise SIGPIPE, so the thread that runs the loop must block this
// signal.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "net/system/system.h"
#include "net/tcp/handle.h"

namespace syncline {

// A connection that was just made, before a Socket takes it over.
struct Connected {
  Handle<uv_tcp_t> handle;
  sockaddr_storage remote;  // The peer's address.
  bool is_local = false;    // It was dialled, and that address belongs to this machine.
};

class Socket {
 public:
  // Receives the socket's events. In each call it may destroy the socket and itself.
  class User {
   public:
    // Returns memory to read into. The socket uses it only until the next handle_bytes().
    virtual std::span<char> read_buffer() = 0;
    virtual void handle_bytes(std::string_view bytes) = 0;
    // At least one write is complete, so the queue has shrunk.
    virtual void handle_written() = 0;
    // The connection has ended. The reason is `closed` if the peer closed it properly, else `network`.
    virtual void handle_end(const Error& reason) = 0;

   protected:
    ~User() = default;
  };

  // Takes over a connected handle.
  explicit Socket(Handle<uv_tcp_t> handle) : handle_(std::move(handle)) {}
  ~Socket();
  Socket(Socket&&) noexcept = default;
  Socket& operator=(Socket&&) noexcept = delete;

  // Starts to read. From now on, `user` gets the events, until the socket is destroyed.
  Result<void> start(User& user);
  // Reads nothing until resume(), so that TCP slows the peer down.
  void pause();
  Result<void> resume();
  // Queues frames for the peer, in order.
  Result<void> write(std::vector<std::string> frames);
  // Like write(), but calls User::handle_written() only if the kernel doesn't take all at once.
  Result<void> write_last(std::vector<std::string> frames);
  // Returns the number of bytes that the kernel hasn't taken yet.
  std::size_t queue_bytes() const;

  // Closes the connection without losing queued frames. Delivers them and the end of the stream, and then
  // drops incoming bytes until the peer closes, too, or until `limit` is over.
  //
  // If a socket with unread bytes closes at once, the kernel resets the connection. The peer then loses what
  // it hasn't read. `lingering` counts the sockets that are still closing.
  static void linger(Socket socket, std::chrono::milliseconds limit, std::shared_ptr<std::size_t> lingering);

 private:
  Handle<uv_tcp_t> handle_;
};

}  // namespace syncline

// The TCP handles of libuv, on virtual sockets.
#include <memory>
#include <span>
#include <string>

#include "tests/net/virtual/socket.h"
#include "tests/net/virtual/socket_address.h"
#include "tests/net/virtual/uv_loop.h"
#include "tests/net/virtual/world.h"

namespace syncline::virt {
namespace {

// Turns the changes of a socket into the callbacks of its handle.
class UvStream {
 public:
  explicit UvStream(uv_tcp_t* tcp) : handle_(reinterpret_cast<uv_stream_t*>(tcp)) {
    use(World::current().network().open(Scheduler::get().process()));
  }
  static UvStream& of(const void* handle) {
    return *static_cast<UvStream*>(static_cast<const uv_handle_t*>(handle)->u.reserved[0]);
  }

  Socket& socket() const { return *socket_; }
  void use(std::shared_ptr<Socket> socket) {
    socket_ = std::move(socket);
    socket_->watch([this] { serve_soon(); });
  }

  void connect(uv_connect_t* request, const sockaddr* address) {
    connecting_ = request;
    socket_->connect(endpoint_of(address));
  }
  bool is_reading() const { return is_reading_; }
  void set_reading(bool is_reading) {
    is_reading_ = is_reading;
    if (is_reading && socket_->is_readable()) serve_soon();
  }
  int try_write(const std::string& bytes) {
    if (socket_->error() != 0) return -socket_->error();
    const std::size_t taken = writes_.empty() ? socket_->send(bytes) : 0;
    return taken > 0 ? static_cast<int>(taken) : UV_EAGAIN;
  }
  void write(uv_write_t* request, std::string bytes) {
    writes_.emplace_back(request, std::move(bytes));
    flush(-socket_->error());
  }
  std::size_t queued_bytes() const {
    std::size_t size = 0;
    for (const auto& each : writes_) size += each.second.size();
    return size;
  }
  void shut_down(uv_shutdown_t* request) {
    shutdown_ = request;
    flush(-socket_->error());
  }
  // Deletes this object after the callbacks that are posted.
  void close() {
    socket_->close();
    is_reading_ = false;
    flush(UV_ECANCELED);
    finish(std::exchange(connecting_, nullptr), UV_ECANCELED);
    loop().post([this] { delete this; });
  }

 private:
  UvLoop& loop() const { return UvLoop::of(handle_->loop); }

  template <class Request>
  void finish(Request* request, int status) {
    if (request != nullptr) loop().post([request, status] { request->cb(request, status); });
  }

  void serve_soon() {
    if (!std::exchange(is_posted_, true)) loop().post([this] { serve(); });
  }

  void serve() {
    is_posted_ = false;
    if (socket_->state() == Socket::State::closed || socket_->state() == Socket::State::connecting) return;
    finish(std::exchange(connecting_, nullptr), -socket_->error());
    flush(-socket_->error());
    if (socket_->can_accept()) handle_->connection_cb(handle_, 0);
    if (is_reading_ && socket_->is_readable()) read();
    if (socket_->can_accept() || (is_reading_ && socket_->is_readable())) serve_soon();
  }

  void read() {
    uv_buf_t buffer{};
    handle_->alloc_cb(reinterpret_cast<uv_handle_t*>(handle_), 65'536, &buffer);
    const std::size_t size = socket_->receive({buffer.base, buffer.len});
    const int end = socket_->error() != 0 ? -socket_->error() : UV_EOF;
    if (size == 0) is_reading_ = false;
    handle_->read_cb(handle_, size > 0 ? static_cast<ssize_t>(size) : end, &buffer);
  }

  // With an error, ends all writes.
  void flush(int error) {
    for (; !writes_.empty(); writes_.pop_front()) {
      std::string& bytes = writes_.front().second;
      if (error == 0 && !bytes.erase(0, socket_->send(bytes)).empty()) return;
      finish(writes_.front().first, error);
    }
    if (shutdown_ != nullptr && error == 0) socket_->shut_down();
    finish(std::exchange(shutdown_, nullptr), error);
  }

  uv_stream_t* handle_;
  std::shared_ptr<Socket> socket_;
  uv_connect_t* connecting_ = nullptr;
  std::deque<std::pair<uv_write_t*, std::string>> writes_;  // With the bytes that the socket hasn't taken.
  uv_shutdown_t* shutdown_ = nullptr;
  bool is_reading_ = false;
  bool is_posted_ = false;  // The loop will call serve().
};

std::string bytes_of(const uv_buf_t* buffers, unsigned count) {
  std::string bytes;
  for (const uv_buf_t& each : std::span(buffers, count)) bytes.append(each.base, each.len);
  return bytes;
}

}  // namespace

void close_tcp(uv_tcp_t* tcp) { UvStream::of(tcp).close(); }

}  // namespace syncline::virt

using syncline::virt::UvStream;

int uv_tcp_init(uv_loop_t* loop, uv_tcp_t* tcp) {
  syncline::virt::UvLoop::of(loop).add(tcp, UV_TCP);
  tcp->u.reserved[0] = new UvStream(tcp);
  return 0;
}

int uv_tcp_nodelay(uv_tcp_t* /*tcp*/, int /*enable*/) { return 0; }

int uv_fileno(const uv_handle_t* /*handle*/, uv_os_fd_t* /*descriptor*/) { return UV_EBADF; }

int uv_tcp_getsockname(const uv_tcp_t* tcp, sockaddr* into, int* size) {
  *size = static_cast<int>(write_address(UvStream::of(tcp).socket().local(), into));
  return 0;
}

int uv_tcp_getpeername(const uv_tcp_t* tcp, sockaddr* into, int* size) {
  *size = static_cast<int>(write_address(UvStream::of(tcp).socket().remote(), into));
  return 0;
}

int uv_tcp_bind(uv_tcp_t* tcp, const sockaddr* address, unsigned /*flags*/) {
  UvStream::of(tcp).socket().bind(syncline::virt::endpoint_of(address));
  return 0;
}

int uv_listen(uv_stream_t* stream, int /*backlog*/, uv_connection_cb accept) {
  stream->connection_cb = accept;
  return UvStream::of(stream).socket().listen() ? 0 : UV_EADDRINUSE;
}

int uv_accept(uv_stream_t* server, uv_stream_t* client) {
  if (!UvStream::of(server).socket().can_accept()) return UV_EAGAIN;
  UvStream::of(client).use(UvStream::of(server).socket().accept());
  return 0;
}

int uv_tcp_connect(uv_connect_t* request, uv_tcp_t* tcp, const sockaddr* address, uv_connect_cb done) {
  request->handle = reinterpret_cast<uv_stream_t*>(tcp);
  request->cb = done;
  UvStream::of(tcp).connect(request, address);
  return 0;
}

int uv_read_start(uv_stream_t* stream, uv_alloc_cb allocate, uv_read_cb read) {
  if (UvStream::of(stream).is_reading()) return UV_EALREADY;
  stream->alloc_cb = allocate;
  stream->read_cb = read;
  UvStream::of(stream).set_reading(true);
  return 0;
}

int uv_read_stop(uv_stream_t* stream) {
  if (stream->flags != syncline::virt::UvLoop::closing) UvStream::of(stream).set_reading(false);
  return 0;
}

int uv_write(uv_write_t* request, uv_stream_t* stream, const uv_buf_t* buffers, unsigned count,
             uv_write_cb done) {
  request->handle = stream;
  request->cb = done;
  UvStream::of(stream).write(request, syncline::virt::bytes_of(buffers, count));
  return 0;
}

int uv_try_write(uv_stream_t* stream, const uv_buf_t* buffers, unsigned count) {
  return UvStream::of(stream).try_write(syncline::virt::bytes_of(buffers, count));
}

std::size_t uv_stream_get_write_queue_size(const uv_stream_t* stream) {
  return stream->flags == syncline::virt::UvLoop::closing ? 0 : UvStream::of(stream).queued_bytes();
}

int uv_shutdown(uv_shutdown_t* request, uv_stream_t* stream, uv_shutdown_cb done) {
  request->handle = stream;
  request->cb = done;
  UvStream::of(stream).shut_down(request);
  return 0;
}

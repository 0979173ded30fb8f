// An HTTP/1.1 server with TLS and WebSocket, on a thread of its own. It knows nothing about replicas.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>

#include "crdt/error.h"
#include "service/http/message.h"

namespace syncline::service {

// Sends the response. Call it once, on any thread, before the server is destroyed.
using Reply = std::function<void(Response)>;
// Takes a request with its body. Runs on the server's thread, so it must not wait.
using BodyHandler = std::function<void(Request, Reply)>;
// Asks for the next part of a body, or ends the request with a response. Call it like a Reply.
using PartReply = std::function<void(std::optional<Response>)>;
// Takes a body of any size, one part at a time. The first part is empty, and comes before the server reads
// the body. The last part must get a response. If the caller leaves before, the server only destroys the
// handler. Runs on the server's thread, so it must not wait.
using PartHandler = std::function<void(std::string part, bool is_last, PartReply)>;
using HeaderVerdict = std::variant<Response, BodyHandler, PartHandler>;
// Judges a request by its header. If it returns a response, the server doesn't keep the body. So a stranger
// can't make the server hold one.
using HeaderHandler = std::function<HeaderVerdict(const Request&)>;

struct ServerOptions {
  static constexpr std::size_t header_bytes_max = 60 * 1024;  // Has room for the longest key, escaped.
  static constexpr std::ptrdiff_t header_fields_max = 256;
  static constexpr std::size_t body_bytes_max = std::size_t{16} << 20;
  static constexpr std::size_t bodies_bytes_max = std::size_t{256} << 20;  // Of a listener's large bodies.
  static constexpr std::size_t part_bytes_max = 320 * 1024;                // For a PartHandler.
  // The rate at which a caller must send a body and read a response.
  static constexpr std::int64_t bytes_per_second_min = 4 * 1024;

  std::string host;  // An IP address.
  std::uint16_t port = 0;
  std::string socket;            // The path of the local socket, which replaces any old one. Empty: none.
  std::string certificate, key;  // PEM files. With them, the port speaks TLS.
  std::size_t connections_max = 16'384;  // On the port, and as many on the local socket.
  // Ends a connection whose header takes longer, or which falls this far behind `bytes_per_second_min`.
  milliseconds timeout = std::chrono::seconds(30);
  // Ends a connection that is silent after a response. Load balancers reuse one for up to ten minutes, and
  // answer 502 if the server closes it just then.
  milliseconds idle_timeout = std::chrono::minutes(15);
  // Gets each accepted socket of the port, for Request::is_from_own_account. If it is null, all pass.
  bool (*is_own_account)(int socket) = nullptr;
};

// Any thread may read these.
struct ServerMetrics {
  std::atomic<std::uint64_t> connections{0};  // Open now.
  std::atomic<std::uint64_t> websockets{0};   // Open now.
  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> overloads{0};  // Callers that found no room, or had to give way.
};

class HttpServer {
 public:
  // Binds the addresses. Fails with `network`, or with `invalid_argument` for an unusable certificate.
  static Result<std::unique_ptr<HttpServer>> open(ServerOptions options);
  // Fails like open() if the certificate is unusable. Binds nothing.
  static Result<void> check(const ServerOptions& options);
  // Calls stop().
  ~HttpServer();

  void start(HeaderHandler handler);
  // Stops listening. Open connections go on, but end with their next response.
  void stop_accepting();
  // Stops listening, and waits at most `patience` until each request that a handler has got is answered. Then
  // closes all connections, and ends the thread. Afterwards the server calls no handler and no stream, and
  // ignores replies.
  void stop(milliseconds patience = {});
  // Reads the certificate again, for new connections. If it is good, calls `along` to reload what must
  // change together with it. If either fails, the old certificate stays.
  Result<void> reload(const std::function<Result<void>()>& along = {});

  std::uint16_t port() const;
  const ServerMetrics& metrics() const;

 private:
  struct Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline::service

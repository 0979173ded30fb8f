#include "service/http/server.h"

#include <fmt/core.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <thread>

#include "net/crypto/key_files.h"
#include "service/http/connection.h"
// After our headers, which include what Boost needs.
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>

namespace syncline::service {
namespace {

using Endpoint = asio::generic::stream_protocol::endpoint;

// Returns null if the options name no certificate.
Result<std::shared_ptr<asio::ssl::context>> read_certificate(const ServerOptions& options) {
  using Context = asio::ssl::context;
  if (options.certificate.empty()) return nullptr;
  auto tls = std::make_shared<Context>(Context::tlsv13_server);
  const Result<void> used = use_key_files(tls->native_handle(), options.certificate, options.key);
  if (!used) return tl::unexpected(used.error());
  return tls;
}

struct Entrance {
  Entrance(Executor executor, Room& its_room, bool local)
      : acceptor(executor), pause(executor), room(its_room), is_local(local) {}

  // Throws if the system refuses.
  void bind(const Endpoint& endpoint) {
    acceptor.open(endpoint.protocol());
    acceptor.set_option(asio::socket_base::reuse_address(true));
    acceptor.bind(endpoint);
  }

  asio::basic_socket_acceptor<asio::generic::stream_protocol, Executor> acceptor;
  Timer pause;  // After a failure, which mostly means that the process has no file descriptor left.
  Room& room;
  const bool is_local;
};

}  // namespace

struct HttpServer::Impl {
  explicit Impl(const ServerOptions& options)
      : tcp_room(options.connections_max), local_room(options.connections_max) {
    state.options = options;
  }

  ServerState state;
  Room tcp_room, local_room;  // Apart, so that no caller on the port shuts out an operator.
  asio::io_context loop{1};
  std::shared_ptr<asio::ssl::context> tls;
  Entrance tcp{loop.get_executor(), tcp_room, false};
  Entrance local{loop.get_executor(), local_room, true};
  Timer stop_timer{loop.get_executor()};
  std::thread thread;
  std::pair<dev_t, ino_t> own_socket;

  // Returns which file has the socket's path now. After the folder was removed, it may be another daemon's.
  std::pair<dev_t, ino_t> socket_at_path() const {
    struct stat file {};
    if (::stat(state.options.socket.c_str(), &file) != 0) return {};
    return {file.st_dev, file.st_ino};
  }

  void listen_on_port() {
    asio::ip::tcp::endpoint address(asio::ip::make_address(state.options.host), state.options.port);
    tcp.bind(address);
    tcp.acceptor.set_option(asio::ip::tcp::no_delay(true));  // Accepted sockets inherit it.
    tcp.acceptor.listen();
    std::memcpy(address.data(), tcp.acceptor.local_endpoint().data(), address.size());
    state.options.port = address.port();
    accept(tcp);
  }

  void listen_on_socket() {
    const std::string& path = state.options.socket;
    ::unlink(path.c_str());
    local.bind(asio::local::stream_protocol::endpoint(path));
    ::chmod(path.c_str(), 0660);  // Before listen(), so that no other user gets in meanwhile.
    own_socket = socket_at_path();
    local.acceptor.listen();
    accept(local);
  }

  void close_entrances() {
    state.is_stopping = true;
    if (local.acceptor.is_open() && socket_at_path() == own_socket) ::unlink(state.options.socket.c_str());
    ErrorCode ignored;
    for (Entrance* const each : {&tcp, &local}) each->acceptor.close(ignored);
  }

  void stop_when_answered(milliseconds patience) {
    if (state.responses_owed == 0) return loop.stop();
    state.on_all_answered = [this] { loop.stop(); };
    stop_timer.expires_after(patience);
    stop_timer.async_wait([this](ErrorCode) { loop.stop(); });
  }

  void accept(Entrance& entrance) {
    entrance.acceptor.async_accept([this, &entrance](ErrorCode error, AnySocket socket) {
      if (state.is_stopping) return;
      if (!error) {
        admit(entrance, std::move(socket));
        return accept(entrance);
      }
      // Without a free descriptor, accepting fails even if no caller waits. So only stalled callers give way,
      // and not the one that has just got the last descriptor.
      const Room::Time latest = Timer::clock_type::now() - Room::stalled_after;
      if (error == asio::error::no_descriptors &&
          (tcp_room.free_a_connection(latest) || local_room.free_a_connection(latest)))
        return accept(entrance);
      ++state.metrics.overloads;
      entrance.pause.expires_after(milliseconds(100));
      entrance.pause.async_wait([this, &entrance](ErrorCode) { accept(entrance); });
    });
  }

  void admit(Entrance& entrance, AnySocket socket) {
    const auto check = state.options.is_own_account;
    const bool is_own_account = entrance.is_local || check == nullptr || check(socket.native_handle());
    auto channel = std::make_shared<Channel>(state, entrance.room, std::move(socket),
                                             entrance.is_local ? nullptr : tls.get());
    if (channel->enter()) serve_requests(std::move(channel), entrance.is_local, is_own_account);
  }
};

Result<std::unique_ptr<HttpServer>> HttpServer::open(ServerOptions options) {
  auto tls = read_certificate(options);
  if (!tls) return tl::unexpected(tls.error());
  auto impl = std::make_unique<Impl>(options);
  impl->tls = std::move(*tls);
  std::string place = fmt::format("port {} of {}", options.port, options.host);
  try {
    impl->listen_on_port();
    place = options.socket;
    if (!options.socket.empty()) impl->listen_on_socket();
  } catch (const boost::system::system_error& error) {
    return failure(Errc::network, fmt::format("HTTP can't listen on {}: {}", place, error.code().message()));
  }
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

Result<void> HttpServer::check(const ServerOptions& options) {
  return read_certificate(options).map([](const auto&) {});
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

HttpServer::~HttpServer() { stop(); }

void HttpServer::start(HeaderHandler handler) {
  impl_->state.handler = std::move(handler);
  impl_->thread = std::thread([this] {
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &pipe, nullptr);          // A write by OpenSSL can raise SIGPIPE.
    const auto work = asio::make_work_guard(impl_->loop);  // A reply may come after the last read.
    while (!impl_->loop.stopped()) {
      try {
        impl_->loop.run();
      } catch (const std::exception&) {  // Such as a lack of memory. It costs one connection, not the daemon.
        ++impl_->state.metrics.overloads;
      }
    }
  });
}

void HttpServer::stop_accepting() {
  asio::post(impl_->loop, [this] { impl_->close_entrances(); });
}

void HttpServer::stop(milliseconds patience) {
  if (impl_->thread.joinable()) {
    asio::post(impl_->loop, [this, patience] {
      impl_->close_entrances();
      impl_->stop_when_answered(patience);
    });
    impl_->thread.join();
  }
  impl_->state.on_all_answered = nullptr;
  impl_->close_entrances();
  for (Channel* const each : impl_->state.channels) each->close();
}

Result<void> HttpServer::reload(const std::function<Result<void>()>& along) {
  auto tls = read_certificate(impl_->state.options);
  if (!tls) return tl::unexpected(tls.error());
  if (auto others = along ? along() : Result<void>(); !others) return others;
  asio::post(impl_->loop, [this, fresh = std::move(*tls)] { impl_->tls = fresh; });
  return {};
}

std::uint16_t HttpServer::port() const { return impl_->state.options.port; }
const ServerMetrics& HttpServer::metrics() const { return impl_->state.metrics; }

}  // namespace syncline::service

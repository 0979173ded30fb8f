#include "service/http/channel.h"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>

namespace syncline::service {

Channel::Channel(ServerState& server, Room& room, AnySocket socket, asio::ssl::context* tls)
    : server_(server),
      socket_(std::move(socket)),
      timer_(executor()),
      seat_(room, [this](Room::Use use) { give_way(use); }) {
  if (tls != nullptr) {
    tls_.reset(SSL_new(tls->native_handle()));
    SYNCLINE_ASSERT(tls_ != nullptr);
    SSL_set_mode(tls_.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE);
    SSL_set_accept_state(tls_.get());  // The first read makes the handshake.
    SSL_set_fd(tls_.get(), socket_.native_handle());
    socket_.non_blocking(true);
  }
  server_.channels.insert(this);
  server_.metrics.connections = server_.channels.size();
}

Channel::~Channel() {
  owe_response(false);
  server_.channels.erase(this);
  server_.metrics.connections = server_.channels.size();
}

void Channel::start(std::function<void(ErrorCode)> done) {
  start_timeout();
  watch_timeout();
  socket_.async_wait(AnySocket::wait_read, std::move(done));
}

void Channel::read_some(asio::mutable_buffer buffer, Done done) {
  if (!tls_) return socket_.async_read_some(buffer, std::move(done));
  retry_tls([this, buffer](
                std::size_t* bytes) { return SSL_read_ex(tls_.get(), buffer.data(), buffer.size(), bytes); },
            std::move(done));
}

void Channel::write_some(asio::const_buffer buffer, Done done) {
  if (!tls_) return socket_.async_write_some(buffer, std::move(done));
  retry_tls([this, buffer](
                std::size_t* bytes) { return SSL_write_ex(tls_.get(), buffer.data(), buffer.size(), bytes); },
            std::move(done));
}

bool Channel::write_now(char byte) {
  if (!socket_.is_open()) return false;
  if (tls_) return SSL_write(tls_.get(), &byte, 1) == 1;
  return ::send(socket_.native_handle(), &byte, 1, MSG_DONTWAIT) == 1;
}

bool Channel::is_readable() {
  char next = 0;
  return ::recv(socket_.native_handle(), &next, 1, MSG_PEEK | MSG_DONTWAIT) >= 0;
}

bool Channel::is_broken() {
  return ::send(socket_.native_handle(), "", 0, MSG_DONTWAIT) < 0 && errno != EAGAIN && errno != EINTR;
}

// Repeats a call of OpenSSL whenever the socket is ready for it, until it succeeds or fails.
void Channel::retry_tls(std::function<int(std::size_t*)> call, Done done) {
  std::size_t bytes = 0;
  ERR_clear_error();
  // After close(), the descriptor that OpenSSL has may belong to another connection.
  const bool may_go_on = socket_.is_open() && receiving_ != Receiving::too_slowly;
  const int outcome = may_go_on ? SSL_get_error(tls_.get(), call(&bytes)) : SSL_ERROR_SYSCALL;
  if (outcome == SSL_ERROR_WANT_READ || outcome == SSL_ERROR_WANT_WRITE) {
    socket_.async_wait(outcome == SSL_ERROR_WANT_READ ? AnySocket::wait_read : AnySocket::wait_write,
                       [this, call = std::move(call), done = std::move(done)](ErrorCode error) mutable {
                         error ? done(error, 0) : retry_tls(std::move(call), std::move(done));
                       });
    return;
  }
  const ErrorCode error = outcome == SSL_ERROR_NONE ? ErrorCode() : asio::error::connection_aborted;
  asio::post(executor(), [error, bytes, done = std::move(done)] { done(error, bytes); });
}

void Channel::write(std::string bytes, std::function<void(ErrorCode)> done) {
  buffer_ = std::move(bytes);
  // The bytes exist already, so they count even if no stalled reader makes room for them.
  if (!seat_.take(Room::Use::response, buffer_.size(), Timer::clock_type::now()))
    seat_.hold(Room::Use::response, buffer_.size());
  start_timeout();
  write_from(0, std::move(done));
}

void Channel::write_from(std::size_t at, std::function<void(ErrorCode)> done) {
  write_some(asio::buffer(buffer_) + at,
             [this, at, done = std::move(done)](ErrorCode error, std::size_t bytes) mutable {
               credit(bytes);
               if (!error && at + bytes < buffer_.size()) return write_from(at + bytes, std::move(done));
               stop_timeout();
               std::string().swap(buffer_);
               release(Room::Use::response);
               done(error);
             });
}

void Channel::start_timeout() {
  is_idle_ = false;
  seat_.begin_waiting(Timer::clock_type::now());
}

void Channel::start_idling() {
  start_timeout();
  is_idle_ = true;
}

bool Channel::enter() {
  return take(Room::Use::connection, 1) ||
         seat_.take(Room::Use::spare_connection, 1, Timer::clock_type::now());
}

bool Channel::take(Room::Use use, std::size_t amount) {
  if (seat_.take(use, amount, Timer::clock_type::now())) return true;
  ++server_.metrics.overloads;
  return false;
}

void Channel::give_way(Room::Use use) {
  ++server_.metrics.overloads;
  use == Room::Use::connection || use == Room::Use::spare_connection ? close() : end_slow_caller();
}

void Channel::end_slow_caller() {
  if (receiving_ == Receiving::no) return close();
  receiving_ = Receiving::too_slowly;
  ErrorCode ignored;
  socket_.cancel(ignored);
}

void Channel::watch_timeout() {
  const Timer::time_point now = Timer::clock_type::now();
  Timer::time_point since = std::clamp(seat_.behind_since(), alive_at_, now);
  if (is_idle_ && now - since < server_.options.idle_timeout) since = now;
  if (now - since >= server_.options.timeout) {
    end_slow_caller();
    since = now;
  }
  if (!socket_.is_open()) return;
  timer_.expires_at(since + server_.options.timeout);
  timer_.async_wait([weak = weak_from_this()](ErrorCode) {
    if (const auto self = weak.lock()) self->watch_timeout();
  });
}

void Channel::owe_response(bool is_owed) {
  if (std::exchange(owes_response_, is_owed) == is_owed) return;
  is_owed ? ++server_.responses_owed : --server_.responses_owed;
  if (server_.responses_owed == 0 && server_.on_all_answered) server_.on_all_answered();
}

void Channel::close() {
  ErrorCode ignored;
  socket_.close(ignored);
}

void Channel::linger() {
  ErrorCode ignored;
  if (tls_ && socket_.is_open()) SSL_shutdown(tls_.get());
  socket_.shutdown(AnySocket::shutdown_send, ignored);
  start_timeout();
  buffer_.resize(4096);
  drop_input();
}

void Channel::drop_input() {
  socket_.async_read_some(asio::mutable_buffer(buffer_.data(), buffer_.size()),
                          Done([self = shared_from_this()](ErrorCode error, std::size_t) {
                            if (!error) self->drop_input();
                          }));
}

}  // namespace syncline::service

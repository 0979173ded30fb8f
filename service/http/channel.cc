#include "service/http/channel.h"

#include <algorithm>
#include <boost/asio/post.hpp>

namespace syncline::service {

Channel::Channel(ServerState& server, AnySocket socket, asio::ssl::context* tls)
    : server_(server), socket_(std::move(socket)), timer_(executor()) {
  if (tls != nullptr) tls_ = std::make_unique<asio::ssl::stream<AnySocket&>>(socket_, *tls);
  server_.metrics.connections = ++server_.channels;
}

Channel::~Channel() { server_.metrics.connections = --server_.channels; }

void Channel::shake_hands(Done done) {
  start_timeout();
  watch_timeout();
  if (!tls_) return done({}, 0);
  tls_->async_handshake(asio::ssl::stream_base::server,
                        [done = std::move(done)](ErrorCode error) { done(error, 0); });
}

void Channel::read_some(asio::mutable_buffer buffer, Done done) {
  tls_ ? tls_->async_read_some(buffer, std::move(done)) : socket_.async_read_some(buffer, std::move(done));
}

void Channel::write_some(asio::const_buffer buffer, Done done) {
  tls_ ? tls_->async_write_some(buffer, std::move(done)) : socket_.async_write_some(buffer, std::move(done));
}

void Channel::write(std::string bytes, std::function<void(ErrorCode)> done) {
  buffer_ = std::move(bytes);
  write_from(0, std::move(done));
}

void Channel::write_from(std::size_t at, std::function<void(ErrorCode)> done) {
  start_timeout();
  write_some(asio::buffer(buffer_) + at,
             [this, at, done = std::move(done)](ErrorCode error, std::size_t bytes) mutable {
               if (!error && at + bytes < buffer_.size()) return write_from(at + bytes, std::move(done));
               stop_timeout();
               std::string().swap(buffer_);
               done(error);
             });
}

void Channel::start_timeout() { due_ = Timer::clock_type::now() + server_.options.timeout; }

void Channel::watch_timeout() {
  const Timer::time_point now = Timer::clock_type::now();
  if (due_ <= now) return close();
  timer_.expires_at(std::min(due_, now + server_.options.timeout));
  timer_.async_wait([weak = weak_from_this()](ErrorCode) {
    if (const auto self = weak.lock()) self->watch_timeout();
  });
}

void Channel::close() {
  ErrorCode ignored;
  socket_.close(ignored);
}

void Channel::linger() {
  ErrorCode ignored;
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

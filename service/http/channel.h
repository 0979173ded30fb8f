// One accepted socket, with or without TLS.
//
// All kinds of sockets have this one type, so the templates of Boost.Beast are compiled only once.
#pragma once

#include <functional>
#include <memory>
#include <unordered_set>
#include <utility>
// Boost 1.74 needs <utility> first.
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "service/http/room.h"
#include "service/http/server.h"

namespace syncline::service {

namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;
using Executor = asio::io_context::executor_type;
using AnySocket = asio::basic_stream_socket<asio::generic::stream_protocol, Executor>;
using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

class Channel;

// What all connections of a server share. It outlives them.
struct ServerState {
  ServerOptions options;
  HeaderHandler handler;
  ServerMetrics metrics;
  std::unordered_set<Channel*> channels;
  bool is_stopping = false;
  std::size_t responses_owed = 0;
  std::function<void()> on_all_answered;  // May be empty.
};

class Channel : public std::enable_shared_from_this<Channel> {
 public:
  using Done = std::function<void(ErrorCode, std::size_t bytes)>;

  // `tls` is null for plain text.
  Channel(ServerState& server, Room& room, AnySocket socket, asio::ssl::context* tls);
  ~Channel();

  // The first call. Waits until the caller speaks, so that a silent stranger takes no buffers.
  void start(std::function<void(ErrorCode)> done);
  // One read and one write may be under way at a time. `done` must keep the channel and the buffer alive.
  void read_some(asio::mutable_buffer buffer, Done done);
  void write_some(asio::const_buffer buffer, Done done);
  // Writes all bytes. Closes the channel if the caller reads them too slowly.
  void write(std::string bytes, std::function<void(ErrorCode)> done);

  // Writes one byte without waiting, and returns whether it did. No other write may be under way.
  bool write_now(char byte);
  // Returns whether a read wouldn't wait, because the caller has sent more or has closed its sending half.
  bool is_readable();
  // Returns whether the caller is known to read no more. Over TCP, that shows only after a write.
  bool is_broken();

  // Closes the channel after ServerOptions::timeout, unless one of these two is called before.
  void start_timeout();
  void stop_timeout() { seat_.end_waiting(); }
  // Like start_timeout(), but with ServerOptions::idle_timeout. The channel still gives way to others.
  void start_idling();
  bool is_idle() const { return is_idle_; }
  // Postpones the timeout by the time that these bytes may take at the minimum rate.
  void credit(std::size_t bytes) { seat_.handle_bytes(bytes, Timer::clock_type::now()); }
  // Starts the timeout again, because the caller shows in another way that it is alive. It still gives way if
  // others need its room.
  void note_alive() { alive_at_ = Timer::clock_type::now(); }
  // Between these two calls, a caller that is too slow only makes the read fail, so that it can get an
  // answer. The second call returns whether that has happened.
  void begin_receiving() { receiving_ = Receiving::yes; }
  bool end_receiving() { return std::exchange(receiving_, Receiving::no) == Receiving::too_slowly; }

  // Takes a connection of the room, or else a spare one. Returns false if it has neither.
  [[nodiscard]] bool enter();
  bool is_spare() const { return seat_.holds(Room::Use::spare_connection); }
  // Like Room::Seat::take(), and counts a refusal as an overload.
  [[nodiscard]] bool take(Room::Use use, std::size_t amount);
  void release(Room::Use use) { seat_.hold(use, 0); }

  // Notes whether the caller waits for a response, which a server that stops must still send.
  void owe_response(bool is_owed);

  // Makes all operations fail.
  void close();
  // Tells the caller that nothing more comes, and drops what it still sends. If a socket with unread bytes
  // closes at once, the caller may lose the response.
  void linger();

  ServerState& server() { return server_; }
  Executor executor() { return socket_.get_executor(); }

 private:
  // no -> yes -> no, or yes -> too_slowly -> no.
  enum class Receiving { no, yes, too_slowly };

  void give_way(Room::Use use);
  void end_slow_caller();
  void retry_tls(std::function<int(std::size_t* bytes)> call, Done done);
  void write_from(std::size_t at, std::function<void(ErrorCode)> done);
  void watch_timeout();
  void drop_input();

  ServerState& server_;
  AnySocket socket_;
  // Works on the socket itself, because the TLS stream of Asio has 68 KiB of buffers even while it is idle.
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
  std::string buffer_;  // For write() and linger().
  Timer timer_;         // Looks at the seat now and then. Setting it for each request would cost more.
  Room::Seat seat_;
  Timer::time_point alive_at_ = Timer::time_point::min();
  Receiving receiving_ = Receiving::no;
  bool is_idle_ = false;
  bool owes_response_ = false;
};

}  // namespace syncline::service

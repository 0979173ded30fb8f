// Carries the parts of a Stream: as the body of a response, or as messages of a WebSocket.
#include <fmt/core.h>

#include "service/http/connection.h"
// After our headers, which include what Boost needs.
#include <boost/beast/websocket/stream.hpp>

namespace syncline::service {
namespace {

// Asks a stream for its parts, and sends one after the other. It lives while a read or a write is under way.
class Pump : public std::enable_shared_from_this<Pump> {
 public:
  Pump(std::shared_ptr<Channel> channel, std::shared_ptr<Stream> stream)
      : channel_(std::move(channel)), stream_(std::move(stream)), timer_(channel_->executor()) {}
  virtual ~Pump() = default;

 protected:
  void start_stream() {
    stream_->start([weak = weak_from_this(), executor = channel_->executor()] {
      asio::post(executor, [weak] {
        if (const auto self = weak.lock()) self->pump();
      });
    });
    pump();
  }

  void pump() {
    if (state_ != State::idle) return;
    std::optional<std::string> part;
    try {
      part = stream_->poll();
    } catch (const std::exception&) {
      return abandon();
    }
    if (part && part->empty()) return wait();
    state_ = part ? State::sending : State::ended;
    part ? send(std::move(*part)) : finish();
  }

  void handle_sent(ErrorCode error) {
    if (error || state_ == State::ended) return abandon();
    state_ = State::idle;
    pump();
  }

  void abandon() {
    state_ = State::ended;
    channel_->close();
  }

  const std::shared_ptr<Channel> channel_;
  const std::shared_ptr<Stream> stream_;

 private:
  // idle -> sending -> idle ..., or -> ended from anywhere.
  enum class State { idle, sending, ended };

  // Sends a part, and then calls handle_sent().
  virtual void send(std::string part) = 0;
  // Tells the caller that the stream is complete.
  virtual void finish() = 0;

  void wait() {
    timer_.expires_after(stream_->patience());
    timer_.async_wait([weak = weak_from_this()](ErrorCode cancelled) {
      if (const auto self = weak.lock(); self && !cancelled) self->pump();
    });
  }

  State state_ = State::idle;
  Timer timer_;
};

class BodyPump final : public Pump {
 public:
  using Pump::Pump;

  void start(std::string header, bool in_chunks) {
    in_chunks_ = in_chunks;
    header += in_chunks ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n";
    channel_->write(std::move(header), [this, self = shared_from_this()](ErrorCode error) {
      if (error) return;
      // The caller has nothing more to say, so this read ends when the caller leaves.
      channel_->read_some(asio::buffer(&unwanted_, 1), [this, self](ErrorCode, std::size_t) { abandon(); });
      start_stream();
    });
  }

 private:
  void send(std::string part) override {
    if (in_chunks_) part = fmt::format("{:x}\r\n{}\r\n", part.size(), part);
    channel_->write(std::move(part),
                    [this, self = shared_from_this()](ErrorCode error) { handle_sent(error); });
  }
  void finish() override { send({}); }

  bool in_chunks_ = false;
  char unwanted_ = 0;
};

// Makes a channel look like the socket that Boost.Beast expects.
struct BeastSocket {
  using executor_type = Executor;
  Channel& channel;

  Executor get_executor() { return channel.executor(); }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler handler) {
    channel.read_some(*asio::buffer_sequence_begin(buffers), copyable(std::move(handler)));
  }
  // Copies the buffers into one, so that a message and its header leave together.
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler handler) {
    std::string bytes(asio::buffer_size(buffers), '\0');
    const std::size_t size = asio::buffer_copy(asio::buffer(bytes), buffers);
    channel.write(std::move(bytes), [size, done = copyable(std::move(handler))](ErrorCode error) {
      done(error, error ? 0 : size);
    });
  }

  template <class Handler>
  static Channel::Done copyable(Handler handler) {
    return [kept = std::make_shared<Handler>(std::move(handler))](ErrorCode error, std::size_t bytes) {
      (*kept)(error, bytes);
    };
  }
  friend void beast_close_socket(BeastSocket& socket) { socket.channel.close(); }
  template <class Handler>
  friend void async_teardown(boost::beast::role_type, BeastSocket& socket, Handler handler) {
    socket.channel.close();
    asio::post(socket.get_executor(), [handler = std::move(handler)]() mutable { handler(ErrorCode()); });
  }
};

class WebSocketPump final : public Pump {
 public:
  WebSocketPump(std::shared_ptr<Channel> channel, std::shared_ptr<Stream> stream)
      : Pump(std::move(channel), std::move(stream)),
        socket_(BeastSocket{*channel_}),
        pause_(channel_->executor()) {
    ++channel_->server().metrics.websockets;
  }
  ~WebSocketPump() override { --channel_->server().metrics.websockets; }

  void start(const Fields& asked, const Response& response) {
    namespace websocket = boost::beast::websocket;
    websocket::request_type request(boost::beast::http::verb::get, "/", 11);
    for (const auto& [name, value] : asked) request.set(name, value);
    socket_.set_option(
        websocket::stream_base::decorator([headers = response.headers](websocket::response_type& answer) {
          for (const auto& [name, value] : headers) answer.set(name, value);
        }));
    socket_.set_option(websocket::stream_base::timeout{channel_->server().options.timeout,
                                                       websocket::stream_base::none(), false});
    socket_.auto_fragment(false);
    socket_.read_message_max(0);  // The stream gets a message in pieces, and has its own limit.
    socket_.async_accept(request, [this, self = shared_from_this()](ErrorCode error) {
      if (error) return;
      read();
      start_stream();
    });
  }

 private:
  static constexpr std::size_t input_bytes_max = 64 * 1024;

  void read() {
    socket_.async_read_some(asio::buffer(input_),
                            [this, self = shared_from_this()](ErrorCode error, std::size_t bytes) {
                              if (error) return abandon();
                              const milliseconds pause = hand_over({input_.data(), bytes});
                              if (bytes == input_.size() && bytes < input_bytes_max) input_.resize(2 * bytes);
                              pump();
                              if (pause.count() <= 0) return read();
                              pause_.expires_after(pause);
                              pause_.async_wait([this, self](ErrorCode) { read(); });
                            });
  }
  milliseconds hand_over(std::string_view part) {
    channel_->note_alive();  // On a slow link, full buffers can hold up a write for minutes.
    return socket_.got_text() ? stream_->handle_text(part, socket_.is_message_done())
                              : stream_->handle_bytes(part);
  }
  void send(std::string part) override {
    output_ = std::move(part);
    socket_.text(stream_->is_text());
    socket_.async_write(asio::buffer(output_),
                        [this, self = shared_from_this()](ErrorCode error, std::size_t) {
                          std::string().swap(output_);
                          handle_sent(error);
                        });
  }
  void finish() override {
    const Stream::Closing closing = stream_->closing();
    boost::beast::websocket::close_reason frame(static_cast<std::uint16_t>(closing.code));
    // Only ASCII is valid UTF-8 wherever it is cut.
    for (const char c : closing.reason.substr(0, frame.reason.max_size()))
      frame.reason.push_back(c >= ' ' && c <= '~' ? c : '?');
    socket_.async_close(frame, [this, self = shared_from_this()](ErrorCode) { abandon(); });
  }

  boost::beast::websocket::stream<BeastSocket, false> socket_;
  std::string input_ = std::string(1024, '\0');  // Grows while the peer fills it.
  std::string output_;
  Timer pause_;
};

}  // namespace

void serve_body(std::shared_ptr<Channel> channel, std::string header, bool in_chunks,
                std::shared_ptr<Stream> stream) {
  std::make_shared<BodyPump>(std::move(channel), std::move(stream))->start(std::move(header), in_chunks);
}

void serve_websocket(std::shared_ptr<Channel> channel, const Fields& headers, Response response) {
  std::make_shared<WebSocketPump>(std::move(channel), response.stream)->start(headers, response);
}

}  // namespace syncline::service

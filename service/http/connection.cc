#include "service/http/connection.h"

#include <absl/strings/ascii.h>
#include <fmt/core.h>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace syncline::service {
namespace {

namespace http = boost::beast::http;

constexpr std::size_t header_step_bytes = 2048;
constexpr std::size_t body_step_bytes = 64 * 1024;

// Returns the lines of a response's header, except for those about its length.
std::string header_lines(const Response& response, bool stays_open) {
  std::string lines = fmt::format(
      "HTTP/1.1 {} {}\r\nDate: {}\r\nContent-Type: {}\r\n", response.status,
      std::string(http::obsolete_reason(static_cast<http::status>(response.status))),
      http_date(std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now())), response.type);
  for (const auto& [name, value] : response.headers)
    lines.append(name).append(": ").append(value).append("\r\n");
  return lines.append(stays_open ? "" : "Connection: close\r\n");
}

Response error_response(int status, std::string_view error, std::string_view detail) {
  Response response{status, fmt::format("{{\"error\":\"{}\",\"detail\":\"{}\"}}\n", error, detail)};
  if (status == 503) response.headers.emplace_back("Retry-After", "1");
  return response;
}

Response overload_response() {
  return error_response(503, "limit", "too many large requests are under way: try again");
}

// Like string_body, but takes no memory for the length that the header announces.
struct GrowingBody {
  using value_type = std::string;
  struct reader : http::string_body::reader {
    using http::string_body::reader::reader;
    static void init(const boost::optional<std::uint64_t>& /*length*/, ErrorCode& error) { error = {}; }
  };
};

// One request and its response.
struct Exchange {
  http::request_parser<GrowingBody> parser;
  Request request;
  BodyHandler handler;
  PartHandler part_handler;
  std::size_t header_bytes = 0;
  std::shared_ptr<std::atomic<bool>> has_hung_up;  // Null once the response begins.
  bool has_sent_first_byte = false;                // Of the response.

  bool is_accepted() const { return handler || part_handler; }
};

// read header -> read body -> wait for the reply -> write -> read header ...
// With a PartHandler, reading and waiting take turns.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::shared_ptr<Channel> channel, bool is_local, bool is_own_account)
      : channel_(std::move(channel)),
        server_(channel_->server()),
        is_local_(is_local),
        is_own_account_(is_own_account) {}
  ~Connection() {
    channel_->release(Room::Use::header);
    channel_->release(Room::Use::body);
  }

  void begin_request(bool is_first) {
    now_.emplace();
    channel_->release(Room::Use::header);
    now_->parser.header_limit(ServerOptions::header_bytes_max);
    now_->parser.body_limit(UINT64_MAX);  // Until the handler is known.
    if (input_.capacity() > header_step_bytes) input_.shrink_to_fit();
    is_first || has_begun() ? channel_->start_timeout() : channel_->start_idling();
    parse();
  }

 private:
  void read() {
    // The parser limits headers and bodies, but not the lines between chunks.
    if (input_.size() > ServerOptions::header_bytes_max) return refuse(http::error::header_limit);
    // The buffer grows with the body, so that an upload that stalls early takes little.
    const auto buffer =
        input_.prepare(std::clamp(now_->parser.get().body().size(), header_step_bytes, body_step_bytes));
    // The parser and the request each have a copy of the header.
    if (has_begun() && !channel_->take(Room::Use::header, input_.capacity() + 2 * now_->header_bytes))
      return respond(overload_response());
    channel_->begin_receiving();
    channel_->read_some(buffer, [self = shared_from_this()](ErrorCode error, std::size_t bytes) {
      self->handle_read(error, bytes);
    });
  }

  void handle_read(ErrorCode error, std::size_t bytes) {
    input_.commit(bytes);
    if (channel_->end_receiving()) return has_begun() ? refuse_slow_caller() : channel_->close();
    if (error) return;
    if (channel_->is_idle()) channel_->start_timeout();
    if (now_->is_accepted()) channel_->credit(bytes);
    parse();
  }

  bool has_begun() const { return now_->header_bytes > 0 || input_.size() > 0; }

  void parse() {
    auto& parser = now_->parser;
    while (!parser.is_done()) {
      if (now_->part_handler && parser.get().body().size() + body_step_bytes >= ServerOptions::part_bytes_max)
        return hand_over_part(false, &Connection::begin_body);
      if (input_.size() == 0) return read();
      ErrorCode error;
      // The parser throws if one field has 64 KiB, so it gets less at a time.
      const std::size_t used =
          parser.put(asio::buffer(input_.data(), ServerOptions::header_bytes_max), error);
      input_.consume(used);
      // The parser's own limit forgets the lines that it has taken.
      if (!now_->is_accepted() && (now_->header_bytes += used) > ServerOptions::header_bytes_max)
        error = http::error::header_limit;
      // Each field takes far more memory than its shortest line.
      if (!now_->is_accepted() && used > 0 &&
          std::distance(parser.get().begin(), parser.get().end()) > ServerOptions::header_fields_max)
        error = http::error::header_limit;
      if (error == http::error::need_more && used > 0) continue;
      if (error == http::error::need_more) return read();
      if (error) return refuse(error);
      if (!now_->is_accepted() && parser.is_header_done()) return handle_header();
      if (now_->handler && parser.chunked() && !count_chunks()) return respond(overload_response());
    }
    if (now_->part_handler) return hand_over_part(true, nullptr);
    channel_->stop_timeout();
    channel_->owe_response(true);
    now_->request.body = std::move(parser.get().body());
    if (now_->request.method == "POST" && now_->request.body.empty())
      now_->request.has_hung_up = watch_hang_up();
    now_->handler(std::move(now_->request), [self = shared_from_this()](Response response) mutable {
      const Executor executor = self->channel_->executor();
      // Gives `self` away, so that the connection always ends on the server's thread.
      asio::dispatch(executor, [self = std::move(self), response = std::move(response)]() mutable {
        self->respond(std::move(response));
      });
    });
  }

  std::function<bool()> watch_hang_up() {
    now_->has_hung_up = std::make_shared<std::atomic<bool>>(false);
    return [weak = weak_from_this(), executor = channel_->executor(), flag = now_->has_hung_up] {
      asio::post(executor, [weak, flag] {
        if (const auto self = weak.lock(); self && self->now_->has_hung_up == flag) self->look_at_caller();
      });
      return flag->load();
    };
  }

  // TCP shows no difference between a caller that has closed and one that only sends no more. But the first
  // answers a byte with a reset, and all responses begin with the same one.
  void look_at_caller() {
    if (!is_local_ && !now_->has_sent_first_byte && channel_->is_readable())
      now_->has_sent_first_byte = channel_->write_now('H');
    if (channel_->is_broken()) *now_->has_hung_up = true;
  }

  // Calls `go_on` when the handler wants more.
  void hand_over_part(bool is_last, void (Connection::*go_on)()) {
    channel_->stop_timeout();
    channel_->owe_response(is_last);
    // All copies of the reply share one pointer and give it away, so the connection ends on the server's
    // thread.
    const auto held = std::make_shared<std::shared_ptr<Connection>>(shared_from_this());
    PartReply reply = [held, go_on](std::optional<Response> response) {
      SYNCLINE_ASSERT(response || go_on != nullptr);
      const Executor executor = (*held)->channel_->executor();
      asio::post(executor, [self = std::move(*held), go_on, response = std::move(response)]() mutable {
        response ? self->respond(*std::move(response)) : (*self.*go_on)();
      });
    };
    now_->part_handler(std::exchange(now_->parser.get().body(), {}), is_last, std::move(reply));
  }

  void handle_header() {
    ++server_.metrics.requests;
    const auto& header = now_->parser.get();
    Request& request = now_->request;
    request = {.method = is_head() ? "GET" : std::string(header.method_string()),
               .headers = headers(),
               .has_body = !now_->parser.is_done(),
               .is_local = is_local_,
               .is_head = is_head(),
               .is_from_own_account = is_own_account_};
    const std::uint64_t length = now_->parser.content_length().value_or(0);
    if (!now_->parser.chunked()) request.length = length;
    if (!request.set_target({header.target().data(), header.target().size()}))
      return refuse(400, "invalid_argument",
                    "the URL has a parameter twice, a % without two digits, or a bad host");
    // A full server must still show that it lives, or its supervisor would kill it.
    if (channel_->is_spare() && request.path != "/livez")
      return refuse(503, "limit",
                    "this daemon has no room for another connection: try again, or use another one");
    auto verdict = server_.handler(request);
    if (auto* const response = std::get_if<Response>(&verdict)) return respond(std::move(*response));
    if (auto* const handler = std::get_if<PartHandler>(&verdict)) {
      if (!channel_->take(Room::Use::body, ServerOptions::part_bytes_max))
        return respond(overload_response());
      now_->part_handler = std::move(*handler);
      return hand_over_part(false, &Connection::ask_for_body);
    }
    if (length > ServerOptions::body_bytes_max) return refuse(http::error::body_limit);
    if (!channel_->take(Room::Use::body, static_cast<std::size_t>(length)))
      return respond(overload_response());
    now_->parser.body_limit(ServerOptions::body_bytes_max);
    now_->handler = std::move(std::get<BodyHandler>(verdict));
    ask_for_body();
  }

  void ask_for_body() {
    if (now_->request.header("expect").empty() || now_->parser.get().version() < 11) return begin_body();
    channel_->write("HTTP/1.1 100 Continue\r\n\r\n", [self = shared_from_this()](ErrorCode error) {
      if (!error) self->begin_body();
    });
  }

  void begin_body() {
    now_->parser.get().body().reserve(now_->part_handler
                                          ? ServerOptions::part_bytes_max
                                          : static_cast<std::size_t>(now_->request.length.value_or(0)));
    channel_->start_timeout();
    parse();
  }

  Fields headers() const {
    Fields all;
    for (const auto& field : now_->parser.get()) {
      std::string& value = all[absl::AsciiStrToLower(std::string(field.name_string()))];
      value.append(value.empty() ? "" : ", ").append(field.value().data(), field.value().size());
    }
    return all;
  }
  bool is_head() const { return now_->parser.get().method() == http::verb::head; }
  bool is_read() const { return is_head() || now_->parser.get().method() == http::verb::get; }

  // Notes the memory of a body whose length isn't known. Returns false if the server has no room for it.
  bool count_chunks() { return channel_->take(Room::Use::body, now_->parser.get().body().capacity()); }

  void refuse_slow_caller() {
    refuse(408, "too_slow",
           "the request came too slowly: send its header at once, and its body at 4 KiB a second or more");
  }
  void refuse(ErrorCode error) {
    if (error == http::error::body_limit)
      return refuse(413, "too_large", "the body exceeds 16 MiB: split it");
    if (error == http::error::header_limit)
      return refuse(431, "too_large", "the header exceeds 60 KiB or 256 fields");
    refuse(400, "malformed", "this isn't a request of HTTP/1.1: " + error.message());
  }
  void refuse(int status, std::string_view error, std::string_view detail) {
    respond(error_response(status, error, detail));
  }

  void respond(Response response) {
    now_->part_handler = nullptr;
    now_->has_hung_up = nullptr;
    std::string().swap(now_->parser.get().body());
    channel_->release(Room::Use::body);
    if (!channel_->take(Room::Use::response, response.body.size())) {
      // 503 promises that nothing has changed, so a write gets no answer instead.
      if (!is_read()) return channel_->close();
      response = overload_response();
    }
    if (response.stream) channel_->owe_response(false);  // A stream may last for ever.
    if (response.status == Response::websocket)
      return serve_websocket(channel_, headers(), std::move(response));
    const bool is_http_11 = now_->parser.get().version() >= 11;
    const bool stays_open = is_http_11 && now_->parser.is_done() && now_->parser.keep_alive() &&
                            !response.stream && !server_.is_stopping && !channel_->is_spare();
    std::string bytes = header_lines(response, stays_open).erase(0, now_->has_sent_first_byte ? 1 : 0);
    const bool streams = response.stream && !is_head();
    if (response.length || (!streams && response.status != 304))
      bytes += fmt::format("Content-Length: {}\r\n", response.length.value_or(response.body.size()));
    if (streams)
      return serve_body(channel_, std::move(bytes), is_http_11 && !response.length,
                        std::move(response.stream));
    bytes += "\r\n";
    if (!is_head()) bytes += response.body;
    channel_->write(std::move(bytes), [self = shared_from_this(), stays_open](ErrorCode error) {
      // A server that stops also waits for the lingering, without which the caller may lose the response.
      if (stays_open || !self->server_.is_stopping) self->channel_->owe_response(false);
      if (!error) stays_open ? self->begin_request(false) : self->channel_->linger();
    });
  }

  const std::shared_ptr<Channel> channel_;
  ServerState& server_;
  const bool is_local_;
  const bool is_own_account_;
  boost::beast::flat_buffer input_;
  std::optional<Exchange> now_;
};

}  // namespace

void serve_requests(std::shared_ptr<Channel> channel, bool is_local, bool is_own_account) {
  channel->start([channel, is_local, is_own_account](ErrorCode error) {
    if (!error) std::make_shared<Connection>(channel, is_local, is_own_account)->begin_request(true);
  });
}

}  // namespace syncline::service

// Requests and responses, as the HTTP server and the API exchange them.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace syncline::service {

using std::chrono::milliseconds;
using Fields = std::map<std::string, std::string, std::less<>>;

struct Request {
  std::string method;
  std::string path;
  Fields query;    // Decoded. A parameter without a value has an empty one.
  Fields headers;  // By their names in lower case.
  std::string body;
  bool has_body = false;                  // Known before the body has arrived.
  bool is_local = false;                  // The request came over the local socket.
  bool is_head = false;                   // `method` is GET, but the server sends no body.
  std::optional<std::uint64_t> length{};  // Of the body, unless it comes in chunks.
  // Set for a POST without a body. Returns whether the caller has closed its connection, and not only its
  // sending half. Call it now and then, on any thread: each call makes the server look, for a later one.
  std::function<bool()> has_hung_up{};
  bool is_from_own_account = false;  // See ServerOptions::is_own_account.

  // Returns the value of a header, or an empty text if there is none.
  std::string_view header(std::string_view name) const;
  std::optional<std::string> parameter(std::string_view name) const;
  // Sets `path` and `query` from a text such as "/v1/data?key=a%20b". If the text is a whole URL, also sets
  // the header `host`. Returns false if an escape or the host is malformed, or if a parameter comes twice.
  [[nodiscard]] bool set_target(std::string_view target);
};

// Returns a time as the header Date has it, such as "Sun, 06 Nov 1994 08:49:37 GMT".
std::string http_date(std::chrono::sys_seconds time);

// The body of a long response, or the messages of a WebSocket. Only the server's thread calls it.
//
// The server asks for the next part only after it has sent the last one. So nothing queues up for a slow
// caller.
class Stream {
 public:
  virtual ~Stream() = default;

  // The first call. The stream calls `wake`, on any thread, when poll() may have something new.
  virtual void start(std::function<void()> /*wake*/) {}
  // Returns the next part, or an empty text if there is none now. Returns nothing at the end. If it throws,
  // the server breaks the connection.
  virtual std::optional<std::string> poll() = 0;
  // Returns after how long the server must call poll() even without `wake`.
  virtual milliseconds patience() const { return std::chrono::seconds(1); }
  // Takes bytes from a WebSocket. Returns how long the server shall pause before it reads more.
  virtual milliseconds handle_bytes(std::string_view /*bytes*/) { return {}; }
  // Like handle_bytes(), for a part of a text message.
  virtual milliseconds handle_text(std::string_view part, bool /*is_last*/) { return handle_bytes(part); }
  // Returns whether the last part from poll() is a text message of a WebSocket.
  virtual bool is_text() const { return false; }

  struct Closing {
    int code = 1000;
    std::string reason;  // The server shortens it to what a WebSocket takes.
  };
  // Returns what a WebSocket tells its peer at the end.
  virtual Closing closing() const { return {}; }
};

struct Response {
  static constexpr int websocket = 101;  // With this status, `stream` talks over a WebSocket.

  int status = 200;
  std::string body;
  std::string type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers;
  std::shared_ptr<Stream> stream;         // If set, it takes the place of `body`.
  std::optional<std::uint64_t> length{};  // Of the stream, or of the body that a response to HEAD leaves out.
};

// Undoes the escapes of a query. Returns nothing if one is malformed.
std::optional<std::string> unescaped(std::string_view text);

}  // namespace syncline::service

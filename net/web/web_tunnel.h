// Carries the frames of a device to a daemon over a WebSocket: through an HTTP proxy if there is one, inside
// TLS, and after a login. It has no socket: the link passes bytes in and out. net/login/format.md has the
// messages.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/names/web_address.h"
#include "net/tls/web_tls.h"
#include "net/web/web_socket.h"

namespace syncline {

// How one dial reaches a hub; see the constructor of WebTunnel.
struct WebRoute {
  std::string proxy{};
  WebTls::ChainCheck check{};
};

class WebTunnel {
 public:
  // The longest header of a response, and the most bytes of frames before the answer to the login.
  static constexpr std::size_t opening_bytes_max = std::size_t{16} * 1024;
  static constexpr int interim_responses_max = 16;  // Such as 103 Early Hints.

  // `context` must come from TlsContext::read_for_urls(). `proxy` is empty, or valid for parse_proxy().
  // `token` is empty if the device has none. After this and each other call, send take_output() to the
  // socket. `check` is that of WebTls.
  WebTunnel(std::shared_ptr<const TlsContext> context, HubUrl url, const std::string& proxy,
            std::string token, WebTls::ChainCheck check = {});

  // Takes bytes from the socket, and appends the bytes of frames in them to `frames`. On error the tunnel has
  // ended, but the frames that it appended are good.
  Result<void> receive(std::string_view bytes, std::string& frames);
  // Sends frames. The tunnel must be open.
  void send(const std::vector<std::string>& frames);
  // Replaces the token, and renews the login if the old one was sent.
  void log_in(std::string token);
  // Returns the kind of the error of receive(), if that is known. With `bad_token`, the hub wants another
  // one.
  LinkFault fault() const { return fault_ == LinkFault::none && tls_ ? tls_->fault() : fault_; }
  // Says goodbye. Returns whether there is output for that.
  bool close();
  std::string take_output();

  // Returns whether the hub has accepted the login.
  bool is_open() const { return state_ == State::open; }
  bool is_encrypted() const { return url_.is_encrypted; }
  bool is_trusted_by(const TlsContext& newer) const { return !tls_ || tls_->is_trusted_by(newer); }
  // Returns how long the server or proxy that refused the tunnel wants the device to wait, or 0.
  std::chrono::seconds retry_after(std::chrono::system_clock::time_point now) const;

 private:
  // Goes down this list, and skips what it doesn't need. Each state can lead to `ended`.
  enum class State { asking_proxy, shaking, upgrading, logging_in, open, ended };

  void ask_proxy(const HttpProxy& proxy);
  void reach_hub();
  void ask_for_upgrade();
  Result<void> receive_from_proxy(std::string_view& bytes);
  Result<void> receive_from_hub(std::string_view bytes, std::string& frames);
  Result<void> receive_upgrade(std::string_view& bytes);
  Result<void> receive_messages(std::string_view bytes, std::string& frames);
  // Collects the header of a response, and removes the bytes that it used. Returns its status once it is
  // whole.
  Result<std::optional<int>> collect_header(std::string_view& bytes);
  // Like collect_header(), but skips interim responses.
  Result<std::optional<int>> collect_final_header(std::string_view& bytes);
  Result<void> check_answer(std::string_view text) const;
  Error error_of_closing(std::string_view payload);
  void send_message(WebOpcode opcode, std::string_view payload);
  void write(std::string_view plain);

  const std::shared_ptr<const TlsContext> context_;
  const HubUrl url_;
  std::string token_;
  const WebTls::ChainCheck check_;
  State state_ = State::asking_proxy;
  std::unique_ptr<WebTls> tls_;  // Null while the proxy is asked, and for ws://.
  WebSocketReader reader_;
  std::string key_;     // Of the request for the upgrade.
  std::string header_;  // What has arrived of a response.
  std::string early_;   // Frames that came before the answer to the login.
  std::string output_;
  int interim_responses_ = 0;
  LinkFault fault_ = LinkFault::none;
};

}  // namespace syncline

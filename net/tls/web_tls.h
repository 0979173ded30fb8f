// The cryptography of a WebSocket's client. It has no socket: the caller passes bytes in and out.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "net/names/address.h"
#include "net/tls/tls_context.h"
#include "store/finding.h"

struct ssl_st;

namespace syncline {

// Encrypts a connection to a web server, whose certificate must name the host that was dialled.
class WebTls {
 public:
  // Like NodeOptions::check_hub.
  using ChainCheck = std::function<Result<void>(std::string_view host, std::string_view chain_pem)>;

  // `context` must come from TlsContext::read_for_urls(). Unless `check` is empty, it replaces the context's
  // authorities.
  WebTls(const TlsContext& context, const Address& server, ChainCheck check = {});
  ~WebTls();
  WebTls(const WebTls&) = delete;
  WebTls& operator=(const WebTls&) = delete;

  // Takes bytes from the server, and appends what they decrypt to. Call it once without bytes to start. Fails
  // with `network` or `closed`, perhaps after it has appended something.
  Result<void> receive(std::string_view bytes, std::string& plain);
  // Returns whether the server has proved its name.
  bool is_open() const;
  // Like TlsStream::is_trusted_by(). If the app has decided, no file matters.
  bool is_trusted_by(const TlsContext& newer) const { return check_ || newer.trusts_peer_of(ssl_); }
  // Encrypts bytes, once the connection is open.
  void send(std::string_view plain);
  // Returns the bytes for the server.
  std::string take_output();
  // Returns the kind of the error of receive(), if that is known.
  LinkFault fault() const { return fault_; }

 private:
  // Says how the server's certificates are checked. If the app checks them, `unasked` becomes `trusted` or
  // `refused` at the end of the handshake.
  enum class Trust { by_authorities, unasked, trusted, refused };

  Result<void> ask_about_chain();

  ssl_st* const ssl_;
  const ChainCheck check_;
  Trust trust_;
  LinkFault fault_ = LinkFault::none;
  std::string host_;  // What the certificate must name.
};

void fill_randomly(std::span<char> bytes);
// Returns the header Sec-WebSocket-Accept by which a server answers this Sec-WebSocket-Key.
std::string websocket_accept_of(std::string_view key);

}  // namespace syncline

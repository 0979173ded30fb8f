// A peer that encrypts by hand, so that a test can change or cut what it sends.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/tls/tls_stream.h"
#include "store/open/peer_link.h"
#include "tests/net/raw_peer.h"

namespace syncline::test {

class TlsPeer {
 public:
  TlsPeer(std::uint16_t port, std::shared_ptr<const TlsContext> context)
      : raw_(port), tls_(std::move(context), TlsStream::Side::dialled) {}

  // Completes the handshake of TLS, and then greets like a node of `cluster`.
  bool greet(Replica& replica, const std::string& cluster) {
    std::string_view nothing;
    if (!tls_.shake_hands(nothing) || !raw_.send(tls_.take_output())) return false;
    std::string bytes;
    std::string_view rest;
    while (tls_.state() == TlsStream::State::shaking) {
      rest = bytes = raw_.receive();
      if (rest.empty() || !tls_.shake_hands(rest) || !raw_.send(tls_.take_output())) return false;
    }
    link_ = replica.connect({.cluster = cluster}, [] {});
    while (true) {
      while (const auto frame = link_->send()) raw_.send(encrypt(*frame));
      if (with_session(*link_, &Session::established)) return true;
      if (rest.empty()) rest = bytes = raw_.receive();
      if (rest.empty()) return false;
      const auto plain = tls_.decrypt(rest, memory_);
      if (!plain || !link_->receive(*plain)) return false;
    }
  }

  std::string encrypt(const std::string& frame) { return *tls_.encrypt({frame}); }
  RawPeer& raw() { return raw_; }

 private:
  RawPeer raw_;
  TlsStream tls_;
  std::array<char, 16'384> memory_{};
  std::unique_ptr<Replica::Link> link_;
};

}  // namespace syncline::test

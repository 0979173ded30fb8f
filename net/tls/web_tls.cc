#include "net/tls/web_tls.h"

#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <array>

#include "absl/strings/escaping.h"
#include "net/crypto/openssl.h"

namespace syncline {

WebTls::WebTls(const TlsContext& context, const Address& server, std::string title)
    : ssl_(SSL_new(context.handle())), title_(std::move(title)) {
  BIO* const input = BIO_new(BIO_s_mem());
  BIO* const output = BIO_new(BIO_s_mem());
  SYNCLINE_ASSERT(ssl_ != nullptr && input != nullptr && output != nullptr);
  SSL_set_bio(ssl_, input, output);  // Takes over both.
  SSL_set_connect_state(ssl_);
  X509_VERIFY_PARAM* const checks = SSL_get0_param(ssl_);
  std::string host = server.host.substr(0, server.host.find('%'));
  if (X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str()) == 1) return;
  if (host.size() > 1 && host.ends_with('.')) host.pop_back();
  X509_VERIFY_PARAM_set_hostflags(checks, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  SYNCLINE_ASSERT(X509_VERIFY_PARAM_set1_host(checks, host.data(), host.size()) == 1);
  SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data());
}

WebTls::~WebTls() { SSL_free(ssl_); }

Result<void> WebTls::receive(std::string_view bytes, std::string& plain) {
  std::size_t size = 0;
  if (!bytes.empty())
    SYNCLINE_ASSERT(BIO_write_ex(SSL_get_rbio(ssl_), bytes.data(), bytes.size(), &size) == 1);
  ERR_clear_error();  // The thread's errors may be those of another link.
  std::array<char, 4096> part{};
  while (SSL_read_ex(ssl_, part.data(), part.size(), &size) == 1) plain.append(part.data(), size);
  const int reason = SSL_get_error(ssl_, 0);
  if (reason == SSL_ERROR_WANT_READ) return {};
  if (reason == SSL_ERROR_ZERO_RETURN) return failure(Errc::closed, "closed by the peer");
  const std::string text = take_openssl_reason();
  const long verdict = SSL_get_verify_result(ssl_);
  if (verdict == X509_V_OK) return failure(Errc::network, "TLS with " + title_ + " failed: " + text);
  return failure(Errc::network,
                 title_ + "'s certificate isn't valid: " + X509_verify_cert_error_string(verdict));
}

bool WebTls::is_open() const { return SSL_is_init_finished(ssl_) == 1; }

// A write into memory fails only on a broken connection, which receive() reports.
void WebTls::send(std::string_view plain) {
  std::size_t size = 0;
  if (SSL_write_ex(ssl_, plain.data(), plain.size(), &size) != 1) ERR_clear_error();
}

std::string WebTls::take_output() {
  std::string bytes(BIO_ctrl_pending(SSL_get_wbio(ssl_)), '\0');
  std::size_t size = 0;
  if (!bytes.empty()) BIO_read_ex(SSL_get_wbio(ssl_), bytes.data(), bytes.size(), &size);
  return bytes;
}

void fill_randomly(std::span<char> bytes) {
  SYNCLINE_ASSERT(
      RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size())) == 1);
}

std::string websocket_accept_of(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::string hash(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       reinterpret_cast<unsigned char*>(hash.data()));
  return absl::Base64Escape(hash);
}

}  // namespace syncline

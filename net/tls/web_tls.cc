#include "net/tls/web_tls.h"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <array>

#include "absl/strings/escaping.h"
#include "net/crypto/openssl.h"
#include "net/tls/tls_stream.h"

namespace syncline {
namespace {

bool names_host(X509* certificate, const std::string& host) {
  constexpr int is_no_number = -2;
  const int as_number = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_number != is_no_number) return as_number == 1;
  return X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                         nullptr) == 1;
}

}  // namespace

WebTls::WebTls(const TlsContext& context, const Address& server, ChainCheck check)
    : ssl_(SSL_new(context.handle())),
      check_(std::move(check)),
      trust_(check_ ? Trust::unasked : Trust::by_authorities),
      host_(server.host.substr(0, server.host.find('%'))) {
  BIO* const input = BIO_new(BIO_s_mem());
  BIO* const output = BIO_new(BIO_s_mem());
  SYNCLINE_ASSERT(ssl_ != nullptr && input != nullptr && output != nullptr);
  SSL_set_bio(ssl_, input, output);  // Takes over both.
  SSL_set_connect_state(ssl_);
  if (check_) SSL_set_verify(ssl_, SSL_VERIFY_NONE, nullptr);  // receive() asks before any data passes.
  X509_VERIFY_PARAM* const checks = SSL_get0_param(ssl_);
  if (X509_VERIFY_PARAM_set1_ip_asc(checks, host_.c_str()) == 1) return;
  if (host_.size() > 1 && host_.ends_with('.')) host_.pop_back();
  X509_VERIFY_PARAM_set_hostflags(checks, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  SYNCLINE_ASSERT(X509_VERIFY_PARAM_set1_host(checks, host_.data(), host_.size()) == 1);
  SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host_.data());
}

WebTls::~WebTls() { SSL_free(ssl_); }

Result<void> WebTls::receive(std::string_view bytes, std::string& plain) {
  if (trust_ == Trust::refused) return failure(Errc::closed, "the app has refused the hub");
  std::size_t size = 0;
  if (!bytes.empty())
    SYNCLINE_ASSERT(BIO_write_ex(SSL_get_rbio(ssl_), bytes.data(), bytes.size(), &size) == 1);
  ERR_clear_error();  // The thread's errors may be those of another link.
  std::array<char, 4096> part{};
  int status = trust_ == Trust::unasked ? SSL_do_handshake(ssl_) : 1;
  if (status == 1 && trust_ == Trust::unasked) {
    Result<void> answer = ask_about_chain();
    trust_ = answer ? Trust::trusted : Trust::refused;
    ERR_clear_error();  // The app may use OpenSSL, too.
    if (!answer) return answer;
  }
  while (status == 1 && (status = SSL_read_ex(ssl_, part.data(), part.size(), &size)) == 1)
    plain.append(part.data(), size);
  const int reason = SSL_get_error(ssl_, status);
  if (reason == SSL_ERROR_WANT_READ) return {};
  if (reason == SSL_ERROR_ZERO_RETURN) {
    fault_ = LinkFault::ended;
    return failure(Errc::closed, "closed by the peer");
  }
  const std::string text = take_openssl_reason();
  const long verdict = trust_ == Trust::by_authorities ? SSL_get_verify_result(ssl_) : X509_V_OK;
  if (verdict == X509_V_OK) return failure(Errc::network, "TLS with the hub failed: " + text);
  fault_ = fault_of_certificate(verdict);
  return failure(Errc::network,
                 std::string("the hub's certificate isn't valid: ") + X509_verify_cert_error_string(verdict));
}

Result<void> WebTls::ask_about_chain() {
  X509* const own = SSL_get0_peer_certificate(ssl_);
  if (own == nullptr || !names_host(own, host_)) {
    fault_ = LinkFault::wrong_host;
    return failure(Errc::network, "the hub's certificate doesn't name " + host_ +
                                      ": dial a name that it has, or give the hub another certificate");
  }
  const Bio text(BIO_new(BIO_s_mem()));
  SYNCLINE_ASSERT(text != nullptr);
  const auto* const chain = SSL_get_peer_cert_chain(ssl_);  // On a client, it begins with `own`.
  for (int i = 0; i < sk_X509_num(chain); ++i)
    if (PEM_write_bio_X509(text.get(), sk_X509_value(chain, i)) != 1)
      return failure(Errc::network, "the hub's certificate can't be read: " + take_openssl_reason());
  char* pem = nullptr;
  const long size = BIO_ctrl(text.get(), BIO_CTRL_INFO, 0, static_cast<void*>(&pem));
  const Result<void> answer = check_(host_, {pem, static_cast<std::size_t>(size)});
  if (answer) return {};
  fault_ = LinkFault::certificate_invalid;
  return failure(Errc::network,
                 "the app doesn't trust the certificate of " + host_ + " (" + answer.error().detail +
                     "): let the app trust its authority, or give the hub another certificate");
}

bool WebTls::is_open() const {
  return SSL_is_init_finished(ssl_) == 1 && (trust_ == Trust::by_authorities || trust_ == Trust::trusted);
}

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

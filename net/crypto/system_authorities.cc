#include "net/crypto/system_authorities.h"

#include <string>
#include <vector>

#include "net/system/system.h"

namespace syncline {
namespace {

std::string der_of_certificate(const X509* certificate) {
  std::string bytes(static_cast<std::size_t>(std::max(i2d_X509(certificate, nullptr), 0)), '\0');
  auto* end = reinterpret_cast<unsigned char*>(bytes.data());
  if (!bytes.empty()) i2d_X509(certificate, &end);
  return bytes;
}

std::string expected_host(X509_VERIFY_PARAM* checks) {
  if (const char* const name = X509_VERIFY_PARAM_get0_host(checks, 0)) return name;
  char* const number = X509_VERIFY_PARAM_get1_ip_asc(checks);
  std::string host = number == nullptr ? "" : number;
  OPENSSL_free(number);
  return host;
}

// If OpenSSL doesn't know the authority, the system judges the whole chain, with its dates and the host.
int verify_or_ask_system(X509_STORE_CTX* check, void* /*argument*/) {
  if (X509_verify_cert(check) == 1) return 1;
  const int error = X509_STORE_CTX_get_error(check);
  if (error != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY && error != X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN)
    return 0;
  std::vector<std::string> chain = {der_of_certificate(X509_STORE_CTX_get0_cert(check))};
  const auto* const sent = X509_STORE_CTX_get0_untrusted(check);  // Begins with the server's own.
  for (int i = 1; i < sk_X509_num(sent); ++i) chain.push_back(der_of_certificate(sk_X509_value(sent, i)));
  const std::string host = expected_host(X509_STORE_CTX_get0_param(check));
  if (host.empty() || !os::trusts_server(chain, host)) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

}  // namespace

void use_system_authorities(SSL_CTX* context) {
  SSL_CTX_set_default_verify_paths(context);
  if (os::has_variable(X509_get_default_cert_file_env()) || os::has_variable(X509_get_default_cert_dir_env()))
    return;
  for (const std::string& file : os::authority_files(X509_get_default_cert_file()))
    SSL_CTX_load_verify_file(context, file.c_str());
  ERR_clear_error();  // A file that can't be read only adds no authority.
  SSL_CTX_set_cert_verify_callback(context, verify_or_ask_system, nullptr);
}

}  // namespace syncline

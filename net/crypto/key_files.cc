#include "net/crypto/key_files.h"

#include <fmt/core.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <string_view>
#include <utility>
#include <vector>

#include "net/crypto/openssl.h"
#include "net/crypto/pem_text.h"

namespace syncline {
namespace {

constexpr std::string_view damaged_block = "its text is damaged or cut off: copy the file again";

int refuse_password(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) { return -1; }

bool has_pem_label(std::string_view pem, std::string_view label_end) {
  return pem.find(fmt::format("{}-----", label_end)) != std::string_view::npos;
}

// Says what a file has instead of what it should have.
std::string other_content(std::string_view pem, std::string_view wanted) {
  const char* const found = has_pem_label(pem, "PRIVATE KEY")           ? "a private key"
                            : has_pem_label(pem, "PUBLIC KEY")          ? "a public key"
                            : has_pem_label(pem, "CERTIFICATE REQUEST") ? "a request for a certificate"
                            : has_pem_label(pem, "CERTIFICATE")         ? "a certificate"
                                                                        : "something else";
  return fmt::format("it contains {}, but no {}", found, wanted);
}

// Calls `read` for each object of one kind. Returns false if a block is damaged.
template <class Read>
bool read_each_block(std::string_view pem, const Read& read) {
  ERR_clear_error();
  const Bio bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  while (read(bio.get())) continue;
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  return is_at_end;
}

// Returns at least one certificate.
Result<std::vector<Certificate>> certificates_in(std::string_view pem, std::string_view role,
                                                 const std::string& file) {
  if (!has_pem_label(pem, "CERTIFICATE")) return wrong_pem(role, file, other_content(pem, "certificate"));
  std::vector<Certificate> all;
  const bool is_whole = read_each_block(pem, [&](BIO* bio) {
    Certificate next(PEM_read_bio_X509_AUX(bio, nullptr, refuse_password, nullptr));
    if (!next) return false;
    all.push_back(std::move(next));
    return true;
  });
  if (!is_whole || all.empty()) return wrong_pem(role, file, damaged_block);
  return all;
}

Result<PrivateKey> read_private_key(const std::string& file) {
  const auto pem = read_pem("key", file);
  if (!pem) return tl::unexpected(pem.error());
  const Bio bio(BIO_new_mem_buf(pem->data(), static_cast<int>(pem->size())));
  PrivateKey key(PEM_read_bio_PrivateKey(bio.get(), nullptr, refuse_password, nullptr));
  ERR_clear_error();
  if (key) return key;
  if (has_pem_label(*pem, "ENCRYPTED PRIVATE KEY") || pem->find(",ENCRYPTED") != std::string::npos)
    return wrong_pem("key", file, "it is protected by a password: remove that with openssl pkey");
  if (has_pem_label(*pem, "OPENSSH PRIVATE KEY")) return wrong_pem("key", file, "it is a key for SSH");
  if (has_pem_label(*pem, "PRIVATE KEY")) return wrong_pem("key", file, damaged_block);
  return wrong_pem("key", file, other_content(*pem, "private key"));
}

std::string_view algorithm_of(const EVP_PKEY* key) {
  const char* const name = EVP_PKEY_get0_type_name(key);
  return name == nullptr ? "unknown" : name;
}

// OpenSSL keeps a certificate and a key for each algorithm, and compares them only within one.
Result<void> check_pair(const std::vector<Certificate>& chain, const EVP_PKEY* key,
                        const std::string& certificate_file, const std::string& key_file) {
  const auto fits = [key](const Certificate& each) {
    const bool is_equal = X509_check_private_key(each.get(), key) == 1;
    ERR_clear_error();
    return is_equal;
  };
  if (fits(chain.front())) return {};
  if (std::any_of(chain.begin(), chain.end(), fits))
    return wrong_pem("certificate", certificate_file, "the node's own certificate must be the first in it");
  const EVP_PKEY* const certified = X509_get0_pubkey(chain.front().get());
  ERR_clear_error();
  if (certified == nullptr) return wrong_pem("certificate", certificate_file, damaged_block);
  if (algorithm_of(certified) == algorithm_of(key))
    return wrong_pem("key", key_file, "it doesn't belong to the certificate " + certificate_file);
  return wrong_pem("key", key_file,
                   fmt::format("it is an {} key, but the certificate {} is for an {} key", algorithm_of(key),
                               certificate_file, algorithm_of(certified)));
}

}  // namespace

Result<void> use_key_files(SSL_CTX* context, const std::string& certificate, const std::string& key) {
  if (key.empty()) return wrong_pem("certificate", certificate, "no file with its key is named");
  const auto pem = read_pem("certificate", certificate);
  if (!pem) return tl::unexpected(pem.error());
  const auto chain = certificates_in(*pem, "certificate", certificate);
  if (!chain) return tl::unexpected(chain.error());
  const auto private_key = read_private_key(key);
  if (!private_key) return tl::unexpected(private_key.error());
  if (auto fit = check_pair(*chain, private_key->get(), certificate, key); !fit) return fit;
  bool is_taken = SSL_CTX_use_certificate(context, chain->front().get()) == 1;
  for (std::size_t i = 1; is_taken && i < chain->size(); ++i)
    is_taken = SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) == 1;
  if (!is_taken) return wrong_pem("certificate", certificate, "TLS refuses it: " + take_openssl_reason());
  if (SSL_CTX_use_PrivateKey(context, private_key->get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return wrong_pem("key", key, "TLS refuses it: " + take_openssl_reason());
  return {};
}

Result<void> use_authority_file(SSL_CTX* context, const std::string& authority) {
  const auto pem = read_pem("authority", authority);
  if (!pem) return tl::unexpected(pem.error());
  const auto trusted = certificates_in(*pem, "authority", authority);
  if (!trusted) return tl::unexpected(trusted.error());
  // A certificate that signed itself vouches for itself.
  const auto vouches = [](const Certificate& each) {
    return X509_check_ca(each.get()) != 0 || X509_self_signed(each.get(), 0) == 1;
  };
  const bool has_authority = std::any_of(trusted->begin(), trusted->end(), vouches);
  ERR_clear_error();
  if (!has_authority)
    return wrong_pem("authority", authority, "it is the certificate of a node, not that of an authority");
  for (const Certificate& each : *trusted) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each.get()) != 1)
      return wrong_pem("authority", authority, "TLS refuses it: " + take_openssl_reason());
  }
  return {};
}

std::optional<std::string> doubt_about_issuer(SSL_CTX* context) {
  X509* const own = SSL_CTX_get0_certificate(context);
  if (own == nullptr) return std::nullopt;
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  const std::unique_ptr<X509_STORE_CTX, FreeWith<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), own, chain) != 1)
    return take_openssl_reason();
  X509_STORE_CTX_set_verify_cb(check.get(), [](int good, X509_STORE_CTX* state) {
    const int error = X509_STORE_CTX_get_error(state);
    const bool is_about_dates =
        error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
    return is_about_dates && X509_STORE_CTX_get_error_depth(state) == 0 ? 1 : good;
  });
  const bool is_good = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (is_good) return std::nullopt;
  const int error = X509_STORE_CTX_get_error(check.get());
  if (error == X509_V_ERR_CERT_HAS_EXPIRED) return "the authority has expired";
  if (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY || error == X509_V_ERR_CERT_SIGNATURE_FAILURE)
    return "another authority made the certificate";
  return X509_verify_cert_error_string(error);
}

}  // namespace syncline

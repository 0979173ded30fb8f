// Makes JWTs with a fixed key.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "net/crypto/openssl.h"

namespace syncline::test {

inline std::string url_digits(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

class TokenIssuer {
 public:
  std::string public_key() const {
    std::string bytes(32, '\0');
    std::size_t size = bytes.size();
    EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(bytes.data()), &size);
    return R"({"kty":"OKP","crv":"Ed25519","kid":"a","x":")" + url_digits(bytes) + "\"}";
  }
  std::string token(std::string_view header, std::string_view claims) const {
    const std::string text = url_digits(header) + "." + url_digits(claims);
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::string signature(64, '\0');
    std::size_t size = signature.size();
    EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get());
    EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                   reinterpret_cast<const unsigned char*>(text.data()), text.size());
    return text + "." + url_digits(signature);
  }

 private:
  const std::array<unsigned char, 32> seed_{7};
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key_{
      EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed_.data(), seed_.size()), EVP_PKEY_free};
};

}  // namespace syncline::test

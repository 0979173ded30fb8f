#include "net/crypto/fast_hash.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace syncline {
namespace {

// OpenSSL would free its state in exit(), before a global node ends and while threads still use it. Only the
// first call of OpenSSL can prevent that. Each program with a node links this file.
[[gnu::constructor(101)]] void keep_openssl_at_exit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

class OpenSslSha256 final : public Sha256 {
 public:
  bool start() { return context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1; }

  void add(std::string_view bytes) override {
    const int added = EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
    SYNCLINE_ASSERT(added == 1);
  }
  FileHash finish() override {
    FileHash hash{};
    const int finished = EVP_DigestFinal_ex(context_.get(), hash.data(), nullptr);
    SYNCLINE_ASSERT(finished == 1);
    return hash;
  }

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

}  // namespace

std::unique_ptr<Sha256> begin_fast_hash() {
  auto hash = std::make_unique<OpenSslSha256>();
  if (!hash->start()) return nullptr;
  return hash;
}

}  // namespace syncline

#include "sync/state/sha256.h"

#include <sha2.h>

#include <atomic>

namespace syncline {
namespace {

std::atomic<Sha256::Maker> preferred_sha256{nullptr};

class PortableSha256 final : public Sha256 {
 public:
  PortableSha256() { SHA256Init(&state_); }

  void add(std::string_view bytes) override {
    if (!bytes.empty())
      SHA256Update(&state_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  }
  FileHash finish() override {
    FileHash hash{};
    SHA256Final(hash.data(), &state_);
    return hash;
  }

 private:
  SHA2_CTX state_{};
};

}  // namespace

std::unique_ptr<Sha256> Sha256::begin() {
  if (const Maker maker = preferred_sha256.load())
    if (std::unique_ptr<Sha256> made = maker()) return made;
  return std::make_unique<PortableSha256>();
}

FileHash Sha256::of(std::string_view bytes) {
  const std::unique_ptr<Sha256> hash = begin();
  hash->add(bytes);
  return hash->finish();
}

void Sha256::prefer(Maker maker) noexcept { preferred_sha256 = maker; }

}  // namespace syncline

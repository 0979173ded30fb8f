#include "net/crypto/identity.h"

#include <algorithm>
#include <array>

#include "net/crypto/certified_name.h"

namespace syncline {

ActorPrefix actors_of(const std::string& cluster, const std::string& name) {
  std::array<unsigned char, 32> hash{};
  const std::string uri = uri_of({cluster, name});
  SYNCLINE_ASSERT(EVP_Digest(uri.data(), uri.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1);
  ActorPrefix prefix;
  std::copy_n(hash.begin(), prefix.bytes.size(), prefix.bytes.begin());
  return prefix;
}

}  // namespace syncline

// The name in a certificate: a URI syncline://CLUSTER/NAME.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "net/crypto/openssl.h"

namespace syncline {

struct CertifiedName {
  std::string cluster;
  std::string name;
};

// How many former names a node may have besides its own.
inline constexpr std::size_t former_names_max = 8;

// Returns whether `text` can be the name of a cluster or node in a certificate: up to 64 letters, digits
// and "-._". The name of a node may also contain '/'.
bool is_certifiable(std::string_view text, bool may_have_slashes);

std::string uri_of(const CertifiedName& name);
// Returns the well-formed names in the certificate. The first one is that of the node. The others are former
// names, at most `former_names_max`.
std::vector<CertifiedName> certified_names(const X509* certificate);
// Returns whether the certificate is that of a device: it may only dial.
bool is_for_device(X509* certificate);

}  // namespace syncline

// Where Linux keeps the certificate authorities that it trusts. Internal to the library.
#pragma once

#include <filesystem>
#include <system_error>

namespace syncline::os {

// Returns the PEM file with all authorities of this distribution, or null. A bundled OpenSSL or libcurl knows
// only the path of the distribution that built it.
inline const char* authority_bundle() {
  std::error_code error;
  for (const char* const file : {
           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Alpine and Arch.
           "/etc/pki/tls/certs/ca-bundle.crt",                   // Red Hat, and Fedora up to 43.
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora.
           "/etc/ssl/ca-bundle.pem",                             // SUSE.
           "/etc/ssl/cert.pem",
       })
    if (std::filesystem::exists(file, error)) return file;
  return nullptr;
}

}  // namespace syncline::os

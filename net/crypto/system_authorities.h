// Trusts the web servers that the operating system trusts. Only sources of net/tls/ include this header.
#pragma once

#include "net/crypto/openssl.h"

namespace syncline {

// Uses OpenSSL's default paths. These are empty on many systems, so it also uses the system's own store,
// unless SSL_CERT_FILE or SSL_CERT_DIR chooses the authorities.
void use_system_authorities(SSL_CTX* context);

}  // namespace syncline

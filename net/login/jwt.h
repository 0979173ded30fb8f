// Reads and checks JSON Web Tokens (RFC 7519), with the precautions of RFC 8725.
//
// Errors go into logs and to strangers, so none quotes a part of the token.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"
#include "net/security.h"
#include "net/tls/key_set.h"

namespace syncline {

// The issuer's clock may be so far ahead. Otherwise a hub would refuse tokens that were just made.
inline constexpr std::chrono::seconds not_before_leeway{60};

// What a token proves.
struct CheckedLogin {
  Login login;
  std::string key;  // The fingerprint of the key that signed it. Empty if the application checked it.
};

// Checks the signature and the claims. Takes keys only from `keys`, never from the token. Fails with
// `denied`.
SYNCLINE_EXPORT Result<CheckedLogin> check_jwt(std::string_view token, const KeySet& keys,
                                               const JwtOptions& options,
                                               std::chrono::system_clock::time_point now);

// Returns the `sub` of a token without checking anything else. A device learns its own name so, even offline.
// Fails with `denied`.
SYNCLINE_EXPORT Result<std::string> unchecked_user_of(std::string_view token);

}  // namespace syncline

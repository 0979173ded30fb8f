// Reads and checks JSON Web Tokens (RFC 7519), with the precautions of RFC 8725.
//
// Errors go into logs and to strangers, so none quotes a part of the token.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/document/json_tree.h"
#include "crdt/export.h"
#include "net/crypto/key_set.h"
#include "net/login/refused_logins.h"

namespace syncline {

// The issuer's clock may be so far ahead. Otherwise a hub would refuse tokens that were just made.
inline constexpr std::chrono::seconds not_before_leeway{60};

// What a token proves.
struct CheckedLogin {
  Login login;
  std::string key{};     // Identifies the key that signed it. Empty if the application checked it.
  std::string claims{};  // As JSON. Empty if the application checked it.
};

// A token that has the form of a JWT. It proves nothing before check().
class Jwt {
 public:
  static OrRefused<Jwt> parse(std::string_view token);

  bool names_issuer_of(const JwtProvider& provider) const;
  // Returns the `sub`.
  OrRefused<std::string> subject() const;
  // Returns the `exp`.
  std::optional<std::chrono::system_clock::time_point> expiry() const;
  // Checks the signature and the claims, for the provider whose issuer the token names. Takes keys only from
  // `keys`, never from the token.
  OrRefused<CheckedLogin> check(const JwtProvider& provider, const KeySet& keys,
                                std::chrono::system_clock::time_point now) const;

 private:
  Jwt(document::JsonTree header, document::JsonTree claims, std::string_view signed_text,
      std::string signature);
  // Returns the fingerprint of the key.
  OrRefused<std::string> check_signature(const JwtProvider& provider, const KeySet& keys) const;

  document::JsonTree header_;
  document::JsonTree claims_;
  std::string signed_text_;
  std::string signature_;
};

// Returns the `sub` of a token without checking anything else. A device learns its own name so, even offline.
// Fails with `denied`.
SYNCLINE_EXPORT Result<std::string> unchecked_user_of(std::string_view token);

}  // namespace syncline

// Tokens, by which devices without a certificate prove their names.
//
//   the device's file   TOKEN NAME LAST-DAY [FORMER-NAME...]
//   the hub's file      HASH NAME LAST-DAY [FORMER-NAME...]     one line for each token
//
// The hash is the SHA-256 of the token's text. So a thief of the hub's file can't use it.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

// All tokens have this size: the prefix, and 64 hexadecimal digits.
inline constexpr std::string_view token_prefix = "syncline_";
inline constexpr std::size_t token_bytes = token_prefix.size() + 64;

struct Token {
  std::string text;  // The token itself, or the 64 digits of its hash.
  std::string name;
  std::chrono::system_clock::time_point expires;
  std::vector<std::string> former;  // Earlier names of the device.

  friend bool operator==(const Token&, const Token&) = default;
};

// Returns the digits of a token's SHA-256.
std::string hash_of_token(std::string_view token);

// Parses a device's file. Fails with `invalid_argument` if it isn't exactly one token.
Result<Token> parse_token(std::string_view text);

// The tokens that a hub accepts.
class SYNCLINE_EXPORT TokenList {
 public:
  static constexpr std::size_t tokens_max = 65'536;

  // Parses a hub's file. Skips empty lines and what stands behind '#'. Fails with `invalid_argument`, which
  // names the line.
  static Result<TokenList> parse(std::string_view text);

  // Returns the token with this hash, or null. Takes equally long for every hash, so that
  // nobody can find one digit by digit.
  const Token* find(std::string_view hash) const;
  const std::vector<Token>& all() const { return tokens_; }
  // Returns a sentence about each line that was probably meant otherwise. Each begins with "line N: ".
  std::vector<std::string> warnings() const;

 private:
  std::vector<Token> tokens_;
  std::vector<std::size_t> numbers_;  // Of the line of each token.
};

}  // namespace syncline

// The public keys by which a hub checks the signatures of JWTs: a JSON Web Key Set (RFC 7517).
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "crdt/export.h"

struct evp_pkey_st;

namespace syncline {

// Returns whether a KeySet can check signatures of the algorithm, such as "RS256".
bool is_signature_algorithm(std::string_view name);
// Returns "EdDSA" for its two forms that name a curve (RFC 9864), and each other name as it is.
inline std::string_view general_algorithm(std::string_view name) {
  return name == "Ed25519" || name == "Ed448" ? "EdDSA" : name;
}

// Any thread may call it.
class SYNCLINE_EXPORT KeySet {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;
  static constexpr std::size_t keys_max = 100;

  struct Key {
    std::optional<std::string> id;
    std::string algorithm;    // Empty if the key serves all algorithms of its family.
    std::string family;       // "RSA", or the curve.
    std::string fingerprint;  // Equal for equal keys, whatever their ids.
    std::shared_ptr<evp_pkey_st> handle;
  };

  // Takes a set, a single key, or an object with certificates by their ids, from a saved file. Skips
  // keys that can't check signatures here, with a warning. Fails with `invalid_argument` if the text is no
  // key set, or has a private key.
  static Result<KeySet> parse(std::string_view text);

  // Returns the fingerprint of the key that signed `data`. Tries the keys that fit the algorithm and the id.
  // Fails with `denied`.
  Result<std::string> verify(std::string_view algorithm, const std::optional<std::string>& id,
                             std::string_view data, std::string_view signature) const;
  bool contains(std::string_view fingerprint) const;
  // Returns whether a key fits the algorithm and the id.
  bool serves(std::string_view algorithm, const std::optional<std::string>& id = {}) const;
  std::size_t size() const { return keys_.size(); }
  // Returns whether both sets have the same keys in any order, and have skipped equally many.
  bool is_like(const KeySet& other) const;
  // Returns a sentence about each key that was skipped.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::vector<Key> keys_;
  std::vector<std::string> warnings_;
};

// Takes only the one spelling that a JWT may have: no padding, no blanks, and no bits left over.
SYNCLINE_EXPORT std::optional<std::string> from_base64url(std::string_view text);

}  // namespace syncline

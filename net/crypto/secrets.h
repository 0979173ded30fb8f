// The secrets that the nodes of a small cluster share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"

namespace syncline {

struct Secret {
  std::string key;  // 32 random bytes.
  // Names the secret on the wire, so that the peer finds it among several. It doesn't give the key away.
  std::string label;
};

// Parses a file with secrets. Skips blanks, empty lines, and what stands behind '#'. Fails with
// `invalid_argument` if a line is anything else than 64 hexadecimal digits, or if there is no secret. So a
// password, which an eavesdropper could guess, isn't accepted.
Result<std::vector<Secret>> parse_secrets(std::string_view text);

}  // namespace syncline

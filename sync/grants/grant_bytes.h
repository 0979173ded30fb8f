// The bytes of entries, in messages and in a device's store. sync/grants/format.md describes them.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/bytes.h"
#include "crdt/export.h"
#include "sync/grant.h"

namespace syncline {

// The first byte of a message about grants.
enum class GrantMessage : char {
  user = 1,
  entries = 2,
  request = 3,
  answer = 4,
  check = 5,
  checked = 6,
  known = 7,
  behind = 8,
  restored = 9
};

inline constexpr std::size_t grant_text_bytes_max = 1'024;

SYNCLINE_EXPORT void put_grant_text(std::string& out, std::string_view text);
SYNCLINE_EXPORT void put_grant(std::string& out, const Grant& grant);
// These fail if the bytes are malformed, or a text is too long.
[[nodiscard]] SYNCLINE_EXPORT bool take_grant_text(ByteReader& in, std::string& text);
SYNCLINE_EXPORT std::optional<Grant> take_grant(ByteReader& in);

}  // namespace syncline

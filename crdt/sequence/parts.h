// The values that the calls of Text and List take and return. Positions in a text count code points.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../dot.h"
#include "../leaf_key.h"
#include "../value.h"

namespace syncline {

enum class Side : std::uint8_t { left, right };

// A place in a text that stays beside its character while anybody edits: a cursor, or an end of a selection.
// It works on every replica, even after the character was deleted.
struct SYNCLINE_EXPORT Anchor {
  Dot character;               // Its counter is 0 for the start or the end of the text.
  std::uint64_t header = 0;    // The counter of the dot that began the character's stretch of typing.
  Side side = Side::left;      // The character stands on this side of the place.
  std::uint64_t position = 0;  // Where the place was at first. Used only where the header is missing.

  // Returns at most 47 bytes, to store the anchor or to send it.
  std::string to_bytes() const;
  // Returns the anchor in `bytes`, or `malformed`.
  [[nodiscard]] static Result<Anchor> from_bytes(std::string_view bytes);
  friend bool operator==(const Anchor&, const Anchor&) = default;
};

// One step from an old text to a new one: at position `at`, erase some characters and insert others.
struct TextEdit {
  std::size_t at = 0;
  std::size_t erased = 0;
  std::string inserted{};  // UTF-8.

  friend bool operator==(const TextEdit&, const TextEdit&) = default;
};

// The characters from `begin` up to, but not including, `end`.
struct TextRange {
  std::size_t begin = 0;
  std::size_t end = 0;

  friend bool operator==(const TextRange&, const TextRange&) = default;
};

// At which of its edges a format also covers text that is typed later. Bold usually expands `after`, a link
// doesn't expand.
enum class Expand : std::uint8_t { none, before, after, both };

// Characters that have one value of an attribute, such as "bold".
struct TextSpan {
  TextRange range;
  std::string attribute;
  Value value;

  friend bool operator==(const TextSpan&, const TextSpan&) = default;
};

// Like TextSpan, but with all that mark() needs to write the format again.
struct TextFormat {
  TextRange range{};
  std::string attribute{};
  Value value{};
  Expand expand = Expand::after;

  friend bool operator==(const TextFormat&, const TextFormat&) = default;
};

// An element of a list: a value, or an object such as a map.
struct ListItem {
  std::string id;            // 16 hexadecimal digits. Equal on all replicas; moves and set() keep it.
  Value value;               // Null for an object.
  std::optional<Type> type;  // Of an object.

  friend bool operator==(const ListItem&, const ListItem&) = default;
};

// Like TextEdit, but for a list. A move or a new value erases an item and inserts one with the same id.
struct ListEdit {
  std::size_t at = 0;
  std::size_t erased = 0;
  std::vector<ListItem> inserted;

  friend bool operator==(const ListEdit&, const ListEdit&) = default;
};

}  // namespace syncline

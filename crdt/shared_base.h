// Recognises the texts and counters that an edit made from a plain value of a document.
//
// Several replicas may convert one value, their *base*, at the same time. Each writes the base, because no
// replica knows of the others, and readers count it once. docs/internals/documents.md has the rules.
#pragma once

#include <cstddef>
#include <string_view>

#include "leaf_key.h"

namespace syncline {

// The id of such content begins with this byte, which no fresh id has.
inline constexpr char derived_id_mark = '~';
// In the id of a counter, so many bytes at the end differ between its branches.
inline constexpr std::size_t branch_id_bytes = 4;

// Returns whether the object with this leaf_prefix() is content with a derived id. O(1).
constexpr bool has_derived_id(std::string_view object) {
  constexpr char step[] = {0, 1, static_cast<char>(Type::document), '\xff', derived_id_mark};
  constexpr std::size_t size = sizeof step + 7 + 2 + 1;  // The rest of the id, the step's end, the type.
  return object.size() > size && object.substr(object.size() - size).starts_with({step, sizeof step});
}

}  // namespace syncline

// Recognises the texts and counters that an edit made from a plain value of a document.
//
// Several replicas may convert one value, their *base*, at the same time. Each writes the base, because no
// replica knows of the others, and readers count it once. crdt/document/README.md has the rules.
#pragma once

#include <cstddef>
#include <string_view>

#include "leaf_key.h"

namespace syncline {

// The id of such content begins with this byte, which no fresh id has.
inline constexpr char derived_id_mark = '~';
// In the id of a counter, so many bytes at the end differ between its branches.
inline constexpr std::size_t branch_id_bytes = 4;

// Returns the id of the document's content that has this leaf_prefix(), or an empty view. O(1).
constexpr std::string_view content_id_of(std::string_view object) {
  constexpr char step[] = {0, 1, static_cast<char>(Type::document), '\xff'};
  constexpr std::size_t id_bytes = 8;
  constexpr std::size_t size = sizeof step + id_bytes + 2 + 1;  // The step's end and the type follow the id.
  if (object.size() <= size) return {};
  object.remove_prefix(object.size() - size);
  return object.starts_with({step, sizeof step}) ? object.substr(sizeof step, id_bytes) : std::string_view();
}
constexpr bool has_derived_id(std::string_view object) {
  return content_id_of(object).starts_with(derived_id_mark);
}

}  // namespace syncline

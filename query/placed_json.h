// JSON whose values know where they stand in the text, so that an error can name the place.
//
// Internal to query/.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/error.h"

namespace syncline::querying {

struct PlacedJson {
  document::JsonKind kind = document::JsonKind::null;
  std::size_t offset = 0;
  std::string text;  // The content of a string, or the spelling of another scalar.
  std::string name;  // Of a member.
  std::size_t name_offset = 0;
  std::vector<PlacedJson> children;  // In the order of the text, including members with equal names.

  // Fails like JsonTree::parse().
  static Result<PlacedJson> parse(std::string_view json);
};

// Returns "line 2, column 7: " for an offset. Columns count characters.
std::string place_in(std::string_view text, std::size_t offset);

}  // namespace syncline::querying

// Decides which elements of an array continue in a later state of it.
//
// Renaming an item gives the same JSON as replacing it. So an element continues another only on strong
// evidence. Otherwise it *replaces* the one in its place, and no concurrent edit can land inside it.
// crdt/document/README.md has the rules.
#pragma once

#include <string_view>
#include <vector>

#include "crdt/document/element_matching.h"

namespace syncline::document {

struct Alignment {
  enum class Shape {
    list,   // Its elements can be told apart, so they can be inserted, erased and moved.
    row,    // Its cells go by their positions.
    tuple,  // A row of two to four numbers, which is written as a whole.
  };

  Shape shape = Shape::list;
  sequence::ElementMatches olds;  // For each new element, the old one that it continues or replaces.
  std::vector<bool> replaces;     // For each new element.
};

// `name` is that of the member which holds the array. O(size of the JSON), and 1,000 times the elements at
// worst.
Alignment align(const Sink& sink, Nodes from, Nodes to, std::string_view name);
// Like align(), for an array that is known to be a list.
Alignment align_list(const Sink& sink, Nodes from, Nodes to, std::string_view name);

// Returns whether a member or a cell may say which thing its element is.
bool may_name(const JsonNode& part);
// Like may_name(), but also looks into objects, such as the properties of a feature in GeoJSON.
bool holds_name(const JsonNode& part);

}  // namespace syncline::document

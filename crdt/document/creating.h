// Writes new values into a document, and removes old ones.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "crdt/document/layout.h"

namespace syncline::document {

// Removes everything below the place, and gives it this value. O(old leaves + new values).
void overwrite(Sink& sink, const Spot& spot, const JsonNode& json);
// Like overwrite(), but with the marker of an empty text or counter. Returns the path of its content.
std::string overwrite_with_marker(Sink& sink, const Spot& spot, Form form, std::string_view first_json);
// Removes a member or a whole document.
void erase_spot(Sink& sink, const Spot& spot);

// These change an array. The caller has checked the positions.
void insert_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& json);
void erase_element(Sink& sink, const Spot& array, std::size_t position);
void move_element(Sink& sink, const Spot& array, std::size_t from, std::size_t to);

// Returns whether each member of the object can have a leaf below this path.
bool members_fit(const JsonNode& object, std::size_t path_bytes, std::size_t depth);

}  // namespace syncline::document

// Tells an edit of an element from its replacement where leaves say more than JSON, and replaces an element
// that has texts or counters.
#pragma once

#include <cstddef>
#include <optional>

#include "crdt/document/layout.h"

namespace syncline::document {

// Returns whether the leaves of an element show that a peer has edited it, and not inserted it.
bool was_edited_in_place(Source& source, const Spot& element, const JsonNode& was, const JsonNode& is);
// Returns whether an element keeps its plain names, and differs by edits of its texts or counters.
bool edits_typed_place(Source& source, const Spot& spot, const JsonNode& was, const JsonNode& is);

// Replaces an object by a new element, in which its texts and counters stay such. One value couldn't have
// any. Returns the new id, or nothing and writes nothing if the object has none.
std::optional<sequence::ElementId> replace_typed_element(Sink& sink, const Spot& array, std::size_t position,
                                                         const JsonNode& wanted);

}  // namespace syncline::document

// Writes new values into a document, and removes old ones.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "crdt/document/layout.h"

namespace syncline::document {

// Removes everything below the place, and gives it this value. O(old leaves + new values).
void overwrite(Sink& sink, const Spot& spot, const JsonNode& json);
// Like overwrite(), but an array or object is stored as one value.
void overwrite_whole(Sink& sink, const Spot& spot, const JsonNode& json);
// Like overwrite() or, with `is_whole`, overwrite_whole(), for a caller that hasn't seen what the place
// holds. That stays as a conflict, with all that is below it. `seen` is the JSON that the caller has seen
// instead.
void overwrite_unseen(Sink& sink, const Spot& spot, const JsonNode& json, std::string_view seen,
                      bool is_whole);
// Why a place is converted. A declaration changes no value, so each concurrent write to the place beats it.
enum class Conversion { edit, declaration };
// Like overwrite(), but for an edit that needs a text or a counter, which begins with `base` unless that is
// null. Concurrent edits that replace the same write all count. Returns the path of the content.
std::string convert_spot(Sink& sink, const Spot& spot, Form form, const JsonNode* base, Conversion reason);
// Does that for an edit that needs an array at an absent place. Returns false if none can have leaves there.
bool begin_array_at(Sink& sink, const Spot& spot);
// Removes a member or a whole document.
void erase_spot(Sink& sink, const Spot& spot);

// These change an array. The caller has checked the positions.
void insert_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& json);
void erase_element(Sink& sink, const Spot& array, std::size_t position);
void move_element(Sink& sink, const Spot& array, std::size_t from, std::size_t to);
// Lets an element, which this change has written whole, outlive a concurrent erasure. It stays in its place,
// unless a peer moves it. Does nothing if its predecessor was renewed, so renew from right to left.
void renew_element(Sink& sink, const Spot& array, std::size_t position);

// Returns whether each member of the object can have a leaf below this path.
bool members_fit(const JsonNode& object, std::size_t path_bytes, std::size_t depth);

}  // namespace syncline::document

// Writes new values into a document, and removes old ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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
// Like overwrite() for an absent place, but each concurrent write beats what this writes.
void write_default(Sink& sink, const Spot& spot, const JsonNode& json);
// Returns whether the marker of a default still has the content with which it began.
bool is_unedited_default(Held marker, std::string_view json);
// Returns the number that a counter began with, if its marker tells.
std::optional<std::int64_t> start_in(Held counter);
// Gives leaves to an element that is one value, without beating a concurrent write. Returns false if it can't
// have any.
bool unfold_element(Sink& sink, const Spot& element, const JsonNode& json);

// Why a place is converted. A declaration changes no value, so each concurrent write to the place beats it.
enum class Conversion { edit, declaration };
// Like overwrite(), but for an edit that needs a text or a counter, which begins with `base` unless that is
// null. Concurrent edits that replace the same write all count. If the place was just unfolded,
// `unfolded` is the write that it came from. Returns the path of the content.
std::string convert_spot(Sink& sink, const Spot& spot, Form form, const JsonNode* base, Conversion reason,
                         const Dot* unfolded);
// Does that for an edit that needs an array at an absent place. Returns false if none can have leaves there.
bool begin_array_at(Sink& sink, const Spot& spot);
// Removes a member or a whole document.
void erase_spot(Sink& sink, const Spot& spot);

// Inserts an element, with a fresh id unless it gets one that the array doesn't have.
void insert_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& json,
                    std::optional<sequence::ElementId> id = {});

// Returns whether each member of the object can have a leaf below this path.
bool members_fit(const JsonNode& object, std::size_t path_bytes, std::size_t depth);

}  // namespace syncline::document

// Leaves the state that a save would have left offline, where a peer has erased or edited since its base.
//
// An erasure removes only what its writer has seen, so a peer's edit inside stays hidden. And an edit inside
// something that a peer has erased is written hidden. conflicts() lists both.
#pragma once

#include <cstddef>
#include <string_view>

#include "crdt/document/layout.h"

namespace syncline::document {

// Returns whether no peer has changed a value since the base.
bool is_as_seen(const Sink& sink, const JsonNode& base, const JsonNode& current);

// Removes a member, or what is below an array or object. The caller has seen `base`, and the place reads
// `current`. A value that a peer has put in the place stays.
void remove_seen(Sink& sink, const Spot& spot, const JsonNode& base, const JsonNode& current);
void remove_seen_below(Sink& sink, const Spot& spot, const JsonNode& base, const JsonNode& current);
// Like remove_seen(), for an element that no peer has replaced.
void remove_seen_element(Sink& sink, const Spot& array, std::size_t position, const JsonNode& base,
                         const JsonNode& current);

// These write an edit of something that is gone, and note it as dropped. Repeating one writes nothing.
void write_hidden(Sink& sink, const Spot& gone, const JsonNode& base, const JsonNode& wanted);
void write_hidden_element(Sink& sink, const Spot& array, const JsonNode& base, const JsonNode& wanted);
void write_hidden_lines(Sink& sink, const Spot& text, std::string_view lines);

}  // namespace syncline::document

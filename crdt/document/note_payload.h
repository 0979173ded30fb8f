// The bytes of a note that names a record, as crdt/document/record_notes.h describes them. Internal to crdt/.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "crdt/leaf_access.h"

namespace syncline::document {

// Returns the markers of objects in a register, as many as a note can name. Concurrent creations are one
// object. An edit replaces the members of all, so it must show while any lives.
std::vector<const LiveDotView*> markers_in(std::span<const LiveDotView> object);

bool names_marker(const LiveDotView& note, const LiveDotView& marker);
bool names_present_record(const LiveDotView& note, std::span<const LiveDotView> object);

// Returns the payload of a note. Without markers, it names a former record.
std::string note_for(std::span<const LiveDotView* const> markers, std::uint64_t first_counter);

}  // namespace syncline::document

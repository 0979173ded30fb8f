// Changes where the elements of an array stand. The caller has checked the positions.
#pragma once

#include <cstddef>

#include "crdt/document/layout.h"

namespace syncline::document {

// Removes an element with all its leaves.
void erase_element(Sink& sink, const Spot& array, std::size_t position);
// Removes an element from its array, but leaves what is below it.
void hide_element(Sink& sink, const Spot& array, std::size_t position);
void move_element(Sink& sink, const Spot& array, std::size_t from, std::size_t to);

// Returns whether renewing this element can't swap it with a neighbour that a peer renews at the same time.
// That is so unless its predecessor was renewed, so renew from right to left.
bool can_renew(Sink& sink, const Spot& array, std::size_t position);
// Gives an element a new position in the same place, which carries its present value. So it outlives a
// concurrent erasure. It stays in its place, unless a peer moves it.
void renew_element(Sink& sink, const Spot& array, std::size_t position);
// Like renew_element(), but the position is tied to the element's register, so a concurrent erasure still
// counts.
void purge_element(Sink& sink, const Spot& array, std::size_t position);
// Like these two, for any list. `dot` is the element's position, with the value that it shall carry.
void renew_position(Sink& sink, Place place, std::size_t position, sequence::ElementDot dot);
// Returns whether a position of the element still carries a value that was overwritten.
bool carries_old_value(Source& source, const Spot& array, std::size_t position);
bool carries_other_value(const sequence::Index& elements, const sequence::ElementDot& present);

}  // namespace syncline::document

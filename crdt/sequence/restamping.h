// Lets a new format beat formats whose stamps came from a wrong clock, without inheriting those stamps.
//
// A mark that the new one covers only in part must stay. So the writer replaces it by a copy with a lower
// stamp. The copy goes as far into the past as it can while readers see the same. Other writers may have
// overwritten the original meanwhile, and their marks must beat the copy, too.
#pragma once

#include <cstdint>
#include <vector>

#include "spans.h"

namespace syncline::sequence {

// Returns the marks with stamps above `limit` that must give way to a new mark over `range`. Each has its old
// dot and its new stamp. All `marks` must have the same attribute. O(marks · returned marks).
SYNCLINE_EXPORT std::vector<Mark> restamped(std::vector<Mark> marks, TextRange range, std::uint64_t limit,
                                            const Order& order);

}  // namespace syncline::sequence

// Describes a change of a document as a JSON Patch, for watchers.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "crdt/document/leaves.h"

namespace syncline::document {

// Two states of a document, and the sorted keys of all leaves in which they differ.
struct Difference {
  Source& before;
  Source& after;
  std::span<const std::string_view> leaves;
  // State from a peer may repair the order of an array. Then an array that changed is replaced as a whole.
  bool is_one_change = true;
};

// Returns the patch that turns the old JSON into the new one, or an empty text if they are equal. Only reads
// the places that changed.
SYNCLINE_EXPORT std::string patch_between(Place document, const Difference& difference);
// Returns the patch that replaces a document by what it reads now, or removes it.
SYNCLINE_EXPORT std::string patch_to_whole(Source& source, Place document);

}  // namespace syncline::document

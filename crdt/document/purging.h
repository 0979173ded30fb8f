// Removes the erased values that arrays, lists and texts keep although they show no conflict.
#pragma once

#include "crdt/document/leaves.h"

namespace syncline::document {

// Returns whether Writing::purge() would remove anything. O(leaves of the document).
SYNCLINE_EXPORT bool has_erased_data(Source& source, Place document);
// Doesn't change what readers see, and writes nothing if there is nothing to remove. O(leaves).
void purge_content(Sink& sink, Place document);

// Like these two, for a text or a list outside documents. `object` is its leaf_prefix().
SYNCLINE_EXPORT bool sequence_has_erased_data(Source& source, std::string_view object);
SYNCLINE_EXPORT void purge_sequence(Sink& sink, std::string_view object);

}  // namespace syncline::document

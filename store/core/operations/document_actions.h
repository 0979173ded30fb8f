// Does the actions of an Operation to a document.
//
// Internal to store/core/operations/.
#pragma once

#include "store/core/operations/operation.h"

namespace syncline::operations {

// Does the operation's action at its pointer, in the document at `place`.
bool apply_to_document(Transaction& transaction, Place place, const Operation& operation);

}  // namespace syncline::operations

// Keeps a local update from putting a second type at a place, where one object would hide the other.
// Internal to sync/ and store/.
#pragma once

#include "sync/transaction.h"

namespace syncline {

// Fails the transaction with `wrong_type` if it creates an object under a key, or under a name in a map,
// where readers also see an object of another type. Call it after the last write, so that an erasure counts.
// Objects that existed before stay writable. O(open leaves), and a search for each object that may be new.
SYNCLINE_EXPORT void refuse_second_types(Transaction& transaction);

}  // namespace syncline

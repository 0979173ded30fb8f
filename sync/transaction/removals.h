// Tells the updates that a full disk can take from the others. Internal to sync/ and store/.
#pragma once

#include "sync/transaction.h"

namespace syncline {

// Returns whether a transaction only removes data. It may put the few bytes that some types leave behind,
// and a mark of expiry, without which no hub could erase.
SYNCLINE_EXPORT bool only_removes(const Transaction& transaction);

}  // namespace syncline

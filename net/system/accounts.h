// Tells which account of this machine is at the other end of a connection on loopback.
#pragma once

#include "crdt/export.h"

namespace syncline::os {

enum class Account {
  own,      // Root, this process's user, or a member of its group.
  other,    // Also a caller that has closed its connection.
  unnamed,  // The system doesn't name callers, as only Linux does, or the caller is outside this system.
};

// Returns the account of the caller on this accepted TCP socket.
SYNCLINE_EXPORT Account account_of_caller(int socket);

// Returns whether this process runs as the account of a service, such as that of the package or the image.
SYNCLINE_EXPORT bool has_system_account();

}  // namespace syncline::os

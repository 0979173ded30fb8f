// Tells which account of this machine is at the other end of a connection on loopback.
#pragma once

namespace syncline::service {

// Returns whether the caller on this accepted TCP socket is root, this process's user, or a member of its
// group. Returns false if the system doesn't name the caller, as only Linux does, or if the caller has
// closed.
bool comes_from_own_account(int socket);

}  // namespace syncline::service

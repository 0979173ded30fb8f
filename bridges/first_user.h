// Ties a client's connections to the process that first uses them. So a program may make the client before
// daemon(), but a child never writes to the sockets of its parent.
//
// Internal to bridges/. Any thread may call it.
#pragma once

#include <mutex>

#include "crdt/error.h"
#include "store/system/forks.h"

namespace syncline::bridges {

class FirstUser {
 public:
  // Fails with `closed` if the first call was in another process.
  Result<void> check() {
    std::call_once(marked_, [this] { process_ = os::ProcessMark(); });
    if (!process_.is_inherited()) return {};
    return failure(Errc::closed, "this client was used before fork(): make it after fork() or daemon()");
  }

 private:
  std::once_flag marked_;
  os::ProcessMark process_;
};

}  // namespace syncline::bridges

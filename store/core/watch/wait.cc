#include "store/core/watch/wait.h"

#include "store/core/slots/keyspace_slot.h"

namespace syncline {

std::optional<Result<void>> AwaitedState::look(ReplicaLock& lock, bool is_late) {
  const bool needs_keyspace = slot != nullptr && !(awaits_unlock && lock.is_open() && slot->is_locked());
  const auto access = needs_keyspace ? slot->enter(lock) : lock.access();
  std::optional<Error> reason = access ? why_not(*access) : access.error();
  if (access && reason && !is_late && (reason->code == Errc::timeout || reason->code == passing))
    return std::nullopt;
  why_not = nullptr;
  return reason ? tl::unexpected(std::move(*reason)) : Result<void>();
}

}  // namespace syncline

#include "store/keyspaces/updater.h"

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

namespace syncline {

// Like run(), but also remembers the token, if there is one.
Result<Version> Updater::write_to(const WriteAccess& access, KeyspaceSlot& slot,
                                  const std::string_view* token, Write write) {
  const LongWrite long_write(access);
  const KeyspaceState& keyspace = slot.keyspace(access);
  const std::size_t before = access.engine().leaf_memory_bytes(keyspace);
  Result<Version> written = run(access, slot, write);
  if (written && token != nullptr) keyspaces_.add_token(slot, *token);
  committer_.note_growth(before, access.engine().leaf_memory_bytes(keyspace));
  return written;
}

Result<Version> Updater::write_and_commit(Turn& turn, KeyspaceSlot& slot, const std::string_view* token,
                                          Write write) {
  committer_.begin_update();
  auto access = slot.enter(turn.lock());
  if (!access) return turn.fail(access.error());
  const auto earlier = token != nullptr ? repeated(*access, slot, *token) : std::nullopt;
  if (earlier && committer_.gathers()) return turn.finish(Result<Version>(*earlier));
  if (!earlier)
    if (const auto refused = committer_.update_refusal(*access)) return turn.fail(*refused);
  Result<Version> written = earlier ? *earlier : write_to(*access, slot, token, write);
  // Even an update that wrote nothing waits, because its result may rest on changes that aren't on disk yet.
  const Result<void> stored = turn.finish_update(std::move(*access));
  if (!stored) return tl::unexpected(stored.error());
  return written;
}

Result<Version> Updater::write_in_batch(ReplicaLock& lock, KeyspaceSlot& slot, const std::string_view* token,
                                        Write write) {
  const auto access = slot.enter(lock);
  if (!access) return tl::unexpected(access.error());
  if (token != nullptr)
    if (auto earlier = repeated(*access, slot, *token)) return *std::move(earlier);
  if (const auto refused = committer_.update_refusal(*access)) return tl::unexpected(*refused);
  return write_to(*access, slot, token, write);
}

std::optional<Version> Updater::repeated(const WriteAccess& access, const KeyspaceSlot& slot,
                                         std::string_view token) const {
  if (keyspaces_.tokens().knows(slot.life(), token)) return access.engine().version(slot.keyspace(access));
  return repeated_since_drop(access, links_, slot.name, token);
}

}  // namespace syncline

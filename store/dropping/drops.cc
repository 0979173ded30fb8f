#include "store/dropping/drops.h"

#include <optional>
#include <span>
#include <string>
#include <utility>

#include "sync/names/names.h"

namespace syncline {

Committed Drops::drop(WriteAccess access, std::span<const std::string> names, WhenGone when_gone) {
  if (auto gone = let_go_of(access, names); !gone) return {std::move(gone), std::move(access)};
  const auto when_written = [&](const WriteAccess& held, const Result<void>& written) {
    if (written) when_gone(held);
    if (written) files_.handle_drops(held, names);
  };
  return committer_.commit(std::move(access), Need::alone, when_written);
}

// Drops the keyspaces from the engine, and tells their handles and watchers.
Result<void> Drops::let_go_of(const WriteAccess& access, std::span<const std::string> names) {
  if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
  if (auto noted = quorums_.doubt(access, names); !noted) return noted;
  const Error why{Errc::closed, "the keyspace was dropped"};
  for (const std::string& name : names) {
    KeyspaceSlot* const slot = keyspaces_.find_slot(name);
    std::optional<TypedChange> removal =
        slot != nullptr ? notifier_.prepare_drop(access, *slot) : std::nullopt;
    if (auto dropped = links_.drop_keyspace(access.engine(), name, why); !dropped) return dropped;
    if (is_agreed(name)) agreements_.forget(access, name);
    if (slot != nullptr) {
      keyspaces_.note_dropped(*slot, access.engine().grants().refusal(access.engine(), name).value_or(why));
      notifier_.add_drop(*slot, std::move(removal));
    }
  }
  return {};
}

}  // namespace syncline

// Removes a keyspace from a device without losing the work that waits there.
//
// Internal to store/. Call Committer::await_idle() first.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "store/core/commit/aside_list.h"
#include "store/dropping/drops.h"

namespace syncline {

class SettingAside {
 public:
  SettingAside(AsideList& aside, Drops& drops, Committer& committer, Notifier& notifier, const Links& links)
      : aside_(aside), drops_(drops), committer_(committer), notifier_(notifier), links_(links) {}

  // Returns whether this replica has the keyspace as a device, even if no hub has answered about it yet.
  static bool is_on_device(Engine& engine, const KeyspaceState& keyspace);
  // Like Drops::drop() for one keyspace. On a device, the same record sets aside what only it has.
  Result<void> drop(WriteAccess access, std::string_view name);
  // Like drop(), but sets these values aside, unless they are an empty object. Without a `cause`, the state
  // of delivery gives it. The cause `hub_lost_data` says that the values are no unsent work.
  Result<void> drop(WriteAccess access, std::string_view name, std::string values, Drops::WhenGone when_gone,
                    std::optional<Obstacle> cause = {});
  // Returns whether attached files wait for a hub. Each drop sets them aside, too.
  bool has_unsent_files(std::string_view name) const { return !drops_.files().unsent(name).empty(); }
  // See Replica::dismiss().
  Result<void> dismiss(WriteAccess access, std::uint64_t id);

 private:
  AsideList& aside_;
  Drops& drops_;
  Committer& committer_;
  Notifier& notifier_;
  const Links& links_;
};

}  // namespace syncline

// Finds the documents with conflicts.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/core/replica_state.h"
#include "store/disk/leaf_group.h"
#include "sync/names/names.h"

namespace syncline {

void settle_conflicts(const std::shared_ptr<ReplicaState>& state) {
  for (bool is_settled = false; !is_settled;) {
    CallTurn turn(state);
    auto access = turn.access();
    is_settled = !access || turn->chores.conflicts().settle(*access);
    if (is_settled && access)
      static_cast<void>(turn->chores.save_conflicts(std::move(*access), ConflictIndex::Notes::changed));
    turn.finish();
  }
}

Result<std::vector<std::string>> Keyspace::keys_with_conflicts(std::string_view prefix) const {
  const Keyspace kept = *this;  // A watcher may destroy this handle at the end of a turn.
  if (const Result<void> readable = read([](Reader&) {}); !readable) return tl::unexpected(readable.error());
  std::optional<std::vector<std::string>> paths;
  while (!paths) {
    CallTurn turn(kept.state_);
    auto access = kept.slot_->enter(turn.lock());
    if (!access) return turn.fail(access.error());
    ConflictIndex& index = turn->chores.conflicts();
    const Result<bool> is_current = index.advance(*access, kept.slot_->keyspace(*access));
    if (!is_current) {
      turn->chores.note_failed_read(is_current.error());
      return turn.fail(is_current.error());
    }
    if (*is_current) {
      paths = index.paths(kept.name(), prefix);
      static_cast<void>(turn->chores.save_conflicts(std::move(*access), ConflictIndex::Notes::overdue));
    }
    turn.finish();
  }
  std::vector<std::string> keys;
  const Result<void> listed = kept.read([&](Reader& reader) {
    keys.clear();
    for (const std::string& path : *paths) {
      std::string key = path_names(path).key;
      if (!reader.hides(path) && !(reader.is_judged() && is_reserved_for_edits(key)))
        keys.push_back(std::move(key));
    }
  });
  return listed.map([&] { return std::move(keys); });
}

}  // namespace syncline

// Removes from a keyspace what only records its past: the recent log, and unfinished passes.
//
// Peers don't need the log, because a pass brings them the state instead. But a hub may accept only pushes
// from a device (deliveries.h). So a device keeps each own change until a hub has it. Such a change stays
// whole: without some of its payloads, it would give the hub a version that lacks their effect (I3).
#include <deque>
#include <utility>

#include "sync/engine_impl.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

bool KeyspaceState::outlives_purge(const LogEntry& entry) const {
  if (!entry.is_own()) return false;
  // The repair of a lost leaf takes from the log what no peer has (sync/pass/mending.cc).
  if (leaves.lost().waiting() > 0 && own_work.is_unsent(entry)) return true;
  // Unlike other work, the leaves can't stand in for a seed if this replica becomes a device later.
  if (!work_.is_hub && !deliveries.are_tracked() && own_work.is_unacknowledged_seed(entry)) return true;
  return deliveries.are_tracked() && !deliveries.is_on_hub({entry.actor, entry.last()});
}

std::vector<LogRecord> KeyspaceState::purged_log() const {
  std::vector<LogRecord> kept;
  for (std::uint64_t number = log.begin(); number < log.end(); ++number)
    if (const LogEntry entry = log[number]; outlives_purge(entry)) kept.push_back(entry.to_record());
  return kept;
}

bool KeyspaceState::purge_log() {
  add_own_prints();  // Without them, a copy of this store would take these changes for another writer's.
  while (log.begin() < log.end() && !outlives_purge(log[log.begin()])) cut_oldest(log[log.begin()]);
  const std::uint64_t from = log.begin();
  std::uint64_t other = from;
  while (other < log.end() && outlives_purge(log[other])) ++other;
  if (other == log.end()) return false;
  std::deque<OwnedLogEntry> entries;
  for (std::uint64_t number = from; number < log.end(); ++number) entries.emplace_back(log[number]);
  log.truncate(from);
  for (const OwnedLogEntry& owned : entries)
    if (const LogEntry entry = owned.get(); outlives_purge(entry)) log.append(entry);
  if (!in_memory()) records_.take_back_log(from, std::move(entries));
  note_unrecorded();
  return true;
}

void KeyspaceState::note_named_writer() {
  if (is_local_keyspace(name)) return;
  if (!work_.writes_as || work_.is_hub || deliveries.are_tracked()) return;
  deliveries.set_device(true);
  note_unrecorded();
}

void Engine::declare_hub() { impl_->work.is_hub = true; }

std::uint64_t Engine::purge() {
  Impl& impl = *impl_;
  std::uint64_t kept = 0;
  bool ends_sessions = false;
  for (const auto& keyspace : impl.keyspaces.all()) {
    if (keyspace->log.expects_older()) {
      kept += keyspace->log.end();
      continue;
    }
    const bool is_renumbered = keyspace->purge_log();
    if (is_renumbered && !keyspace->in_memory()) ++impl.moves;
    ends_sessions = ends_sessions || is_renumbered || !keyspace->passes.slot.is_free();
    if (keyspace->passes.slot.parked() != nullptr) keyspace->stage_for_record({}, true);
    kept += keyspace->log.end() - keyspace->log.begin();
  }
  if (ends_sessions) impl.begin_sessions_anew();
  return kept;
}

}  // namespace syncline

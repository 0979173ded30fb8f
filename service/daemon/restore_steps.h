// What a daemon does between a restore and the operator's word that the restore is finished.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "service/daemon/daemon.h"
#include "service/daemon/restore_note.h"

namespace syncline::service {

using Restored = RestoreNote::Subject;
using DeviceCopies = std::map<std::pair<std::string, std::string>, Stall>;  // By store and keyspace.

// The most rows in each list of the note and of its report.
inline constexpr std::size_t restore_rows_max = 10'000;

// Holds deletions back while a restore is unfinished, or commits are lost. Call it whenever that changes,
// and every few seconds, because a write may fail or another hub may end the hold.
void review_deletions(Daemon& daemon);
// Tells the grants of a restore that an earlier, failed start has found. Call it before they run.
void recall_restore(Daemon& daemon);
// Notes and logs a restore. Call it once, when the daemon's grants run.
void notice_restore(Daemon& daemon);
// Begins a restore if the notice shows that two histories of the grants have met. That happens when a lone
// hub was restored, and a hub returns that its backup didn't know.
void notice_forked_grants(Daemon& daemon, const Notice& notice);
// During a restore, notes which devices have more, so that a restart forgets none. Call it every few seconds.
void note_devices_with_more(Daemon& daemon);
bool is_restore_open(const Daemon& daemon);
// Returns the copies that need an adoption, with those of earlier runs. Brings the note up to date.
DeviceCopies review_copies(Daemon& daemon);
// Notes that the grants may be old from now on.
void begin_restore_of_grants(Daemon& daemon);
// Lists the roles and the open invitations from before the restore. Throws a Refusal if they are damaged.
Json old_grants_to_json(Daemon& daemon, GrantService& hub, milliseconds restored_at);
// Removes the note, and lets deletions go on. Throws a Refusal if either fails.
void finish_restore(Daemon& daemon);

}  // namespace syncline::service

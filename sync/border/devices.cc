// Shows devices only safe changes, which another hub has on disk, too (sync/state/safe_changes.h).
//
// This holds for pushes and for the end of a pass, because only these two change a device's data. Statuses
// and ticks tell the whole version. A device needs it to find out whether a copy of its store uses the same
// dots.
//
// A device that may pass on what others wrote needs no such care. It brings everything to the next hub.
#include "sync/border/guarded_keyspace.h"
#include "sync/names/names.h"

namespace syncline {

void GuardedKeyspace::note_on_hub(const LocalVersion& version) const {
  if (is_hub() && state.safe.handle_hub(link.peer.store(), version, state.log())) show_to_devices();
}

void GuardedKeyspace::note_on_hub(const IndexedDot& last) const {
  if (is_hub() && state.safe.handle_hub(link.peer.store(), last, state.log())) show_to_devices();
}

// Makes the sessions with devices look at the keyspace.
void GuardedKeyspace::show_to_devices() const {
  state.note_change();
  link.reports.note_news();
}

std::uint64_t GuardedKeyspace::shown_log_end(Time now) const {
  // A majority of voters has decided the changes of an agreed keyspace, so they are safe.
  if (believes() || link.is_inner() || is_agreed(state.name())) return state.persisted_log_end();
  const bool ends_patience = state.safe.due() && *state.safe.due() <= now.monotonic;
  const std::uint64_t end = state.safe.shown_end(state.log(), state.persisted_log_end(), now.monotonic);
  if (ends_patience) state.note_change();  // Other sessions with devices must look, too.
  return end;
}

}  // namespace syncline

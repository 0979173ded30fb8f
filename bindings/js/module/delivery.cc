// The state of delivery, and the ways out of refused work. src/core/replication.ts calls them.
#include <chrono>
#include <cstdint>
#include <string>

#include "bindings/js/module/boundary.h"
#include "store/core/links/hub_doubts.h"
#include "store/core/links/pasted_keyspace.h"
#include "store/delivery/delivery_admin.h"
#include "store/replica.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/replica/known_grants.h"
#include "sync/state/keyspace_state.h"

namespace syncline::web {

// Input: a keyspace.
SYNCLINE_CALL(keeper_delivery) void keeper_delivery(Replica* keeper) {
  const auto keyspace = keeper->find_keyspace(Input().bytes());
  answer().json(delivery_json(keyspace ? keyspace->delivery() : Delivery()));
}

// Input: a keyspace. Returns whether the hubs lack changes of other writers that they once had.
SYNCLINE_CALL(keeper_knows_loss) bool keeper_knows_loss(Replica* keeper) {
  const PastedKeyspace locked(*keeper, {});
  const KeyspaceState* const keyspace = locked.engine().find_keyspace(Input().bytes());
  return keyspace != nullptr && (locked.engine().delivery_desk().knows_loss(*keyspace) ||
                                 locked.engine().grants().was_locked_at_restore(keyspace->name()));
}

// Input: a keyspace. Returns whether the hub leaves it out without a word; see HubDoubt::unserved.
SYNCLINE_CALL(keeper_is_unserved) bool keeper_is_unserved(Replica* keeper) {
  const PastedKeyspace locked(*keeper, {});
  return doubt_about_hubs(locked.engine(), locked.links(), Input().bytes(), locked.now()) ==
         HubDoubt::unserved;
}

// Input: a keyspace. Returns the Access if the keyspace is synced and writable, and the calls above have
// nothing else to say. Otherwise returns 0.
SYNCLINE_CALL(keeper_plain_access) int keeper_plain_access(Replica* keeper) {
  const auto keyspace = keeper->find_keyspace(Input().bytes());
  const Delivery now = keyspace ? keyspace->delivery() : Delivery();
  const bool is_plain = now.state == Delivery::State::synced && now.loaded && now.connected &&
                        !now.progress && now.waiting == 0 && !now.obstacle && now.access >= Access::write;
  return is_plain && !keeper_knows_loss(keeper) ? static_cast<int>(*now.access) : 0;
}

// Returns SyncSummary::current_at if the device is safe and current, without problems. Otherwise returns -1.
SYNCLINE_CALL(keeper_plain_at) double keeper_plain_at(Replica* keeper) {
  const SyncSummary now = keeper->summary();
  const bool is_plain = now.safe && now.current && now.current_at && now.problems.empty();
  return is_plain ? static_cast<double>(now.current_at->count()) : -1;
}

// Returns how many keyspaces there are. Answer: those that were opened or dropped since the last call, or for
// which keeper_delivery() may have another answer. It never names a keyspace of votes.
SYNCLINE_CALL(keeper_news) std::size_t keeper_news(Replica* keeper) {
  const PastedKeyspace locked(*keeper, {});
  DeliveryTracker& tracker = locked.engine().delivery_desk();
  tracker.collect_news(true);
  Output& out = answer().begin_array();
  for (const std::string& name : tracker.take_news()) out.text(name);
  out.end();
  return locked.engine().keyspace_count();
}

// Input: a keyspace. Fails if its first sync can't come.
SYNCLINE_CALL(keeper_check_loading) int keeper_check_loading(Replica* keeper) {
  const auto keyspace = keeper->find_keyspace(Input().bytes());
  const Result<void> loaded = keyspace ? keyspace->wait_loaded(std::chrono::milliseconds(0)) : Result<void>();
  return loaded || loaded.error().code == Errc::timeout ? 0 : fail(loaded.error());
}

SYNCLINE_CALL(keeper_note_denied) void keeper_note_denied(Replica* keeper) {
  DeliveryAdmin(*keeper).note_denied();
}

SYNCLINE_CALL(keeper_needs_login) void keeper_needs_login(Replica* keeper, bool on) {
  DeliveryAdmin(*keeper).set_needs_login(on);
}

// Input: a keyspace and an actor. Returns a ChangeFate.
SYNCLINE_CALL(keeper_fate) int keeper_fate(Replica* keeper, double counter) {
  Input in;
  const std::string_view keyspace = in.bytes();
  const Dot dot{ActorId::from(in.bytes()).value_or(ActorId()), static_cast<std::uint64_t>(counter)};
  return static_cast<int>(DeliveryAdmin(*keeper).fate_of(keyspace, dot));
}

// Input: a keyspace, which may be absent.
SYNCLINE_CALL(device_drop) int device_drop(Replica* device) {
  const std::string keyspace(Input().bytes());
  return device->find_keyspace(keyspace) ? status(device->drop_keyspace(keyspace)) : 0;
}

// Input: a keyspace. Answer: the values of the keys with unsaved changes, as JSON text.
SYNCLINE_CALL(front_unsaved_values) void front_unsaved_values(Replica* front) {
  const std::string values = front->only_here(std::string(Input().bytes())).value_or("{}");
  answer().text(values);
}

// Input: a keyspace, and those values.
SYNCLINE_CALL(keeper_keep_unsaved) int keeper_keep_unsaved(Replica* keeper) {
  Input in;
  const std::string keyspace(in.bytes());
  return status(DeliveryAdmin(*keeper).keep_unsaved(keyspace, std::string(in.bytes())));
}

}  // namespace syncline::web

#include "sync/session/keyspace_session.h"

#include <algorithm>

namespace syncline {

void KeyspaceSession::begin_equal() {
  gossip_.begin_equal();
  border_.after_begin_equal();
}

void KeyspaceSession::unpack(ByteReader& kept, bool has_changed) {
  gossip_.unpack(kept, has_changed);
  border_.after_unpack();
}

// ---- events ----

Result<void> KeyspaceSession::handle(const Status& status, Time now) {
  auto handled = gossip_.handle(status, now);
  if (handled) border_.after_status(status, now);
  return handled;
}

Result<void> KeyspaceSession::handle(const Want& want, Time now) {
  const bool can_answer = keyspace().names.knows_peer();
  auto handled = gossip_.handle(want, now);
  if (handled && can_answer) border_.after_want();
  return handled;
}

// A peer that may write only under its own name could pose as a voter here.
Result<void> KeyspaceSession::handle(const Proposal& proposal, Time) {
  if (keyspace().believes() && !is_apart())
    link_.outbox.put_proposal({keyspace().state.name(), proposal.vote});
  return {};
}

void KeyspaceSession::handle_equal_tick(Time now) {
  gossip_.handle_equal_tick(now);
  border_.after_equal_tick(now);
}

void KeyspaceSession::handle_due(Time now) {
  gossip_.handle_due(now);
  if (link_.is_outdated()) return;
  border_.handle_due(now);
  gossip_.evaluate(now);
}

// ---- schedule ----

void KeyspaceSession::refresh() {
  OpenKeyspace& state = keyspace().state;
  if (!link_.is_inner()) state.own_work.note_acknowledged(peer().version().known);
  border_.refresh();
  gossip_.refresh();
}

bool KeyspaceSession::follows_third_hubs() const {
  if (!keyspace().is_plain) return false;
  if (!border_.trust().between_hubs || keyspace().state.delivery.has_met_hub()) return true;
  return !gossip_.pusher().is_ready() || gossip_.receiver().is_behind() || is_sending_pass() ||
         is_receiving_pass();
}

bool KeyspaceSession::is_disputed() const {
  const PassPause* const pause = keyspace().state.passes.pause();
  return peer().differs() || (pause != nullptr && pause->why().code == Errc::malformed);
}

KeyspaceSession::Millis KeyspaceSession::due() const { return std::min(border_.due(), gossip_.due()); }

}  // namespace syncline

#include "sync/gossip/keyspace_gossip.h"

#include <algorithm>
#include <utility>

#include "sync/replica/engine_parts.h"

namespace syncline {

KeyspaceGossip::KeyspaceGossip(LinkedKeyspace& keyspace, EngineParts& parts, ByteReader& kept,
                               CutTalk::Kept cuts)
    : link_(keyspace.link),
      keyspace_(keyspace),
      border_(keyspace.border),
      intake_(parts.intake),
      own_(parts.own),
      peer_(keyspace),
      status_(keyspace, peer_, *kept.varint()),
      gate_(keyspace, peer_, parts.own),
      pusher_(keyspace, peer_, status_, gate_, *kept.varint()),
      control_(keyspace, peer_, pusher_),
      sender_(keyspace, peer_, gate_, parts.sent_rounds),
      receiver_(keyspace, peer_, status_, gate_, parts.intake, parts.ids),
      cuts_(keyspace, peer_, std::move(cuts), parts.members) {}

// ---- who sends next ----

// Small messages that the peer waits for go first, and the bulk of a state transfer last.
bool KeyspaceGossip::send_next(Time now) {
  meet_strangers();
  // The end of a transfer waits while it has deltas that the peer may not see yet. Nothing may overtake it.
  if (sender_.is_holding_end()) return sender_.send_held_end(now);
  if (control_.send(now) || resume_pushes(now)) return true;
  if (sender_.take_owes_status()) status_.request(StatusSender::Reason::tell);
  if (send_status(now)) return true;
  if (receiver_.send_want(now) || send_requested_status(now)) return true;
  if (send_push(now) || status_.send_question()) return true;
  if (sender_.send_chunk(now)) return true;
  return gate_.is_open() && !sender_.is_holding_end() && cuts_.send(now);
}

// ---- step 1: deltas ----

bool KeyspaceGossip::send_push(Time now) {
  if (!pusher_.is_ready()) return false;
  if (sender_.holds_up_pushes()) return false;  // The state transfer brings these deltas, too.
  if (border_.is_closed()) return false;
  return pusher_.send(now) || send_requested_status(now);
}

bool KeyspaceGossip::resume_pushes(Time now) {
  if (!control_.must_resume(now)) return false;
  status_.request(StatusSender::Reason::tell);
  send_status(now);
  receiver_.await_pushes(now.monotonic + control_.resume(now));
  intake_.note_push(now);
  return true;
}

Result<void> KeyspaceGossip::handle(const Push& push, Time now) {
  if (border_.trust().between_hubs && link_.peer.suspends_pushes()) intake_.note_push(now);
  OfferedChanges offered = gate_.take_offered();
  Result<Arrival> arrival = Arrival::routine;
  bool are_all_routine = true;
  for (auto delta = push.changes.begin(); arrival && delta != push.changes.end(); ++delta) {
    arrival = receive_delta(*delta, offered, now);
    are_all_routine = are_all_routine && arrival == Arrival::routine;
  }
  // Also after an error, because the first deltas may be applied.
  gate_.send_receipt(std::move(offered));
  if (!arrival) return tl::unexpected(arrival.error());
  peer_.forget_digests();  // They describe an older version than the peer has now.
  // A shortcut: this side lacks no more than before, so evaluate() would find nothing new.
  const bool has_kept_up = are_all_routine && !receiver_.is_behind();
  if (has_kept_up && gate_.is_open() && is_streaming()) return {};
  evaluate(now);
  return {};
}

// Applies a delta if it may, and notes in any case that the peer has it. So if the delta is dropped or comes
// too early, the peer's version vector is ahead of ours, and evaluate() plans a state transfer.
Result<KeyspaceGossip::Arrival> KeyspaceGossip::receive_delta(const ChangeView& sent,
                                                              const OfferedChanges& offered, Time now) {
  if (sent.rows.empty()) return failure(Errc::malformed, "a change without rows");
  const auto delta = link_.translator.translate(sent, keyspace_.names, keyspace_.state.actors());
  if (!delta) return tl::unexpected(delta.error());
  const IndexedDot first = *keyspace_.names.dot_of({sent.actor, sent.first});
  if (auto honest = border_.check(sent, first); !honest) return tl::unexpected(honest.error());
  const std::uint64_t last = delta->last();
  ++link_.metrics.changes_in;
  link_.outbox.count_change();
  // The peer has all that its delta depends on.
  for (const IndexedDot& dot : delta->dependencies) gate_.shut_if_surprised_by(dot);

  Result<Arrival> arrival = Arrival::other;
  if (link_.is_inner()) {
    if (auto applied = apply_from_front(*delta, now); !applied) return tl::unexpected(applied.error());
  } else if (may_apply(*delta, first, offered, now)) {
    arrival = apply(*delta, now);
    if (!arrival) return arrival;
  }

  // The actor has another number now if this was its first delta.
  const std::uint32_t actor = (*keyspace_.names.dot_of({sent.actor, sent.first})).actor;
  peer_.learn_pushed({actor, last});
  keyspace_.listener.note_delta_received({actor, last});
  status_.acknowledge(actor, now);
  return arrival;
}

bool KeyspaceGossip::may_apply(const ChangeView& delta, const IndexedDot& first,
                               const OfferedChanges& offered, Time now) {
  // A clone of this store may have used the dots of our unsent deltas. That must be settled first.
  if (gate_.shut_if_surprised_by(IndexedDot{delta.actor, delta.last()}) || !gate_.may_merge()) return false;
  if (!border_.admits(delta, first, now)) return false;
  // A clone of the peer's store may have brought other deltas under these dots.
  if (!offered.admit(delta, link_.translator.strangers())) return false;
  return border_.charge_for(first, now);
}

// Gives the delta to the engine. That applies its rows (KeyspaceState::apply_rows()), or buffers it until
// the deltas have come that it depends on. It ignores a duplicate.
Result<KeyspaceGossip::Arrival> KeyspaceGossip::apply(const ChangeView& delta, Time now) {
  OpenKeyspace& state = keyspace_.state;
  // Such a peer can't spread the delta, so this replica must; see Pusher::is_on_feed().
  const bool relies_on_us =
      link_.peer.is_attached() || !border_.trust().believes_peer || link_.peer.is_follower();
  const bool may_free_others = state.changes.has_early();
  const std::uint64_t place = state.log().end();

  border_.before_merge(&delta);
  const auto applied = intake_.receive_change(state, delta, link_.translator.strangers(),
                                              relies_on_us ? Origin::below : Origin::elsewhere, now);
  if (auto checked = border_.after_merge(now); !checked) return tl::unexpected(checked.error());
  if (!applied) return tl::unexpected(applied.error());

  const bool came_alone = *applied == Applied::now && !may_free_others;
  // Until this hub knows that its cluster has relays, its other links don't expect to pass anything on.
  const bool is_routine =
      came_alone && border_.trust().between_hubs && (!relies_on_us || link_.relaying.pace().has_relays());
  if (is_routine) {
    ++link_.news_for_relays;  // Its hub pushes it to all other hubs, so our links to them needn't wake.
    pusher_.skip(place);
  }
  meet_strangers();
  return is_routine ? Arrival::routine : Arrival::other;
}

// A front, such as a browser's tab, writes into this store. So its deltas count as ours, and can't be a
// clone's.
Result<void> KeyspaceGossip::apply_from_front(const ChangeView& delta, Time now) {
  auto applied = intake_.receive_from_front(keyspace_.state, delta, link_.translator.strangers(),
                                            link_.peer.store(), now);
  if (applied) meet_strangers();
  return applied;
}

// ---- steps 2 and 3: digests and version vectors ----

// Notes that the peer has this version vector on disk. The gate looks first, because it compares that with
// what was known before.
void KeyspaceGossip::learn(const LinkVersion& peer_has) {
  gate_.shut_if_surprised_by(peer_has.known);
  peer_.learn(peer_has);
  gate_.note_received();
}

void KeyspaceGossip::handle_equal_tick(Time now) {
  meet_strangers();
  learn({keyspace_.state.persisted_version(), {}});
  peer_.learn_digests(keyspace_.state.persisted_digests());
  compare_digests(now);
  gate_.try_open(true);
}

bool KeyspaceGossip::send_status(Time now) {
  const OpenKeyspace& state = keyspace_.state;
  // A third replica may have brought what the peer had. While other keyspaces are busy, no equal tick says
  // so.
  const bool has_caught_up = !peer_.is_equal() && peer_.digests() == state.persisted_digests() &&
                             peer_.version().is_within(state.persisted_version());
  const bool has_saved_peers_state = status_.note_persisted_passes() && peer_.digests();
  if (has_saved_peers_state || has_caught_up) compare_digests(now);
  if (has_caught_up && peer_.is_equal()) status_.tell_if_changed();
  return status_.send(now);
}

// A status without digests is an acknowledgement, and has only some entries of the version vector.
Result<void> KeyspaceGossip::handle(const Status& status, Time now) {
  const auto version = keyspace_.names.version_of(status.version);
  if (!version) return tl::unexpected(version.error());
  learn(*version);
  if (status.has_digests) hear_digests(status);
  if (auto handled = status_.handle(status); !handled) return handled;
  if (status.question != 0) link_.acks.note_waiter(now.monotonic);
  // If the peer has more of our own deltas than we do, this store was restored, and must not reuse dots.
  if (border_.trust().believes_peer) own_.check_amnesia(keyspace_.state, peer_.version().known);
  if (status.has_digests) compare_digests(now);
  // The peer may still take this side for behind, and no equal tick comes while other keyspaces are busy.
  if (status.has_digests && peer_.is_equal()) status_.tell_if_changed();
  evaluate(now);
  return {};
}

// Completes the peer's version vector. A status lists only the actors that wrote last, and sums up the rest.
void KeyspaceGossip::hear_digests(const Status& status) {
  ActorNames& names = keyspace_.names;
  peer_.learn_digests(status.digests);
  status_.handle_digests();
  const ActorNames::Heard heard = names.hear(status, peer_.version());
  if (heard.others) learn({*heard.others, {}});
  if (names.knows_peer()) peer_.complete();
  const bool is_stuck = !heard.answer && !names.knows_peer() && status.rest->heard == names.size();
  // A state transfer would tell the rest, but we ask only a trusted peer for one.
  const bool needs_names = is_stuck && !border_.trust().believes_peer;
  if (needs_names) names.ask_for_more();
  if (needs_names || heard.answer) status_.request(StatusSender::Reason::tell);
}

// Compares the peer's newest digests with our own for the same version vector. Equal vectors must mean equal
// states. If they don't, one side is damaged, and a state transfer must repair it.
void KeyspaceGossip::compare_digests(Time now) {
  const PeerKnowledge::Comparison result = peer_.compare();
  if (result == PeerKnowledge::Comparison::equal) {
    learn({keyspace_.state.persisted_version(), {}});
    receiver_.handle_equal();
  }
  if (result == PeerKnowledge::Comparison::diverged) receiver_.handle_divergence(now);
}

// ---- step 4: asking for state ----

void KeyspaceGossip::evaluate(Time now) {
  gate_.try_open();
  if (!link_.is_outdated()) receiver_.plan(now);
}

Result<void> KeyspaceGossip::handle(const Want& want, Time now) {
  if (!keyspace_.names.knows_peer()) {
    keyspace_.names.ask_for_more();
    status_.request(StatusSender::Reason::tell);
    sender_.refuse(want,
                   Error{Errc::invalid_argument, "this replica must know the peer's whole version first"});
    return {};
  }
  const auto versions = WantedVersions::of(want, keyspace_.names, peer_.version());
  if (!versions) return tl::unexpected(versions.error());
  learn(versions->asked);
  // The chunks must tell the peer that we have none of these actors' deltas.
  keyspace_.names.name_strangers(versions->asked);
  peer_.complete();
  gate_.try_open();
  if (border_.is_closed()) {
    sender_.refuse(want, Error{Errc::invalid_argument, std::string(border_.why_closed())});
  } else {
    sender_.begin(want, *versions, now);
  }
  return {};
}

Result<void> KeyspaceGossip::handle(const Refuse& refuse, Time now) {
  receiver_.handle(refuse, now);
  return {};
}

// ---- step 5: merging state ----

Result<void> KeyspaceGossip::handle(const Chunk& chunk, Time now) {
  auto received = receive_chunk(chunk, now);
  gate_.drop_offered();  // Fingerprints of a transfer that wasn't merged must not count for the next push.
  return received;
}

Result<void> KeyspaceGossip::receive_chunk(const Chunk& chunk, Time now) {
  if (!receiver_.note_arrival(chunk, now)) return {};
  if (border_.is_closed()) {
    receiver_.give_up(PassSlot::Chunks::drop);
    receiver_.plan(now);
    return {};
  }
  if (auto staged = receiver_.stage(chunk, now); !staged) return staged;
  return receiver_.state() == PassReceiver::State::merging ? merge_state(now) : Result<void>();
}

// Prepares a transfer that is too large for memory, a slice at a time.
void KeyspaceGossip::merge_slice(Time now) {
  if (receiver_.state() != PassReceiver::State::slicing) return;
  if (border_.is_closed()) return receiver_.give_up(PassSlot::Chunks::drop);
  Result<void> merged = receiver_.merge_slice(now);
  if (merged && receiver_.state() == PassReceiver::State::merging) merged = merge_state(now);
  if (!merged && !link_.is_outdated()) receiver_.handle_failed_slice(merged.error(), now);
}

// Joins the peer's state with ours, leaf by leaf (merge_into() in crdt/leaf.h), and then the version vectors.
Result<void> KeyspaceGossip::merge_state(Time now) {
  using Outcome = PassReceiver::Merge::Outcome;
  border_.before_merge(nullptr);
  const auto merge = receiver_.merge(now);
  if (auto checked = border_.after_merge(now); !checked) return checked;
  if (!merge) return tl::unexpected(merge.error());
  if (merge->outcome == Outcome::merged) {
    meet_strangers();
    // The peer has all that it has sent.
    learn({merge->version, {}});
    keyspace_.names.set_knows_peer(merge->statement);
    peer_.learn_digests(merge->digests);
    peer_.complete();
    status_.acknowledge_pass();
    keyspace_.listener.note_caught_up();
  }
  if (merge->outcome != Outcome::incomplete) evaluate(now);
  return {};
}

// ---- time ----

KeyspaceGossip::Millis KeyspaceGossip::due() const {
  return std::min({status_.due(), control_.due(), receiver_.due(), cuts_.due()});
}

void KeyspaceGossip::handle_due(Time now) {
  meet_strangers();
  merge_slice(now);  // First, because the last slice gives the others work.
  if (link_.is_outdated()) return;
  status_.handle_due(now);
  control_.handle_due(now);
  cuts_.handle_due(now);
  receiver_.handle_due(now);
  sender_.handle_due(now);
}

// ---- cloned stores (own_work_gate.h) ----

Result<void> KeyspaceGossip::handle(const AskPrints& ask, Time) {
  gate_.handle(ask);
  return {};
}

Result<void> KeyspaceGossip::handle(const Prints& prints, Time now) {
  const auto opened = gate_.handle(prints, now);
  if (!opened) return tl::unexpected(opened.error());
  if (*opened) evaluate(now);
  return {};
}

// ---- numbers for actors ----

Result<void> KeyspaceGossip::define(const std::vector<ActorId>& definitions) {
  const std::size_t before = link_.stranger_total;
  const auto answer = keyspace_.names.define(definitions, link_.options.limits.actors_max);
  if (!answer) return tl::unexpected(answer.error());
  link_.metrics.strangers_in += link_.stranger_total - before;
  if (link_.stranger_total > link_.options.strangers_max)
    return failure(Errc::limit,
                   "more than " + std::to_string(link_.options.strangers_max) +
                       " unknown actors were named: the peer has too many writers, or is faulty");
  if (*answer) status_.request(StatusSender::Reason::tell);
  return {};
}

void KeyspaceGossip::renumber_strangers() {
  for (const MetStranger& met : keyspace_.names.meet()) {
    peer_.renumber(met);
    receiver_.renumber(met);
    status_.renumber(met);
    sender_.renumber(met);
    cuts_.renumber(met);
  }
}

// ---- beginning, resting and ending ----

KeyspaceGossip::Kept KeyspaceGossip::first_kept(const OpenKeyspace& state) {
  Kept kept;
  put_varint(kept.bytes, state.persisted_passes());
  put_varint(kept.bytes, state.persisted_log_end());
  return kept;
}

void KeyspaceGossip::begin_equal() {
  gate_.open_at_once();
  learn({keyspace_.state.persisted_version(), {}});
  peer_.assume_equal();
}

void KeyspaceGossip::refresh() {
  const OpenKeyspace& state = keyspace_.state;
  is_equal_ = gate_.is_open() && state.is_persisted() && state.leaves().lost().empty() && peer_.is_equal();
}

bool KeyspaceGossip::is_at_rest() const {
  const OpenKeyspace& state = keyspace_.state;
  return is_equal_ && receiver_.is_content() && status_.is_idle() && sender_.is_idle() &&
         !state.stability.has_to_advance(state.persisted_digests().context, state.stability.members());
}

bool KeyspaceGossip::pack(Kept& kept) {
  const OpenKeyspace& state = keyspace_.state;
  if (!peer_.has_version() || !is_at_rest() || due() != Agenda::never) return false;
  if (gate_.has_offered() || !state.own_work.all_sent()) return false;
  if (!status_.can_rest() || !receiver_.can_rest() || !pusher_.is_at_end()) return false;
  if (!control_.can_rest()) return false;
  std::string bytes;
  put_varint(bytes, status_.passes_seen());
  put_varint(bytes, state.persisted_log_end());
  status_.pack(bytes);
  if (!peer_.pack(bytes) || !keyspace_.names.pack(bytes)) return false;
  kept.bytes = bytes;  // A copy has no spare capacity.
  kept.cuts = cuts_.take_kept();
  return true;
}

void KeyspaceGossip::unpack(ByteReader& kept, bool has_changed) {
  status_.unpack(kept, has_changed);
  peer_.unpack(kept, has_changed);
  keyspace_.names.unpack(kept);
  gate_.resume_open();
  is_equal_ = true;
}

void KeyspaceGossip::end() {
  receiver_.give_up(PassSlot::Chunks::keep);
  if (gate_.is_open() && !link_.is_inner()) keyspace_.state.own_work.close_link();
}

}  // namespace syncline

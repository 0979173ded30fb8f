#include "sync/gossip/pass_receiver.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sync/pass/lost_bounds.h"
#include "wire/column.h"

namespace syncline {

namespace {

// If more leaves are lost, ask for all leaves instead of naming these.
constexpr std::size_t lost_named_max = 1'024;

// Returns how many bytes the entries take in a message.
std::size_t encoded_bytes(const std::vector<IndexedDot>& entries) {
  std::size_t bytes = 0;
  for (const IndexedDot& entry : entries)
    bytes += column::varint_bytes(entry.actor) + column::varint_bytes(entry.counter);
  return bytes;
}

}  // namespace

// ---- when to ask ----

void PassReceiver::plan(Time now) {
  const bool may_catch_up = border_.review(now);
  if (border_.is_closed()) return cancel_catch_up();
  const bool is_read_only_or_paused = link_.admission.takes_nothing(keyspace_.state);
  if (is_read_only_or_paused) return cancel_catch_up();
  if (!may_catch_up && !can_mend()) return cancel_catch_up();
  note_damage();
  // Pushes may have brought what a dropped pass didn't.
  const PassPause* const pause = keyspace_.state.passes.pause();
  if (pause != nullptr && slot().is_free() && pause->is_outdated(now.monotonic))
    keyspace_.state.passes.end_pause();
  if (may_catch_up && !keyspace_.state.leaves().is_withheld()) {
    note_lag(now);
  } else {
    cancel_catch_up();
  }
  begin_if_due(now);
}

void PassReceiver::await_pushes(Millis until) {
  if (needs_.is_behind()) needs_.wait_from(until);
}

// Plans a repair if this replica's leaves don't fit its own digest. They may even be withheld from readers.
void PassReceiver::note_damage() {
  const OpenKeyspace& state = keyspace_.state;
  const bool is_withheld = state.leaves().is_withheld();
  // Only a state with all our deltas can replace withheld leaves.
  const bool can_repair = state.leaf_digests().is_distrusted() && border_.takes_state() &&
                          (!is_withheld || peer_.version().known.includes(state.version()));
  if (is_withheld && !can_repair) needs_.set_repaired();
  if (can_repair && peer_.has_version() && !needs_.wants_repair() && is_idle())
    needs_.want_repair(link_.options.tick_interval);
}

// Notes whether the peer's version vector is ahead of ours, and since when. This is how a lost delta is
// found.
void PassReceiver::note_lag(Time now) {
  const LocalVersion& version = keyspace_.state.version();
  if (peer_.version().is_within(version)) {
    cancel_catch_up();
    has_been_level_ = has_been_level_ || peer_.has_version();
    if (peer_.has_version() && keyspace_.names.knows_peer() && is_idle() && !needs_.wants_repair())
      keyspace_.listener.note_nothing_lacking();
  } else if (!needs_.is_behind() || needs_.has_caught_up(version)) {
    // On first contact, ask at once. Later, pushes may still bring the newest deltas, so ask only for what
    // is missing after `pass_grace`.
    has_been_level_ = has_been_level_ || needs_.is_behind() || peer_.was_equal();
    // Under steady writes, both sides may never be found equal.
    const bool is_pushed = has_been_level_ && clearing_.are_pushes_flowing(now.monotonic);
    const bool first_contact = !needs_.is_behind() && !peer_.was_equal() && !is_pushed;
    clearing_.cancel();
    needs_.set_behind(first_contact ? now.monotonic - link_.options.pass_grace : now.monotonic,
                      peer_.version());
  }
}

// Begins a pass for one of its three reasons: to catch up, to repair a diverged state, or to mend lost
// leaves.
void PassReceiver::begin_if_due(Time now) {
  const Millis grace = link_.options.pass_grace;
  const bool repair_due = needs_.is_repair_due(now.monotonic);
  const bool pass_due = needs_.is_pass_due(now.monotonic, grace);
  const bool mend_due = can_mend() && needs_.is_mending_due(now.monotonic);
  if (!repair_due && !pass_due && !mend_due) return;
  if (!gate_.may_merge()) return;
  // The peer gives a pass only if it can work out our whole version vector.
  if (!keyspace_.names.peer_knows_all()) {
    if (!keyspace_.names.has_stated()) status_.request(StatusSender::Reason::tell);
    return;
  }
  if (is_idle()) keyspace_.state.passes.expire(now.monotonic);
  if (slot().is_free() && !is_paused(now)) {
    if (repair_due || mend_due || !clearing_.must_wait(has_been_level_, now.monotonic)) return begin(now);
    return needs_.wait_from(now.monotonic - grace + clearing_.pause());
  }
  clearing_.cancel();
  // A keyspace takes in one pass at a time, and this one may bring what is missing. Look again later.
  if (pass_due) needs_.wait_from(now.monotonic);
  if (repair_due) needs_.postpone_repair(now.monotonic + grace);
  if (mend_due) needs_.postpone_mending(now.monotonic + grace);
}

// Returns whether the keyspace takes no pass now. Until a large pass is on disk, a Want would ask for it
// again.
bool PassReceiver::is_paused(Time now) const {
  const PassPause* const pause = keyspace_.state.passes.pause();
  return (pause != nullptr && now.monotonic < pause->ends_at()) || keyspace_.state.is_showing_pass() ||
         keyspace_.state.passes.awaits_parked_chunks();
}

// Returns whether to ask the peer for single leaves, such as those that our disk has lost.
bool PassReceiver::can_mend() const {
  if (border_.wants_leaves()) return true;
  return border_.trust().believes_peer && keyspace_.state.leaves().lost().waiting() > 0 &&
         peer_.has_version();
}

bool PassReceiver::can_name_lost() const {
  const LostLeaves& lost = keyspace_.state.leaves().lost();
  return lost.waiting() <= lost_named_max && !lost.has_ranges();
}

// Returns nothing unless a full pass is to mend lost leaves, and their bounds fit into a Want.
std::vector<std::string> PassReceiver::bounds_to_ask_for(const StagedPass& wanted) const {
  if (!wanted.full || wanted.kind != PassKind::mend || wanted.is_untrusted_copy) return {};
  std::vector<std::string> bounds = lost_bounds(keyspace_.state.leaves().lost());
  const auto is_too_long = [this](const std::string& bound) {
    return bound.size() > link_.options.limits.leaf_key_bytes_max;
  };
  if (bounds.size() > lost_named_max || std::ranges::any_of(bounds, is_too_long)) bounds.clear();
  return bounds;
}

void PassReceiver::handle_divergence(Time now) {
  if (!border_.trust().believes_peer || needs_.wants_repair() || !is_idle()) return;
  ++link_.reports.metrics().divergence_detected;
  link_.reports.notice(Notice::Kind::divergence_detected, keyspace_.state,
                       "equal versions, unequal states: repairing");
  needs_.want_repair(link_.options.tick_interval);
  needs_.delay_repair(now.monotonic);
}

// Borrows the slot for the most urgent kind of pass. Continues a parked pass if it can.
void PassReceiver::begin(Time now) {
  PassKind kind = PassKind::catch_up;
  if (needs_.is_repair_due(now.monotonic)) {
    kind = PassKind::repair;
    needs_.begin_repair(now.monotonic);
  } else if (can_mend() && needs_.is_mending_due(now.monotonic)) {
    kind = PassKind::mend;
    needs_.begin_mending(now.monotonic, link_.options.tick_interval);
    if (!border_.trust().believes_peer) return begin_untrusted_copy(now);
  }
  const bool is_withheld = keyspace_.state.leaves().is_withheld();
  const bool full = is_withheld || needs_.needs_all() || (kind == PassKind::mend && !can_name_lost());
  std::unique_ptr<StagedPass> wanted;
  const StagedPass* const parked = slot().parked();
  const bool can_use_digests = !full && kind != PassKind::mend;
  const bool fits_all = parked != nullptr && parked->continues_anywhere() &&
                        (!parked->by_digests || can_use_digests) && (!is_withheld || parked->full);
  if (fits_all || (kind == PassKind::catch_up && !full)) wanted = slot().take_parked(link_.peer.node());
  if (wanted == nullptr) {
    wanted = std::make_unique<StagedPass>();
    wanted->kind = kind;
    // Any peer can continue a full pass. It is worth its cost once as many leaves have come in vain.
    if (parked != nullptr) wanted->wasted_leaves = parked->wasted_leaves + parked->meter.round_leaves();
    wanted->full =
        full || border_.wants_full_state() || wanted->wasted_leaves > keyspace_.state.leaves().count();
  }
  if (fits_all) wanted->kind = kind;
  borrow_slot(std::move(wanted), now);
}

// Asks an untrusted peer for what our disk has lost. The border takes only what fits our own digest.
void PassReceiver::begin_untrusted_copy(Time now) {
  auto wanted = std::make_unique<StagedPass>();
  wanted->kind = keyspace_.state.leaves().lost().waiting() > 0 ? PassKind::mend : PassKind::repair;
  wanted->full = wanted->is_repair() || !can_name_lost();
  wanted->is_untrusted_copy = true;
  borrow_slot(std::move(wanted), now);
}

void PassReceiver::borrow_slot(std::unique_ptr<StagedPass> wanted, Time now) {
  wanted->peer = link_.peer.node();
  clearing_.handle_begun(wanted->kind, now.monotonic);
  ticket_ = slot().lend(std::move(wanted), link_.borrower, keyspace_.number, now.monotonic);
  keyspace_.state.passes.follow_writes();
  state_ = State::asking;
}

bool PassReceiver::send_want(Time now) {
  if (state() != State::asking) return false;
  ActorNames& names = keyspace_.names;
  const bool must_tell = names.must_end_rest() || names.has_much_news();
  if (must_tell) status_.request(StatusSender::Reason::tell);
  if (must_tell || !names.peer_knows_all()) return false;

  const OpenKeyspace& state = keyspace_.state;
  StagedPass& wanted = pass();
  const LocalVersion persisted = state.persisted_version();
  Want want;
  want.keyspace = keyspace_.index;
  names.name_differing(persisted, names.told());
  want.pass = id_ = ids_.next_pass();
  want.full = wanted.full;
  add_digests(want);
  border_.amend(want, wanted);
  if (!wanted.chunks.empty() && !wanted.by_digests) add_resume(want, persisted);
  want.version = names.named_entries(persisted);
  names.tell(persisted);
  want.definitions = names.take_definitions();
  // If the versions have very many actors, the message might be too large with the point to resume from. Then
  // the pass starts again from the beginning.
  const std::size_t bytes = want.definitions.size() * ActorId::size_bytes + encoded_bytes(want.version) +
                            encoded_bytes(want.resume.base) + encoded_bytes(want.resume.start);
  if (bytes > link_.options.limits.message_bytes_max / 2) {
    want.has_resume = false;
    want.resume = {};
  }
  link_.outbox.send(want);

  if (wanted.chunks.empty()) wanted.actors = PassActors(state.actors().size());
  wanted.asked = wanted.actors.add(state.actors(), persisted);
  slot().renew(ticket_, now.monotonic);
  chunks_ = 0;
  state_ = State::awaiting;
  return true;
}

// Tells the peer where the chunks end that an earlier link has staged.
void PassReceiver::add_resume(Want& want, const LocalVersion& persisted) {
  ActorNames& names = keyspace_.names;
  const StagedPass& staged = pass();
  const LinkVersion base = names.strangers().version_of(staged.actors, staged.round.base);
  const LinkVersion start = names.strangers().version_of(staged.actors, staged.round.start);
  names.name_differing(persisted, start);
  if (!staged.round.from_nothing) {
    names.name_differing(persisted, base);
    want.resume.base = names.named_entries(base);
  }
  want.has_resume = true;
  want.resume.from_nothing = staged.round.from_nothing;
  want.resume.start = names.named_entries(start);
  want.resume.cursor = std::string(staged.cursor());
}

// ---- the peer's answers ----

void PassReceiver::handle(const Refuse& refuse, Time now) {
  if (is_idle() || refuse.pass != id_) return;
  const bool by_digests = pass().basis != nullptr;
  // If a pass is refused at once, asking again immediately won't help.
  const Millis pause = chunks_ == 0 && !by_digests ? link_.options.tick_interval : Millis{0};
  // Try one more digest pass, because the peer's log may have been cut only after this one began. Then ask
  // for a full pass.
  // A large pass keeps its chunks. Each attempt that brings more of them leaves less for the next one.
  const bool is_large = pass().is_spilled();
  if (pass().by_digests && !(is_large && chunks_ > 0)) needs_.note_miss();
  if (is_large) pass().switch_to_digests();
  ask_again(is_large ? PassSlot::Chunks::keep : PassSlot::Chunks::drop, now.monotonic + pause);
}

bool PassReceiver::note_arrival(const Chunk& chunk, Time now) {
  const bool is_current = has_asked_for(chunk.pass);
  link_.borrower.note_chunk(keyspace_.number);
  if (!is_current || now.monotonic - slot().renewed_at(ticket_) > link_.options.pass_timeout / 2)
    link_.borrower.note_late_chunk(now.monotonic);
  return is_current;
}

Result<void> PassReceiver::stage(const Chunk& chunk, Time now) {
  if (state_ == State::slicing) return failure(Errc::malformed, "a chunk after the closing one");
  // If something was written here in the meantime, the peer may have other changes under the same dots.
  if (!gate_.may_merge()) {
    ask_again(PassSlot::Chunks::keep, now.monotonic);
    return {};
  }
  if (chunk.number != chunks_) return failure(Errc::malformed, "a chunk out of turn");
  if (state_ == State::awaiting && would_repeat_all(chunk)) {
    pass().switch_to_digests();
    ask_again(PassSlot::Chunks::keep, now.monotonic - link_.options.pass_grace);
    return {};
  }
  if (state_ == State::awaiting)
    if (auto begun = begin_chunks(chunk, now); !begun) return begun;
  ++chunks_;
  clearing_.handle_chunk(now.monotonic);
  auto staged = reader_.read(chunk, pass().actors);
  if (!staged && staged.error().code == Errc::damaged) {
    needs_.note_miss();  // After the second miss, this side asks for a full pass.
    ask_again(PassSlot::Chunks::drop, now.monotonic);
    return {};
  }
  if (!staged) return tl::unexpected(staged.error());
  if (auto named = stage_named(chunk, *staged); !named) return named;
  if (chunk.number == 0 && chunk.by_digests && !pass().chunks.empty())
    keyspace_.state.passes.mark_switch(pass());
  link_.metrics.leaves_in += chunk.leaves.size();
  link_.progress.leaves_received += chunk.leaves.size();
  slot().renew(ticket_, now.monotonic);
  if (auto read = reader_.read_frontier(chunk, pass()); !read) return read;
  if (auto read = reader_.read_erasures(chunk, pass()); !read) return read;
  return append(chunk, std::move(*staged), now);
}

// Returns whether the peer starts a large pass again, although all leaves have come once.
bool PassReceiver::would_repeat_all(const Chunk& chunk) const {
  const StagedPass& staged = pass();
  return chunk.new_round && !chunk.closing && staged.full && staged.is_spilled() &&
         !staged.round.from_nothing;
}

// Prepares for chunk 0: either it continues an interrupted pass, or what is staged is dropped.
Result<void> PassReceiver::begin_chunks(const Chunk& chunk, Time now) {
  StagedPass& current = pass();
  reader_.begin(current);
  if (current.basis != nullptr) {
    if (!chunk.new_round) return failure(Errc::malformed, "a digest pass that begins no round");
  } else if (chunk.new_round) {
    current.clear();
    current.full = chunk.full;
  } else if (current.chunks.empty() || current.by_digests) {
    return failure(Errc::malformed, "a chunk that continues no pass");
  }
  current.meter.start(now.monotonic);
  state_ = State::staging;
  return {};
}

Result<void> PassReceiver::append(const Chunk& chunk, StagedChunk staged, Time now) {
  StagedPass& current = pass();
  if (!current.chunks.empty() && !staged.version.includes(current.version())) {
    // What is staged came over an earlier connection, and doesn't fit what this peer had then.
    ask_again(PassSlot::Chunks::drop, now.monotonic);
    return {};
  }
  const auto fate = border_.screen(chunk, staged, current, now);
  if (!fate || *fate == GossipBorder::ChunkFate::ask_again) ask_again(PassSlot::Chunks::drop, now.monotonic);
  if (!fate) return tl::unexpected(fate.error());
  if (*fate != GossipBorder::ChunkFate::stage) return {};
  current.digests = chunk.digests;
  current.meter.expect(from_round_size(chunk.round_size));
  auto added = intake_.stage_chunk(keyspace_.state, current, std::move(staged), chunk.closing, now);
  if (!added) give_up(PassSlot::Chunks::drop);
  if (!added || !chunk.closing) return added;
  prints_ = gate_.take_prints();
  statement_ = keyspace_.names.statement_of_peer();
  state_ = current.merge != nullptr ? State::slicing : State::merging;
  return {};
}

// A shut gate must compare our unsent changes first. If that takes too long, the ticket expires.
bool PassReceiver::can_slice() const { return state() == State::slicing && gate_.may_merge(); }

Result<void> PassReceiver::merge_slice(Time now) {
  next_slice_ = now.monotonic + Millis{1};  // Also if it can't be done: the gate may open in this very call.
  if (!can_slice()) return {};
  slot().renew(ticket_, now.monotonic);
  const auto is_ready = intake_.merge_slice(pass());
  if (!is_ready) return tl::unexpected(is_ready.error());
  if (*is_ready) state_ = State::merging;
  return {};
}

void PassReceiver::handle_failed_slice(const Error& error, Time now) {
  ask_again(PassSlot::Chunks::drop, now.monotonic);
  if (error.code == Errc::denied) return keyspace_.listener.note_transfer_denied(error);
  keyspace_.state.passes.begin_pause(error, now.monotonic);
}

Result<PassReceiver::Merge> PassReceiver::merge(Time now) {
  SYNCLINE_ASSERT(state() == State::merging);
  OpenKeyspace& state = keyspace_.state;
  const std::unique_ptr<StagedPass> whole = slot().take(ticket_);
  state.passes.clear_stored();
  OfferedChanges offered(state, state.prints, std::exchange(prints_, {}));
  if (gate_.shut_if_surprised_by(*whole) || !offered.fit()) {
    needs_.wait_from(now.monotonic - link_.options.pass_grace);
    return Merge{.outcome = Merge::Outcome::barred};
  }
  const Digest before = state.digests().context;
  const auto merged = intake_.merge_pass(state, *whole, now);
  // Also after an error, because the pass may be merged nevertheless.
  gate_.send_receipt(std::move(offered));
  if (!merged && merged.error().code == Errc::denied) {
    keyspace_.listener.note_transfer_denied(merged.error());
    return Merge{.outcome = Merge::Outcome::barred};
  }
  if (!merged) return tl::unexpected(merged.error());
  if (!*merged) {
    missed_something(*whole, now);
    return Merge{.outcome = Merge::Outcome::incomplete};
  }
  // This link is only a reserve, and yet it brought news. So the link that should push them may be stuck.
  if (link_.peer.gives() == Feed::Kind::none && state.digests().context != before)
    link_.outbox.note_stood_in();
  keyspace_.listener.note_transfer_merged(*whole);
  ++link_.metrics.passes_in;
  if (whole->full) ++link_.metrics.full_passes_in;
  if (whole->basis != nullptr) ++link_.metrics.digest_passes_in;
  needs_.set_merged();
  clearing_.handle_merged(now.monotonic);
  slot().drop_parked();
  return Merge{Merge::Outcome::merged, whole->version(), whole->digests, statement_};
}

// ---- passes that end early ----

void PassReceiver::give_up(PassSlot::Chunks chunks) {
  if (is_idle()) return;
  if (pass().is_repair() && border_.trust().believes_peer) needs_.retry_repair();
  keyspace_.state.passes.end(chunks);
}

// Gives up the pass, and asks for another one `pass_grace` after this time.
void PassReceiver::ask_again(PassSlot::Chunks chunks, Millis wait_from) {
  give_up(chunks);
  needs_.wait_from(wait_from);
}

void PassReceiver::handle_due(Time now) {
  checked_ = now.monotonic;
  if (is_idle() || !link_.stalls.check(keyspace_.number, slot().renewed_at(ticket_), checked_)) return;
  give_up(PassSlot::Chunks::keep);
  let_others_ask(now.monotonic);
}

void PassReceiver::handle_expired(const PassBorrower::Expired& expired) {
  if (expired.kind == PassKind::repair && border_.trust().believes_peer) needs_.retry_repair();
  let_others_ask(expired.at);
}

// Waits a tick after a pass stalled, so that other sessions can ask their peers first.
void PassReceiver::let_others_ask(Millis now) {
  const Millis others_first = now + link_.options.tick_interval;
  needs_.wait_from(others_first);
  needs_.delay_repair(others_first);
}

// ---- schedule ----

PassReceiver::Millis PassReceiver::due() const {
  if (can_slice()) return std::max(next_slice_, slot().renewed_at(ticket_) + Millis{1});
  if (!is_idle()) return link_.stalls.due(slot().renewed_at(ticket_), checked_);
  if (!keyspace_.names.peer_knows_all() || !gate_.may_merge()) return Agenda::never;
  Millis next = needs_.pass_at(link_.options.pass_grace).value_or(Agenda::never);
  if (link_.admission.takes_nothing(keyspace_.state) || border_.is_closed()) return next;
  if (needs_.wants_repair()) next = std::min(next, needs_.repair_at());
  if (can_mend()) next = std::min(next, needs_.mend_at());
  return next;
}

bool PassReceiver::is_content() const {
  const OpenKeyspace& state = keyspace_.state;
  return !needs_.is_behind() && !needs_.wants_repair() && is_idle() &&
         !state.leaf_digests().is_distrusted() && peer_.version().is_within(state.version());
}

}  // namespace syncline

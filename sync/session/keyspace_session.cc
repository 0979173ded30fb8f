#include "sync/session/keyspace_session.h"

#include <algorithm>
#include <utility>

#include "sync/names/seed_id.h"
#include "sync/parts/ending_marks.h"
#include "sync/parts/engine_parts.h"

namespace syncline {
namespace {

// Returns whether a device's change must wait, because this keyspace's commits keep failing. Each failure
// ends all links, so a slow one would never get beyond its greeting.
bool rests_after_failures(const LinkedKeyspace& keyspace, Time now) {
  constexpr int rest_ticks = 10;
  const LinkContext& link = keyspace.link;
  return keyspace.state.delivery.keeps_failing() && link.peer.is_attached() &&
         now.monotonic < link.began + rest_ticks * link.options.tick_interval;
}

// Removes the loss marks that a peer has just brought although it may not carry. The same record has the
// removal, so this replica never shows a state with such a mark.
Result<void> end_marks_of_peer(const LinkedKeyspace& keyspace, OwnActors& own, const LocalVersion& before,
                               Time now) {
  auto ended = end_loss_marks(keyspace.state, own, now, [&](const IndexedDot& dot) {
    const ActorId& writer = keyspace.state.actors()[dot.actor];
    return !before.contains(dot) && (keyspace.link.peer.rules().covers(writer) || has_seed_mark(writer));
  });
  keyspace.link.reports.queue_events(keyspace.state);
  return ended;
}

}  // namespace

// ---- beginning, resting and ending ----

KeyspaceSession::Kept KeyspaceSession::first_kept(const OpenKeyspace& state) {
  Kept kept;
  put_varint(kept.bytes, state.persisted_passes());
  put_varint(kept.bytes, state.persisted_log_end());
  return kept;
}

KeyspaceSession::KeyspaceSession(LinkContext& link, const SharedKeyspaces& siblings, OpenKeyspace& state,
                                 const KeyspaceTerms& terms, ByteReader& kept, CutTalk::Kept cuts,
                                 EngineParts& parts)
    : link_(link),
      intake_(parts.intake),
      own_(parts.own),
      siblings_(siblings),
      keyspace_(link, state, terms),
      peer_(keyspace_),
      status_(keyspace_, peer_, *kept.varint(), parts.doubts),
      gate_(keyspace_, peer_, parts.own),
      judge_(keyspace_, peer_, gate_, parts.own, parts.refused),
      pusher_(keyspace_, peer_, status_, gate_, judge_, *kept.varint(), parts.delivery),
      sender_(keyspace_, peer_, gate_, parts.sent_rounds),
      receiver_(keyspace_, peer_, status_, gate_, judge_, parts.intake, parts.ids),
      cuts_(keyspace_, peer_, std::move(cuts), parts.members),
      delivery_(keyspace_, peer_, gate_, pusher_, parts.delivery, parts.turned_away, parts.grants) {}

void KeyspaceSession::begin_equal() {
  OpenKeyspace& state = keyspace_.state;
  gate_.open_at_once();
  gate_.learn({state.persisted_version(), {}});
  if (!link_.is_inner() && (keyspace_.terms.here < Access::carry || state.deliveries.are_tracked())) {
    state.deliveries.note_received(link_.peer.store(), state.persisted_version());
    link_.reports.queue_events(state);  // The log may drop changes that two hubs have.
  }
  peer_.assume_equal();
}

bool KeyspaceSession::pack(Kept& kept) {
  const OpenKeyspace& state = keyspace_.state;
  const bool is_idle = peer_.has_version() && is_at_rest() && !gate_.has_offered() &&
                       state.own_work.all_sent() && due() == Agenda::never && status_.can_rest() &&
                       receiver_.can_rest() && pusher_.is_at_end();
  if (!is_idle) return false;
  std::string bytes;
  put_varint(bytes, status_.passes_seen());
  put_varint(bytes, state.persisted_log_end());
  status_.pack(bytes);
  if (!peer_.pack(bytes) || !keyspace_.names.pack(bytes)) return false;
  kept.bytes = bytes;  // A copy has no spare capacity.
  kept.cuts = cuts_.take_kept();
  return true;
}

void KeyspaceSession::unpack(ByteReader& kept, bool has_changed) {
  status_.unpack(kept, has_changed);
  peer_.unpack(kept, has_changed);
  keyspace_.names.unpack(kept);
  gate_.resume_open();
  delivery_.resume();
  is_equal_ = true;
}

void KeyspaceSession::end() {
  receiver_.give_up(PassSlot::Chunks::keep);
  if (gate_.is_open() && !link_.is_inner()) keyspace_.state.own_work.close_link();
}

// ---- messages of the peer ----

void KeyspaceSession::renumber_strangers() {
  for (const MetStranger& met : keyspace_.names.meet()) {
    peer_.renumber(met);
    receiver_.renumber(met);
    status_.renumber(met);
    sender_.renumber(met);
    cuts_.renumber(met);
  }
}

Result<void> KeyspaceSession::define(const std::vector<ActorId>& definitions) {
  const std::size_t before = link_.stranger_total;
  const auto answer = keyspace_.names.define(definitions, link_.options.limits.actors_max);
  if (!answer) return tl::unexpected(answer.error());
  link_.metrics.strangers_in += link_.stranger_total - before;
  if (link_.stranger_total > link_.options.strangers_max)
    return failure(Errc::limit, "more than " + std::to_string(link_.options.strangers_max) +
                                    " unknown actors were named: raise SessionOptions::strangers_max");
  if (*answer) status_.request(StatusSender::Reason::tell);
  return {};
}

Result<void> KeyspaceSession::handle(const Status& status, Time now) {
  const auto version = keyspace_.names.version_of(status.version);
  if (!version) return tl::unexpected(version.error());
  gate_.learn(*version);
  if (status.has_digests) hear_digests(status);
  if (auto handled = status_.handle(status); !handled) return handled;
  if (status.question != 0) link_.acks.note_waiter(now.monotonic);
  if (keyspace_.believes()) own_.check_amnesia(keyspace_.state, peer_.version().known);
  if (status.has_digests) compare(now);
  if (status.has_digests && peer_.is_equal()) status_.handle_equal();
  evaluate(now);
  if (status.has_digests) delivery_.look_for_loss(now);
  if (!link_.is_outdated()) pusher_.tend_deliveries(now);
  return {};
}

// Takes a status with digests, which also covers the actors that the peer didn't name.
void KeyspaceSession::hear_digests(const Status& status) {
  ActorNames& names = keyspace_.names;
  peer_.learn_digests(status.digests);
  if (status_.handle_digests()) pusher_.handle_answer();
  const ActorNames::Heard heard = names.hear(status, peer_.version());
  if (heard.others) gate_.learn({*heard.others, {}});
  if (names.knows_peer()) peer_.complete();
  // A hub takes no pass from a device, so only more names can tell it the device's version.
  const bool needs_names =
      !keyspace_.believes() && !heard.answer && !names.knows_peer() && status.rest->heard == names.size();
  if (needs_names) names.ask_for_more();
  if (needs_names || heard.answer) status_.request(StatusSender::Reason::tell);
}

// Compares the peer's newest digest pair with our own for the same version. If the states differ, plans a
// repair (I6).
void KeyspaceSession::compare(Time now) {
  const PeerKnowledge::Comparison result = peer_.compare();
  if (result == PeerKnowledge::Comparison::equal) {
    gate_.learn({keyspace_.state.persisted_version(), {}});
    receiver_.handle_equal();
  }
  if (result == PeerKnowledge::Comparison::diverged) receiver_.handle_divergence(now);
}

void KeyspaceSession::handle_equal_tick(Time now) {
  meet_strangers();
  gate_.learn({keyspace_.state.persisted_version(), {}});
  peer_.learn_digests(keyspace_.state.persisted_digests());
  compare(now);
  gate_.try_open(now, true);
  if (!link_.is_outdated()) pusher_.tend_deliveries(now);
}

Result<void> KeyspaceSession::handle(const Push& push, Time now) {
  OfferedChanges offered = gate_.take_offered();
  const std::uint64_t news_before = link_.news_for_relays;
  Result<void> taken;
  for (auto change = push.changes.begin(); taken && change != push.changes.end(); ++change)
    taken = take_change(*change, offered, now);
  // Also after an error, because the first changes may be applied.
  gate_.send_receipt(std::move(offered));
  if (!taken) return taken;
  peer_.forget_digests();  // They describe an older version than the peer has now.
  // If each change was applied, this side lacks no more than before.
  const bool has_kept_up =
      link_.news_for_relays - news_before == push.changes.size() && !receiver_.is_behind();
  if (!has_kept_up || !gate_.is_open() || !is_streaming()) evaluate(now);
  return {};
}

// Leads a pushed change past the border and the gate to the engine.
Result<void> KeyspaceSession::take_change(const ChangeView& change, const OfferedChanges& offered, Time now) {
  if (change.rows.empty()) return failure(Errc::malformed, "a change without rows");
  const auto mapped = link_.translator.translate(change, keyspace_.names, keyspace_.state.actors());
  if (!mapped) return tl::unexpected(mapped.error());
  const IndexedDot first = *keyspace_.names.dot_of({change.actor, change.first});
  if (auto allowed = keyspace_.check_pushed(first, change); !allowed) return allowed;
  if (auto allowed = keyspace_.check_votes_stay(change); !allowed) return allowed;
  const std::uint64_t last = mapped->last();
  ++link_.metrics.changes_in;
  link_.outbox.count_change();
  for (const IndexedDot& dot : mapped->dependencies) gate_.is_surprised_by(dot);
  bool is_over_quota = false;
  const auto is_within_quota = [&] {
    is_over_quota = !keyspace_.may_begin(first, now);
    return !is_over_quota;
  };
  // Such a change must not wait in the buffer, because nothing would remove its mark later.
  const bool has_stray_mark = !keyspace_.believes() && writes_loss_mark(change);
  // If the change can't be merged now, a pass brings it later, or a device sends it again.
  if (link_.is_inner()) {
    auto taken = intake_.receive_from_front(keyspace_.state, *mapped, link_.translator.strangers(),
                                            link_.peer.store(), now);
    if (!taken) return taken;
    meet_strangers();
  } else if (!gate_.is_surprised_by(IndexedDot{mapped->actor, last}) && gate_.may_merge() && !is_apart() &&
             keyspace_.keeps_members(change) && !keyspace_.is_rival(first.actor) &&
             !rests_after_failures(keyspace_, now) && keyspace_.border.admits(*mapped) &&
             (!has_stray_mark || is_due(keyspace_.state, *mapped)) &&
             offered.admit(*mapped, link_.translator.strangers()) && is_within_quota()) {
    const auto origin = link_.peer.is_attached() || !keyspace_.believes() ? Origin::below : Origin::elsewhere;
    // The changes that it frees may have to go to other hubs.
    const bool is_only_for_relays = keyspace_.is_among_equals() && !keyspace_.state.changes.has_early();
    const std::uint64_t place = keyspace_.state.log().end();
    const LocalVersion before = has_stray_mark ? keyspace_.state.version() : LocalVersion();
    const auto applied =
        intake_.receive_change(keyspace_.state, *mapped, link_.translator.strangers(), origin, now);
    if (has_stray_mark)
      if (auto ended = end_marks_of_peer(keyspace_, own_, before, now); !ended) return ended;
    if (!applied) return tl::unexpected(applied.error());
    if (is_only_for_relays && *applied == Applied::now) {
      ++link_.news_for_relays;
      pusher_.skip(place);
    }
    meet_strangers();
  }
  // The engine may have learnt the actor by the change.
  const std::uint32_t actor = (*keyspace_.names.dot_of({change.actor, change.first})).actor;
  peer_.learn_pushed({actor, last});
  delivery_.handle_pushed({actor, last}, is_over_quota);
  status_.acknowledge(actor, now);
  return {};
}

Result<void> KeyspaceSession::handle(const Want& want, Time now) {
  if (!keyspace_.names.knows_peer()) {
    keyspace_.names.ask_for_more();
    status_.request(StatusSender::Reason::tell);
    sender_.refuse(want,
                   Error{Errc::invalid_argument, "this replica must know the peer's whole version first"});
    return {};
  }
  const auto versions = WantedVersions::of(want, keyspace_.names, peer_.version());
  if (!versions) return tl::unexpected(versions.error());
  gate_.learn(versions->asked);
  // The chunks must tell the peer that we have none of their changes.
  keyspace_.names.name_strangers(versions->asked);
  peer_.complete();
  gate_.try_open(now);
  if (link_.is_outdated()) return {};
  if (is_apart()) {
    sender_.refuse(
        want, Error{Errc::invalid_argument, "the keyspace was founded twice, and has another order here"});
  } else {
    sender_.begin(want, *versions, now);
    judge_.release(gives_pass());
  }
  return {};
}

Result<void> KeyspaceSession::handle(const Chunk& chunk, Time now) {
  auto taken = take_chunk(chunk, now);
  gate_.drop_offered();  // Fingerprints of a pass that wasn't merged must not count for the next push.
  return taken;
}

Result<void> KeyspaceSession::take_chunk(const Chunk& chunk, Time now) {
  if (!receiver_.note_arrival(chunk, now)) return {};
  if (is_apart()) {
    receiver_.give_up(PassSlot::Chunks::drop);
    report_rival();
    return {};
  }
  if (auto staged = receiver_.stage(chunk, now); !staged) return staged;
  return receiver_.state() == PassReceiver::State::merging ? merge_pass(now) : Result<void>();
}

void KeyspaceSession::merge_slice(Time now) {
  if (receiver_.state() != PassReceiver::State::slicing) return;
  if (is_apart()) return receiver_.give_up(PassSlot::Chunks::drop);
  Result<void> merged = receiver_.merge_slice(now);
  if (merged && receiver_.state() == PassReceiver::State::merging) merged = merge_pass(now);
  if (!merged && !link_.is_outdated()) receiver_.handle_failed_slice(merged.error(), now);
}

Result<void> KeyspaceSession::merge_pass(Time now) {
  using Outcome = PassReceiver::Merge::Outcome;
  const bool is_own_pass = !keyspace_.takes_passes();
  const LocalVersion before = is_own_pass ? keyspace_.state.version() : LocalVersion();
  const auto merge = receiver_.merge(now);
  if (is_own_pass)
    if (auto ended = end_marks_of_peer(keyspace_, own_, before, now); !ended) return ended;
  if (!merge) return tl::unexpected(merge.error());
  if (merge->outcome == Outcome::merged) {
    meet_strangers();
    // The peer has everything in the pass.
    gate_.learn({merge->version, {}});
    keyspace_.names.set_knows_peer(merge->statement);
    peer_.learn_digests(merge->digests);
    peer_.complete();
    status_.acknowledge_pass();
    delivery_.handle_merged_pass();
  }
  if (merge->outcome != Outcome::incomplete) evaluate(now);
  return {};
}

Result<void> KeyspaceSession::handle(const Refuse& refuse, Time now) {
  receiver_.handle(refuse, now);
  return {};
}

Result<void> KeyspaceSession::handle(const AskPrints& ask, Time) {
  gate_.handle(ask);
  return {};
}

Result<void> KeyspaceSession::handle(const Prints& prints, Time now) {
  const auto opened = gate_.handle(prints, now);
  if (!opened) return tl::unexpected(opened.error());
  if (*opened) evaluate(now);
  return {};
}

// A peer that may write only under its own name could pose as a voter here.
Result<void> KeyspaceSession::handle(const Proposal& proposal, Time) {
  if (keyspace_.believes() && !is_apart()) link_.outbox.put_proposal({keyspace_.state.name(), proposal.vote});
  return {};
}

// ---- other events ----

void KeyspaceSession::handle_due(Time now) {
  meet_strangers();
  merge_slice(now);  // First, because the last slice gives the others work.
  if (link_.is_outdated()) return;
  status_.handle_due(now);
  cuts_.handle_due(now);
  receiver_.handle_due(now);
  sender_.handle_due(now);
  delivery_.look_for_loss(now);
  pusher_.handle_due(now);
  keyspace_.shown_log_end(now);  // Another session may have begun to wait, and ended since.
  evaluate(now);
}

void KeyspaceSession::evaluate(Time now) {
  gate_.try_open(now);
  if (link_.is_outdated()) return;
  if (is_apart()) return report_rival();
  judge_.release(gives_pass());
  receiver_.plan(now);
}

// ---- messages to the peer ----

bool KeyspaceSession::send_next(Time now) {
  meet_strangers();
  if (pusher_.must_help()) pusher_.tend_deliveries(now);
  if (is_holding_end()) return sender_.send_held_end(now);
  if (send_status(now)) return true;
  if (receiver_.send_want(now) || send_requested_status(now)) return true;
  if (send_push(now) || status_.send_question()) return true;
  if (judge_.lets_all_out() && sender_.send_chunk(now)) return true;
  return gate_.is_open() && !is_holding_end() && cuts_.send(now);
}

bool KeyspaceSession::send_status(Time now) {
  // A third replica may have brought what the peer had. While other keyspaces are busy, no equal tick says
  // so.
  const OpenKeyspace& state = keyspace_.state;
  const bool has_caught_up = !peer_.is_equal() && peer_.digests() == state.persisted_digests() &&
                             peer_.version().is_within(state.persisted_version());
  if ((status_.note_persisted_passes() && peer_.digests()) || has_caught_up) compare(now);
  if (has_caught_up && peer_.is_equal()) status_.handle_equal();
  return status_.send(now);
}

bool KeyspaceSession::send_push(Time now) {
  if (!pusher_.is_ready() || sender_.holds_up_pushes() || is_apart()) return false;
  return pusher_.send(now) || send_requested_status(now);
}

// ---- schedule ----

void KeyspaceSession::refresh() {
  OpenKeyspace& state = keyspace_.state;
  if (!link_.is_inner()) state.own_work.note_acknowledged(peer_.version().known);
  judge_.look();
  delivery_.refresh();
  link_.obstacles.set_passing(state.name(), judge_.is_passing());
  is_equal_ = gate_.is_open() && state.is_persisted() && state.leaves().lost().empty() && peer_.is_equal();
}

bool KeyspaceSession::is_streaming() const {
  const OpenKeyspace& state = keyspace_.state;
  return !is_equal_ && keyspace_.is_among_equals() && delivery_.has_compared() && !peer_.is_equal() &&
         !state.delivery.awaits_first_sync() && !state.delivery.has_met_hub();
}

bool KeyspaceSession::follows_third_hubs() const {
  return keyspace_.is_plain &&
         (!keyspace_.is_among_equals() || !pusher_.is_ready() || receiver_.is_behind() || is_sending_pass() ||
          is_receiving_pass() || keyspace_.state.delivery.has_met_hub());
}

bool KeyspaceSession::is_disputed() const {
  const PassPause* const pause = keyspace_.state.passes.pause();
  return peer_.differs() || (pause != nullptr && pause->why().code == Errc::malformed);
}

bool KeyspaceSession::is_at_rest() const {
  const OpenKeyspace& state = keyspace_.state;
  return is_equal_ && receiver_.is_content() && status_.is_idle() &&
         sender_.state() == PassSender::State::idle &&
         !state.stability.has_to_advance(state.persisted_digests().context, state.stability.members());
}

KeyspaceSession::Millis KeyspaceSession::due() const {
  if (judge_.can_release(gives_pass()) && !is_apart()) return link_.began;
  // A peer that isn't believed may see more once the wait for other hubs is over.
  const Millis shown =
      keyspace_.believes() ? Agenda::never : keyspace_.state.safe.due().value_or(Agenda::never);
  return std::min(
      {status_.due(), pusher_.due(), receiver_.due(is_apart()), cuts_.due(), delivery_.due(), shown});
}

}  // namespace syncline

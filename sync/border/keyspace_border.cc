#include "sync/border/keyspace_border.h"

#include <algorithm>
#include <utility>

#include "sync/border/own_pass.h"
#include "sync/intake/ending_marks.h"
#include "sync/names/seed_id.h"
#include "sync/replica/engine_parts.h"

namespace syncline {

KeyspaceBorder::KeyspaceBorder(LinkContext& link, const RivalOrders::Siblings& siblings, OpenKeyspace& state,
                               const KeyspaceTerms& terms, ByteReader& kept, CutTalk::Kept cuts,
                               EngineParts& parts)
    : link_(link),
      own_(parts.own),
      doubts_(parts.doubts),
      keyspace_(link, state, *this, *this, terms),
      gossip_(keyspace_, parts, kept, std::move(cuts)),
      rivals_(keyspace_, gossip_.peer(), siblings),
      judge_(keyspace_, gossip_.peer(), gossip_.gate(), parts.own, parts.refused),
      uplink_(keyspace_, gossip_, judge_, parts.delivery),
      transfers_(keyspace_, gossip_, judge_, parts.intake),
      delivery_(keyspace_, gossip_.peer(), gossip_.gate(), uplink_, parts.delivery, parts.turned_away,
                parts.grants) {
  set_trust({.believes_peer = keyspace_.believes(),
             .peer_believes_us = terms.here == Access::carry,
             .between_hubs = keyspace_.is_among_equals()});
}

// ---- the link ----

std::string_view KeyspaceBorder::why_closed() const {
  return is_apart() ? "the keyspace was founded twice, and has another order here" : std::string_view();
}

bool KeyspaceBorder::takes_state_of(const ActorId& actor) const {
  return keyspace_.takes_passes() || link_.peer.rules().covers(actor);
}

bool KeyspaceBorder::is_in_doubt() const {
  const std::string& name = keyspace_.state.name();
  return doubts_.cover(name) || link_.admission.holding().is_dropping(name);
}

bool KeyspaceBorder::is_quiet() const {
  const DeliveryFacts& facts = keyspace_.state.delivery;
  return trust().between_hubs && delivery_.has_compared() && !facts.awaits_first_sync() &&
         !facts.has_met_hub();
}

// ---- deltas that leave ----

std::uint64_t KeyspaceBorder::shown_end(std::uint64_t end, Time now) {
  return keyspace_.believes() ? end : keyspace_.shown_log_end(now);
}

// Devices wait until another hub has the pushed changes, so that hub must acknowledge them at once.
void KeyspaceBorder::note_push_sent() {
  if (keyspace_.is_hub() && keyspace_.state.safe.asks(link_.peer.store()))
    link_.questions.ask(keyspace_.number);
}

// ---- deltas that enter ----

Result<void> KeyspaceBorder::check(const ChangeView& delta, const IndexedDot& first) {
  if (auto allowed = keyspace_.check_pushed(first, delta); !allowed) return allowed;
  return keyspace_.check_votes_stay(delta);
}

// A hub gets a dropped delta later by a state transfer, and a device sends it again.
bool KeyspaceBorder::admits(const ChangeView& delta, const IndexedDot& first, Time now) {
  // Two orders of an agreed keyspace must never mix.
  if (is_apart() || keyspace_.is_rival(first.actor)) return false;
  // A limited hub may announce its own store, but not decide who is a member.
  if (!keyspace_.keeps_members(delta)) return false;
  if (rests_after_failures(now)) return false;
  // This also tells the peer which write rule it has broken.
  if (!keyspace_.write_rules.admits(delta)) return false;
  // Such a delta must not wait in the buffer, because nothing would remove its mark later.
  return !has_stray_mark(delta) || is_due(keyspace_.state, delta);
}

// Returns whether a device's delta must wait, because this keyspace's commits keep failing. Each failure ends
// all links, so a slow one would never get beyond its greeting.
bool KeyspaceBorder::rests_after_failures(Time now) const {
  constexpr int rest_ticks = 10;
  return keyspace_.state.delivery.keeps_failing() && link_.peer.is_attached() &&
         now.monotonic < link_.began + rest_ticks * link_.options.tick_interval;
}

bool KeyspaceBorder::charge_for(const IndexedDot& first, Time now) {
  is_over_quota_ = !keyspace_.may_begin(first, now);
  return !is_over_quota_;
}

void KeyspaceBorder::note_delta_received(const IndexedDot& last) {
  delivery_.handle_pushed(last, std::exchange(is_over_quota_, false));
}

// ---- loss marks of a peer that may not carry ----

bool KeyspaceBorder::has_stray_mark(const ChangeView& delta) const {
  return !keyspace_.believes() && writes_loss_mark(delta);
}

void KeyspaceBorder::before_merge(const ChangeView* delta) {
  const bool may_bring_marks = delta != nullptr ? has_stray_mark(*delta) : !keyspace_.takes_passes();
  if (may_bring_marks) before_marks_ = keyspace_.state.version();
}

// Removes the marks that the merge has brought. One record stores both the merge and the removal, so this
// replica never shows a state with such a mark.
Result<void> KeyspaceBorder::after_merge(Time now) {
  if (!before_marks_) return {};
  const LocalVersion before = *std::exchange(before_marks_, std::nullopt);
  auto ended = end_loss_marks(keyspace_.state, own_, now, [&](const IndexedDot& dot) {
    const ActorId& writer = keyspace_.state.actors()[dot.actor];
    return !before.contains(dot) && (link_.peer.rules().covers(writer) || has_seed_mark(writer));
  });
  link_.reports.queue_events(keyspace_.state);
  return ended;
}

// ---- state that enters ----

bool KeyspaceBorder::review(Time now) {
  if (is_apart()) {
    rivals_.report();
    return false;
  }
  judge_.release(gives_pass());
  return answer_own_pass(keyspace_, gossip_.peer(), now) || keyspace_.takes_passes();
}

// ---- the border's own turns ----

void KeyspaceBorder::after_begin_equal() {
  OpenKeyspace& state = keyspace_.state;
  if (link_.is_inner()) return;
  if (keyspace_.terms.here == Access::carry && !state.deliveries.are_tracked()) return;
  state.deliveries.note_received(link_.peer.store(), state.persisted_version());
  link_.reports.queue_events(state);  // The log may drop changes that two hubs have.
}

void KeyspaceBorder::after_status(const Status& status, Time now) {
  if (status.has_digests) delivery_.look_for_loss(now);
  if (link_.is_outdated()) return;
  if (status.answer != 0) uplink_.show_awaited_changes();
  uplink_.tend_deliveries(now);
}

void KeyspaceBorder::after_equal_tick(Time now) {
  if (!link_.is_outdated()) uplink_.tend_deliveries(now);
}

// State has all changes at once, so the judge must let go of those that it holds.
void KeyspaceBorder::after_want() {
  if (!link_.is_outdated() && !is_apart()) judge_.release(gives_pass());
}

void KeyspaceBorder::before_sending(Time now) {
  if (!uplink_.must_help()) return;
  gossip_.meet_strangers();
  uplink_.tend_deliveries(now);
}

void KeyspaceBorder::refresh() {
  judge_.look();
  delivery_.refresh();
  link_.obstacles.set_passing(keyspace_.state.name(), judge_.is_passing());
}

KeyspaceBorder::Millis KeyspaceBorder::due() const {
  if (judge_.can_release(gives_pass()) && !is_apart()) return link_.began;
  // A peer that isn't believed may see more once the wait for other hubs is over.
  const Millis shown =
      keyspace_.believes() ? Agenda::never : keyspace_.state.safe.due().value_or(Agenda::never);
  return std::min({uplink_.due(), delivery_.due(), shown});
}

void KeyspaceBorder::handle_due(Time now) {
  delivery_.look_for_loss(now);
  uplink_.handle_due(now);
  keyspace_.shown_log_end(now);  // Another session may have begun to wait, and ended since.
}

}  // namespace syncline

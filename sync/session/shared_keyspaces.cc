#include "sync/session/shared_keyspaces.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sync/replica/engine_parts.h"

namespace syncline {

SharedKeyspaces::SharedKeyspaces(LinkContext& link, EngineParts& parts)
    : link_(link),
      parts_(parts),
      changes_seen_(parts_.work.changes.end()),
      members_seen_(parts_.members.revision()),
      ticks_(link.options.tick_interval) {}

void SharedKeyspaces::end() {
  for (const Slot& slot : slots_)
    if (slot.state != Slot::State::dropped) leave(slot);
}

// Tells the keyspace that this link no longer serves it.
void SharedKeyspaces::leave(const Slot& slot) const {
  if (slot.state == Slot::State::open) slot.session->end();
  if (slot.state == Slot::State::resting && !link_.is_inner()) slot.keyspace->own_work.close_link();
  if (slot.terms.peer < Access::carry) slot.keyspace->safe.remove_device();
}

// ---- the lists of both ends ----

void SharedKeyspaces::list_here(OpenKeyspace& state) {
  auto match = lists_.announce(state.place, state.name());
  if (!match) return;
  // The hub may have listed the keyspace long ago, when it was empty. That must not count as a first sync.
  if (link_.peer.is_hub() && is_ticking() && has_delivery(state.name()) && state.delivery.awaits_first_sync())
    match->hash.reset();
  share(state, *match);
}

Result<void> SharedKeyspaces::list_there(std::string_view name, OpenKeyspace* here,
                                         const std::optional<Digest>& hash, Access access) {
  const auto match = lists_.offer(name, here == nullptr ? KeyspaceLists::none : here->place, hash, access);
  if (!match) return tl::unexpected(match.error());
  if (*match) share(*here, **match);
  return {};
}

void SharedKeyspaces::share(OpenKeyspace& state, const KeyspaceLists::Match& match) {
  Slot& slot = slots_.emplace_back();
  slot.keyspace = &state;
  slot.theirs = match.theirs;
  link_.listener.join(state.name());
  slot.terms = {match.number, match.mine, link_.access_of_peer(state.name()), match.access};
  if (slot.terms.peer < Access::carry) {
    state.safe.add_device();
    if (link_.options.has_hubs) state.safe.expect_hubs();
  }
  if (!link_.is_inner()) {
    if (std::min(match.access, state.deliveries.access()) < Access::write)
      parts_.edits.note_missing_option(state.name(),
                                       match.access < Access::write && link_.lacks_judged(state.name()));
    // A hub that lags must not invite writes that it will soon refuse.
    const std::optional<Grant> newest = parts_.grants.entry(state.name());
    const bool is_demoted = newest && newest->access == Access::read && link_.peer.lags_behind(*newest);
    parts_.own.note_access(state, is_demoted ? Access::read : match.access);
    state.deliveries.set_device(link_.options.attached && parts_.names.writes_as);
  }
  // The hub's reason for not serving the keyspace has ended.
  if (link_.peer.is_hub()) link_.obstacles.set_heard(state.name(), 0);
  link_.obstacles.say(state.name(), std::nullopt);
  slot.kept = KeyspaceGossip::first_kept(state);
  ++unmet_;
  ++unequal_;
  count_soon(slot);
  finish_count();
  // Callers may still wait for an answer, and the new one covers their questions.
  if (to_ask_again_.erase(state.name()) != 0) link_.questions.ask(match.number);
  // If this store has changes that no peer acknowledged, they must be compared with the peer's first
  // (own_work_gate.h).
  if (match.hash == slot.counted && state.own_work.all_sent()) {
    KeyspaceSession& each = open_slot(slot);
    each.begin_equal();
    schedule(each);
    // The other links may have suspended their peers' pushes already.
    if (state.passes.has_suspension() || !rest(each)) link_.agenda.call(match.number);
  } else if (is_ticking()) {  // Too late for the first tick.
    KeyspaceSession& each = open_slot(slot);
    each.ask_for_status();
    look_at(each);
  }
}

std::uint32_t SharedKeyspaces::unlist_here(const OpenKeyspace& state) {
  if (const std::uint32_t number = lists_.at_place(state.place); number != KeyspaceLists::none)
    unshare(slots_[number]);
  return lists_.withdraw(state.place);
}

void SharedKeyspaces::unshare(Slot& slot) {
  collect_expired();
  finish_count();
  finish_schedule();
  leave(slot);
  const std::string& name = slot.keyspace->name();
  const std::uint32_t number = slot.terms.number;
  lists_.unmatch(name, {.index = slot.theirs, .access = slot.terms.here});

  if (link_.questions.forget(number)) to_ask_again_.insert(name);
  link_.counts.forget(slot.terms.mine, name);
  link_.requests.forget(number);
  link_.listener.leave(number);
  link_.peer.end_adoption(name);
  link_.agenda.set_due(number, Agenda::never);

  const bool is_unmet = slot.state == Slot::State::unmet;
  if (is_unmet) --unmet_;
  if (is_unmet || (slot.state == Slot::State::open && !slot.session->is_equal())) --unequal_;
  if (slot.follows_third_hubs) --following_third_hubs_;
  restless_.erase(number);
  tick_sum_ -= slot.counted;
  ++dropped_;
  slot = {.state = Slot::State::dropped};
}

// ---- one keyspace ----

KeyspaceSession& SharedKeyspaces::open(std::uint32_t number) {
  Slot& slot = slots_[number];
  if (slot.state == Slot::State::open) return *slot.session;
  const bool must_tell = slot.state == Slot::State::unmet && tells_unmet_;
  KeyspaceSession& each = open_slot(slot);
  if (must_tell) {
    each.ask_for_status();
    link_.agenda.call(number);  // meet_next() no longer finds it, and the caller may only read it.
  }
  return each;
}

// Gives a slot that isn't open its session.
KeyspaceSession& SharedKeyspaces::open_slot(Slot& slot) {
  KeyspaceSession::Kept kept = std::exchange(slot.kept, {});
  ByteReader in(kept.bytes);
  slot.session = std::make_unique<KeyspaceSession>(link_, *this, *slot.keyspace, slot.terms, in,
                                                   std::move(kept.cuts), parts_);
  if (std::exchange(slot.state, Slot::State::open) == Slot::State::resting) {
    finish_count();
    slot.session->unpack(in, tick_part(*slot.keyspace) != slot.counted);
  } else {
    --unmet_;
    restless_.insert(slot.terms.number);
  }
  return *slot.session;
}

bool SharedKeyspaces::rest(KeyspaceSession& each) {
  Slot& slot = slots_[each.number()];
  if (!each.pack(slot.kept)) return false;
  slot.state = Slot::State::resting;
  slot.session.reset();
  return true;
}

std::uint32_t SharedKeyspaces::number_of(std::string_view name) const {
  const OpenKeyspace* const state = link_.keyspaces.find(name);
  return state == nullptr ? KeyspaceLists::none : lists_.at_place(state->place);
}

KeyspaceSession* SharedKeyspaces::find(std::string_view name) { return find_number(number_of(name)); }

KeyspaceSession* SharedKeyspaces::find_listed(std::uint32_t theirs) {
  return find_number(lists_.at_theirs(theirs));
}

KeyspaceSession* SharedKeyspaces::find_number(std::uint32_t number) {
  collect_expired();
  return number == KeyspaceLists::none ? nullptr : &open(number);
}

// Returns null unless the keyspace is shared and open.
const KeyspaceSession* SharedKeyspaces::find_open(const OpenKeyspace* state) const {
  const std::uint32_t number = state == nullptr ? KeyspaceLists::none : lists_.at_place(state->place);
  return number == KeyspaceLists::none ? nullptr : slots_[number].session.get();
}

bool SharedKeyspaces::has_rival(const OpenKeyspace* agreed) const {
  const KeyspaceSession* const each = find_open(agreed);
  return each != nullptr && RivalOrders::is_in_version(each->keyspace(), each->peer());
}

bool SharedKeyspaces::accepts_changes(const OpenKeyspace& state) const {
  const std::uint32_t number = lists_.at_place(state.place);
  if (number == KeyspaceLists::none) return false;
  const Slot& slot = slots_[number];
  return slot.terms.here >= Access::write && (slot.session == nullptr || !slot.session->is_stuck());
}

std::optional<LocalVersion> SharedKeyspaces::compared_version(std::uint32_t number) const {
  const Slot& slot = slots_[number];
  if (slot.state == Slot::State::resting) return slot.keyspace->persisted_version();
  if (slot.session == nullptr || !slot.session->has_compared()) return std::nullopt;
  return slot.session->peer().version().known;
}

void SharedKeyspaces::look_at(KeyspaceSession& each) {
  count_soon(slots_[each.number()]);
  link_.agenda.call(each.number());
  schedule(each);
}

void SharedKeyspaces::look_soon(KeyspaceSession& each) {
  count_soon(slots_[each.number()]);
  link_.agenda.call(each.number());
  schedule_soon(each);
}

// A keyspace that streams is unequal and can't rest, so only its deadline and its wish for changes grow
// stale.
void SharedKeyspaces::schedule_soon(KeyspaceSession& each) {
  if (!each.is_streaming()) return schedule(each);
  if (unscheduled_ != each.number()) finish_schedule();
  unscheduled_ = each.number();
}

void SharedKeyspaces::finish_schedule() {
  if (unscheduled_ != KeyspaceLists::none) schedule(*slots_[unscheduled_].session);
}

// Notes whether the keyspace is equal, and when to look at it next. Call it after each change of `each`.
void SharedKeyspaces::schedule(KeyspaceSession& each) {
  if (unscheduled_ == each.number()) unscheduled_ = KeyspaceLists::none;
  const bool was_equal = each.is_equal();
  each.refresh();
  if (each.is_equal() != was_equal) was_equal ? ++unequal_ : --unequal_;
  // The peer's digests may show that it has more, although its version names no such actor yet.
  const auto is_behind = [this](std::uint32_t number) {
    const Slot& slot = slots_[number];
    if (slot.session == nullptr) return false;
    const std::optional<DigestPair>& theirs = slot.session->peer().digests();
    return theirs && *theirs != slot.keyspace->persisted_digests();
  };
  if (!was_equal && unequal_ == 0 && std::ranges::none_of(restless_, is_behind)) ++times_equal_;
  if (each.is_at_rest()) {
    restless_.erase(each.number());
  } else {
    restless_.insert(each.number());
  }
  const bool follows = each.follows_third_hubs();
  if (std::exchange(slots_[each.number()].follows_third_hubs, follows) != follows)
    follows ? ++following_third_hubs_ : --following_third_hubs_;
  link_.agenda.set_due(each.number(), each.due());
}

// ---- events ----

void SharedKeyspaces::look_for_changes() {
  call_changed();
  finish_schedule();
}

void SharedKeyspaces::call_changed() {
  collect_expired();
  const std::uint64_t members = parts_.members.revision();
  if (std::exchange(members_seen_, members) != members)
    for (std::uint32_t number = 0; number < slots_.size(); ++number) link_.agenda.call(number);
  ChangeOrder& changes = parts_.work.changes;
  if (changes_seen_ == changes.end()) return;
  const std::uint64_t since = std::exchange(changes_seen_, changes.end());
  // Looking at a keyspace may note another change, which the next call sees.
  absl::InlinedVector<std::uint32_t, 4> changed;
  if (link_.listener.is_narrow()) {
    for (const std::uint32_t number : link_.listener.take_changed()) changed.push_back(number);
  } else {
    changes.for_each_since(since, [&](ChangeOrder::Item& item) {
      changed.push_back(lists_.at_place(static_cast<KeyspaceState&>(item).place));
    });
  }
  for (const std::uint32_t number : changed) {
    if (number == KeyspaceLists::none || is_dropped(number)) continue;
    look_soon(open(number));
    // If a device's active hub is silent, only a tick of this reserve hub shows that a change exists.
    if (link_.peer.wants() == Feed::Kind::none && !link_.relaying.pace().has_relays()) ticks_.hasten();
  }
}

void SharedKeyspaces::call_riders() {
  for (const std::uint32_t number : link_.acks.take_riders()) {
    if (slots_[number].session == nullptr) continue;
    slots_[number].session->hurry_acknowledgement();
    link_.agenda.call(number);
  }
}

bool SharedKeyspaces::follows_third_hubs() {
  finish_schedule();
  return following_third_hubs_ > 0 || !has_met_all() || !parts_.members.all().empty();
}

// Notes the passes that other links took from this one.
void SharedKeyspaces::collect_expired() {
  if (!link_.borrower.has_expired()) return;
  for (const PassBorrower::Expired& expired : link_.borrower.take_expired()) {
    KeyspaceSession& each = open(expired.keyspace);
    each.handle_expired(expired);
    schedule(each);
  }
}

void SharedKeyspaces::handle_timeout(Time now) {
  look_for_changes();
  const bool is_tick = now.monotonic >= ticks_.due();
  if (is_tick) send_tick(now);
  std::vector<std::uint32_t> numbers = link_.agenda.take_due(now.monotonic);
  if (is_tick) {
    meets_left_ = meets_max;
    numbers.insert(numbers.end(), restless_.begin(), restless_.end());
    std::sort(numbers.begin(), numbers.end());
    numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  }
  for (const std::uint32_t number : numbers) {
    KeyspaceSession& each = open(number);
    // A device whose data hasn't changed wouldn't answer the tick of its reserve hub.
    if (is_tick && link_.peer.wants() == Feed::Kind::none) each.handle_unequal_tick(true);
    each.handle_due(now);
    if (link_.is_outdated()) return;
    link_.agenda.call(number);
    schedule(each);
  }
  // This work may have brought the tick forward, but no deadline may stay in the past.
  look_for_changes();
  ticks_.defer_past(now.monotonic);
}

void SharedKeyspaces::review_first_syncs() {
  for (const Slot& slot : slots_) {
    const bool is_met = slot.state == Slot::State::open || slot.state == Slot::State::resting;
    if (is_met && slot.keyspace->delivery.awaits_first_sync()) look_at(open(slot.terms.number));
  }
}

// Keyspaces at rest have nothing to push.
void SharedKeyspaces::handle_feed() {
  for (const std::uint32_t number : restless_) {
    open(number).handle_feed();
    link_.agenda.call(number);
  }
}

void SharedKeyspaces::call_restless() {
  for (const std::uint32_t number : restless_) link_.agenda.call(number);
}

SharedKeyspaces::Millis SharedKeyspaces::due() {
  look_for_changes();
  return std::min(ticks_.due(), link_.agenda.next_due());
}

bool SharedKeyspaces::send_next(Time now) {
  Agenda& agenda = link_.agenda;
  while (!agenda.empty() || meet_next()) {
    if (is_dropped(agenda.front())) {
      agenda.finish_front();
      continue;
    }
    KeyspaceSession& each = open(agenda.front());
    ++link_.metrics.keyspaces_looked_at;
    const bool sent = each.send_next(now);
    sent ? agenda.defer_front() : agenda.finish_front();
    schedule_soon(each);
    if (sent) {
      ++turns_;
      return true;
    }
    if (each.is_equal()) rest(each);
  }
  return false;
}

}  // namespace syncline

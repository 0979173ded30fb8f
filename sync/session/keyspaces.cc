// Finds the keyspaces that a session must look at, and when. Nearly all may be idle, so the work must grow
// with what changes, not with the number of keyspaces.
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"
#include "wire/column.h"

namespace syncline {

Digest tick_part(const KeyspaceState& keyspace) {
  const DigestPair& pair = keyspace.persisted_digests();
  // Allocates once, because this runs for every change on every link.
  std::string buffer(4 * varint_bytes_max + keyspace.name.size(), '\0');
  char* at = buffer.data();
  for (const std::uint64_t word : {pair.context.low, pair.context.high, pair.state.low, pair.state.high})
    at += write_varint(at, word);
  at += keyspace.name.copy(at, keyspace.name.size());
  const std::string_view bytes(buffer.data(), at);
  return {hash_bytes(bytes, 1), hash_bytes(bytes, 2)};
}

Session::Impl::Shared* Session::Impl::find_shared(const KeyspaceState* keyspace) {
  if (keyspace == nullptr) return nullptr;
  collect_expired();
  const std::uint32_t number = lists.at_place(keyspace->place);
  return number == KeyspaceLists::none ? nullptr : &open(number);
}

void Session::Impl::share(KeyspaceState& keyspace, const KeyspaceLists::Match& match) {
  Slot& slot = shared.slots.emplace_back();
  slot.state = &keyspace;
  slot.terms = {match.number, match.mine, peer.rules().of(keyspace.name), match.access};
  if (slot.terms.peer < Access::carry) {
    keyspace.safe.add_device();
    if (options.has_hubs) keyspace.safe.expect_hubs();
  }
  core.note_access(keyspace, match.access);
  keyspace.deliveries.set_device(options.attached && core.work.writes_as);
  put_varint(slot.kept, keyspace.persisted_log_end());
  put_varint(slot.kept, keyspace.persisted_passes());
  ++shared.unmet;
  ++shared.unequal;
  count(slot);
  // If this store has changes that no peer acknowledged, they must be compared with the peer's first
  // (own_work_gate.h).
  if (match.hash == slot.counted && keyspace.own_work.all_sent()) {
    Shared& each = open(match.number, false);
    each.gate.open_at_once();
    each.gate.learn({keyspace.persisted_version(), {}});
    if (match.access < Access::carry || keyspace.deliveries.are_tracked()) {
      keyspace.note_deliveries(peer.store(), keyspace.persisted_version());
      core.queue_events(keyspace);  // The log may drop changes that two hubs have.
    }
    each.peer.assume_equal();
    schedule(each);
    if (!rest(each)) agenda.call(match.number);
  } else if (ticks.begun) {  // Too late for the first tick.
    Shared& each = open(match.number);
    each.status.request(Reason::ask);
    look_at(each);
  }
}

void Session::Impl::look_for_changes() {
  collect_expired();
  const std::uint64_t members_changed = core.members.revision;
  if (std::exchange(shared.members_seen, members_changed) != members_changed)
    for (std::uint32_t number = 0; number < shared.slots.size(); ++number) agenda.call(number);
  ChangeOrder& changes = core.work.changes;
  if (shared.changes_seen == changes.end()) return;
  changes.for_each_since(shared.changes_seen, [this](ChangeOrder::Item& item) {
    Shared* const each = find_shared(&static_cast<KeyspaceState&>(item));
    if (each == nullptr) return;
    look_at(*each);
    // If a device's active hub is silent, only a tick of this reserve hub shows that a change exists.
    if (peer.wants() == Feed::Kind::none && ticks.sent)
      ticks.due = std::min(ticks.due, *ticks.sent + options.tick_interval * 2 / 3);
  });
  shared.changes_seen = changes.end();
}

void Session::Impl::count(Slot& slot) {
  const Digest part = tick_part(*slot.state);
  shared.tick_sum -= std::exchange(slot.counted, part);
  shared.tick_sum += part;
}

void Session::Impl::look_at(Shared& each) {
  count(shared.slots[each.terms.number]);
  each.wake();
  schedule(each);
}

// ---- keyspaces at rest ----
//
// Of a keyspace at rest the session keeps only a few numbers: how far it read the log, and how many passes it
// noted. If both sides were equal, it also keeps which digest pair it sent, the version of both sides, and
// the names of actors. As long as nothing changes, everything else follows from the keyspace.

Session::Impl::Shared& Session::Impl::open(std::uint32_t number, bool may_ask) {
  Slot& slot = shared.slots[number];
  if (slot.open != nullptr) return *slot.open;
  const std::string kept = std::exchange(slot.kept, {});
  ByteReader in(kept);
  const std::uint64_t push_cursor = *in.varint();
  slot.open = std::make_unique<Shared>(*this, *slot.state, slot.terms, push_cursor, *in.varint(),
                                       std::move(slot.cuts));
  Shared& each = *slot.open;
  if (std::exchange(slot.is_unmet, false)) {
    --shared.unmet;
    if (shared.tells_unmet && may_ask) each.status.request(Reason::ask);
    shared.restless.insert(number);
    return each;
  }
  const bool changed = tick_part(*slot.state) != slot.counted;
  each.status.unpack(in, changed);
  each.peer.unpack(in, changed);
  each.names.unpack(in);
  each.gate.resume_open();
  each.is_equal = true;
  return each;
}

bool Session::Impl::keep(const Shared& each, std::string& kept) const {
  const KeyspaceState& state = each.state;
  const bool idle = each.peer.has_version() && is_at_rest(each) && !each.gate.has_offered() &&
                    state.own_work.all_sent() && due_of(each) == Agenda::never && each.status.can_rest() &&
                    each.receiver.can_rest() && each.pusher.is_at_end();
  if (!idle) return false;
  put_varint(kept, state.persisted_log_end());
  put_varint(kept, each.status.passes_seen());
  each.status.pack(kept);
  return each.peer.pack(kept) && each.names.pack(kept);
}

bool Session::Impl::rest(Shared& each) {
  std::string kept;
  if (!keep(each, kept)) return false;
  Slot& slot = shared.slots[each.terms.number];
  slot.kept = kept;
  slot.cuts = each.cuts.take_kept();
  slot.open.reset();
  return true;
}

// Schedules the next keyspace that wasn't compared yet. Each takes memory until both sides are equal, so only
// `SharedKeyspaces::meets_max` are compared at once. Returns false if none is left, or if the peer must
// answer first.
bool Session::Impl::meet_next() {
  const bool full = shared.unequal - shared.unmet >= SharedKeyspaces::meets_max;
  if (!shared.tells_unmet || shared.unmet == 0 || (full && shared.meets_left == 0)) return false;
  if (full) --shared.meets_left;
  while (!shared.slots[shared.next_unmet].is_unmet) ++shared.next_unmet;
  agenda.call(shared.next_unmet);
  return true;
}

// Finds out why ticks differ although all keyspaces seemed equal. Call it with each tick of the peer;
// `silent` means that this was the case.
//
// While a change is on its way, that is normal. If it lasts, one side is wrong about a keyspace. So this side
// sends its status of all keyspaces, some with each tick.
void Session::Impl::doubt(bool silent) {
  ticks.silent = silent ? ticks.silent + 1 : 0;
  if (ticks.silent < Ticks::silent_max || shared.slots.empty()) return;
  // The next keyspaces follow at the next silent tick.
  ticks.silent = Ticks::silent_max - 1;
  for (std::size_t left = std::min(SharedKeyspaces::meets_max, shared.slots.size()); left > 0; --left) {
    Shared& each = open(ticks.next_doubted);
    each.status.request(Reason::ask);
    agenda.call(ticks.next_doubted);
    ticks.next_doubted = static_cast<std::uint32_t>((ticks.next_doubted + 1) % shared.slots.size());
  }
}

// ---- schedule of open keyspaces ----

void Session::Impl::schedule(Shared& each) {
  each.state.own_work.note_acknowledged(each.peer.version().known);
  const KeyspaceState& state = each.state;
  const bool equal =
      each.gate.is_open() && state.is_persisted() && state.leaves.lost().empty() && each.peer.is_equal();
  if (std::exchange(each.is_equal, equal) != equal) equal ? --shared.unequal : ++shared.unequal;
  if (is_at_rest(each)) {
    shared.restless.erase(each.terms.number);
  } else {
    shared.restless.insert(each.terms.number);
  }
  agenda.set_due(each.terms.number, due_of(each));
}

// Returns whether there is nothing to do until something happens.
bool Session::Impl::is_at_rest(const Shared& each) const {
  const KeyspaceState& state = each.state;
  return each.is_equal && each.receiver.is_content() && each.status.is_idle() &&
         each.sender.state() == PassSender::State::idle &&
         !state.stability.has_to_advance(state.persisted_digests().context, core.members.list);
}

// Returns when to look at the keyspace next if nothing happens before.
Session::Impl::Millis Session::Impl::due_of(const Shared& each) const {
  Millis due = Agenda::never;
  if (each.status.due()) due = std::min(due, *each.status.due());
  due = std::min(due, each.pusher.due());
  if (!each.believes() && each.state.safe.due()) due = std::min(due, *each.state.safe.due());
  due = std::min(due, each.cuts.due());
  return std::min(due, each.receiver.due(is_apart(each)));
}

void Session::Impl::handle_due(Shared& each, Time now) {
  meet_strangers(each);
  each.status.handle_due(now);  // poll_frame() sends them when there is room.
  // poll_frame() also sends what members have.
  each.cuts.handle_due(now);
  each.receiver.handle_due(now);
  each.sender.handle_due(now);
  each.pusher.tend_deliveries(now);
  each.shown_log_end(now);  // Another session may have begun to wait, and ended since.
  evaluate(each, now);
  if (is_void()) return;
  each.wake();
  schedule(each);
}

}  // namespace syncline

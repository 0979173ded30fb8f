// Compares all shared keyspaces by one hash, and finds out which ones differ.
#include <algorithm>
#include <utility>
#include <vector>

#include "sync/session/shared_keyspaces.h"
#include "wire/column.h"

namespace syncline {

Digest tick_part(std::string_view name, const DigestPair& pair) {
  std::string buffer(4 * varint_bytes_max + name.size(), '\0');
  char* at = buffer.data();
  for (const std::uint64_t word : {pair.context.low, pair.context.high, pair.state.low, pair.state.high})
    at += write_varint(at, word);
  at += name.copy(at, name.size());
  const std::string_view bytes(buffer.data(), at);
  return {hash_bytes(bytes, 1), hash_bytes(bytes, 2)};
}

// Plans to update the keyspace's part of the tick.
void SharedKeyspaces::count_soon(const Slot& slot) {
  if (uncounted_.number != slot.terms.number) finish_count();
  uncounted_ = {slot.terms.number, slot.keyspace->persisted_digests()};
}

void SharedKeyspaces::finish_count() {
  if (uncounted_.number == KeyspaceLists::none) return;
  Slot& slot = slots_[std::exchange(uncounted_.number, KeyspaceLists::none)];
  const Digest part = tick_part(slot.keyspace->name(), uncounted_.digests);
  tick_sum_ -= std::exchange(slot.counted, part);
  tick_sum_ += part;
}

const Digest& SharedKeyspaces::hash() {
  finish_count();
  return tick_sum_;
}

void SharedKeyspaces::begin_ticks(Time now) {
  if (ticks_.begin()) send_tick(now);
}

void SharedKeyspaces::send_tick(Time now) {
  look_for_changes();
  link_.outbox.send(Tick{hash()});
  ticks_.note_sent(now.monotonic, hash());
  call_riders();
}

bool SharedKeyspaces::compare(const Digest& theirs, Time now) {
  look_for_changes();
  const bool is_equal = theirs == hash();
  ++link_.progress.ticks_heard;
  if (is_equal) {
    ++times_equal_;
    ++link_.progress.equal_ticks;
    ++link_.metrics.ticks_equal;
    handle_equal_tick(now);
  } else {
    ++link_.metrics.ticks_unequal;
    handle_unequal_tick();
  }
  return is_equal;
}

void SharedKeyspaces::handle_equal_tick(Time now) {
  for (const std::uint32_t number : std::vector<std::uint32_t>(restless_.begin(), restless_.end())) {
    KeyspaceSession& each = open(number);
    each.handle_equal_tick(now);
    if (link_.is_outdated()) return;
    schedule(each);
    link_.agenda.call(number);
  }
  doubt(false);
  // The tick also covers the keyspaces that weren't compared yet.
  for (std::uint32_t number = 0; unmet_ > 0 && number < slots_.size(); ++number) {
    if (slots_[number].state != Slot::State::unmet) continue;
    KeyspaceSession& each = open(number);
    each.handle_equal_tick(now);
    if (link_.is_outdated()) return;
    schedule(each);
    if (!rest(each)) link_.agenda.call(number);
  }
}

void SharedKeyspaces::tell_changes() {
  look_for_changes();
  for (const std::uint32_t number : restless_) open(number).handle_unequal_tick(true);
}

void SharedKeyspaces::handle_unequal_tick() {
  const bool answers_come = std::exchange(answers_come_, false);
  // The answers may only be waiting in a slow link. So few keyspaces ask again with each tick, in turn.
  constexpr std::size_t repeats_max = 16;
  const std::uint64_t turns = 1 + restless_.size() / repeats_max;
  std::uint64_t turn = ++unequal_ticks_;
  for (const std::uint32_t number : restless_)
    open(number).handle_unequal_tick(answers_come || turn++ % turns != 0);
  tells_unmet_ = true;
  doubt(restless_.empty() && unmet_ == 0);
}

// Schedules the next keyspace that wasn't compared yet. Each takes memory until both sides are equal, so only
// `meets_max` are compared at once. Returns false if none is left, or if the peer must
// answer first.
bool SharedKeyspaces::meet_next() {
  const bool full = unequal_ - unmet_ >= meets_max;
  if (!tells_unmet_ || unmet_ == 0 || (full && meets_left_ == 0)) return false;
  if (full) --meets_left_;
  while (slots_[next_unmet_].state != Slot::State::unmet) ++next_unmet_;
  link_.agenda.call(next_unmet_);
  return true;
}

// Finds out why ticks differ although all keyspaces seemed equal. Call it with each tick of the peer;
// `silent` means that this was the case.
//
// While a change is on its way, that is normal. If it lasts, one side is wrong about a keyspace. So this side
// sends its status of all keyspaces, some with each tick.
void SharedKeyspaces::doubt(bool silent) {
  silent_ticks_ = silent ? silent_ticks_ + 1 : 0;
  if (silent_ticks_ < silent_ticks_max || slots_.empty()) return;
  // The next keyspaces follow at the next silent tick.
  silent_ticks_ = silent_ticks_max - 1;
  for (std::size_t left = std::min(meets_max, slots_.size()); left > 0; --left) {
    if (!is_dropped(next_doubted_)) {
      open(next_doubted_).ask_for_status();
      link_.agenda.call(next_doubted_);
    }
    next_doubted_ = static_cast<std::uint32_t>((next_doubted_ + 1) % slots_.size());
  }
}

}  // namespace syncline

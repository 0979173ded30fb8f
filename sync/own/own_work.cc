#include "sync/own/own_work.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/row.h"

namespace syncline {

void OwnWork::write_as(std::uint32_t actor) {
  actor_ = actor;
  acknowledged_ = 0;
  borrowed_at_.reset();
}

void OwnWork::borrow(std::uint32_t actor, std::uint64_t last) {
  actor_ = actor;
  acknowledged_ = last;
  borrowed_at_ = last;
}

const OwnWork::Unsent* OwnWork::find(const IndexedDot& dot) const {
  const auto found = std::find_if(unsent_.rbegin(), unsent_.rend(), [&](const Unsent& each) {
    return each.actor == dot.actor && each.sent < dot.counter;
  });
  return found == unsent_.rend() ? nullptr : &*found;
}

void OwnWork::note_change(std::uint32_t actor, std::uint64_t first, std::uint64_t last, bool has_fronts) {
  if (borrowed_at_) return;
  // A change may build on unsent ones of another front. Then it must move with them.
  if (has_link() && (!has_fronts || all_sent())) return;
  auto newest = unsent_.rbegin();
  while (newest != unsent_.rend() && newest->actor != actor) ++newest;
  const bool goes_on = newest != unsent_.rend() && !newest->copied;
  if (goes_on && (newest->last + 1 == first || unsent_.size() >= stretches_max)) {
    newest->last = last;
  } else {
    unsent_.push_back({actor, first - 1, last, false});
  }
}

void OwnWork::raise_sent(std::uint32_t actor, std::uint64_t counter) {
  for (Unsent& each : unsent_)
    if (each.actor == actor) each.sent = std::max(each.sent, counter);
  std::erase_if(unsent_, [](const Unsent& each) { return each.sent >= each.last; });
}

bool OwnWork::handle_received(const LocalVersion& peer, const LocalVersion& own) {
  const Stretches before = unsent_;
  for (const Unsent& each : before) raise_sent(each.actor, std::min(peer[each.actor], own[each.actor]));
  return unsent_ != before;
}

void OwnWork::forget(const IndexedDot& last) { raise_sent(last.actor, last.counter); }

std::string OwnWork::to_bytes(const Stretches& unsent) {
  std::string bytes;
  for (const Unsent& each : unsent) {
    put_varint(bytes, std::uint64_t{each.actor} << 1 | (each.copied ? 1 : 0));
    put_varint(bytes, each.sent);
    put_varint(bytes, each.last - each.sent);
  }
  return bytes;
}

Result<OwnWork::Stretches> OwnWork::from_bytes(std::string_view bytes, std::uint32_t actors) {
  Stretches unsent;
  for (ByteReader in(bytes); in.left() > 0;) {
    const auto actor = in.varint();
    const auto sent = in.varint();
    const auto changes = in.varint();
    if (!actor || !sent || !changes || *actor >> 1 >= actors || *changes == 0 || *sent >= pending_counter ||
        *changes >= pending_counter - *sent)
      return failure(Errc::damaged, "unsent changes with an impossible actor or counter");
    unsent.push_back({static_cast<std::uint32_t>(*actor >> 1), *sent, *sent + *changes, (*actor & 1) != 0});
  }
  return unsent;
}

}  // namespace syncline

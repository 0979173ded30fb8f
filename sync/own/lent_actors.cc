#include "sync/own/lent_actors.h"

#include <algorithm>

#include "sync/loan.h"

namespace syncline {

const LentActors::Lent* LentActors::of_slot(std::uint32_t slot) const {
  for (const Lent& each : lent_)
    if (each.slot == slot) return &each;
  return nullptr;
}

const LentActors::Lent* LentActors::of_actor(std::uint32_t actor) const {
  for (const Lent& each : lent_)
    if (each.actor == actor) return &each;
  return nullptr;
}

bool LentActors::is_foreign(const IndexedDot& dot) const {
  const Lent* const lent = of_actor(dot.actor);
  return lent != nullptr && dot.counter > lent->last;
}

void LentActors::note_change(const IndexedDot& last) {
  for (Lent& each : lent_)
    if (each.actor == last.actor) each.last = last.counter;
}

void LentActors::note_front(std::uint32_t actor, std::uint64_t front) {
  for (Lent& each : lent_)
    if (each.actor == actor) each.front = front;
}

void LentActors::note_acknowledged(const LocalVersion& peer) {
  for (Lent& each : lent_) each.acknowledged = std::clamp(peer[each.actor], each.acknowledged, each.last);
}

void LentActors::append_bytes(std::string& out) const {
  for (const Lent& each : lent_) {
    put_varint(out, each.slot);
    put_varint(out, each.actor);
    put_varint(out, each.last);
    put_varint(out, each.last - each.acknowledged);
    put_varint(out, each.front);
  }
}

bool LentActors::restore(ByteReader& in, const LocalVersion& version, std::uint32_t actors) {
  while (in.left() > 0) {
    const auto slot = in.varint();
    const auto actor = in.varint();
    const auto last = in.varint();
    const auto pending = in.varint();
    const auto front = in.varint();
    if (!slot || !actor || !last || !pending || !front) return false;
    if (*slot >= Loan::slots_max || *actor >= actors || *pending > *last) return false;
    const Lent lent{static_cast<std::uint32_t>(*slot), static_cast<std::uint32_t>(*actor), *last,
                    *last - *pending, *front};
    if (of_slot(lent.slot) != nullptr || has(lent.actor) || version[lent.actor] != lent.last) return false;
    lent_.push_back(lent);
  }
  return true;
}

}  // namespace syncline

#include "sync/own/offline_prints.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/row.h"

namespace syncline {

const std::vector<ChangePrint>& OfflinePrints::of(std::uint32_t actor) const {
  static const std::vector<ChangePrint> none;
  const auto known = actors_.find(actor);
  return known == actors_.end() ? none : known->second.prints;
}

void OfflinePrints::add(std::uint32_t actor, const ChangePrint& print, std::uint64_t persisted) {
  Actor& known = actors_[actor];
  auto& prints = known.prints;
  auto at = prints.end();
  while (at != prints.begin() && std::prev(at)->last > print.last) --at;
  if (at != prints.begin() && std::prev(at)->last == print.last) return;  // Known.
  prints.insert(at, print);
  const auto has_too_many = [&] {
    return prints.size() > held_max || (prints.size() > kept_max && prints[kept_max].last <= persisted);
  };
  while (has_too_many()) prints.erase(prints.begin());
  known.changed = true;
}

void OfflinePrints::take(Prints::Known theirs, const ActorTable& actors, const LocalVersion& persisted) {
  if (const std::uint32_t actor = actors.find(theirs.actor); actor != ActorTable::none) {
    for (const ChangePrint& print : theirs.prints) add(actor, print, persisted[actor]);
    return;
  }
  const std::size_t left_out = theirs.prints.size() - std::min(theirs.prints.size(), kept_max);
  theirs.prints.erase(theirs.prints.begin(), theirs.prints.begin() + static_cast<std::ptrdiff_t>(left_out));
  strangers_.push_back(std::move(theirs));
  if (strangers_.size() > strangers_max) strangers_.pop_front();
}

void OfflinePrints::meet_strangers(const ActorTable& actors, const LocalVersion& persisted) {
  if (strangers_.empty()) return;
  for (Prints::Known& theirs : std::exchange(strangers_, {})) take(std::move(theirs), actors, persisted);
}

void OfflinePrints::forget_above(std::uint32_t actor, std::uint64_t counter) {
  const auto known = actors_.find(actor);
  if (known == actors_.end()) return;
  if (std::erase_if(known->second.prints, [&](const ChangePrint& print) { return print.last > counter; }) > 0)
    known->second.changed = true;
}

void OfflinePrints::undo(const LocalVersion& version, std::uint32_t actors) {
  actors_.erase(actors_.lower_bound(actors), actors_.end());
  for (auto& [actor, each] : actors_) {
    forget_above(actor, version[actor]);
    each.changed = true;  // The last record with them may have failed.
  }
}

std::string OfflinePrints::to_bytes(const Actor& actor) {
  std::string bytes;
  std::uint64_t before = 0;
  for (const ChangePrint& print : actor.prints) {
    put_varint(bytes, print.last - std::exchange(before, print.last));
    put_varint(bytes, print.hash);
  }
  return bytes;
}

std::vector<std::pair<std::uint32_t, std::string>> OfflinePrints::take_changed() {
  std::vector<std::pair<std::uint32_t, std::string>> changed;
  for (auto& [actor, each] : actors_)
    if (std::exchange(each.changed, false)) changed.emplace_back(actor, to_bytes(each));
  return changed;
}

std::vector<std::pair<std::uint32_t, std::string>> OfflinePrints::all() const {
  std::vector<std::pair<std::uint32_t, std::string>> all;
  for (const auto& [actor, each] : actors_) all.emplace_back(actor, to_bytes(each));
  return all;
}

bool OfflinePrints::restore(std::uint32_t actor, std::string_view bytes) {
  Actor& known = actors_[actor];
  std::uint64_t last = 0;
  for (ByteReader in(bytes); in.left() > 0;) {
    const auto step = in.varint();
    const auto hash = in.varint();
    if (!step || *step == 0 || *step >= pending_counter - last || !hash || *hash > ~std::uint32_t{0})
      return false;
    last += *step;
    known.prints.push_back({last, static_cast<std::uint32_t>(*hash)});
  }
  return known.prints.size() <= held_max;
}

}  // namespace syncline

#include "crdt/bounded_logic.h"

namespace syncline::bounded {

void Reading::see(std::string_view at, std::span<const LiveDotView> live) {
  const auto first = ActorId::from(at.substr(1, ActorId::size_bytes));
  const auto second = ActorId::from(at.size() > 1 + ActorId::size_bytes ? at.substr(1 + ActorId::size_bytes)
                                                                        : std::string_view());
  if (!first) return;
  Newest newest{at.front() == gift_mark && second ? *second : *first, 0, {}};
  for (const LiveDotView& dot : live) newest.see(dot);
  if (newest.counter == 0) return;
  if (at.front() == own_mark && !second) {
    if (const auto own = own_from(newest.bytes)) take(*first, *own);
  } else if (second && (at.front() == gift_mark || at.front() == takeover_mark)) {
    const auto rights = total_from(newest.bytes);
    if (!rights) return;
    exists = true;
    held[*first] += *rights;
    // The giver's own leaf already says what it gave.
    if (at.front() == takeover_mark) held[*second] -= *rights;
  }
}

void Reading::take(const ActorId& actor, const Own& own) {
  exists = true;
  total += Wide{own.added} - Wide{own.spent};
  held[actor] += Wide{own.added} - Wide{own.spent} - Wide{own.given};
}

Error lacking(const char* operation, Place place, const Reading& reading, const ActorId& self,
              std::int64_t by) {
  constexpr std::size_t told_max = 4;
  std::vector<std::pair<Wide, ActorId>> others;
  for (const auto& [actor, rights] : reading.held) {
    if (actor != self && rights > 0) others.emplace_back(-rights, actor);
  }
  std::sort(others.begin(), others.end());
  const auto mine = reading.held.find(self);
  std::string why = std::to_string(by) + " asked for, " +
                    std::to_string(mine == reading.held.end() ? 0 : clamp(mine->second)) + " held here";
  for (std::size_t i = 0; i < others.size() && i < told_max; ++i)
    why += ", " + std::to_string(clamp(-others[i].first)) + " by " + to_string(others[i].second);
  if (others.size() > told_max) why += " and others";
  return refused(Errc::no_rights, operation, Type::bounded_counter, place, why);
}

}  // namespace syncline::bounded

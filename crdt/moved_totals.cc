#include "crdt/moved_totals.h"

#include <algorithm>

#include "crdt/reading.h"

namespace syncline {
namespace {

using counter::Share;
using counter::Totals;

std::uint64_t grown(std::uint64_t before, std::uint64_t after) { return after - std::min(before, after); }
// The totals of one actor always fit into 64 bits. Their sum may not.
void add(std::uint64_t& sum, std::uint64_t by) { sum += std::min(by, ~std::uint64_t{0} - sum); }

Share share_of(const ActorId& owner, std::span<const LiveDotView> live) {
  Share share;
  for (const LiveDotView& dot : live) share.see(owner, dot);
  return share;
}

Totals floor_of(std::span<const LiveDotView> live) {
  Totals floor;
  for (const LiveDotView& dot : live) see_floor(floor, dot);
  return floor;
}

bounded::Own own_of(const ActorId& owner, std::span<const LiveDotView> live) {
  bounded::Newest newest{owner, 0, {}};
  for (const LiveDotView& dot : live) newest.see(dot);
  return bounded::own_from(newest.bytes).value_or(bounded::Own());
}

[[gnu::noinline]] bool is_in_object_with_totals(std::string_view leaf) {
  // The last element has the object's type. It begins behind the last zero but one, unless it contains zeros.
  const std::size_t zero = leaf.size() < 3 ? std::string_view::npos : leaf.rfind('\0', leaf.size() - 3);
  if (zero != std::string_view::npos && leaf[zero + 1] == '\1' &&
      Type{static_cast<std::uint8_t>(leaf[zero + 2])} == Type::document)
    return false;
  const auto object = object_leaf(leaf);
  return object && traits_of(object->type).has_totals;
}

}  // namespace

bool MovedTotals::concern(std::string_view leaf) {
  // This runs for each row that is written offline. Usually the type behind the key decides.
  const std::size_t end = find_zero(leaf);
  if (end + 2 < leaf.size() && leaf[end + 1] == '\1') {
    const TypeTraits& outer = traits_of(Type{static_cast<std::uint8_t>(leaf[end + 2])});
    if (!outer.has_totals && !outer.can_nest) return false;
  }
  return is_in_object_with_totals(leaf);
}

bool MovedTotals::see(std::string_view leaf, std::span<const LiveDotView> before,
                      std::span<const LiveDotView> after) {
  if (!concern(leaf)) return false;
  const ObjectLeaf object = *object_leaf(leaf);
  std::string buffer;
  std::string_view element;
  if (!flat_element(leaf, object.prefix_size(), buffer, element) || element.empty()) return false;
  if (object.type == Type::histogram) return see_histogram(leaf, object, element, before, after);
  const auto owner = ActorId::from(element.substr(1, ActorId::size_bytes));
  if (object.type == Type::bounded_counter && element.front() != bounded::own_mark) return true;
  if (!owner || !former_.contains(*owner)) return false;
  Part& part = objects_[{std::string(object.place), object.type}][*owner];
  if (object.type == Type::bounded_counter) {
    part.own_before = own_of(*owner, before);
    part.own_after = own_of(*owner, after);
  } else if (element.front() == counter::share_mark) {
    part.has_share = true;
    part.share_before = share_of(*owner, before);
    part.share_after = share_of(*owner, after);
  } else {
    part.has_floor = true;
    part.floor_before = floor_of(before);
    part.floor_after = floor_of(after);
  }
  return true;
}

bool MovedTotals::see_histogram(std::string_view leaf, const ObjectLeaf& object, std::string_view element,
                                std::span<const LiveDotView> before, std::span<const LiveDotView> after) {
  const auto at = histogram::Element::from_bytes(element);
  if (!at || !former_.contains(at->owner)) return false;
  const BucketGroup was = histogram::counts_of(at->owner, before);
  const BucketGroup is = histogram::counts_of(at->owner, after);
  if (is == BucketGroup()) return false;  // A removal means the same under any actor.
  const bool removed = was.without(is) != BucketGroup();
  if (removed) emptied_.emplace_back(leaf);
  counted_[{std::string(object.place), at->group}].add(removed ? is : is.without(was));
  return true;
}

// A bounded counter's own leaf has no base. So the fresh actor gets what was added and spent since.
std::string MovedTotals::bounded_payload(const Parts& parts) {
  bounded::Own moved;
  for (const auto& [owner, part] : parts) {
    add(moved.added, grown(part.own_before.added, part.own_after.added));
    add(moved.spent, grown(part.own_before.spent, part.own_after.spent));
  }
  std::string payload;
  if (moved.added == 0 && moved.spent == 0) return payload;
  for (const std::uint64_t total : {moved.added, moved.spent, moved.given}) put_varint(payload, total);
  return payload;
}

// Returns the floor that removes the part of a share that the changes reset, or nothing if they didn't. Adds
// what the changes counted to `counted`.
std::optional<Totals> MovedTotals::move(const ActorId& owner, const Part& part, Totals& counted) const {
  const Share& was = part.share_before;
  const Share& is = part.share_after;
  if (!part.has_share) {  // A later actor of the store reset what had been sent.
    const bool reset = part.floor_after != part.floor_before && part.floor_after.at != 0;
    return reset ? std::optional(part.floor_after) : std::nullopt;
  }
  const bool gone = is.live == 0 || (part.has_floor && covers(part.floor_after, is));
  const bool restarted = !gone && is.totals.at > former_.at(owner);
  // Another front may have reset a part of the share while its owner went on counting.
  const Totals& floor = part.floor_after;
  const bool has_new_floor = !gone && floor != part.floor_before && floor.at >= is.totals.at;
  const bool resets_unsent = has_new_floor && floor.at > former_.at(owner);
  if (!gone) {
    const Totals start = resets_unsent ? floor : restarted ? Totals() : was.totals;
    add(counted.plus, grown(start.plus, is.totals.plus));
    add(counted.minus, grown(start.minus, is.totals.minus));
  }
  if (!gone && !restarted && !resets_unsent) return has_new_floor ? std::optional(floor) : std::nullopt;
  if (was.live == 0 || (part.has_floor && covers(part.floor_before, was))) return std::nullopt;
  return Totals{was.live, was.totals.plus, was.totals.minus};
}

std::vector<MovedTotals::Write> MovedTotals::writes(const ActorId& fresh) const {
  std::vector<Write> writes;
  std::string payload;
  char element[counter::element_bytes];
  for (const auto& [object, parts] : objects_) {
    const auto write = [&, &place = object.first, type = object.second](std::string_view at) {
      writes.push_back({leaf_key(Place::at(place), type, at), payload});
    };
    if (object.second == Type::bounded_counter) {
      payload = bounded_payload(parts);
      if (!payload.empty()) write(bounded::element(bounded::own_mark, fresh));
      continue;
    }
    Totals counted;
    for (const auto& [owner, part] : parts) {
      const std::optional<Totals> floor = move(owner, part, counted);
      if (!floor) continue;
      payload.resize(build_payload(payload, *floor).size());
      write(counter::build_element(element, counter::floor_mark, owner));
    }
    if (counted == Totals()) continue;
    payload.resize(build_payload(payload, counted).size());
    write(counter::build_element(element, counter::share_mark, fresh));
  }
  for (const auto& [at, group] : counted_) {
    payload.clear();
    group.append_bytes(payload);
    const auto own = histogram::Element{fresh, at.second}.to_bytes();
    if (!payload.empty())
      writes.push_back({leaf_key(Place::at(at.first), Type::histogram, {own.data(), own.size()}), payload});
  }
  for (const std::string& leaf : emptied_) writes.push_back({leaf, {}});
  std::sort(writes.begin(), writes.end(), [](const Write& a, const Write& b) { return a.leaf < b.leaf; });
  return writes;
}

}  // namespace syncline

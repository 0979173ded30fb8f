#include "sync/state/followed_sum.h"

#include "crdt/reading.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace syncline {
namespace {

// The path of a key has no type.
Type summed_type(std::string_view prefix) {
  return FollowedSum::is_key(prefix) ? Type() : Type{static_cast<std::uint8_t>(prefix.back())};
}

}  // namespace

std::uint64_t sum_of_dots(std::span<const LiveDotView> live) {
  std::uint64_t sum = 0;
  for (const LiveDotView& each : live)
    sum += XXH64(each.dot.actor.bytes.data(), ActorId::size_bytes, each.dot.counter);
  return sum;
}

bool FollowedSum::is_summed(Type type) {
  return is_resettable_counter(type) || type == Type::bounded_counter || type == Type::uniques ||
         type == Type::histogram;
}

std::optional<ActorId> FollowedSum::owner_of(std::string_view prefix, std::string_view leaf) {
  std::string buffer;
  std::string_view element;
  if (!is_resettable_counter(summed_type(prefix)) || !flat_element(leaf, prefix.size(), buffer, element) ||
      element.size() != counter::element_bytes)
    return std::nullopt;
  const bool is_part = element.front() == counter::share_mark || element.front() == counter::floor_mark;
  return is_part ? ActorId::from(element.substr(1)) : std::nullopt;
}

counter::Sum FollowedSum::part_of(std::string_view prefix, const ActorId& owner, ReadLeaf read) {
  std::string leaf;
  leaf.reserve(prefix.size() + escaped_bytes_max(counter::element_bytes));
  leaf.append(prefix).push_back(counter::share_mark);
  append_escaped(leaf, owner.view());
  counter::Part part{owner, {}, {}};
  read(leaf, [&](const LiveDotView& dot) { part.share.see(owner, dot); });
  leaf[prefix.size()] = counter::floor_mark;
  read(leaf, [&](const LiveDotView& dot) { counter::see_floor(part.floor, dot); });
  return counter::Sum::of(part);
}

FollowedSum::FollowedSum(std::string_view prefix, Scan scan) {
  if (is_resettable_counter(summed_type(prefix))) {
    struct {
      Scan scan;
    } reader{scan};
    for (const counter::Part& part : counter::scan_parts_under(reader, prefix)) {
      sum_.replace({}, counter::Sum::of(part));
      ++first_leaves_;
    }
    return;
  }
  if (summed_type(prefix) == Type::uniques) ranks_.resize(1);
  scan(prefix, [&](std::string_view leaf, std::span<const LiveDotView> live) {
    add_leaf(prefix, leaf, live, 1);
    ++first_leaves_;
    return true;
  });
}

// The share and the floor of an actor count only together. Each other leaf counts by itself.
void FollowedSum::catch_up(std::string_view prefix, ShowValue show, ReadLeaf read) {
  const auto take_counted = [&](std::string_view leaf, See see) {
    const auto noted = counted_.find(leaf);
    if (noted == counted_.end()) return read(leaf, see);
    show(noted->second, see);
    counted_.erase(noted);
  };
  std::vector<LiveDotView> live;
  const auto collect = [&live](const LiveDotView& dot) { live.push_back(dot); };
  while (!counted_.empty()) {
    const auto& [leaf, counted] = *counted_.begin();
    if (const std::optional<ActorId> owner = owner_of(prefix, leaf)) {
      const counter::Sum before = part_of(prefix, *owner, take_counted);
      sum_.replace(before, part_of(prefix, *owner, read));
      continue;
    }
    for (const int sign : {-1, 1}) {
      live.clear();
      sign < 0 ? show(counted, collect) : read(leaf, collect);
      add_leaf(prefix, leaf, live, sign);
    }
    counted_.erase(counted_.begin());
  }
}

void FollowedSum::add_leaf(std::string_view prefix, std::string_view leaf, std::span<const LiveDotView> live,
                           int sign) {
  const Type type = summed_type(prefix);
  counter::Sum own;
  std::string buffer;
  std::string_view element;
  if (is_key(prefix)) {
    own.total = detail::Wide{sum_of_dots(live)};
  } else if (!flat_element(leaf, prefix.size(), buffer, element) || element.empty()) {
    return;
  } else if (type == Type::uniques) {
    if (element.size() == 1) ranks_.front().add(uniques_registers(live), sign);
  } else if (type == Type::histogram) {
    if (const auto group = histogram::Element::from_bytes(element))
      for (const std::uint64_t count : histogram::counts_of(group->owner, live).counts)
        own.total += detail::Wide{count};
  } else if (type == Type::bounded_counter) {
    bounded::Reading one;
    one.see(element, live);
    own = {one.total, one.exists ? 1 : 0};
  }
  sign < 0 ? sum_.replace(own, {}) : sum_.replace({}, own);
}

std::optional<Value> FollowedSum::reading(std::string_view prefix) const {
  const std::int64_t number = ranks_.empty() ? counter::clamped_total(sum_.total) : ranks_.front().count();
  const bool exists = is_summary(summed_type(prefix)) ? number != 0 : sum_.shares > 0;
  return exists ? std::optional<Value>(number) : std::nullopt;
}

}  // namespace syncline

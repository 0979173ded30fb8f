// The rules of histograms, wherever their leaves are.
//
// Counts add up, so each actor writes its own leaves, and readers add them. A leaf has the counts of 64
// buckets in its one live dot. Its path element is its actor, then the number of the group, in two bytes.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "distribution.h"
#include "leaf_access.h"
#include "operation.h"

namespace syncline {

namespace histogram {

// Where a leaf counts, and for whom.
struct Element {
  static constexpr std::size_t size = ActorId::size_bytes + 2;

  ActorId owner;
  std::uint16_t group = 0;

  std::array<char, size> to_bytes() const {
    std::array<char, size> bytes{};
    owner.view().copy(bytes.data(), ActorId::size_bytes);
    bytes[size - 2] = static_cast<char>(group >> 8);
    bytes[size - 1] = static_cast<char>(group & 0xff);
    return bytes;
  }
  static std::optional<Element> from_bytes(std::string_view bytes) {
    if (bytes.size() != size) return std::nullopt;
    const unsigned high = static_cast<std::uint8_t>(bytes[size - 2]);
    const unsigned low = static_cast<std::uint8_t>(bytes[size - 1]);
    const Element element{*ActorId::from(bytes.substr(0, ActorId::size_bytes)),
                          static_cast<std::uint16_t>(high << 8 | low)};
    return element.group < Distribution::groups_end ? std::optional(element) : std::nullopt;
  }
};

// The counts in the newest dot of a leaf's owner. Only a lying peer writes other dots there.
struct Newest {
  ActorId owner;
  std::uint64_t counter = 0;
  BucketGroup counts;

  void see(const LiveDotView& dot) {
    if (dot.dot.actor != owner || dot.dot.counter < counter) return;
    counter = dot.dot.counter;
    counts = BucketGroup::from_bytes(dot.bytes).value_or(BucketGroup());
  }
};

// Returns what the leaf's owner counted there.
inline BucketGroup counts_of(const ActorId& owner, std::span<const LiveDotView> live) {
  Newest newest{owner, 0, {}};
  for (const LiveDotView& dot : live) newest.see(dot);
  return newest.counts;
}

}  // namespace histogram

// Adds to one of the writing actor's leaves.
template <LeafAccess A>
void histogram_add(A& access, Place place, std::uint16_t number, const BucketGroup& group) {
  const ActorId self = access.self();
  const auto element = histogram::Element{self, number}.to_bytes();
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, Type::histogram,
                                               std::string_view(element.data(), element.size())));
  histogram::Newest own{self, 0, {}};
  access.for_each_live(slot, [&own](const LiveDotView& dot) { own.see(dot); });
  own.counts.add(group);
  std::string& bytes = access.key_buffer();
  bytes.clear();
  own.counts.append_bytes(bytes);
  access.put(slot, 0, std::string_view(bytes));
}

// Counts a number. Fails the change with `invalid_argument` for a NaN or an infinity. Accesses one leaf.
template <LeafAccess A>
void histogram_add(A& access, Place place, double number) {
  const auto at = Distribution::bucket_of(number);
  if (!at) {
    return access.fail(refused(Errc::invalid_argument, "add to", Type::histogram, place,
                               "only finite numbers can be counted"));
  }
  BucketGroup group;
  group.counts[at->index] = 1;
  histogram_add(access, place, at->group, group);
}

template <LeafAccess A>
void histogram_add(A& access, Place place, const Distribution& numbers) {
  for (const auto& [number, group] : numbers.groups()) histogram_add(access, place, number, group);
}

// Returns what all actors counted. O(leaves).
template <LeafReader R>
Distribution histogram_distribution(R& reader, Place place) {
  const std::string prefix = leaf_prefix(place, Type::histogram);
  std::string buffer;
  Distribution all;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view bytes;
                if (!flat_element(leaf, prefix.size(), buffer, bytes)) return true;
                if (const auto element = histogram::Element::from_bytes(bytes))
                  all.add(element->group, histogram::counts_of(element->owner, live));
                return true;
              });
  return all;
}

// Returns whether `live` may be at this path element of a histogram's leaf.
inline bool histogram_dot_is_valid(std::string_view bytes, const LiveDot& live) {
  const auto element = histogram::Element::from_bytes(bytes);
  return element && live.dot.actor == element->owner && live.payload.stamp == 0 &&
         BucketGroup::from_bytes(live.payload.bytes).has_value();
}

}  // namespace syncline

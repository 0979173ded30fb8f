// The rules of Uniques, wherever its leaves are.
//
// Each leaf has 64 registers of a HyperLogLog. All actors write the same leaves: a register only keeps the
// greatest rank, so it doesn't matter who saw a value, or how often. The path element is the number of the
// group, in one byte. Readers merge the live dots of a leaf, and the next write replaces them by one.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "leaf_access.h"
#include "uniques_summary.h"

namespace syncline {

// Returns the registers that live dots have together. Ignores payloads that only a lying peer writes.
inline RegisterGroup uniques_registers(std::span<const LiveDotView> live) {
  RegisterGroup all;
  for (const LiveDotView& dot : live) {
    if (const auto group = RegisterGroup::from_bytes(dot.bytes)) all.merge(*group);
  }
  return all;
}

// Adds what a leaf lacks. Returns whether a row was made: if no register grows, there is nothing to write.
template <LeafAccess A>
bool uniques_add(A& access, Place place, std::uint16_t number, const RegisterGroup& group) {
  const char element = static_cast<char>(number);
  const auto slot =
      access.open(write_leaf_key(access.key_buffer(), place, Type::uniques, std::string_view(&element, 1)));
  RegisterGroup all;
  access.for_each_live(slot, [&all](const LiveDotView& dot) { all.merge(uniques_registers({&dot, 1})); });
  if (!all.merge(group)) return false;
  std::string& bytes = access.key_buffer();
  bytes.clear();
  all.append_bytes(bytes);
  access.put(slot, 0, std::string_view(bytes));
  return true;
}

template <LeafAccess A>
bool uniques_add(A& access, Place place, const Value& value) {
  const UniquesSummary::Register at = UniquesSummary::register_of(value);
  RegisterGroup group;
  group.ranks[at.index] = at.rank;
  return uniques_add(access, place, at.group, group);
}

template <LeafAccess A>
bool uniques_add(A& access, Place place, const UniquesSummary& summary) {
  bool any = false;
  for (const auto& [number, group] : summary.groups()) any = uniques_add(access, place, number, group) || any;
  return any;
}

// Returns everything that was seen. O(leaves), of which there are at most 256.
template <LeafReader R>
UniquesSummary uniques_summary(R& reader, Place place) {
  const std::string prefix = leaf_prefix(place, Type::uniques);
  std::string buffer;
  UniquesSummary summary;
  reader.scan(std::string_view(prefix),
              [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                std::string_view element;
                if (flat_element(leaf, prefix.size(), buffer, element) && element.size() == 1)
                  summary.add(static_cast<std::uint8_t>(element.front()), uniques_registers(live));
                return true;
              });
  return summary;
}

// Returns whether `live` may be at this path element of a Uniques' leaf.
inline bool uniques_dot_is_valid(std::string_view element, const LiveDot& live) {
  return element.size() == 1 && live.payload.stamp == 0 &&
         RegisterGroup::from_bytes(live.payload.bytes).has_value();
}

}  // namespace syncline

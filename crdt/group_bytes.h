// Turns groups of numbers into bytes and back: those of a UniquesSummary or a Distribution.
//
// A group is what one leaf holds. The bytes have, for each group in ascending order: its number, the size of
// its payload, and the payload.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "bytes.h"

namespace syncline {

template <class Group>
std::string groups_to_bytes(const std::map<std::uint16_t, Group>& groups) {
  std::string out;
  std::string payload;
  for (const auto& [number, group] : groups) {
    payload.clear();
    group.append_bytes(payload);
    put_varint(out, number);
    put_varint(out, payload.size());
    out += payload;
  }
  return out;
}

// Returns the groups, or nothing unless groups_to_bytes() could have made the bytes with numbers below `end`.
template <class Group>
std::optional<std::map<std::uint16_t, Group>> groups_from_bytes(std::string_view bytes, std::uint16_t end) {
  std::map<std::uint16_t, Group> groups;
  for (ByteReader in(bytes); in.left() > 0;) {
    const auto number = in.varint();
    const auto size = in.varint();
    const auto payload = size ? in.take(*size) : std::nullopt;
    auto group = payload ? Group::from_bytes(*payload) : std::nullopt;
    if (!number || *number >= end || !group) return std::nullopt;
    if (!groups.empty() && groups.rbegin()->first >= *number) return std::nullopt;
    groups.emplace_hint(groups.end(), static_cast<std::uint16_t>(*number), *group);
  }
  return groups;
}

}  // namespace syncline

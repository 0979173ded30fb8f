// Finds the bounded counters in which certain writers have rights.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "crdt/bounded_logic.h"
#include "store/reader.h"

namespace syncline {

// A writer's rights in one counter.
struct RightsPlace {
  std::string keyspace;
  std::string place;  // The counter's Place::path().
  ActorId holder;

  friend bool operator<(const RightsPlace& a, const RightsPlace& b) {
    return std::tie(a.keyspace, a.place, a.holder) < std::tie(b.keyspace, b.place, b.holder);
  }

  // Returns 0 if the keyspace is gone, and nothing if it can't be read.
  std::optional<std::int64_t> amount(Engine& engine) const {
    const KeyspaceState* const state = engine.find_keyspace(keyspace);
    if (state == nullptr) return 0;
    Reader reader(engine, *state);
    const std::int64_t held = bounded_available(reader, Place::at(place), holder);
    return reader.error() ? std::nullopt : std::optional(held);
  }
};

// Reads a slice of the keyspace from the leaf `from` on, and appends the rights of these holders. Returns the
// leaf at which to go on. Returns nothing at the end, and at damage.
inline std::optional<std::string> find_rights(Engine& engine, const std::string& keyspace,
                                              std::span<const ActorId> holders, const std::string& from,
                                              std::vector<RightsPlace>& found) {
  constexpr std::size_t slice_leaves = 8'192;
  const KeyspaceState* const state = engine.find_keyspace(keyspace);
  if (state == nullptr) return std::nullopt;
  std::vector<std::string> places;
  std::optional<std::string> next;
  std::size_t leaves = 0;
  const Result<void> scanned = engine.scan(*state, from, [&](std::string_view leaf, std::string_view) {
    const auto object = object_leaf(leaf);
    const bool is_counter = object && object->type == Type::bounded_counter;
    if (is_counter && !places.empty() && places.back() == object->place) return true;
    if (++leaves > slice_leaves) next = leaf;
    if (is_counter && !next) places.emplace_back(object->place);
    return !next;
  });
  for (const std::string& place : places)
    for (const ActorId& holder : holders)
      if (const RightsPlace rights{keyspace, place, holder}; rights.amount(engine) > 0)
        found.push_back(rights);
  return scanned ? next : std::nullopt;
}

}  // namespace syncline

// The id under which a device writes its waiting work again, after a login or behind a forbidden change.
//
// All copies of a store derive the same id. So a copy can see that another one has moved the work first.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "crdt/dot.h"
#include "sync/access_rules.h"

namespace syncline {

// Follows the prefix. The pages of texts are named after the end of an id, so the hash comes last.
inline constexpr std::string_view derived_actor_mark = "mv";

inline bool is_derived_actor(const ActorId& actor) {
  return actor.view().substr(sizeof(ActorPrefix)).starts_with(derived_actor_mark);
}

inline ActorId derived_actor(const ActorPrefix& name, const ActorId& former) {
  std::uint32_t hash = 0x811c'9dc5;  // FNV-1a.
  for (const std::uint8_t byte : former.bytes) hash = (hash ^ byte) * 0x100'0193;
  ActorId id;
  auto next = std::copy(name.bytes.begin(), name.bytes.end(), id.bytes.begin());
  for (const char letter : derived_actor_mark) *next++ = static_cast<std::uint8_t>(letter);
  for (; next != id.bytes.end(); hash >>= 8) *next++ = static_cast<std::uint8_t>(hash);
  return id;
}

// Returns the id under which work of `former` is restored. It keeps the name and two random bytes of `drawn`,
// because each restore is another change. A copy that still has the work can recognise it by the rest.
inline ActorId restoring_actor(const ActorId& drawn, ActorId former) {
  constexpr std::size_t random_bytes = derived_actor_mark.size();
  for (std::size_t at = 0; at < random_bytes; ++at) former.bytes[at] ^= drawn.bytes[sizeof(ActorPrefix) + at];
  ActorId id = derived_actor({}, former);
  std::copy_n(drawn.bytes.begin(), sizeof(ActorPrefix) + random_bytes, id.bytes.begin());
  return id;
}

}  // namespace syncline

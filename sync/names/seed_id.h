// The id of a seed (sync/seed.h), by which a replica can check that a change is one.
//
// The id is twelve bytes of a SHA-256 of the keyspace's name and the rows, and then a mark. Rows may contain
// the id itself, so the hash leaves out each place where it stands. wire/README.md has the bytes.
//
// All seeds end with the same mark, because the pages of texts and lists are named after the end of an id.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "crdt/dot.h"
#include "wire/message.h"

namespace syncline {

inline constexpr std::string_view seed_mark = "seed";
// The stamps of a seed are below this number, which every clock has passed. So each write beats them.
inline constexpr std::uint64_t seed_stamp_end = std::uint64_t{1} << 32;

// Returns whether the id looks like that of a seed. Only is_seed() proves it.
inline bool has_seed_mark(const ActorId& actor) { return actor.view().ends_with(seed_mark); }

// Returns the id of the seed with these rows, which name their writer as `writer`. No byte of it is 0, so it
// needs no escapes in a leaf key. O(bytes of the rows).
ActorId seed_id(std::string_view keyspace, const ActorId& writer, std::span<const RowView> rows);

// Returns whether the keyspace can have seeds.
bool takes_seeds(std::string_view keyspace);

// Returns whether the change is the one and only change that `actor` can make as a seed of this keyspace.
bool is_seed(std::string_view keyspace, const ActorId& actor, const ChangeView& change);

}  // namespace syncline

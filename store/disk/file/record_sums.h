// The checksums of the records in a store's file, and the format of numbers and digests there. Internal to
// store/.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/error.h"
#include "sync/state/digest.h"

namespace syncline {

// Returns the 32 bits of a hash that a record stores.
inline std::int64_t shortened(std::uint64_t hash) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(hash));
}

inline std::int64_t leaf_checksum(std::int64_t keyspace, std::string_view leaf, std::string_view value) {
  return shortened(hash_bytes(value, hash_bytes(leaf, static_cast<std::uint64_t>(keyspace))));
}

// Hashes a few numbers and some bytes.
template <class... Numbers>
std::uint64_t record_hash(std::string_view bytes, Numbers... numbers) {
  const std::array<std::int64_t, sizeof...(numbers)> words{static_cast<std::int64_t>(numbers)...};
  const std::string_view view(reinterpret_cast<const char*>(words.data()), sizeof words);
  return hash_bytes(bytes, hash_bytes(view, sizeof...(numbers)));
}
template <class... Numbers>
std::int64_t record_checksum(std::string_view bytes, Numbers... numbers) {
  return shortened(record_hash(bytes, numbers...));
}

constexpr std::int64_t no_writer = -1;  // The writer in the checksum of a head without one.

// Hashes the head of a keyspace. `shortened()`, this is the head's checksum. A store also uses the hash to
// detect that it was set back to an older state (store/disk/file/head_sum.h). So include every column of the
// head.
std::uint64_t head_hash(std::int64_t id, std::int64_t hlc, std::int64_t writer, std::int64_t leaves,
                        std::string_view name, std::string_view context, std::string_view state,
                        std::optional<std::string_view> frontier, std::optional<std::string_view> unsent);
std::int64_t token_checksum(std::string_view keyspace, std::string_view token, std::int64_t number);

// Returns 16 bytes: two little-endian words, the low one first.
std::string to_blob(const Digest& digest);
std::optional<Digest> to_digest(std::string_view blob);
// Returns the numbers of the actors as varints, or nothing if there are none.
std::optional<std::string> to_blob(const std::vector<std::uint32_t>& frontier);
std::optional<std::vector<std::uint32_t>> to_frontier(std::string_view blob);

inline tl::unexpected<Error> damaged(std::string detail) { return failure(Errc::damaged, std::move(detail)); }

// SQLite's integers are signed.
inline std::int64_t signed_of(std::uint64_t number) { return static_cast<std::int64_t>(number); }
inline std::uint64_t unsigned_of(std::int64_t number) { return static_cast<std::uint64_t>(number); }

}  // namespace syncline

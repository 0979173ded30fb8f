#include "sync/state/digest.h"

#include <array>
#include <bit>
#include <cstring>
#include <string>

#include "crdt/run.h"
#include "sync/state/version_digest.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace syncline {
namespace {

static_assert(std::endian::native == std::endian::little, "digests are defined over little-endian integers");

constexpr XXH64_hash_t seed = digest_seed;

Digest digest_of(XXH128_hash_t hash) { return {hash.low64, hash.high64}; }

std::uint64_t hash_payload(std::string_view payload) {
  return XXH3_64bits_withSeed(payload.data(), payload.size(), seed);
}

// Leaf and payload are hashed separately, so that they needn't be copied into one buffer.
Digest hash_dot(const LeafHash& leaf, const ActorId& actor, std::uint64_t counter, std::uint64_t stamp,
                std::uint64_t payload_hash, std::uint64_t payload_size) {
  std::uint64_t first = 0, second = 0;
  std::memcpy(&first, actor.bytes.data(), sizeof first);
  std::memcpy(&second, actor.bytes.data() + sizeof first, sizeof second);
  const std::uint64_t words[] = {first,     second,    counter,      stamp,
                                 leaf.hash, leaf.size, payload_hash, payload_size};
  return digest_of(XXH3_128bits_withSeed(words, sizeof words, seed));
}

}  // namespace

// With `flatten`, the compiler inlines the hash, and keeps only its code for this number of bytes.
[[gnu::flatten]] Digest hash_entry(const ActorId& actor, std::uint64_t counter) {
  char bytes[ActorId::size_bytes + sizeof counter];
  std::memcpy(bytes, actor.bytes.data(), ActorId::size_bytes);
  std::memcpy(bytes + ActorId::size_bytes, &counter, sizeof counter);
  return digest_of(XXH3_128bits_withSeed(bytes, sizeof bytes, seed));
}

[[gnu::flatten]] LeafHash::LeafHash(std::string_view leaf)
    : hash(XXH3_64bits_withSeed(leaf.data(), leaf.size(), seed)), size(leaf.size()) {}

[[gnu::flatten]] Digest hash_live(const LeafHash& leaf, const ActorId& actor, std::uint64_t counter,
                                  std::uint64_t stamp, std::string_view payload) {
  return hash_dot(leaf, actor, counter, stamp, hash_payload(payload), payload.size());
}

[[gnu::flatten]] Digest hash_units(const LeafHash& leaf, const ActorId& actor, std::uint64_t counter,
                                   std::string_view units) {
  static const auto of_ascii = [] {
    std::array<std::uint64_t, 128> hashes{};
    for (std::size_t code = 0; code < hashes.size(); ++code)
      hashes[code] = hash_payload(std::string(1, static_cast<char>(code)));
    return hashes;
  }();
  // With these copies, the compiler computes their part of the hash only once.
  const LeafHash same_leaf = leaf;
  const ActorId same_actor = actor;
  Digest sum;
  for (const char *at = units.data(), *const end = at + units.size(); at < end; ++counter) {
    if (const auto code = static_cast<std::uint8_t>(*at); code < of_ascii.size()) {
      sum += hash_dot(same_leaf, same_actor, counter, 0, of_ascii[code], 1);
      ++at;
    } else {
      const std::string_view unit(at, unit_size(*at));
      sum += hash_dot(leaf, actor, counter, 0, hash_payload(unit), unit.size());
      at += unit.size();
    }
  }
  return sum;
}

std::uint64_t hash_bytes(std::string_view bytes, std::uint64_t with) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), with ^ seed);
}

Digest digest_of_version(std::span<const Dot> last_dots) {
  Digest sum;
  for (const Dot& last : last_dots)
    if (last.counter != 0) sum += hash_entry(last.actor, last.counter);
  return sum;
}

}  // namespace syncline

// Finds most leaves of a large LeafMap in constant time.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/leaf_map.h"

namespace syncline::detail {

// A hash table of borrowed leaves. Nothing iterates over it, so no result depends on its seed.
//
// A key has only one bucket. If that is full, the table leaves the key out, and the caller must search in the
// order of keys. So colliding keys cost one ordered search each, even if a peer knows the seed.
class LeafBuckets {
 public:
  // Makes an empty table that so many leaves fill by half.
  LeafBuckets(std::size_t leaves, std::uint64_t seed)
      : buckets_(2 * leaves / leaves_per_bucket_max + 1),
        first_secret_(stir(stir(~seed)) | 1),
        secret_factor_(stir(stir(first_secret_ + seed)) | 1) {}

  // Returns false if the caller should build another table, because this one is full, or two thirds are
  // empty.
  bool suits(std::size_t leaves) const {
    return leaves <= leaves_per_bucket_max * buckets_.size() &&
           3 * leaves >= leaves_per_bucket_max * (buckets_.size() - 1);
  }

  // Returns the leaf, or null if there is none. Returns nothing if the table may have left it out.
  std::optional<ChainedLeaf*> find(std::string_view key) const {
    const Code code = code_of(key);
    const Bucket& bucket = buckets_[code.bucket];
    for (std::uint64_t slots = bucket.slots_like(code.tag); slots != 0; slots &= slots - 1)
      if (ChainedLeaf* const leaf = bucket.leaves[first_slot(slots)]; equal_bytes(leaf->key(), key))
        return leaf;
    if (bucket.left_out > 0) return std::nullopt;
    return nullptr;
  }

  void insert(ChainedLeaf& leaf) {
    const Code code = code_of(leaf.key());
    Bucket& bucket = buckets_[code.bucket];
    if (const std::uint64_t slots = bucket.free_slots(); slots != 0) {
      bucket.tags[first_slot(slots)] = code.tag;
      bucket.leaves[first_slot(slots)] = &leaf;
    } else if (bucket.left_out != uncounted) {
      ++bucket.left_out;
    }
  }

  void erase(const ChainedLeaf& leaf) {
    const Code code = code_of(leaf.key());
    Bucket& bucket = buckets_[code.bucket];
    for (std::uint64_t slots = bucket.slots_like(code.tag); slots != 0; slots &= slots - 1) {
      if (bucket.leaves[first_slot(slots)] != &leaf) continue;
      bucket.tags[first_slot(slots)] = 0;
      return;
    }
    if (bucket.left_out != uncounted) --bucket.left_out;
  }

 private:
  static constexpr std::size_t bucket_slots = 7;
  static constexpr std::size_t leaves_per_bucket_max = 5;  // On average.
  static constexpr std::uint8_t uncounted = 255;

  // A set of slots is a word with the top bit of each slot's byte.
  struct Bucket {
    static constexpr std::uint64_t ones = 0x01'0101'0101'0101;
    static constexpr std::uint64_t all_slots = 0x80 * ones;

    std::uint64_t word() const {
      const std::uint64_t word = word_at(reinterpret_cast<const char*>(this));
      return std::endian::native == std::endian::little ? word : __builtin_bswap64(word);
    }
    std::uint64_t free_slots() const { return ~word() & all_slots; }
    // Returns the slots with this tag, and rarely other slots that are in use.
    std::uint64_t slots_like(std::uint8_t tag) const {
      const std::uint64_t differences = word() ^ (tag * ones);
      return (differences - ones) & ~differences & all_slots;
    }

    std::array<std::uint8_t, bucket_slots> tags;  // 0 in a free slot. All others have their top bit set.
    std::uint8_t left_out;                        // How many keys found no slot. `uncounted` stays.
    std::array<ChainedLeaf*, bucket_slots> leaves;
  };
  struct Code {
    std::size_t bucket;
    std::uint8_t tag;
  };

  static std::size_t first_slot(std::uint64_t slots) {
    return static_cast<std::size_t>(std::countr_zero(slots)) / 8;
  }
  static std::uint64_t word_at(const char* bytes) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes, sizeof word);
    return word;
  }
  static std::uint64_t stir(std::uint64_t word) { return (word ^ (word >> 32)) * 0x9e37'79b9'7f4a'7c15; }

  // Adds a secret to each word of the key, and sums the products of the words' halves. This follows NH of
  // Black et al., "UMAC: Fast and Secure Message Authentication", 1999, but derives all secrets from two.
  [[gnu::always_inline]] Code code_of(std::string_view key) const {
    std::uint64_t secret = first_secret_;
    std::uint64_t sum = key.size() * secret_factor_;
    const auto add = [&](std::uint64_t word) {
      sum += ((word + secret) & 0xffff'ffff) * ((word + secret) >> 32);
      secret *= secret_factor_;
    };
    if (key.size() < 8) {
      add(first_word(key));
    } else {
      const char* const last = key.data() + key.size() - 8;
      for (const char* at = key.data(); at < last; at += 8) add(word_at(at));
      add(word_at(last));
    }
    const std::uint64_t code = stir(sum);
    return {static_cast<std::size_t>(((code >> 32) * buckets_.size()) >> 32),
            static_cast<std::uint8_t>((code >> 25) | 0x80)};
  }

  std::vector<Bucket> buckets_;
  std::uint64_t first_secret_;
  std::uint64_t secret_factor_;
};

}  // namespace syncline::detail

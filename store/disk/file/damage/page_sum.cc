// Finds a wrong byte by trying each value at each place.
//
// A million hashes of a page would take too long. But XXH3 adds the words of each block of 1 KiB into eight
// lanes, and a word reaches only two of them. So a try computes only these two again. The real hash confirms
// each find.
//
// The specification of XXH3 fixes these steps and numbers. Its library offers them only as internals, which
// change between releases.
#include "store/disk/file/damage/page_sum.h"

#include <array>
#include <bit>

namespace syncline {
namespace {

constexpr std::array<std::uint64_t, 24> xxh3_secret = {
    0xbe4ba423396cfeb8, 0x1cad21f72c81017c, 0xdb979083e96dd4de, 0x1f67b3b7a4a44072, 0x78e5c0cc4ee679cb,
    0x2172ffcc7dd05a82, 0x8e2443f7744608b8, 0x4c263a81e69035e0, 0xcb00c391bb52283c, 0xa32e531b8b65d088,
    0x4ef90da297486471, 0xd8acdea946ef1938, 0x3f349ce33f76faa8, 0x1d4f0bc7c7bbdcf9, 0x3159b4cd4be0518a,
    0x647378d9c97e9fc8, 0xc3ebd33483acc5ea, 0xeb6313faffa081c5, 0x49daf0b751dd0d17, 0x9e68d429265516d3,
    0xfca1477d58be162b, 0xce31d07ad1b8f88f, 0x280416958f3acb45, 0x7e404bbbcafbd7af,
};
constexpr std::uint64_t xxh3_scrambler = 0x9e3779b1;
constexpr std::uint64_t xxh3_per_byte = 0x9e3779b185ebca87;

std::uint64_t xxh3_word_at(const void* bytes, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, static_cast<const char*>(bytes) + at, sizeof word);
  return word;
}

// Returns the two halves of the 128-bit product, combined by exclusive or.
std::uint64_t xxh3_fold(std::uint64_t a, std::uint64_t b) {
  constexpr std::uint64_t low = 0xffff'ffff;
  const std::uint64_t first = (a >> 32) * (b & low) + ((a & low) * (b & low) >> 32);
  const std::uint64_t second = (a & low) * (b >> 32) + (first & low);
  return a * b ^ ((a >> 32) * (b >> 32) + (first >> 32) + (second >> 32));
}

std::uint64_t xxh3_finish(std::uint64_t sum) {
  sum = (sum ^ sum >> 37) * 0x165667919e3779f9;
  return sum ^ sum >> 32;
}

class PageLanes {
 public:
  // The last stripe of 64 bytes overlaps the one before it by this word.
  static constexpr std::size_t shared_word = usable_page_bytes - 64;

  PageLanes(const char* page, std::int64_t offset) : page_(page) {
    const std::uint64_t seed = static_cast<std::uint64_t>(offset) ^ digest_seed;
    for (std::size_t i = 0; i < secret_.size(); ++i) secret_[i] += i % 2 == 0 ? seed : 0 - seed;
    for (std::size_t lane = 0; lane < 8; ++lane) {
      scrambling_keys_[lane] = key_at(128 + 8 * lane);
      folding_keys_[lane] = key_at(11 + 8 * lane);
    }
    for (std::size_t at = 0; at <= shared_word; at += 8) add(word_of_block(at));
    for (std::size_t at = shared_word; at < usable_page_bytes; at += 8) add(word_of_last_stripe(at));
    for (std::size_t lane = 0; lane < 8; lane += 2) total_ += folded({.lane = lane}, 0, 0);
  }

  // Returns the bits to flip in this byte so that the page has this hash, or 0. The byte isn't in
  // `shared_word`.
  unsigned flips_for(std::size_t at, std::uint64_t hash) const {
    const Word word = at < shared_word ? word_of_block(at / 8 * 8) : word_of_last_stripe(at / 8 * 8);
    const std::uint64_t others = total_ - folded(word, 0, 0);
    const std::uint64_t before = product(word.value ^ word.key);
    for (unsigned flips = 1; flips <= 0xff; ++flips) {
      const std::uint64_t tried = word.value ^ std::uint64_t{flips} << (at % 8 * 8);
      if (xxh3_finish(others + folded(word, product(tried ^ word.key) - before, tried - word.value)) == hash)
        return flips;
    }
    return 0;
  }

 private:
  static constexpr std::size_t blocks = 4;
  struct Word {
    std::size_t block = 0, lane = 0;
    std::uint64_t value = 0, key = 0;
  };

  static std::uint64_t product(std::uint64_t word) { return (word & 0xffff'ffff) * (word >> 32); }
  std::uint64_t key_at(std::size_t at) const { return xxh3_word_at(secret_.data(), at); }
  Word word_of_block(std::size_t at) const {
    return {at / 1'024, at % 64 / 8, xxh3_word_at(page_, at), key_at(at % 1'024 / 64 * 8 + at % 64)};
  }
  Word word_of_last_stripe(std::size_t at) const {
    return {blocks - 1, (at - shared_word) / 8, xxh3_word_at(page_, at), key_at(121 + at - shared_word)};
  }
  void add(const Word& word) {
    sums_[word.block][word.lane] += product(word.value ^ word.key);
    sums_[word.block][word.lane ^ 1] += word.value;
  }
  std::uint64_t end_of_lane(std::size_t lane, std::size_t changed_block, std::uint64_t change) const {
    std::uint64_t sum = 0;
    for (std::size_t block = 0; block < blocks; ++block) {
      if (block > 0) sum = (sum ^ sum >> 47 ^ scrambling_keys_[lane]) * xxh3_scrambler;
      sum += sums_[block][lane] + (block == changed_block ? change : 0);
    }
    return sum ^ folding_keys_[lane];
  }
  // Returns what the two lanes of a word add to the hash after these changes.
  std::uint64_t folded(const Word& word, std::uint64_t own, std::uint64_t neighbours) const {
    return xxh3_fold(end_of_lane(word.lane, word.block, own),
                     end_of_lane(word.lane ^ 1, word.block, neighbours));
  }

  const char* page_;
  std::array<std::uint64_t, 24> secret_ = xxh3_secret;
  std::uint64_t scrambling_keys_[8] = {}, folding_keys_[8] = {};
  std::uint64_t sums_[blocks][8] = {{0xc2b2ae3d, xxh3_per_byte, 0xc2b2ae3d27d4eb4f, 0x165667b19e3779f9,
                                     0x85ebca77c2b2ae63, 0x85ebca77, 0x27d4eb2f165667c5, xxh3_scrambler}};
  std::uint64_t total_ = usable_page_bytes * xxh3_per_byte;
};

// The pages that describe a store are mostly empty, and nothing else could replace them.
bool mend_empty_sector(std::span<char> page, std::int64_t offset) {
  constexpr std::size_t sector_bytes = 512;
  for (std::size_t at = 0; at + sector_bytes < usable_page_bytes; at += sector_bytes) {
    std::string tried(page.data(), page.size());
    tried.replace(at, sector_bytes, sector_bytes, '\0');
    if (page_sum(tried, offset) != stored_page_sum(tried)) continue;
    tried.copy(page.data(), page.size());
    return true;
  }
  return false;
}

}  // namespace

bool mend_page(std::span<char> page, std::int64_t offset) {
  if (page.size() != file_page_bytes) return false;
  const std::string_view view(page.data(), page.size());
  const std::uint64_t stored = stored_page_sum(view);
  if (const std::uint64_t sum = page_sum(view, offset); has_single_byte(sum ^ stored)) {
    store_page_sum(page, sum);
    return true;
  }
  const auto mends = [&](std::size_t at, unsigned flips) {
    // A file that names another format isn't ours to change, unless one bit explains it.
    constexpr std::size_t format_in_header = 63;
    if (offset == 0 && at == format_in_header && !std::has_single_bit(flips)) return false;
    const char before = page[at];
    page[at] = static_cast<char>(static_cast<unsigned char>(before) ^ flips);
    if (page_sum(view, offset) != stored) page[at] = before;
    return page[at] != before;
  };
  const PageLanes lanes(page.data(), offset);
  for (std::size_t at = 0; at < usable_page_bytes; ++at) {
    if (at / 8 * 8 == PageLanes::shared_word) {
      for (unsigned flips = 1; flips <= 0xff; ++flips)
        if (mends(at, flips)) return true;
    } else if (const unsigned flips = lanes.flips_for(at, stored); flips != 0 && mends(at, flips)) {
      return true;
    }
  }
  return mend_empty_sector(page, offset);
}

}  // namespace syncline

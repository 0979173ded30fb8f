// Finds a wrong byte by trying each value at each place.
//
// A million hashes of a page would take too long. But XXH3 adds the words of each block of 1 KiB into eight
// lanes, and a word reaches only two of them. So a try computes only these two again. The real hash confirms
// each find.
#include "store/file/damage/page_sum.h"

#include <array>
#include <bit>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace syncline {
namespace {

class PageLanes {
 public:
  // The last stripe of 64 bytes overlaps the one before it by this word.
  static constexpr std::size_t shared_word = usable_page_bytes - 64;

  PageLanes(const char* page, std::int64_t offset) : page_(page) {
    XXH3_initCustomSecret_scalar(secret_.data(), static_cast<std::uint64_t>(offset) ^ digest_seed);
    for (std::size_t lane = 0; lane < 8; ++lane) {
      scrambling_keys_[lane] = XXH_readLE64(&secret_[128 + 8 * lane]);
      folding_keys_[lane] = XXH_readLE64(&secret_[11 + 8 * lane]);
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
      if (XXH3_avalanche(others + folded(word, product(tried ^ word.key) - before, tried - word.value)) ==
          hash)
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
  Word word_of_block(std::size_t at) const {
    return {at / 1'024, at % 64 / 8, XXH_readLE64(page_ + at),
            XXH_readLE64(&secret_[at % 1'024 / 64 * 8 + at % 64])};
  }
  Word word_of_last_stripe(std::size_t at) const {
    return {blocks - 1, (at - shared_word) / 8, XXH_readLE64(page_ + at),
            XXH_readLE64(&secret_[121 + at - shared_word])};
  }
  void add(const Word& word) {
    sums_[word.block][word.lane] += product(word.value ^ word.key);
    sums_[word.block][word.lane ^ 1] += word.value;
  }
  std::uint64_t end_of_lane(std::size_t lane, std::size_t changed_block, std::uint64_t change) const {
    std::uint64_t sum = 0;
    for (std::size_t block = 0; block < blocks; ++block) {
      if (block > 0) sum = (sum ^ sum >> 47 ^ scrambling_keys_[lane]) * XXH_PRIME32_1;
      sum += sums_[block][lane] + (block == changed_block ? change : 0);
    }
    return sum ^ folding_keys_[lane];
  }
  // Returns what the two lanes of a word add to the hash after these changes.
  std::uint64_t folded(const Word& word, std::uint64_t own, std::uint64_t neighbours) const {
    return XXH3_mul128_fold64(end_of_lane(word.lane, word.block, own),
                              end_of_lane(word.lane ^ 1, word.block, neighbours));
  }

  const char* page_;
  std::array<unsigned char, XXH_SECRET_DEFAULT_SIZE> secret_{};
  std::uint64_t scrambling_keys_[8] = {}, folding_keys_[8] = {};
  std::uint64_t sums_[blocks][8] = {XXH3_INIT_ACC};
  std::uint64_t total_ = usable_page_bytes * XXH_PRIME64_1;
};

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
  return false;
}

}  // namespace syncline

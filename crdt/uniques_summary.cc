#include "crdt/uniques_summary.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

#include "crdt/group_bytes.h"
#include "crdt/uniques_ranks.h"

namespace syncline {
namespace {

constexpr int index_bits = 14;  // 8 choose the group, and 6 the register in it.
constexpr double registers = 1 << index_bits;

// Up to this many ranks take two bytes each. More are packed into `packed_bytes`, six bits each.
constexpr std::size_t pairs_max = 23;
constexpr std::size_t packed_bytes = RegisterGroup::size * 6 / 8;

// Spreads each bit of a number over all bits. This is the last step of splitmix64.
constexpr std::uint64_t mix(std::uint64_t z) {
  z = (z ^ (z >> 30)) * 0xbf58'476d'1ce4'e5b9;
  z = (z ^ (z >> 27)) * 0x94d0'49bb'1331'11eb;
  return z ^ (z >> 31);
}

// Returns a hash that is equal on all machines. It must never change, because all writers share registers.
std::uint64_t hash_of(std::string_view bytes) {
  std::uint64_t hash = mix(bytes.size() + 0x9e37'79b9'7f4a'7c15);
  for (std::size_t at = 0; at < bytes.size(); at += 8) {
    std::uint64_t word = 0;
    for (std::size_t i = 0; i < std::min<std::size_t>(8, bytes.size() - at); ++i)
      word |= std::uint64_t{static_cast<std::uint8_t>(bytes[at + i])} << (8 * i);
    hash = mix((hash ^ word) + 0x9e37'79b9'7f4a'7c15);
  }
  return hash;
}

// The two series of Ertl's estimator, "New cardinality estimation algorithms for HyperLogLog sketches", 2017.
// The first is for registers without a value, and the second for those with the greatest rank. Both converge
// within about 60 steps.
double empty_series(double share) {
  if (share >= 1) return HUGE_VAL;
  double sum = share;
  double before = -1;
  for (double weight = 1; sum != before; weight *= 2) {
    share *= share;
    before = sum;
    sum += share * weight;
  }
  return sum;
}
double full_series(double share) {
  if (share <= 0 || share >= 1) return 0;
  double sum = 1 - share;
  double before = -1;
  for (double weight = 0.5; sum != before; weight /= 2) {
    share = std::sqrt(share);
    before = sum;
    sum -= (1 - share) * (1 - share) * weight;
  }
  return sum / 3;
}

}  // namespace

bool RegisterGroup::merge(const RegisterGroup& other) {
  const RegisterGroup before = *this;
  for (std::size_t i = 0; i < size; ++i) ranks[i] = std::max(ranks[i], other.ranks[i]);
  return *this != before;
}

void RegisterGroup::append_bytes(std::string& out) const {
  const auto zeros = static_cast<std::size_t>(std::count(ranks.begin(), ranks.end(), 0));
  if (size - zeros <= pairs_max) {
    for (std::size_t i = 0; i < size; ++i) {
      if (ranks[i] != 0) out += {static_cast<char>(i), static_cast<char>(ranks[i])};
    }
    return;
  }
  for (std::size_t i = 0; i < size; i += 4) {
    unsigned bits = 0;
    for (std::size_t k = 0; k < 4; ++k) bits |= unsigned{ranks[i + k]} << (6 * k);
    for (int shift = 0; shift < 24; shift += 8) out.push_back(static_cast<char>(bits >> shift & 0xff));
  }
}

std::optional<RegisterGroup> RegisterGroup::from_bytes(std::string_view bytes) {
  RegisterGroup group;
  const auto at = [bytes](std::size_t i) -> unsigned { return static_cast<std::uint8_t>(bytes[i]); };
  if (bytes.size() == packed_bytes) {
    for (std::size_t i = 0; i < size; ++i) {
      const std::size_t first = i / 4 * 3;
      const unsigned bits = at(first) | at(first + 1) << 8 | at(first + 2) << 16;
      group.ranks[i] = static_cast<std::uint8_t>(bits >> i % 4 * 6 & 0x3f);
    }
  } else if (bytes.size() <= 2 * pairs_max && bytes.size() % 2 == 0) {
    for (std::size_t i = 0; i < bytes.size(); i += 2) {
      if (at(i) >= size) return std::nullopt;
      group.ranks[at(i)] = static_cast<std::uint8_t>(at(i + 1));
    }
  }
  std::string again;
  group.append_bytes(again);
  const bool in_range = *std::max_element(group.ranks.begin(), group.ranks.end()) <= rank_max;
  return !bytes.empty() && in_range && again == bytes ? std::optional(group) : std::nullopt;
}

UniquesSummary::Register UniquesSummary::register_of(const Value& value) {
  const std::uint64_t hash = hash_of(value.to_bytes());
  const std::uint64_t rest = hash << index_bits | std::uint64_t{1} << (index_bits - 1);
  return {static_cast<std::uint16_t>(hash >> 56), static_cast<std::uint8_t>(hash >> 50 & 0x3f),
          static_cast<std::uint8_t>(std::countl_zero(rest) + 1)};
}

void UniquesSummary::add(const Value& value) {
  const Register at = register_of(value);
  std::uint8_t& rank = groups_[at.group].ranks[at.index];
  rank = std::max(rank, at.rank);
}

void UniquesSummary::add(const UniquesSummary& other) {
  for (const auto& [number, group] : other.groups_) add(number, group);
}

void UniquesSummary::add(std::uint16_t number, const RegisterGroup& group) {
  if (group != RegisterGroup()) groups_[number].merge(group);
}

std::int64_t UniquesSummary::count() const {
  UniquesRanks ranks;
  for (const auto& [number, group] : groups_) ranks.add(group, 1);
  return ranks.count();
}

std::int64_t UniquesRanks::count() const {
  const double empty = registers - std::accumulate(with_rank_.begin(), with_rank_.end(), 0);
  double sum = registers * full_series(1 - with_rank_.back() / registers);
  for (std::size_t rank = RegisterGroup::rank_max - 1; rank > 0; --rank) sum = (sum + with_rank_[rank]) / 2;
  sum += registers * empty_series(empty / registers);
  const double estimate = registers * registers / (2 * std::log(2) * sum);
  return std::llround(std::min(estimate, 0x1p62));  // Only a lying peer fills all registers.
}

std::string UniquesSummary::to_bytes() const { return groups_to_bytes(groups_); }

std::optional<UniquesSummary> UniquesSummary::from_bytes(std::string_view bytes) {
  auto groups = groups_from_bytes<RegisterGroup>(bytes, groups_end);
  if (!groups) return std::nullopt;
  UniquesSummary summary;
  summary.groups_ = std::move(*groups);
  return summary;
}

}  // namespace syncline

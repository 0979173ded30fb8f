// The latest digest pairs of a keyspace. With them a peer that is slightly behind can still be compared.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "wire/message.h"

namespace syncline {

class RecentPairs {
 public:
  // Adds a pair. Forgets the oldest if there are more than 64.
  void add(const DigestPair& pair) {
    if (pairs_.size() < pairs_max) return pairs_.push_back(pair);
    pairs_[oldest_] = pair;
    oldest_ = (oldest_ + 1) % pairs_max;
  }
  // Returns the newest pair with this context digest. O(pairs).
  std::optional<DigestPair> find(const Digest& context) const {
    for (std::size_t i = pairs_.size(); i-- > 0;)
      if (const DigestPair& pair = pairs_[(oldest_ + i) % pairs_.size()]; pair.context == context)
        return pair;
    return std::nullopt;
  }

 private:
  static constexpr std::size_t pairs_max = 64;
  std::vector<DigestPair> pairs_;
  std::size_t oldest_ = 0;
};

}  // namespace syncline

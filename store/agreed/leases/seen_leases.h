// Remembers since when this replica has seen the newest renewal of leases that its callers want. So the wait
// for a dead holder counts across calls of Keyspace::hold().
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "store/agreed/leases/lease_terms.h"

namespace syncline {

class SeenLeases {
 public:
  // Beyond this many keys, the one whose term ended first is forgotten. Its next caller waits a whole ttl.
  static constexpr std::size_t keys_max = 4'096;

  // Returns what earlier calls saw of the key.
  SeenTerm recall(std::string_view key) const {
    const auto found = terms_.find(key);
    return found == terms_.end() ? SeenTerm() : found->second;
  }

  // Keeps what a call saw, unless another call saw a later renewal, or saw this one earlier.
  void remember(std::string_view key, const SeenTerm& term) {
    if (!term.newest() || term.end() == Renewal::forever) return;
    const auto known = terms_.find(key);
    if (known == terms_.end()) {
      if (terms_.size() == keys_max) forget_oldest();
      terms_.emplace(key, term);
    } else if (const SeenTerm& kept = known->second; term.newest() == kept.newest()
                                                         ? term.end() < kept.end()
                                                         : term.newest()->dot > kept.newest()->dot) {
      known->second = term;
    }
  }

  std::size_t size() const { return terms_.size(); }

 private:
  void forget_oldest() {
    terms_.erase(std::min_element(terms_.begin(), terms_.end(), [](const auto& a, const auto& b) {
      return a.second.end() < b.second.end();
    }));
  }

  std::map<std::string, SeenTerm, std::less<>> terms_;
};

}  // namespace syncline

// What follows from the key of the leaf that a change of one row wrote last. The next such change often has
// the same leaf, and comparing the keys costs less than reading them again.
//
// Internal to sync/.
#pragma once

#include <string>
#include <string_view>

#include "crdt/bytes.h"
#include "crdt/moved_totals.h"
#include "sync/state/digest.h"

namespace syncline {

class LastLeaf {
 public:
  // Makes this leaf the last one.
  void turn_to(std::string_view leaf) {
    if (!equal_bytes(leaf, key_)) read(leaf);
  }
  const LeafHash& hash() const { return hash_; }
  // Returns MovedTotals::concern() of the leaf.
  bool has_totals() const { return has_totals_; }

 private:
  [[gnu::noinline]] void read(std::string_view leaf) {
    key_ = leaf;
    hash_ = LeafHash(leaf);
    has_totals_ = MovedTotals::concern(leaf);
  }

  std::string key_;  // No leaf has an empty key.
  LeafHash hash_{key_};
  bool has_totals_ = false;
};

}  // namespace syncline

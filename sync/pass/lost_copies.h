// The copies of a keyspace's lost leaves that passes have brought, merged with each other.
//
// If two peers are linked only through this replica, neither may have all changes of a lost leaf. Together
// they do. Internal to sync/.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "sync/state/local_version.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {

struct LostCopies {
  // Begins without a copy. `here` is the keyspace's version.
  LostCopies(const std::vector<std::string>& leaves, LocalVersion here)
      : needed(std::move(here)), keys(leaves.size()) {
    for (const std::string& leaf : leaves) values[leaf];
  }

  LeafValues values;
  LocalVersion version;  // A replica with this version has exactly these values.
  // The keyspace's version at the beginning. Its later rows of these leaves are in `version`.
  LocalVersion needed;
  std::size_t keys;  // How many keys were known to be lost at the beginning.
};

}  // namespace syncline

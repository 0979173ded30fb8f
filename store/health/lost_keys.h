// Says how far a quarantined row reaches. Internal to store/ and the daemon.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "crdt/leaf_key.h"
#include "store/file_health.h"

namespace syncline {

// Returns the last key of a lost block, whose first one follows `lost.key`. Returns nothing for other rows.
inline std::optional<std::string> last_key_of_block(const QuarantinedLeaf& lost) {
  const std::optional<ObjectLeaf> document = enclosing_document(lost.leaf);
  if (!document) return std::nullopt;
  std::string last = path_names(document->place).key;
  return last == lost.key ? std::nullopt : std::optional(std::move(last));
}

}  // namespace syncline

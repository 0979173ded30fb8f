// Keeps edit records and rejections out of the listings of a judged keyspace.
//
// Internal to Syncline.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/leaf_access.h"
#include "sync/edits/edit_record.h"

namespace syncline {

// Like LeafReader's scan_from(), but jumps over the reserved keys if `is_judged` is set. A prefix that begins
// like these keys still finds them.
template <LeafReader R, class Visit>
void scan_listed(R& reader, bool is_judged, std::string_view prefix, std::string_view from, Visit&& visit) {
  const bool hides = is_judged && !is_reserved_for_edits(prefix);
  std::string behind;
  const auto visit_listed = [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
    if (!hides || !is_reserved_for_edits(leaf)) return visit(leaf, live);
    behind = prefix_end(leaf.starts_with(edit_prefix) ? edit_prefix : rejection_prefix);
    return false;
  };
  reader.scan_from(prefix, from, visit_listed);
  while (!behind.empty()) {
    const std::string next = std::exchange(behind, {});
    reader.scan_from(prefix, next, visit_listed);
  }
}

}  // namespace syncline

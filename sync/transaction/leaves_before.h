// Reads a keyspace without the writes of its open transaction. Internal to sync/.
#pragma once

#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/live_views.h"
#include "sync/transaction.h"

namespace syncline {

// A LeafReader. If the disk fails, so does the transaction.
class LeavesBeforeEdit {
 public:
  LeavesBeforeEdit(const KeyspaceState& keyspace, Transaction& open) : keyspace_(keyspace), open_(open) {}

  void for_each_live(std::string_view leaf, absl::FunctionRef<void(const LiveDotView&)> see) {
    const auto found = keyspace_.leaves().find(leaf);
    if (!found) return open_.fail(found.error());
    if (!*found) return;
    for (const LiveDotView& live : sorted_views(**found, keyspace_.actors())) see(live);
  }
  using Visit = absl::FunctionRef<bool(std::string_view, std::span<const LiveDotView>)>;
  void scan(std::string_view prefix, Visit visit) { scan_from(prefix, prefix, visit); }
  void scan_from(std::string_view prefix, std::string_view from, Visit visit) {
    const auto visit_inside = [&](std::string_view leaf, std::string_view value) {
      return leaf.starts_with(prefix) &&
             with_views(value, keyspace_.actors(),
                        [&](std::span<const LiveDotView> live) { return visit(leaf, live); });
    };
    if (const auto scanned = keyspace_.leaves().scan(from, visit_inside, prefix); !scanned)
      open_.fail(scanned.error());
  }

 private:
  const KeyspaceState& keyspace_;
  Transaction& open_;
};

}  // namespace syncline

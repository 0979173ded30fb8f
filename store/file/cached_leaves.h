// What a read without the lock can learn of a keyspace in a file: the leaves in the store's cache.
//
// Internal to store/. Use it only in a SharedRead.
#pragma once

#include <optional>
#include <string_view>

#include "store/access/read_access.h"
#include "store/file/sqlite_store.h"
#include "store/reader.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

class CachedLeaves final : public detail::LeafFinder {
 public:
  // `store` is null if the replica has none, or one of the app.
  CachedLeaves(const SqliteStore* store, const KeyspaceState& keyspace, ReadAccess::View view)
      : store_(store), keyspace_(keyspace), view_(view) {}

  // Returns whether a read with the lock would go straight to the store, too.
  bool are_usable() const {
    const LeafStore& leaves = keyspace_.leaves();
    return store_ != nullptr && leaves.lost().empty() && !leaves.is_withheld_on_disk() &&
           leaves.staging_area() == nullptr;
  }

 private:
  std::optional<std::string_view> find(std::string_view leaf) const override {
    const LeafStore& leaves = keyspace_.leaves();
    if (view_ == ReadAccess::View::newest && leaves.has_pending(leaf)) return std::nullopt;
    const auto value = store_->find_cached(leaves.keyspace(), leaf);
    return value && (value->empty() || is_leaf_value(*value, keyspace_.actors().size())) ? value
                                                                                         : std::nullopt;
  }

  const SqliteStore* store_;
  const KeyspaceState& keyspace_;
  ReadAccess::View view_;
};

}  // namespace syncline

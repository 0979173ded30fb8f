// What a read without the lock can learn of a keyspace in a file: the leaves in the store's cache.
//
// Internal to store/. Use it only in a SharedRead.
#pragma once

#include <optional>
#include <string_view>

#include "store/core/access/read_access.h"
#include "store/disk/file/sqlite_store.h"
#include "store/reader.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

class CachedLeaves final : public detail::LeafFinder {
 public:
  // `store` is null if the replica has none, or one of the app.
  CachedLeaves(const SqliteStore* store, const KeyspaceState& keyspace)
      : store_(store), keyspace_(keyspace) {}

  // Returns whether a read with the lock would go straight to the store, too.
  bool are_usable(const Engine& engine, ReadAccess::View view) const {
    if (store_ == nullptr) return false;
    if (view == ReadAccess::View::newest && !engine.is_persisted(keyspace_)) return false;
    const LeafStore& leaves = keyspace_.leaves();
    return leaves.lost().empty() && !leaves.is_withheld_on_disk() && leaves.staging_area() == nullptr;
  }

 private:
  std::optional<std::string_view> find(std::string_view leaf) const override {
    const auto value = store_->find_cached(keyspace_.leaves().keyspace(), leaf);
    return value && (value->empty() || is_leaf_value(*value, keyspace_.actors().size())) ? value
                                                                                         : std::nullopt;
  }

  const SqliteStore* store_;
  const KeyspaceState& keyspace_;
};

}  // namespace syncline

// The list of work that was set aside. It is a keyspace that no link shares, so each kind of store keeps it,
// and an item gets into the same record as the drop of its keyspace.
//
// Internal to store/. Use it under the replica's lock. The caller commits.
#pragma once

#include <cstdint>
#include <vector>

#include "store/delivery.h"
#include "sync/engine.h"

namespace syncline {

class AsideList {
 public:
  // Returns all items, oldest first.
  Result<std::vector<SetAside>> read(Engine& engine);
  // Adds an item, and returns its id. Fails with `limit` if the list has other items, and would exceed
  // EngineOptions::log_unsent_bytes_max.
  Result<std::uint64_t> add(Engine& engine, SetAside item);
  // Fails with `invalid_argument` if there is no such item.
  Result<void> remove(Engine& engine, std::uint64_t id);

  // A failed commit undoes new items, but the next one repeats the drops. So call redo() before each commit,
  // and make none if it fails.
  void note_failed_commit() { is_undone_ = !unsaved_.empty(); }
  Result<void> redo(Engine& engine);
  // Frees the items that have reached the disk.
  void note_commit(Engine& engine);

 private:
  std::vector<SetAside> unsaved_;
  bool is_undone_ = false;
};

}  // namespace syncline

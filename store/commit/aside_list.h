// The list of work that was set aside. It is a keyspace that no link shares, so each kind of store keeps it,
// and an item gets into the same record as the drop of its keyspace.
//
// Internal to store/. Use it under the replica's lock. The caller commits.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "store/delivery.h"
#include "sync/engine.h"

namespace syncline {

class AsideList {
 public:
  // An item with all that is stored of it.
  struct Entry {
    SetAside item;
    std::string work{};  // See PackedWork.
    Version left{};
  };
  // What a failed commit does to the call that adds an item.
  enum class OnFailure { repeated, undone };

  // Returns all items, oldest first.
  Result<std::vector<SetAside>> read(Engine& engine);
  // Fails with `invalid_argument` if there is no such item.
  Result<Entry> find(Engine& engine, std::uint64_t id);
  // Adds an item, and returns its id. Fails with `limit` if the list has other items, and would exceed
  // EngineOptions::log_unsent_bytes_max.
  Result<std::uint64_t> add(Engine& engine, Entry entry, OnFailure on_failure);
  Result<void> replace(Engine& engine, const Entry& entry);
  // Fails with `invalid_argument` if there is no such item.
  Result<void> remove(Engine& engine, std::uint64_t id);

  // Returns the keyspaces with an item that was uncertain at the last read(), and has arrived since.
  std::vector<std::string> take_arrivals(Engine& engine);

  // A failed commit undoes new items, but the next one repeats the drops. So call redo() before each commit,
  // and make none if it fails.
  void note_failed_commit() { is_undone_ = !unsaved_.empty(); }
  Result<void> redo(Engine& engine);
  // Frees the items that have reached the disk.
  void note_commit(Engine& engine);

 private:
  std::vector<Entry> unsaved_;
  std::vector<std::pair<std::string, Version>> awaited_;
  bool is_undone_ = false;
};

}  // namespace syncline

// The list of work that was set aside. It is a keyspace that no link shares, so each kind of store keeps it,
// and an item gets into the same record as the drop of its keyspace.
//
// Internal to store/. Use it under the replica's lock. The caller commits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/core/access/replica_gate.h"
#include "store/delivery.h"
#include "sync/engine.h"
#include "sync/refused/returning_work.h"

namespace syncline {

class AsideList {
 public:
  // An item with all that is stored of it.
  struct Entry {
    SetAside item;
    std::string work{};  // See PackedWork.
    Version left{};
    ReturnTicket ticket{};
  };
  // What a failed commit does to the call that adds an item.
  enum class OnFailure { repeated, undone };

  // Returns all items, oldest first.
  Result<std::vector<SetAside>> read(Engine& engine);
  // Returns how many items read() has. Reads none of them.
  Result<std::size_t> count(Engine& engine) const;
  // Fails with `invalid_argument` if there is no such item.
  Result<Entry> find(Engine& engine, std::uint64_t id);
  // Adds an item, and returns its id. Fails with `limit` if the list has other items, and would exceed
  // EngineOptions::log_unsent_bytes_max.
  Result<std::uint64_t> add(Engine& engine, Entry entry, OnFailure on_failure);
  // Adds an item for each of the engine's RemovedKeys. Call it before each commit, so that the record of a
  // repair also has its item. If the list is full, a later call tries again.
  void add_removed_keys(const WriteAccess& access);
  // Returns whether add_removed_keys() has added an item since the last call.
  bool take_news() { return std::exchange(has_news_, false); }
  Result<void> replace(Engine& engine, const Entry& entry);
  // Fails with `invalid_argument` if there is no such item.
  Result<void> remove(Engine& engine, std::uint64_t id);

  // ---- items that return by themselves ----
  // Returns the ids of the items that have a ticket, in ascending order. Leaves out what can't be read.
  std::vector<std::uint64_t> with_tickets(Engine& engine) const;
  // Grows when with_tickets() may have changed.
  std::uint64_t revision() const { return revision_; }
  // Make an item, or all those of a keyspace, stay for good. After a failure, redo() repeats that.
  void void_ticket(Engine& engine, std::uint64_t id);
  void void_tickets(Engine& engine, std::string_view keyspace);
  // Like remove(), but remembers the id for has_returned().
  Result<void> remove_returned(Engine& engine, std::uint64_t id);
  // Returns whether the item is among the last 1,024 that have returned by themselves.
  static bool has_returned(Engine& engine, std::uint64_t id);

  // Returns the keyspaces with an item that was uncertain at the last read(), and has arrived since.
  std::vector<std::string> take_arrivals(Engine& engine);

  // A failed commit undoes new items, but the next one repeats the drops. So call redo() before each commit,
  // and make none if it fails.
  void note_failed_commit() { is_undone_ = !unsaved_.empty() || !voided_.empty(); }
  Result<void> redo(Engine& engine);
  // Frees the items that have reached the disk.
  void note_commit(Engine& engine);

 private:
  std::vector<Entry> unsaved_;
  std::vector<std::pair<std::string, Version>> awaited_;
  std::vector<std::uint64_t> voided_;  // The items whose tickets may still be on disk.
  std::uint64_t revision_ = 0;
  std::optional<std::uint64_t> full_at_;  // The revision at which removed keys found no room.
  bool is_undone_ = false;
  bool has_news_ = false;
};

}  // namespace syncline

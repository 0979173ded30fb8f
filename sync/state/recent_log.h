// The recent log of a keyspace: the changes that were applied, newest last.
//
// Its entries (log_entry.h) tell which leaves an L2 pass must send for missing dots. The log has a limit in
// bytes. Peers that need entries beyond it get a digest pass or all leaves, so they never lose data.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/causal_context.h"
#include "crdt/export.h"
#include "sync/state/log_block.h"
#include "sync/state/short_queue.h"

namespace syncline {

// Entries and names that the log returns are valid until it changes.
class RecentLog {
 public:
  // Announces at most `count_max` older entries. Until join_older(), they count as cut off. The log must be
  // empty.
  void expect_older(std::uint64_t count_max);
  bool expects_older() const { return expects_older_; }
  // Gathers the next of the announced entries, oldest first. Returns false if they are too many, or if its
  // actor's counters don't ascend.
  [[nodiscard]] bool gather_older(const LogEntry& entry);
  void drop_gathered() { older_.reset(); }
  // Puts the gathered entries before all others. Returns false, and changes nothing, unless their counters
  // are below those of the others. O(blocks + other entries).
  [[nodiscard]] bool join_older();

  // Adds a copy of an entry that isn't from this log. Its counters must be above all earlier ones of its
  // actor.
  void append(const LogEntry& entry);
  // Like append() of the change's entry, but faster. Returns false, and adds nothing, unless the change is
  // like most: see LogBlock::append_usual().
  bool append_usual(const ChangeView& change, Origin origin) {
    const std::size_t size = blocks_.empty() ? 0 : blocks_.back().append_usual(change, origin);
    if (size == 0) return false;
    actors_[change.actor]->logged.append(change.first, change.first);
    bytes_ += entry_overhead + size;
    ++end_;
    return true;
  }

  // Returns whether the log has an entry for each of the actor's dots from `first` to `last`. True if first >
  // last.
  SYNCLINE_EXPORT bool covers(std::uint32_t actor, std::uint64_t first, std::uint64_t last) const;
  // Calls `fn` with the leaves of all dots from `first` to `last` that have an entry. Joins consecutive dots
  // of one leaf. The leaf lives only during the call.
  SYNCLINE_EXPORT void for_each_name(std::uint32_t actor, std::uint64_t first, std::uint64_t last,
                                     absl::FunctionRef<void(const RowName&)> fn) const;
  // Returns the number of the entry with this dot, or nothing.
  std::optional<std::uint64_t> find_number(std::uint32_t actor, std::uint64_t counter) const;
  // Returns the entry with this dot, or nothing.
  std::optional<LogEntry> find(std::uint32_t actor, std::uint64_t counter) const;

  // Entries are numbered in the order in which they came, and keep their numbers. The log has those in
  // [begin, end). Reading them in ascending order is fastest.
  std::uint64_t begin() const { return begin_; }
  std::uint64_t end() const { return end_; }
  LogEntry operator[](std::uint64_t number) const;

  // Removes the oldest entry, which the caller has read.
  void pop_front(const LogEntry& entry);
  // Removes the oldest block without reading its entries, if it has all of them and bytes() stays at least
  // `bytes_min`. Returns its last dot, or nothing if it removed nothing.
  std::optional<IndexedDot> pop_block(std::size_t bytes_min);
  // Removes the newest entries, down to number `end`.
  void truncate(std::uint64_t end);

  // Returns the size that limits apply to. Each entry counts with what it takes by itself, as in a store.
  std::size_t bytes() const { return bytes_; }
  // Estimates the memory in use, which is often far less. O(blocks).
  std::size_t memory_bytes() const;

 private:
  static constexpr std::size_t entry_overhead =
      104;  // What an entry takes besides its bytes if it has its own block.

  struct PerActor {
    ShortQueue<std::uint64_t> blocks;  // Numbers of its blocks, ascending.
    IntervalSet logged;
  };
  // The entry that was read last, and its block.
  struct Bookmark {
    const LogBlock* block = nullptr;
    LogBlock::Cursor cursor;
    LogBlock::Cursor earlier;  // Each link reads the newest entries again, and starts here.
  };

  // Returns null if the actor has no entries.
  const PerActor* find_of(std::uint32_t actor) const;
  // Returns the place in `blocks` of the first block that ends at `counter` or later.
  std::size_t place_of(const PerActor& actor, std::uint64_t counter) const;
  const LogBlock& block_of(const PerActor& actor, std::size_t place) const {
    return blocks_[static_cast<std::size_t>(actor.blocks[place] - first_block_)];
  }
  const LogBlock& block_with(std::uint64_t number) const;
  void add_block(const LogEntry& entry);
  void forget(const LogEntry& entry);
  void drop_first_block();
  void forget_bookmark() {
    if (bookmark_ != nullptr) bookmark_->block = nullptr;
  }

  ShortQueue<LogBlock> blocks_;                    // The first one may still have entries before `begin_`.
  std::uint64_t first_block_ = 0;                  // Its number.
  std::vector<std::unique_ptr<PerActor>> actors_;  // Null for actors without entries, which are most.
  std::unique_ptr<PerActor> spare_;             // Was emptied last. A short log often needs it again at once.
  mutable std::unique_ptr<Bookmark> bookmark_;  // Null while all blocks have one entry.
  std::unique_ptr<RecentLog> older_;            // What was gathered, numbered from 0.
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = 0;
  std::size_t bytes_ = 0;
  bool expects_older_ = false;
};

}  // namespace syncline

// Moves the changes of this store that no peer has to a fresh actor (sync/own/own_work.h). Internal to sync/.
#pragma once

#include <map>

#include "crdt/moved_totals.h"
#include "sync/keyspace/moved_rows.h"
#include "sync/keyspace/open_keyspace.h"

namespace syncline {

// Sets own actors back to these counters, and drops their later changes from the log, from that place on. The
// leaves must be back already. `followed` are the actors on which the changes depended.
void rewind_own_work(OpenKeyspace& keyspace, std::uint64_t from,
                     const std::map<std::uint32_t, std::uint64_t>& counters,
                     const std::vector<std::uint32_t>& followed);
// Ends the passes and early changes that a rewind would outdate. Call it before the leaves go back.
void prepare_rewind(OpenKeyspace& keyspace);
// Drops the change that a fresh actor has just made from the log if it is too large for a push.
void leave_to_pass(OpenKeyspace& keyspace, std::uint32_t actor, std::size_t bytes_max);

class TakingBack {
 public:
  explicit TakingBack(OpenKeyspace& keyspace)
      : keyspace_(keyspace),
        moved_(keyspace.actors(), [this](std::string_view leaf) { return read_register(leaf); }) {}

  // Takes back our unsent changes from that place in the log on. Writes their net effect again, as one change
  // by `fresh`. Returns how many changes it took back. If the disk fails, nothing happens.
  // If no change has ever left the keyspace or reached it, and its leaves have at most `purged_bytes_max`,
  // also takes back the changes that a purge dropped from the log.
  Result<std::size_t> run(std::uint64_t from, const ActorId& fresh, std::uint64_t hlc,
                          std::size_t purged_bytes_max = 0);

 private:
  struct OldLeaf {
    std::vector<IndexedRange> removed;  // Other dots that the changes removed.
    std::optional<std::string> before;  // The earlier value, if payloads may contain ids of actors.
    std::string now;
    std::string undone;  // `now` without the changes. What they removed may be missing.
  };
  struct NewRow {
    std::vector<IndexedRange> removed;
    MovedRows::Puts puts;
  };

  bool has(const IndexedDot& dot) const {
    const auto actor = sent_.find(dot.actor);
    return actor != sent_.end() && actor->second < dot.counter;
  }
  Result<void> read_purged(std::size_t bytes_max);
  Result<void> read_removed_of_seed(std::uint32_t seed);
  void read_unsent(std::uint64_t from);
  Result<void> replay_lost();
  Result<std::string> read_leaf(std::string_view key) const;
  Result<void> read_leaves(const ActorId& fresh);
  Result<void> read_sequences();
  Result<std::string> read_register(std::string_view key) const;
  Result<std::string> value_before(std::string_view key) const;
  void undo_unsent(std::uint64_t from);

  OpenKeyspace& keyspace_;
  std::map<std::uint32_t, std::uint64_t> sent_;  // For each actor, the counter that it goes back to.
  std::vector<std::uint32_t> followed_;          // Actors that the changes depend on.
  std::map<std::string, OldLeaf, std::less<>> leaves_;
  std::map<std::string, NewRow, std::less<>> rows_;
  std::vector<MovedTotals::Write> totals_;
  MovedRows moved_;
  LeafValues lost_;  // What the log knows of the leaves whose stored records are lost.
  std::size_t changes_ = 0;
  bool takes_all_ = false;  // All dots are own ones and move, even those that the log lacks.
};

}  // namespace syncline

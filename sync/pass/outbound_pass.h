// A pass from the sender's side. It sends leaves in rounds: each round has the leaves that changed during the
// last one. When the rest fits into one chunk, this chunk is read together with the final version, and the
// pass is complete.
//
// If writers are about as fast as the link, or faster, the rounds would never end. The pass then takes a
// snapshot, reads the rest from that, and ends at the snapshot's version. For the receiver, that is as if
// the remaining chunks had been read at one moment. If the snapshot is lost, the rounds simply go on.
//
// Everything is computed from versions. So the sender keeps nothing for a pass that breaks off, and the
// receiver can continue it from the chunks that it has.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sync/pass/named_leaves.h"
#include "sync/state/arena.h"
#include "sync/state/keyspace_state.h"
#include "sync/state/leaf_snapshot.h"
#include "sync/state/local_version.h"

namespace syncline {

class OutboundPass {
 public:
  // Leaves that were read from disk at one moment.
  struct Chunk {
    using Leaf = std::pair<std::string_view, std::string_view>;

    std::shared_ptr<Arena> bytes = std::make_shared<Arena>();  // Holds the keys and values of `leaves`.
    LocalVersion version;
    bool new_round = false;
    bool closing = false;
    DigestPair digests;                                      // Set if `closing`.
    std::vector<std::uint32_t> frontier;                     // Set if `closing`.
    std::vector<Leaf> leaves;                                // Sorted; an empty value means "absent".
    std::vector<std::pair<IndexedRange, std::string>> dead;  // Dots that aren't live any more, sorted.
    std::vector<std::uint64_t> symbols;                      // See Chunk::symbols in wire/message.h.
    // If above 0, this isn't a chunk: the sketch needs this many more cells first.
    std::uint64_t more_cells = 0;
  };

  // Starts a pass for a peer that has `asked`. It sends either all leaves, or those that the log names plus
  // `besides`.
  OutboundPass(const KeyspaceState& keyspace, LocalVersion asked, bool full,
               const std::vector<std::string>& besides = {});

  // Lets the pass send all leaves if that spares the peer the names of many erased ones. A first sync
  // always does. Call it before next().
  void avoid_erased() { avoids_erased_ = true; }

  // Continues a pass after the leaf `cursor`, in the round between `base` and `start`.
  static Result<OutboundPass> resume(const KeyspaceState& keyspace, LocalVersion base, LocalVersion start,
                                     bool from_nothing, std::string cursor);

  // Starts a digest pass. The receiver names the differing leaves by a sketch, over ranges that it chooses.
  // Call it when the digests for the current version are about to be sent.
  static OutboundPass by_digests(const KeyspaceState& keyspace, LocalVersion asked, std::uint64_t salt);
  bool is_by_digests() const { return naming_ != nullptr; }
  // Returns whether the pass is waiting for more cells of the sketch.
  bool waits() const { return naming_ != nullptr && !naming_->complete; }
  // Notes that the receiver also has this, because the keyspace has just learnt the actor.
  void raise_base(const IndexedDot& entry) { base_.raise(entry.actor, entry.counter); }
  // Takes cells of the sketch. Fails as `malformed` unless they are the next ones.
  Result<void> take_cells(const Sketch& sketch);

  // Returns the next chunk, of about `bytes`. An error ends the pass: the log was cut, a repair changed
  // leaves that were sent, or reading failed. The pass must not move after the first call.
  Result<Chunk> next(std::size_t bytes);
  bool closed() const { return closed_; }
  // Returns whether the last chunk was read from a snapshot, so that the keyspace may have newer changes.
  bool has_snapshot() const { return snapshot_ != nullptr; }
  // Lets the next chunks have the present state again.
  void drop_snapshot();
  // Returns whether the first round sends all leaves.
  bool full() const { return full_; }
  // Returns about how many leaves the round of the last chunk has.
  std::uint64_t round_leaves() const { return from_nothing_ ? keyspace_->leaves().count() : named_.leaves(); }
  // Returns the version at which the round of the last chunk began.
  const LocalVersion& round_start() const { return start_; }

 private:
  using Names = NamedLeaves::Names;

  // Finds the leaves of a digest pass.
  struct Naming {
    std::uint64_t salt = 0;
    RangeList list;
    std::vector<std::uint64_t> cells;
    bool complete = false;  // Enough cells came to try decoding.
  };

  Result<void> begin_round(Chunk& chunk);
  bool is_first_sync() const;
  bool prefers_all() const;
  Result<void> name_by_sketch(Chunk& chunk);
  // Returns the leaves that changed between two versions. Their bytes are in `leaves`.
  Result<Names> names_between(const LocalVersion& base, const LocalVersion& end, Arena& leaves) const;
  Result<void> read_named(Chunk& chunk, const Names& names, std::size_t& at, std::size_t bytes) const;
  Result<bool> read_all(Chunk& chunk, std::size_t bytes);
  Result<void> try_to_close(Chunk& chunk, std::size_t bytes);
  bool is_outpaced(std::size_t chunk_bytes);
  void take_snapshot();
  void finish_from_snapshot(Chunk& chunk);

  const KeyspaceState* keyspace_;
  std::shared_ptr<const void> log_pin_ = keyspace_->pin_log();
  std::unique_ptr<Naming> naming_;
  std::uint64_t repairs_;
  LocalVersion base_, start_;
  std::vector<std::string> besides_;  // Extra leaves for the first round.
  bool first_ = true;                 // No round has begun.
  bool full_ = false;
  bool avoids_erased_ = false;
  bool in_round_ = false;
  bool from_nothing_ = false;  // The current round sends all leaves.
  std::string cursor_;         // In such a round, the last leaf that was read.
  NamedLeaves named_;          // The leaves of any other round...
  std::size_t at_ = 0;         // ...and the place of the next one.
  bool closed_ = false;

  // How the current round keeps up with the writers.
  struct Race {
    std::uint64_t log_counted = 0;  // The place in the log up to which `written_bytes` counts.
    std::uint64_t written_bytes = 0;
    std::uint64_t sent_bytes = 0;
    bool has_tried_snapshot = false;
  };
  Race race_{keyspace_->persisted_log_end()};
  std::uint64_t sent_leaves_ = 0;           // In all rounds.
  std::unique_ptr<LeafSnapshot> snapshot_;  // Null while the pass reads the present state.
  NamedLeaves last_round_;  // What changed between the current round's start and the snapshot.
};

}  // namespace syncline

// A pass on the receiver's side. It waits outside the keyspace's state until the closing chunk.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/bytes.h"
#include "crdt/error.h"
#include "sync/pass/pass_actors.h"
#include "sync/pass/pass_meter.h"
#include "sync/state/local_version.h"
#include "sync/state/pass_room.h"
#include "wire/message.h"

namespace syncline {

// Appends a key and its value, each after its size.
void pack_leaf(std::string& out, std::string_view leaf, std::string_view value);
// Write and read a version for the store. Reading fails if it doesn't fit a keyspace with this many actors.
void put_local_version(std::string& out, const LocalVersion& counters);
[[nodiscard]] bool take_local_version(ByteReader& in, std::uint32_t actors, LocalVersion& counters);
// Give the actors of a staged leaf, or of a version, the keyspace's indices. `indices` has those of the
// numbers from `known` on.
std::string renumbered(std::string_view value, std::uint32_t known,
                       const std::vector<std::uint32_t>& indices);
LocalVersion renumbered(LocalVersion version, std::uint32_t known, const std::vector<std::uint32_t>& indices);

namespace rules {
class PassCheck;
}

class SlicedMerge;
struct LostCopies;
struct PassBasis;
struct KeyspaceHead;

// One chunk: leaves as stored values with the pass's numbers for actors, and the sender's version when it
// read them.
struct StagedChunk {
  LocalVersion version;
  bool new_round = false;
  std::vector<std::pair<std::string, std::string>> leaves;  // Sorted. An empty value means "absent".
  std::vector<std::pair<IndexedRange, std::string>> dead;   // Dots that aren't live any more.

  std::size_t memory_bytes() const;
  // Returns the bytes for the store, with the ids that the pass got since its last chunk was stored.
  std::string to_bytes(PassActors& actors) const;
  // Reads to_bytes() and adds its ids to `actors`. Fails as `damaged` if the bytes are malformed or refer to
  // other actors.
  static Result<StagedChunk> from_bytes(std::string_view bytes, PassActors& actors);
  // Like from_bytes(), if `actors` has the chunk's ids already. Gives the leaves to `see` instead of copying
  // them.
  using See = absl::FunctionRef<void(std::string_view leaf, std::string_view value)>;
  static Result<StagedChunk> read_again(std::string_view bytes, const PassActors& actors, See see);
};

// What stays in memory of a chunk that is only in the store.
struct SpilledChunk {
  std::string first, last;  // Its smallest and its greatest key. Empty if it has no leaves.
  bool new_round = false;
};

// Why a replica asks for a pass.
enum class PassKind : std::uint8_t {
  catch_up,  // The peer has changes that it lacks.
  repair,    // The versions are equal, but the states differ. They can't be trusted, so nothing is removed.
  mend,      // It lost leaves.
};

struct StagedPass {
  // The stored sender of a pass that began as a digest pass.
  static constexpr std::array<std::uint8_t, 16> no_peer{255, 255, 255, 255, 255, 255, 255, 255,
                                                        255, 255, 255, 255, 255, 255, 255, 255};

  std::array<std::uint8_t, 16> peer{};  // The node that sends it.
  PassKind kind = PassKind::catch_up;
  bool full = false;   // It has all leaves, so missing ones are absent.
  PassActors actors;   // Which actors its numbers stand for.
  LocalVersion asked;  // The receiver's version when it asked.
  // Its rounds aren't those of the sender's log, so only a digest pass can continue it.
  bool by_digests = false;
  // In a digest pass, what this replica had when it made the sketch. Each attempt makes a new one.
  std::shared_ptr<PassBasis> basis;
  // The round that arrives now. It covers what changed between these versions; see Resume.
  struct Round {
    LocalVersion base, start;
    bool from_nothing = false;  // The first of a full pass.
  };
  Round round;
  // After spill(), `spilled` stands for all chunks, and `chunks` has only the version of the last one.
  std::vector<StagedChunk> chunks;
  std::vector<SpilledChunk> spilled;
  std::size_t bytes = 0;         // The memory of both.
  bool is_pruned = false;        // prune() has changed chunks, so they differ from those in the store.
  std::size_t pruned_bytes = 0;  // How much it has freed since they were equal.
  CountedBytes counted;
  PassMeter meter;
  std::uint64_t wasted_leaves = 0;          // What earlier attempts brought that no peer continued.
  bool has_other_senders = false;           // Earlier chunks came from another node than `peer`.
  std::shared_ptr<SlicedMerge> merge;       // Has the closing chunk of a spilled pass. Not stored.
  DigestPair digests;                       // The sender's digests in the closing chunk.
  std::vector<std::uint32_t> frontier;      // The sender's frontier, if it sent one.
  std::shared_ptr<rules::PassCheck> check;  // Null unless write rules bind the sender. Not stored.
  bool is_untrusted_copy = false;           // See sync/border/device_copies.cc. Not stored.
  std::shared_ptr<LostCopies> copy;         // The lost leaves that such a pass has brought.

  // The lost_bounds() in the last Want for a full pass. Any other answer has all leaves there. Not stored.
  std::vector<std::string> lost_bounds;
  std::optional<std::vector<IndexedRange>> erasures;  // See Chunk::erasures. Not stored.

  bool is_repair() const { return kind == PassKind::repair; }
  bool is_spilled() const { return !spilled.empty(); }
  // Returns whether any peer may continue the pass, for any reason. The sender's digest checks such a pass.
  bool continues_anywhere() const { return by_digests || full; }
  // Drops the chunks, so that the pass can start again.
  void clear();
  // Keeps the chunks, as leaves that a digest pass needn't bring again.
  void switch_to_digests();
  // Returns a chunk that begins a round and has no leaves. Stored before the chunks of a digest pass that
  // continues, it tells restore() of the switch.
  StagedChunk switch_mark() const { return {.version = version(), .new_round = true}; }
  // Adds the pass's actors to the keyspace, and changes all numbers to its indices. Call it before merging.
  void use_actors_of(ActorTable& keyspace);
  // Appends a chunk. If it begins a round, moves `base` and `start`.
  void stage(StagedChunk chunk);
  // Removes the copies in earlier rounds that the last chunk replaces. The pass must not be spilled.
  void prune();
  // Frees the leaves of all chunks, which the store must have. Call it again after each further stage().
  void spill();
  // Returns the sender's version in the newest chunk.
  const LocalVersion& version() const { return chunks.back().version; }
  // Returns the last leaf in the current round. Empty if there is none.
  std::string_view cursor() const;
  // The store keeps a header with the facts above, and then the chunks. from_bytes() fails as `damaged` if
  // they are malformed or don't fit a keyspace with `known` actors.
  std::string header_bytes();
  static Result<StagedPass> from_bytes(const std::vector<std::string>& staged, std::uint32_t known);
  // Appends the next stored chunk. Fails like from_bytes().
  Result<void> restore(std::string_view stored);

 private:
  void drop_old_names();
};

// Returns whether a stored keyspace is the rest of a first pass that wrote straight into its leaves, as early
// builds could do. Such a keyspace has leaves but no version, so nothing of it can be used.
bool is_unfinished_load(const KeyspaceHead& stored);

}  // namespace syncline

// What the engine writes to a store, and what it reads back at start.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "../crdt/dot.h"
#include "../crdt/export.h"
#include "../wire/values.h"

namespace syncline {

// One entry of the recent log as it is stored. Only the engine understands its bytes.
struct LogRecord {
  std::uint32_t actor = 0;  // Index into the keyspace's actors.
  std::uint64_t first = 0;
  std::string bytes;

  friend bool operator==(const LogRecord&, const LogRecord&) = default;
};

// The changes to one keyspace in a record. Fields replace what is stored, unless their comments say
// otherwise.
struct KeyspaceRecord {
  std::string name;
  bool dropped = false;  // Delete the keyspace. All other fields are empty then.
  std::vector<std::pair<std::string, std::string>>
      leaves;                       // Leaves to write, sorted, each once. An empty value deletes the leaf.
  std::vector<ActorId> actors;      // Append to the stored actors.
  std::vector<IndexedDot> version;  // Raise these entries.
  // Set these entries back, perhaps to 0, before others are raised. This store took back changes that it had
  // never sent. Also delete the newest `log_taken_back` entries of the log before appending any.
  std::vector<IndexedDot> lowered;
  std::uint64_t log_taken_back = 0;
  DigestPair digests;
  std::optional<std::uint32_t> self;                             // The actor that this store writes under.
  std::vector<std::uint32_t> frontier;                           // See KeyspaceHead::frontier.
  std::string unsent;                                            // See KeyspaceHead::unsent.
  std::vector<std::pair<std::uint32_t, std::string>> prints;     // Replace an actor's prints; empty deletes.
  std::uint64_t leaf_count = 0;                                  // Number of live leaves.
  std::optional<std::uint64_t> repairs;                          // Replaces KeyspaceHead::repairs, if set.
  std::vector<LogRecord> log;                                    // Append to the stored log.
  std::vector<std::pair<std::uint32_t, std::uint64_t>> log_cut;  // Delete entries, named by (actor, first).
  bool staged_cleared = false;                                   // Delete all staged chunks before appending.
  std::vector<std::string> staged;                               // Append: chunks of an unfinished pass.

  // Only a store with a PassStaging (sync/pass_staging.h) gets the fields below.
  bool sweeps_staged = false;  // Delete some of the staged rows that were only marked as dropped.
  // Merged leaves to write, sorted, each once. Without a value, delete the merged leaf if there is one.
  std::vector<std::pair<std::string, std::optional<std::string>>> merged{};
  std::optional<bool> shows_merged{};  // Replaces KeyspaceHead::shows_merged, if set.

  std::string writers{};  // See KeyspaceHead::writers.

  // Further merged leaves, if PassStaging::takes_packed_leaves(). Their keys ascend, and are above those of
  // all other merged leaves. Each key and each value follows its size as a varint.
  std::string merged_packed{};

  // Waiting changes leave after this record. It must survive a power failure, even if others needn't.
  bool must_sync = false;

  std::optional<std::string> writes{};  // Replaces KeyspaceHead::writes, if set.
};

// Marks an update as done, so that a retry doesn't apply it again: see Keyspace::update(). Only the replica
// uses tokens; the engine ignores them.
struct TokenRecord {
  std::string keyspace;
  std::string token;

  friend bool operator==(const TokenRecord&, const TokenRecord&) = default;
};

// Where a node of the cluster can be dialled. Only transports use it; the engine ignores it.
struct NodeAddress {
  std::string address;   // "host:port".
  std::string store;     // The node's store, as Replica::member_id() names it.
  bool reached = false;  // The node answered there. Otherwise the address is only a claim.

  friend bool operator==(const NodeAddress&, const NodeAddress&) = default;
};

// One transaction. The store must commit all of it or nothing.
struct Record {
  static constexpr std::size_t tokens_max = 65'536;  // A store deletes the oldest beyond this many.

  std::uint64_t sequence = 0;          // 1, 2, 3...
  std::uint64_t hlc = 0;               // Greatest timestamp that was made or received.
  std::optional<std::string> cluster;  // Replaces the stored name, if set.
  std::vector<KeyspaceRecord> keyspaces;
  std::vector<TokenRecord> tokens;  // Append. Delete a keyspace's tokens when it is dropped.
  std::optional<std::vector<NodeAddress>> addresses;  // Replaces the stored addresses, if set.
  std::optional<std::string> doubts{};                // Replaces Head::doubts, if set.
};

// All that a store has of a keyspace except its leaves. It is the sum of the keyspace's records.
struct KeyspaceHead {
  std::string name;
  std::vector<ActorId> actors;
  std::vector<IndexedDot> version;
  DigestPair digests;
  // The actor that this store writes under. Set it only if the store can prove that nothing else continued
  // its data. Otherwise a dot could be used twice (I5).
  std::optional<std::uint32_t> self;
  // Actors whose newest change has no later change here that depends on it, ascending. Empty means unknown.
  std::vector<std::uint32_t> frontier;
  // `unsent` says which changes of this store all peers may still lack. `prints` has fingerprints of changes
  // that actors made offline. Only the engine understands these bytes (sync/own/own_work.h,
  // sync/own/offline_prints.h).
  std::string unsent;
  std::vector<std::pair<std::uint32_t, std::string>> prints;
  std::uint64_t leaf_count = 0;
  std::uint64_t repairs = 0;   // See Engine::repairs().
  std::vector<LogRecord> log;  // Oldest first.
  // If above 0, Engine::restore_logs() brings the log later, with at most this many entries. `log` is empty
  // then.
  std::uint64_t log_later_max = 0;
  std::vector<std::string> staged;

  // Only a store with a PassStaging sets the fields below.
  bool staged_later = false;   // `staged` is empty, because the rows are too large for memory.
  bool has_leftovers = false;  // There may be dropped rows or merged leaves.
  // The merged leaves are a part of the state: they cover the leaves with the same keys.
  bool shows_merged = false;

  // The actors that are lent to fronts, and how far peers have acknowledged this store's changes. Only the
  // engine understands these bytes. A store may leave them out; then its fronts start over after a restart.
  std::string writers{};

  // Dots that are known to be no erasures. Only the engine understands these bytes. A store may leave them
  // out; then more versions are `version_too_old` after a restart.
  std::string writes{};
};

// A log that was left out of the keyspace's head, oldest entry first.
struct KeyspaceLog {
  std::string name;
  std::vector<LogRecord> log;
};

// All that a store has except the leaves. The engine starts from it.
struct Head {
  std::uint64_t hlc = 0;
  std::optional<std::string> cluster;
  std::uint64_t store_id = 0;  // Equal in copies of a store. 0 means none.
  std::vector<KeyspaceHead> keyspaces;
  std::vector<TokenRecord> tokens;     // Oldest first.
  std::vector<NodeAddress> addresses;  // From the last record that had addresses.
  std::string doubts{};                // Where the store may lack what it acknowledged; see sync/doubts.h.
  // The store adds to `doubts` by itself if it may be an older copy. Otherwise the replica takes it for one
  // unless some keyspace has `self`.
  bool notices_copies = false;
  // A store draws a greater number whenever it finds that it may be an older copy. Keyspace::repairs() adds
  // it.
  std::uint64_t restore_number = 0;
  // The last dot of each actor under which the store wrote before it became a backup or an older copy. The
  // counter may be 0. With these, Keyspace::changes_since() recognises versions that have lost changes.
  std::vector<Dot> restored_writers{};
};

// Returns whether the store has written the keyspace as a device with a name, or with a hub.
SYNCLINE_EXPORT bool is_written_as_device(const KeyspaceHead& keyspace);

// Adds a record to a head. Leaves KeyspaceHead::self unchanged, because only a store can prove that it is
// valid.
SYNCLINE_EXPORT void apply(const Record& record, Head& head);

}  // namespace syncline

// The calls of an Engine that only sync/ and store/ need.
//
// This header isn't installed, so they may change. Each function in sync/engine.h is part of the API.
#pragma once

#include "crdt/export.h"
#include "sync/engine.h"
#include "sync/parts/removed_keys.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {

class FollowedSum;

class SYNCLINE_EXPORT EngineInternals {
 public:
  // Returns the writers' ids that this replica may take over, or hand on.
  static SpareIds& spare_ids(Engine& engine);
  // Returns the wall time of the newest change that this replica has made or received, or 0.
  static std::chrono::milliseconds changed_at(Engine& engine);
  // Returns on how many writers the next change of a keyspace depends, by the state on disk.
  static std::size_t frontier_size(const KeyspaceState& keyspace);
  // Like Engine::kept_sum(), but returns the whole sum until the next call, or null.
  static const FollowedSum* kept_sum(const Engine& engine, const KeyspaceState& keyspace,
                                     std::string_view prefix);
  // Fails as Engine::commit() would, but writes nothing. End the transaction afterwards. A transaction
  // without writes needs no access.
  static Result<void> rehearse(Engine& engine, KeyspaceState& keyspace, Transaction& open);
  // See Intake::removed_keys().
  static std::vector<RemovedKeys>& removed_keys(Engine& engine);
  // Makes the links list a keyspace, if it is open, although it has no changes. Wake them afterwards.
  static void note_use(Engine& engine, std::string_view keyspace);
  // Repairs all lost leaves of a keyspace with what its store still has of them, if that fits the digest.
  // Returns whether it did. Fails like a scan.
  static Result<bool> take_remains(Engine& engine, KeyspaceState& keyspace, LeafValues remains);
  // Like Engine::restore_logs(), for the next part of each log. The parts count only after join_logs(). After
  // an error, only restore_logs() can try again.
  static Result<void> gather_logs(Engine& engine, std::vector<KeyspaceLog> logs);
  static Result<void> join_logs(Engine& engine);
};

}  // namespace syncline

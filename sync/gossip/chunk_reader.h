// Checks the chunks of one incoming pass, and translates them into the pass's numbers for actors.
//
// Implemented in chunk_runs.cc. Internal to sync/.
#pragma once

#include "sync/gossip/linked_keyspace.h"
#include "sync/pass/staged_pass.h"

namespace syncline {

class ChunkReader {
 public:
  explicit ChunkReader(LinkedKeyspace& keyspace) : keyspace_(keyspace) {}

  // Prepares for chunk 0, whose version leaves out the actors that didn't change since we asked.
  void begin(StagedPass& pass);
  // Returns the next chunk, and adds its actors to `actors`. Fails as `malformed` if a dot isn't in the
  // chunk's version or is twice in a leaf, and as `damaged` if this replica needs a payload that was left
  // out.
  Result<StagedChunk> read(const Chunk& chunk, PassActors& actors);
  // Gives the pass the sender's frontier.
  Result<void> read_frontier(const Chunk& chunk, StagedPass& pass) const;
  // Gives the pass the sender's erasures.
  Result<void> read_erasures(const Chunk& chunk, StagedPass& pass) const;

 private:
  bool stage_left_out(const LeafView& leaf, PassActors& actors, LeafValueWriter& staged) const;
  Result<IndexedDot> staged_dot(const IndexedDot& told, PassActors& actors) const;

  LinkedKeyspace& keyspace_;
  LocalVersion version_;  // The peer's version in the last chunk that came.
};

}  // namespace syncline

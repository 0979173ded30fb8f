// Reads the staged chunks of a pass, in the order of its keys and a slice at a time.
//
// The chunks of one round ascend, but each round starts at the smallest key again. A slice has the newest
// copy of each leaf, from whichever round. It takes at most twice its size in memory, and one chunk.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sync/pass/staged_pass.h"
#include "sync/pass_staging.h"

namespace syncline {

class StagedLeaves {
 public:
  // The sender's value of a leaf, with the keyspace's indices for actors. Empty if the leaf is absent there.
  struct Copy {
    std::string_view leaf, value;
    std::size_t chunk = 0;
  };
  struct Slice {
    std::vector<Copy> copies;        // Sorted.
    std::optional<std::string> end;  // The last key that the slice covers. Nothing if it covers all the rest.
    std::vector<std::unique_ptr<const std::string>>
        buffers;  // The copies point into these, or into the pass.
  };

  // `pass` has all chunks but `closing`, and must stay as it is. `staging` is needed if it is spilled. Adds
  // its actors to `actors`. Everything but `closing` must outlive the object.
  StagedLeaves(const std::string& keyspace, ActorTable& actors, PassStaging* staging, const StagedPass& pass,
               StagedChunk closing);
  StagedLeaves(const StagedLeaves&) = delete;  // It points into itself.
  StagedLeaves& operator=(const StagedLeaves&) = delete;

  // Return the leaves with keys above `after`, or with these sorted keys, up to about `bytes`. They fail as
  // `storage` or `damaged` if a chunk can't be read.
  Result<Slice> read(std::string_view after, std::size_t bytes);
  Result<Slice> find(std::span<const std::string> leaves, std::size_t bytes);
  // Like find(). `wants_any` says whether any key from `first` to `last` is wanted.
  using WantsAny = absl::FunctionRef<bool(std::string_view first, std::string_view last)>;
  Result<Slice> gather(WantsAny wants_any, std::size_t bytes);
  // Returns the sender's version in a chunk, with the keyspace's indices. Valid until the next call.
  Result<const LocalVersion*> version_of(std::size_t chunk);

  std::size_t closing_chunk() const { return spans_.size() - 1; }
  // Returns the closing chunk's version with the pass's numbers.
  const LocalVersion& closing_version() const { return closing_.version; }
  bool is_closed_by(const StagedChunk& chunk) const {
    return chunk.new_round == closing_.new_round && chunk.version == closing_.version &&
           chunk.leaves == closing_.leaves;
  }
  // Returns the chunk of the first round that would have brought this leaf if the sender had it.
  std::size_t chunk_covering(std::string_view leaf) const;
  // Returns which share of the chunks ends at this key or before it.
  double share_up_to(std::string_view leaf) const;

 private:
  struct KeySpan {
    std::string_view first, last;  // Empty if the chunk has no leaves.
  };

  Result<std::unique_ptr<const std::string>> load(std::size_t chunk, StagedChunk::See see);
  Result<std::string> read_row(std::size_t chunk);
  void keep_version(std::size_t chunk, LocalVersion version);
  void repack(Slice& slice, bool renumbers) const;

  const std::string& keyspace_;
  PassStaging* staging_;
  const StagedPass& pass_;
  StagedChunk closing_;
  std::optional<std::vector<std::uint32_t>> indices_;  // See PassActors::merge_into().
  std::vector<KeySpan> spans_;                         // Of each chunk.
  std::vector<std::size_t> by_first_;                  // Chunks with leaves, sorted by their first keys.
  std::vector<std::string_view> first_round_;          // For each of its chunks, the greatest key so far.
  std::vector<std::uint64_t> rows_;                    // The store's numbers: the header, then the chunks.
  std::map<std::size_t, LocalVersion> versions_;       // Of the chunks that were read since the last slice.
};

}  // namespace syncline

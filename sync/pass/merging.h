// What the steps of merging a pass share. Internal to sync/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sync/pass/staged_pass.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

class DotBits;

// Returns whether the version has a dot of this stored value.
bool has_any(const LocalVersion& version, std::string_view value);

// Buffers for the merge of one leaf.
struct MergedRuns {
  std::vector<IndexedLive> mine, theirs, merged;

  // Reads both states into pieces that merge_into() can treat like single dots: each side and each version
  // has either all dots of a piece or none. No piece has more than `dots_max` dots.
  void read(std::string_view my_value, const LocalVersion& my_version, std::string_view their_value,
            const LocalVersion& their_version, std::uint64_t dots_max);
};

// The state of merging one pass.
struct KeyspaceState::Merging {
  struct Edit {
    std::string leaf, before, merged;
  };

  explicit Merging(const StagedPass& merged_pass) : pass(merged_pass) {}

  const StagedPass& pass;
  Merged outcome;
  bool changed = false;
  std::vector<Edit> edits;  // If the merge can fail: changes to write once everything was read.
  // These two are sorted by dot, and built on first use.
  std::optional<std::vector<RowName>> staged_live;
  std::optional<std::vector<IndexedRange>> removed_by_log;
  const DotBits* live_dots = nullptr;  // Replaces `staged_live` if the pass is on disk.
  MergedRuns runs;

  // For lost leaves: see mending.cc.
  bool mends = false;
  bool outdates_lost = false;                                    // The pass has newer rows of lost leaves.
  absl::flat_hash_map<std::string_view, std::string_view> told;  // Lost leaves with the sender's values.
  std::unique_ptr<LostCopies> copies;  // With the sender's, if the pass has all lost leaves.
  Digest state_before;                 // The digest of our leaves before the merge.
  Digest without_lost;                 // The digest of all leaves that aren't lost.
  std::size_t count_before = 0;
  std::size_t count_without_lost = 0;
};

// Which chunk has the newest copy of each leaf. Empty if each leaf came only once, that is in one round and
// in key order. A later round may bring leaves beyond the end of the first; these must not count as absent
// there.
using Newest = absl::flat_hash_map<std::string_view, const StagedChunk*>;

inline std::optional<Newest> newest_of(const StagedPass& pass) {
  bool ascending = true;
  std::string_view last;
  for (const StagedChunk& chunk : pass.chunks) {
    ascending = ascending && (&chunk == &pass.chunks.front() || !chunk.new_round);
    if (chunk.leaves.empty()) continue;
    ascending = ascending && last < chunk.leaves.front().first;
    last = chunk.leaves.back().first;
  }
  if (ascending) return std::nullopt;
  Newest newest;
  for (const StagedChunk& chunk : pass.chunks)
    for (const auto& [leaf, value] : chunk.leaves) newest[leaf] = &chunk;
  return newest;
}

// Calls fn(chunk, leaf, value) for the newest copy of each leaf in the pass, until it returns false.
template <class Fn>
void for_each_staged(const StagedPass& pass, Fn&& fn) {
  const auto newest = newest_of(pass);
  for (const StagedChunk& chunk : pass.chunks) {
    for (auto at = chunk.leaves.begin(); at != chunk.leaves.end();) {
      const auto& [leaf, value] = *at++;
      if (at != chunk.leaves.end()) __builtin_prefetch(at->first.data());  // Keys are scattered in memory.
      if ((!newest || newest->at(leaf) == &chunk) && !fn(chunk, leaf, value)) return;
    }
  }
}

}  // namespace syncline

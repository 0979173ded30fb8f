// Merges a pass into a keyspace. Internal to sync/.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sync/own/deliveries.h"
#include "sync/pass/loss_marks.h"
#include "sync/pass/mending.h"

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

struct OnlyHere {
  std::string leaf;
  std::uint64_t stamp = 0;
  std::string payload;
  std::string before;  // The leaf's stored value before the merge. Only the first dot of a leaf has it.
};

struct MergeOutcome {
  std::uint64_t kept = 0;
  std::uint64_t reused = 0;  // Dots that live at two leaves, so they were used twice.
  std::uint64_t mended = 0;  // Lost leaves that were repaired.
  bool disagrees = false;    // A digest pass missed a difference. Nothing was merged.
  std::vector<std::pair<std::string, IndexedDot>> resurrected;
  std::vector<OnlyHere> only_here;  // Removed here, because the sender has removed it and takes no repair.
};

// Fails as `malformed` if the version of a pass doesn't match the sender's digest.
Result<void> check_context(const KeyspaceState& keyspace, const LocalVersion& theirs,
                           const DigestPair& digests);

// The merge of one pass.
class PassMerge {
 public:
  struct Edit {
    std::string leaf, before, merged;
  };

  // `live_dots` has the live dots of a pass that is on disk.
  PassMerge(KeyspaceState& keyspace, const Deliveries& deliveries, StagedPass& pass,
            const DotBits* live_dots = nullptr)
      : keyspace_(keyspace), deliveries_(deliveries), pass_(pass), live_dots_(live_dots) {}

  // Merges a complete pass, leaf by leaf, each against the version of its own chunk. Then logs the rows and
  // raises the version. The keyspace must know the actors of the pass, see StagedPass::use_actors_of(). Reads
  // all leaves before it writes any, so if the disk fails, the state stays as it was. Fails as `malformed` if
  // the pass doesn't match the sender's digests. Frees leaves that it no longer needs.
  //
  // A repair removes nothing, because the versions can't be trusted (I6). If the log says that a dot was
  // removed, the dot is in `resurrected`. The engine then removes it again by an ordinary change, which every
  // replica can follow. `now` is a timestamp, for LossMarks.
  Result<MergeOutcome> run(Mender& mender, std::uint64_t now);

  // ---- single steps, for a SlicedMerge ----
  // Reads the loss marks, before any leaf is merged. `sent` has the values of those in the pass.
  Result<void> heed_marks(std::span<const std::string_view> sent, std::uint64_t now);
  Result<void> merge_leaf(std::string_view leaf, std::string_view theirs, const LocalVersion& theirs_version);
  // Returns the merged leaves that wait until everything was read.
  std::vector<Edit>& edits() { return edits_; }
  void write_edits();
  void note_changed() { changed_ = true; }
  // Forgets what the merge found at these leaves, because they were written since.
  void forget(absl::FunctionRef<bool(const std::string&)> is_outdated);
  // Raises the version, after all leaves were written. `sent` has the facts of the closing chunk.
  MergeOutcome finish(const StagedPass& sent, std::size_t mended);

 private:
  Result<void> check_digests() const;
  Result<void> merge_leaves(std::uint64_t now);
  bool was_given_up(std::string_view leaf, const IndexedDot& dot) const;
  std::string_view merge_values(std::string_view leaf, std::string_view mine, std::string_view theirs,
                                const LocalVersion& theirs_version);
  Result<void> merge_absent();
  Result<void> merge_touched();
  void load_leaves();
  bool was_removed_by_log(IndexedDot dot);
  bool is_live_elsewhere(std::string_view leaf, IndexedDot dot);
  void log_pass(const LocalVersion& before);

  KeyspaceState& keyspace_;
  const Deliveries& deliveries_;
  StagedPass& pass_;
  const DotBits* live_dots_;
  std::optional<LossMarks> marks_;
  MergeOutcome outcome_;
  bool changed_ = false;
  std::vector<Edit> edits_;
  // These two are sorted by dot, and built on first use.
  std::optional<std::vector<RowName>> staged_live_;
  std::optional<std::vector<IndexedRange>> removed_by_log_;
  MergedRuns runs_;
  std::string value_;
  LeafValueWriter editor_{value_};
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

// Merges a pass that is staged on disk, a slice at a time, while the keyspace is read and written.
//
// Each leaf is merged by the same rule as in merging.cc. The results wait as hidden leaves of the
// StagingArea. A result depends only on the leaf and on which of its dots the version has, and every change
// that brings such a dot writes the leaf. So the result stays right until the leaf is written, and is then
// computed again. finish() shows all results and raises the version, in one record.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sync/pass/dot_bits.h"
#include "sync/pass/merging.h"
#include "sync/pass/staged_leaves.h"
#include "sync/pass/stamps_ahead.h"

namespace syncline {

class SlicedMerge {
 public:
  // Adds the actors of the pass to the keyspace. `pass` has the sender's digests, and all chunks but
  // `closing`, none of them in memory. Stamps above `stamp_limit` count for stamps_ahead(). `now` is a
  // timestamp, for LossMarks.
  SlicedMerge(KeyspaceState& keyspace, const Deliveries& deliveries, const StagedPass& pass,
              StagedChunk closing, std::uint64_t stamp_limit, std::uint64_t now);

  // Returns the sender's last version, with the keyspace's indices and with the pass's numbers.
  const LocalVersion& version() const { return summary_.version(); }
  const LocalVersion& closing_version() const { return staged_.closing_version(); }
  // Fails as `malformed` if that version doesn't match the sender's digest.
  Result<void> check_version() const;

  // Returns whether the merge is past tidying. Only then is it worth keeping when its link ends.
  bool has_begun() const { return walk_->stage != Stage::tidying; }
  // Returns whether a pass that continued has ended as before, so that this merge is still right for it.
  bool fits(const StagedChunk& closing) const {
    return summary_.kind == pass_.kind && staged_.is_closed_by(closing);
  }

  // Does the next slice. Call it only while the StagingArea isn't waiting. Returns true, and writes nothing,
  // if finish() may follow now. Fails as `storage` or `damaged` if the disk does; then drop the pass.
  Result<bool> step();
  // Notes that a leaf of the keyspace is about to be written.
  void touch(std::string_view leaf, std::string_view before);
  // Makes the pass take effect, like PassMerge::run(). Call it right after step() returned true,
  // and after StagedPass::use_actors_of().
  Result<MergeOutcome> finish(Mender& mender);

  std::vector<StampedDot> stamps_ahead() const { return walk_->ahead.found(); }
  // Returns how much of the work is done, from 0 to 1.
  double share() const;

 private:
  // tidying -> surveying -> merging -> merged, and back to tidying if the results can't be kept up to date.
  enum class Stage {
    tidying,    // Deletes what earlier passes left on disk.
    surveying,  // Collects the live dots of the pass, by which a merge notices dots that were used twice.
    merging,
    merged,
  };
  enum class Own : std::uint8_t { absent, equal, other };  // Our leaf, compared with that of the pass.
  // What a leaf was when it was merged. It has been written since.
  struct Outdated {
    Digest digest;
    bool was_there = false;
  };
  // The state of one walk through all keys.
  struct Walk {
    Walk(SlicedMerge& of, std::size_t dots_bytes_max);

    Stage stage = Stage::tidying;
    std::string cursor;  // The stage is done up to this key.
    DotBits live;
    PassMerge merging;
    StampsAhead ahead;
    Digest sent;      // The digest of the pass's leaves.
    Digest replaced;  // In a digest pass, the digest of these leaves at the time of the sketch.
    // What the hidden leaves change: the digest of each range, and the number of leaves.
    std::vector<Digest> ranges;
    std::int64_t count = 0;
    ChangedDocuments documents;  // Those with hidden leaves.
    std::map<std::string, Outdated, std::less<>> outdated;
    std::size_t outdated_bytes = 0;  // The memory for `outdated`.
    std::size_t written_bytes = 0;   // The size of these leaves.
  };

  void begin_walk();
  bool has_overflowed() const;
  Result<void> heed_marks();
  Result<void> survey();
  Result<void> merge_slice();
  Result<std::vector<std::string>> read_own(StagedLeaves::Slice& slice, std::vector<Own>& own);
  bool is_all_new(const StagedLeaves::Copy& copy) const;
  Result<void> note_sent(const StagedLeaves::Copy& copy, bool is_taken);
  Result<void> merge(std::string_view leaf, std::string_view theirs, std::size_t chunk);
  Result<StagedLeaves::Slice> read_outdated(std::size_t bytes);
  Result<std::vector<std::string>> merge_again(const StagedLeaves::Slice& slice);
  void sort_and_count(std::vector<PassMerge::Edit>& edits);
  void hide_slice(std::vector<PassMerge::Edit> edits, std::span<const StagedLeaves::Copy* const> taken);
  void hide_edits(std::vector<std::string> taken_back);
  void count(const LeafHash& leaf, const Digest& change, bool was_there, bool is_there);
  Result<bool> has_merged_lost();

  // ---- the parts of finish() ----
  Result<bool> adds_up() const;
  Result<void> merge_touched();
  Result<Mender::Plan> prepare_mending(const Mender& mender);
  Result<std::vector<ChangedLeaf>> read_covered(const std::vector<std::string>& taken_back);

  KeyspaceState& keyspace_;
  const Deliveries& deliveries_;
  const StagedPass& pass_;
  const std::size_t slice_bytes_;
  const std::uint64_t stamp_limit_;
  const std::uint64_t began_at_;
  StagedLeaves staged_;
  // What the steps of merging.cc and mending.cc see of the pass: its kind and version, and the lost leaves.
  StagedPass summary_;
  std::unique_ptr<Walk> walk_;
};

}  // namespace syncline

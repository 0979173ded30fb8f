// Digests of the leaves of one keyspace: of all together, and of ranges.
//
// The sum over all leaves says what should be here. If the leaves that are read don't add up to it, some were
// lost, and the keyspace is distrusted until a repair has brought them back. A walk over all leaves finds
// that out in small steps.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/error.h"
#include "sync/state/digest.h"
#include "sync/state/leaf_store.h"
#include "sync/state/leaf_value.h"
#include "sync/state/range_digests.h"

namespace syncline {

class LeafDigests {
 public:
  struct RangeDelta {
    std::uint32_t range = 0;
    Digest change;
  };
  using RangeDeltas = std::vector<RangeDelta>;
  // Stands for the sum while lost leaves have changes that couldn't be counted.
  static constexpr Digest unknown{0x9e3779b97f4a7c15, 0xd1b54a32d192ed03};

  LeafDigests(const ActorTable& actors, const LeafStore& leaves) : actors_(actors), leaves_(leaves) {}

  // Returns the digest of a run, and of all live dots of a leaf.
  Digest hash_of(const LeafHash& leaf, const IndexedLive& run) const {
    return hash_of(leaf, actors_[run.dot.actor], run);
  }
  static Digest hash_of(const LeafHash& leaf, const ActorId& actor, const IndexedLive& run) {
    return run.count == 1 ? hash_live(leaf, actor, run.dot.counter, run.payload.stamp, run.payload.bytes)
                          : hash_units(leaf, actor, run.dot.counter, run.payload.bytes);
  }
  Digest hash_value(const LeafHash& leaf, std::string_view value) const {
    Digest sum;
    for_each_run_in(value, [&](const IndexedLive& live) { sum += hash_of(leaf, live); });
    return sum;
  }
  // Returns the digest of `after` less that of `before`.
  Digest difference(const LeafHash& leaf, std::string_view before, std::string_view after) const;

  // Returns the digest of all leaves that should be here.
  const Digest& sum() const { return sum_; }
  void set_sum(const Digest& sum) {
    sum_ = sum;
    is_unknown_ = sum == unknown;
  }
  // Returns what the disk and peers get: sum(), or `unknown` from set_sum(unknown) until the next set_sum().
  const Digest& shown() const { return is_unknown_ ? unknown : sum_; }
  // Adds the change of a leaf's digest to all digests that contain the leaf.
  void count(const LeafHash& leaf, const Digest& change);
  // Like count() for many leaves, with the change of each range. Only with a source.
  void count_ranges(const std::vector<Digest>& changes);

  // ---- ranges of what is on disk ----
  // Returns null until build_ranges(). From then on, each change updates them.
  const RangeDigests* ranges() const { return ranges_.get(); }
  // Reads all leaves. Returns false, and distrusts the keyspace, if they don't add up to `persisted`.
  Result<bool> build_ranges(const Digest& persisted);
  void forget_ranges() { ranges_.reset(); }
  // With a source: returns the changes since the last call, for a record. They count once it is on disk.
  RangeDeltas begin_record() { return std::exchange(deltas_, {}); }
  void handle_persisted(const RangeDeltas& deltas);

  // ---- lost data ----
  // Returns whether leaves were lost and it isn't known which. Until a repair was merged, peers get no pass,
  // for they would take the missing data for removed.
  bool is_distrusted() const { return distrusted_ || leaves_.is_withheld(); }
  bool knows_missing() const { return missing_.has_value(); }
  // Makes the digests match the leaves that are here, because a repair is about to add what is missing.
  // Returns how many leaves there are.
  Result<std::size_t> recount();
  // Trusts the keyspace again if the sender of a repair had all that we had, or if exactly what was missing
  // has arrived. `before` is the sum before the repair.
  void handle_repaired(const Digest& before, bool sender_had_all);
  void distrust() {
    distrusted_ = true;
    ranges_.reset();
  }
  void trust() {
    missing_.reset();
    distrusted_ = false;
  }

  // ---- scrub ----
  struct Scrubbed {
    std::size_t leaves = 0;
    bool finished = false;
    bool unsound = false;  // The leaves don't add up, so the keyspace is distrusted now.
  };
  // Continues a walk over all leaves, and reads at most `leaves_max`.
  Result<Scrubbed> scrub(std::size_t leaves_max);
  // Call this before a leaf changes.
  void follow_write(std::string_view leaf, std::string_view before, std::string_view value) {
    if (scrub_ == nullptr || leaf > scrub_->cursor) return;
    scrub_->sum += difference(leaf, before, value);
  }
  // Starts the walk again, because many leaves change at once.
  void restart_scrub() { scrub_.reset(); }

  // Forgets what isn't on disk. The ranges stay, because they describe what is.
  void undo(const Digest& persisted);

 private:
  struct Walk {
    std::string cursor;  // The last leaf that was read.
    Digest sum;          // The digest of the leaves up to it, as they are now.
  };

  const ActorTable& actors_;
  const LeafStore& leaves_;
  Digest sum_;
  std::unique_ptr<RangeDigests> ranges_;
  RangeDeltas deltas_;  // With a source: changes since the last record.
  std::unique_ptr<Walk> scrub_;
  bool is_unknown_ = false;
  bool distrusted_ = false;
  std::optional<Digest> missing_;  // While distrusted: the digest of what was lost, once it is known.
};

}  // namespace syncline

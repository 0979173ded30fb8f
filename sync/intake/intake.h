// Takes in what peers bring: single changes, and whole passes. Internal to sync/.
#pragma once

#include "sync/intake/admission.h"
#include "sync/intake/removed_keys.h"
#include "sync/pass/merging.h"
#include "sync/replica/known_rules.h"
#include "sync/replica/own_actors.h"

namespace syncline {

class Intake {
 public:
  Intake(const EngineOptions& options, Hlc& clock, PassRoom& room, EngineReports& reports,
         const Admission& admission, OwnActors& own, const JudgedKeyspaces& edits,
         rules::KnownRules& write_rules)
      : options_(options),
        clock_(clock),
        room_(room),
        reports_(reports),
        admission_(admission),
        own_(own),
        edits_(edits),
        write_rules_(write_rules) {}

  // Applies a change from a peer, and all changes that waited for it. Its actors are the keyspace's indices;
  // for `strangers` see ChangeApplier::apply_or_buffer(). Fails as `malformed` if no correct peer makes such
  // a change, and as `storage` or `damaged` if a leaf can't be read. A change that fails has no effect.
  Result<Applied> receive_change(OpenKeyspace& keyspace, const ChangeView& change,
                                 std::span<const ActorId> strangers, Origin origin, Time now);
  // Like receive_change(), for a change of the slot's actor or a seed. `front` is the store id of the sender.
  Result<void> receive_from_front(OpenKeyspace& keyspace, const ChangeView& change,
                                  std::span<const ActorId> strangers, std::uint64_t front, Time now);
  // Merges a complete pass, and adds its actors to the keyspace. Returns false if a digest pass missed a
  // difference; then nothing was merged. Fails like receive_change().
  Result<bool> merge_pass(OpenKeyspace& keyspace, StagedPass& pass, Time now);
  Result<void> drain(OpenKeyspace& keyspace);
  // Notes that another hub has pushed, or is about to.
  void note_push(Time now) { pushed_at_ = now.monotonic; }
  std::chrono::milliseconds pushed_at() const { return pushed_at_; }
  // Has what repairs have removed for good. The store takes each element once it has set it aside.
  std::vector<RemovedKeys>& removed_keys() { return removed_keys_; }

  // ---- lost leaves, without a pass (replacing_lost.cc) ----
  // Repairs them with a copy if that fits the digest. Returns whether it did. The notice names `source`.
  Result<bool> take_copy(OpenKeyspace& keyspace, LostCopies& copy, std::string_view source);
  // See Engine::give_up_lost_at().
  Result<void> give_up_lost(OpenKeyspace& keyspace, Time now);

  // ---- passes that may be too large for memory (large_passes.cc) ----
  // Adds a chunk to the pass that the keyspace receives. Before the closing chunk, set the pass's digests. If
  // the pass has a `merge` after it, call merge_slice() until that returns true, and merge_pass() at once
  // then. Fails as `limit` or `malformed`; then drop the pass.
  Result<void> stage_chunk(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk chunk, bool is_closing,
                           Time now);
  // Fails as `storage` or `damaged` if the disk does; then drop the pass.
  Result<bool> merge_slice(StagedPass& pass);
  bool awaits_slice() const;

 private:
  // Fails as `malformed` if the keyspace is agreed and this actor may not write to it.
  Result<void> check_order(const OpenKeyspace& keyspace, const ActorId& actor) const;
  // Like check_order(), for all actors of a version.
  Result<void> check_orders(const OpenKeyspace& keyspace, const LocalVersion& version) const;
  Result<void> begin_slices(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk closing, Time now);
  Result<void> remove_again(OpenKeyspace& keyspace, std::vector<std::pair<std::string, IndexedDot>> dots,
                            Time now);
  // Writes changes of this replica again that hubs lack although their versions cover them. Adds the others
  // to removed_keys().
  Result<void> write_again(OpenKeyspace& keyspace, std::vector<OnlyHere> dots, Time now);
  Result<void> mark_loss(OpenKeyspace& keyspace, std::string_view loss, Time now);
  // `known` is empty, or has the leaf of the only row.
  Result<void> write_own(OpenKeyspace& keyspace, std::vector<RowView>& rows, Time now,
                         std::span<const FoundLeaf* const> known = {});

  const EngineOptions& options_;
  Hlc& clock_;
  PassRoom& room_;
  EngineReports& reports_;
  const Admission& admission_;
  OwnActors& own_;
  const JudgedKeyspaces& edits_;
  rules::KnownRules& write_rules_;
  std::chrono::milliseconds pushed_at_ = std::chrono::milliseconds::min();
  std::vector<RemovedKeys> removed_keys_;
};

}  // namespace syncline

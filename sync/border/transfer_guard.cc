#include "sync/border/transfer_guard.h"

#include <memory>

#include "sync/border/own_pass.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/pass/pass_check.h"

namespace syncline {

// ---- asking ----

// Returns whether this is a device that wrote a little before its first sync. The hub can't tell it from one
// that needs the names of erased leaves.
bool TransferGuard::wants_full_state() const {
  constexpr std::size_t own_leaves_max = 4'096;  // A full transfer brings them back.
  const OpenKeyspace& state = keyspace_.state;
  const bool is_new_device = link_.options.attached && has_delivery(state.name()) &&
                             state.delivery.awaits_first_sync() && !state.own_work.borrowed_at();
  return is_new_device && state.version().size() > 0 && state.leaves().count() <= own_leaves_max;
}

// Asks for the leaves that a move needs, as if they were lost. Then the peer leaves out no payload.
void TransferGuard::amend(Want& want, StagedPass& pass) const {
  HubCopy* const copy = judge_.wanted_copy();
  if (copy == nullptr) return;
  const bool is_free = pass.chunks.empty() && want.lost.empty() && !want.by_digests && !want.repair;
  copy->handle_asked(is_free);
  if (!is_free) return;
  want.lost = copy->leaves();
  std::size_t bytes = 0;
  for (const std::string& leaf : want.lost) bytes += sizeof(std::string) + leaf.size();
  if (bytes <= link_.options.chunk_bytes) return;
  want.lost.clear();
  want.full = pass.full = true;
}

// ---- checking ----

Result<GossipBorder::ChunkFate> TransferGuard::screen(const Chunk& chunk, StagedChunk& staged,
                                                      StagedPass& pass, Time now) {
  Result<ChunkFate> fate = ChunkFate::stage;
  if (pass.is_untrusted_copy) {
    fate = screen_device_copy(chunk, staged, pass, now);
  } else if (!keyspace_.takes_passes()) {
    fate = screen_own_pass(staged, pass, now);
  }
  if (fate == ChunkFate::stage) fate = check_rules(staged, pass, chunk.closing);
  if (fate != ChunkFate::stage) return fate;
  if (HubCopy* const copy = judge_.wanted_copy()) copy->handle_chunk(pass, staged);
  return fate;
}

Result<GossipBorder::ChunkFate> TransferGuard::screen_own_pass(const StagedChunk& staged,
                                                               const StagedPass& pass, Time now) const {
  const Result<OwnChunk> verdict = check_own_chunk(keyspace_, pass, staged, now);
  if (!verdict) return tl::unexpected(verdict.error());
  if (*verdict == OwnChunk::forged)
    return failure(Errc::denied, "the peer's pass alters another writer's change");
  return *verdict == OwnChunk::fits ? ChunkFate::stage : ChunkFate::ask_again;
}

Result<GossipBorder::ChunkFate> TransferGuard::check_rules(const StagedChunk& staged, StagedPass& pass,
                                                           bool is_closing) {
  const bool is_own_pass = !keyspace_.takes_passes() && !pass.is_untrusted_copy;
  if (!is_own_pass || !keyspace_.write_rules.write_check()) {
    pass.check.reset();
    return ChunkFate::stage;
  }
  if (pass.chunks.empty()) pass.check = std::make_shared<rules::PassCheck>();
  if (!pass.check) return ChunkFate::ask_again;  // The earlier chunks may be unchecked.
  const auto breach =
      pass.check->add(keyspace_.write_rules.write_check(), keyspace_.state, pass, staged, is_closing);
  if (!breach) return tl::unexpected(breach.error());
  if (!*breach) return ChunkFate::stage;
  // The sender may have replaced a long value between two chunks. The next transfer has it whole then.
  const bool may_be_torn = (*breach)->is_incomplete && !pass.chunks.empty() &&
                           (pass.by_digests || !pass.round.start.includes(staged.version));
  if (!may_be_torn) refuse_by_rule((*breach)->sentence);
  return ChunkFate::ask_again;
}

// State doesn't tell which change is forbidden, so the refusal holds for all that one actor has written.
void TransferGuard::refuse_by_rule(const std::string& sentence) {
  if (keyspace_.believes()) return;
  const Version theirs = peer_.version_with_ids();
  const Version ours = to_version(keyspace_.state, keyspace_.state.version());
  for (const auto& [actor, counter] : theirs.entries())
    if (!ours.contains({actor, counter})) keyspace_.write_rules.refuse({actor, counter}, sentence);
  link_.obstacles.say_pass(keyspace_.state.name(), LinkObstacles::OwnPass::no);
}

// An adoption holds for one transfer, and also ends if the device has nothing new.
void TransferGuard::note_ended(const StagedPass* merged) {
  const std::string& name = keyspace_.state.name();
  if (link_.peer.end_adoption(name)) link_.outbox.emit(PeerAdopted{name, merged != nullptr});
  if (merged == nullptr) return;
  if (HubCopy* const copy = judge_.wanted_copy()) copy->handle_merged(merged->version());
}

}  // namespace syncline

// Lets a device repair its hub.
//
// A hub believes no device, so it takes only data that its own digest expects. For lost leaves, it keeps
// these from the device's pass, and drops all others. If it doesn't know which leaves are wrong, it takes a
// whole pass of a device that has exactly its version and digest.
#include <chrono>
#include <memory>
#include <utility>

#include "sync/border/transfer_guard.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// Each attempt may cost the device its whole keyspace.
constexpr std::chrono::minutes unfit_copy_pause{10};
constexpr std::size_t device_copy_bytes_max = std::size_t{64} << 20;

bool has_only_known_dots(const KeyspaceState& keyspace, const StagedPass& pass, std::string_view value) {
  bool is_known = true;
  for_each_run_in(value, [&](const IndexedLive& run) {
    is_known = is_known && run.dot.actor < pass.actors.known() &&
               keyspace.version().contains({run.dot.actor, run.dot.counter + run.count - 1});
  });
  return is_known;
}

}  // namespace

// Digests don't resist forgery, so a device that may only read needs the operator's word.
bool TransferGuard::can_device_help() const {
  const OpenKeyspace& state = keyspace_.state;
  if (state.leaves().lost().waiting() == 0 && !(state.leaf_digests().is_distrusted() && peer_.is_equal()))
    return false;
  return !keyspace_.believes() && !link_.is_inner() && !is_agreed(state.name()) && !has_votes(state.name()) &&
         state.name() != members_keyspace &&
         (keyspace_.terms.peer == Access::write || keyspace_.takes_passes());
}

GossipBorder::ChunkFate TransferGuard::screen_device_copy(const Chunk& chunk, StagedChunk& staged,
                                                          StagedPass& pass, Time now) {
  OpenKeyspace& state = keyspace_.state;
  bool may_fit = can_device_help();
  if (may_fit && pass.is_repair() && pass.full && state.version().includes(staged.version) &&
      pass.actors.size() == pass.actors.known() && (!chunk.closing || chunk.digests == state.digests()))
    return ChunkFate::stage;
  may_fit = may_fit && !pass.is_repair() && keep_lost_leaves(staged, pass);
  if (may_fit && !chunk.closing) return ChunkFate::consumed;
  const std::shared_ptr<LostCopies> copy = pass.copy;
  state.passes.end(PassSlot::Chunks::drop);
  // If the disk fails here, the store reports that, and the link is still good.
  if (!may_fit || intake_.take_copy(state, *copy, "a device's data") != true)
    receiver_.postpone_mending(now.monotonic + unfit_copy_pause);
  return ChunkFate::consumed;
}

// Returns false if these leaves can't be the lost ones.
bool TransferGuard::keep_lost_leaves(StagedChunk& staged, StagedPass& pass) const {
  const OpenKeyspace& state = keyspace_.state;
  const LostLeaves& lost = state.leaves().lost();
  if (pass.copy == nullptr) pass.copy = std::make_shared<LostCopies>(lost.list(), state.version());
  pass.copy->version = staged.version;
  for (auto& [leaf, value] : staged.leaves) {
    if (!lost.waits(leaf)) continue;
    pass.bytes += sizeof(LeafValues::value_type) + leaf.size() + value.size();
    if (pass.bytes > device_copy_bytes_max || !has_only_known_dots(state, pass, value)) return false;
    pass.copy->values[leaf] = std::move(value);
  }
  return true;
}

}  // namespace syncline

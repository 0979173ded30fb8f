// Decides which passes leave memory, and drives their merging.
#include <algorithm>
#include <utility>

#include "sync/intake/intake.h"
#include "sync/pass/sliced_merge.h"
#include "sync/state/staging_area.h"

namespace syncline {
namespace {

// Estimates how many of our leaves a pass removes. A merge in memory holds their values.
std::size_t count_removals(const OpenKeyspace& keyspace, const StagedPass& pass, const StagedChunk& closing) {
  std::size_t live = 0;
  std::size_t absent = 0;
  const auto add = [&](const StagedChunk& chunk) {
    for (const auto& [leaf, value] : chunk.leaves) ++(value.empty() ? absent : live);
  };
  std::for_each(pass.chunks.begin(), pass.chunks.end(), add);
  add(closing);
  const std::size_t ours = keyspace.leaves().count();
  return pass.full ? ours - std::min(ours, live) : std::min(ours, absent);
}

}  // namespace

Result<void> Intake::stage_chunk(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk chunk, bool is_closing,
                                 Time now) {
  constexpr std::size_t removed_leaf_bytes = 1'024;  // A guess.
  if (pass.merge != nullptr && is_closing && pass.merge->fits(chunk)) return pass.merge->check_version();
  pass.merge.reset();
  PassRoom& room = room_;
  const std::size_t bytes = pass.bytes + chunk.memory_bytes();
  pass.counted = room.count(pass.is_spilled() ? 0 : bytes);
  const bool spills = pass.is_spilled() || room.is_exceeded_by(bytes) ||
                      (is_closing && room.staging() != nullptr &&
                       count_removals(keyspace, pass, chunk) > room.memory_bytes() / removed_leaf_bytes);
  // A spilled pass reads its chunks from the store. Any other drops replaced values there once that pays.
  if (pass.is_pruned && (spills || (!is_closing && pass.pruned_bytes > pass.bytes / 2)))
    keyspace.passes.store_anew(pass);
  if (spills) pass.spill();
  if ((spills ? pass.bytes : bytes) + pass.actors.memory_bytes() > options_.staged_bytes_max) {
    const Error why{Errc::limit,
                    "the state transfer is larger than EngineOptions::staged_bytes_max: raise it"};
    keyspace.passes.begin_pause(why, now.monotonic);
    return tl::unexpected(why);
  }
  if (spills && is_closing) return begin_slices(keyspace, pass, std::move(chunk), now);
  if (!is_closing && !keyspace.in_memory()) {
    if (pass.chunks.empty()) keyspace.passes.store_anew(pass);
    keyspace.passes.store(chunk.to_bytes(pass.actors));
  }
  pass.stage(std::move(chunk));
  if (spills) pass.spill();
  if (!spills && !is_closing) pass.prune();
  return {};
}

// The keyspace learns the actors now, because hidden leaves have its indices.
Result<void> Intake::begin_slices(OpenKeyspace& keyspace, StagedPass& pass, StagedChunk closing, Time now) {
  const std::uint32_t actors_before = keyspace.actors().size();
  const std::uint64_t stamp_limit = Hlc::limit_after(Hlc::from_wall(now.wall), options_.drift_max);
  auto merge = std::make_shared<SlicedMerge>(keyspace, keyspace.deliveries, pass, std::move(closing),
                                             stamp_limit, Hlc::from_wall(now.wall));
  auto checked = merge->check_version();
  if (checked) checked = check_orders(keyspace, merge->version());
  if (!checked) {
    keyspace.actors().truncate(actors_before);
    return checked;
  }
  if (keyspace.passes.slot().parked() != nullptr) keyspace.passes.clear_stored();  // It may have a merge.
  pass.merge = std::move(merge);
  keyspace.await_staging();  // The slices read the chunks from disk.
  return {};
}

Result<bool> Intake::merge_slice(StagedPass& pass) {
  // One slice at a time in all keyspaces, because each stays in memory until it is on disk.
  if (awaits_slice()) return false;
  auto is_ready = pass.merge->step();
  if (is_ready && *is_ready) pass.chunks = {{.version = pass.merge->closing_version()}};
  return is_ready;
}

bool Intake::awaits_slice() const {
  const auto is_waiting = [](const KeyspaceState* user) {
    return user->leaves().staging_area()->is_waiting();
  };
  return std::any_of(room_.users().begin(), room_.users().end(), is_waiting);
}

}  // namespace syncline

// Keeps one value of each leaf in a pass that waits in memory.
#include <algorithm>
#include <functional>
#include <utility>

#include "sync/pass/staged_pass.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

using StagedLeaf = std::pair<std::string, std::string>;

// Removes the leaves that `newer` has, too, and returns whether there were any. Their dots stay as names for
// the log.
bool remove_replaced(StagedChunk& chunk, const std::vector<StagedLeaf>& newer) {
  const auto is_replaced = [&](const StagedLeaf& leaf) {
    if (!std::ranges::binary_search(newer, leaf.first, {}, &StagedLeaf::first)) return false;
    for_each_run_in(leaf.second, [&](const IndexedLive& run) {
      chunk.dead.emplace_back(IndexedRange{run.dot.actor, run.dot.counter, run.count}, leaf.first);
    });
    return true;
  };
  if (std::erase_if(chunk.leaves, is_replaced) == 0) return false;
  if (chunk.leaves.size() < chunk.leaves.capacity() / 2) chunk.leaves.shrink_to_fit();
  return true;
}

}  // namespace

// The merge uses only the newest copy of a leaf. It judges an absent leaf by a chunk of the first round, and
// any of these will do: a leaf that no later round brings hasn't changed since the first one began.
void StagedPass::prune() {
  const auto round_begin = std::find_if(chunks.rbegin(), chunks.rend(), std::mem_fn(&StagedChunk::new_round));
  const std::vector<StagedLeaf>& newer = chunks.back().leaves;
  if (round_begin == chunks.rend() || newer.empty()) return;
  const std::size_t bytes_before = bytes;
  for (auto chunk = std::next(round_begin); chunk != chunks.rend(); ++chunk) {
    if (chunk->leaves.empty() || chunk->leaves.back().first < newer.front().first ||
        newer.back().first < chunk->leaves.front().first)
      continue;
    bytes -= chunk->memory_bytes();
    is_pruned = remove_replaced(*chunk, newer) || is_pruned;
    bytes += chunk->memory_bytes();
  }
  if (chunks.back().new_round && round_begin + 1 != chunks.rend()) drop_old_names();
  pruned_bytes += bytes_before - std::min(bytes_before, bytes);
}

// Names grow with the writes, and not with the data. Without them, this replica's log can't name the leaves
// for a third replica, which then gets a digest pass.
void StagedPass::drop_old_names() {
  constexpr std::size_t name_bytes_min = std::size_t{256} * 1024;
  std::size_t name_bytes = 0;
  for (const StagedChunk& chunk : chunks)
    for (const auto& row : chunk.dead) name_bytes += row.second.size() + sizeof row;
  if (name_bytes < std::max(name_bytes_min, bytes / 4)) return;
  for (StagedChunk& chunk : chunks) chunk.dead = decltype(chunk.dead)();
  // The first chunk of a round stays, because its version is where the next round begins.
  std::erase_if(chunks, [](const StagedChunk& chunk) { return chunk.leaves.empty() && !chunk.new_round; });
  is_pruned = true;
  bytes = 0;
  for (const StagedChunk& chunk : chunks) bytes += chunk.memory_bytes();
}

}  // namespace syncline

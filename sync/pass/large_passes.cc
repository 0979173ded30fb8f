// Decides which passes leave memory, and drives their merging and the tidying after it.
#include <algorithm>
#include <utility>

#include "sync/engine_impl.h"
#include "sync/pass/sliced_merge.h"
#include "sync/pass/staging_area.h"

namespace syncline {
namespace {

// Estimates how many of our leaves a pass removes. A merge in memory holds their values.
std::size_t count_removals(const KeyspaceState& keyspace, const StagedPass& pass,
                           const StagedChunk& closing) {
  std::size_t live = 0;
  std::size_t absent = 0;
  const auto add = [&](const StagedChunk& chunk) {
    for (const auto& [leaf, value] : chunk.leaves) ++(value.empty() ? absent : live);
  };
  std::for_each(pass.chunks.begin(), pass.chunks.end(), add);
  add(closing);
  const std::size_t ours = keyspace.leaves.count();
  return pass.full ? ours - std::min(ours, live) : std::min(ours, absent);
}

bool can_tidy(const KeyspaceState* keyspace) {
  return keyspace->passes.slot.merge() == nullptr && !keyspace->leaves.staging_area()->is_waiting();
}

}  // namespace

// ---- the keyspace ----

PassRoom& KeyspaceState::pass_room() const { return work_.passes; }

void KeyspaceState::open_staging(StagingArea::State stored) {
  if (leaves.staging_area() != nullptr) return;
  leaves.open_staging_area(stored);
  work_.passes.enter(*this);
}

StagingArea& KeyspaceState::await_staging() {
  open_staging(StagingArea::State::hidden);
  leaves.staging_area()->await_record();
  note_unrecorded();
  return *leaves.staging_area();
}

Result<bool> KeyspaceState::tidy_slice() {
  auto has_tidied = leaves.tidy_staging_area(work_.passes.slice_bytes());
  if (has_tidied && *has_tidied) note_unrecorded();
  return has_tidied;
}

bool KeyspaceState::is_showing_pass() const {
  const StagingArea* const area = leaves.staging_area();
  return area != nullptr && area->state() == StagingArea::State::shown &&
         area->persisted_state() != StagingArea::State::shown;
}

// Reads a pass that the head left out, and keeps only where its chunks are.
Result<StagedPass> KeyspaceState::read_spilled() {
  PassStaging& staging = *work_.passes.staging();
  const auto rows = staging.staged_rows(name);
  if (!rows) return tl::unexpected(rows.error());
  passes.stored_rows = rows->size();
  Result<StagedPass> pass = StagedPass();
  for (std::size_t i = 0; i < rows->size(); ++i) {
    const auto row = staging.staged_row(name, (*rows)[i]);
    if (!row) return tl::unexpected(row.error());
    if (i == 0) {
      pass = StagedPass::from_bytes({*row}, actors.size());
      if (!pass) break;
    } else {
      if (const auto added = pass->restore(*row); !added) return tl::unexpected(added.error());
      pass->spill();
    }
  }
  return pass;
}

Result<void> KeyspaceState::restore_staging(const KeyspaceHead& head) {
  const bool needs_staging = head.shows_merged || head.staged_later;
  if (needs_staging && work_.passes.staging() == nullptr)
    return failure(Errc::damaged, "a pass is staged in a store that can't read it");
  if (head.shows_merged || (head.has_leftovers && work_.passes.staging() != nullptr))
    open_staging(head.shows_merged ? StagingArea::State::shown : StagingArea::State::hidden);
  if (head.staged.empty() && !head.staged_later) return {};
  passes.stored_rows = head.staged.size();
  auto pass = head.staged_later ? read_spilled() : StagedPass::from_bytes(head.staged, actors.size());
  if (!pass && !head.staged_later) return tl::unexpected(pass.error());
  if (!pass) {
    passes.stored_rows = std::max(passes.stored_rows, PassStaging::rows_cleared_at_once + 1);
    stage_for_record({}, true);
  } else if (!pass->chunks.empty()) {
    passes.slot.park(std::make_unique<StagedPass>(std::move(*pass)));
  }
  return {};
}

void KeyspaceState::mark_switch(StagedPass& pass) {
  StagedChunk mark = pass.switch_mark();
  stage_for_record(mark.to_bytes(pass.actors), false);
  pass.stage(std::move(mark));
  if (pass.is_spilled()) pass.spill();
}

void KeyspaceState::pause_passes(Error why, std::chrono::milliseconds now) {
  if (passes.pause == nullptr) passes.pause = std::make_unique<PassPause>();
  passes.pause->begin(std::move(why), now);
}

// ---- the engine's part for sessions ----

Result<void> Engine::Impl::stage_chunk(KeyspaceState& keyspace, StagedPass& pass, StagedChunk chunk,
                                       bool is_closing, Time now) {
  constexpr std::size_t removed_leaf_bytes = 1'024;  // A guess.
  if (pass.merge != nullptr && is_closing && pass.merge->fits(chunk)) return pass.merge->check_version();
  pass.merge.reset();
  PassRoom& room = work.passes;
  const std::size_t bytes = pass.bytes + chunk.memory_bytes();
  pass.counted = room.count(pass.is_spilled() ? 0 : bytes);
  const bool spills = pass.is_spilled() || room.is_exceeded_by(bytes) ||
                      (is_closing && room.staging() != nullptr &&
                       count_removals(keyspace, pass, chunk) > room.memory_bytes() / removed_leaf_bytes);
  if (spills) pass.spill();
  if ((spills ? pass.bytes : bytes) + pass.actors.memory_bytes() > options.staged_bytes_max) {
    const Error why{Errc::limit, "the pass is larger than EngineOptions::staged_bytes_max: raise it"};
    keyspace.pause_passes(why, now.monotonic);
    return tl::unexpected(why);
  }
  if (spills && is_closing) return begin_slices(keyspace, pass, std::move(chunk), now);
  if (!is_closing && !keyspace.in_memory()) {
    if (pass.chunks.empty()) keyspace.stage_for_record(pass.header_bytes(), true);
    keyspace.stage_for_record(chunk.to_bytes(pass.actors), false);
  }
  pass.stage(std::move(chunk));
  if (spills) pass.spill();
  return {};
}

// The keyspace learns the actors now, because hidden leaves have its indices.
Result<void> Engine::Impl::begin_slices(KeyspaceState& keyspace, StagedPass& pass, StagedChunk closing,
                                        Time now) {
  const std::uint32_t actors_before = keyspace.actors.size();
  const std::uint64_t stamp_limit = Hlc::limit_after(Hlc::from_wall(now.wall), options.drift_max);
  auto merge = std::make_shared<SlicedMerge>(keyspace, pass, std::move(closing), stamp_limit);
  auto checked = merge->check_version();
  if (checked) checked = check_orders(keyspace, merge->version());
  if (!checked) {
    keyspace.actors.truncate(actors_before);
    return checked;
  }
  if (keyspace.passes.slot.parked() != nullptr) keyspace.stage_for_record({}, true);  // It may have a merge.
  pass.merge = std::move(merge);
  keyspace.await_staging();  // The slices read the chunks from disk.
  return {};
}

Result<bool> Engine::Impl::merge_slice(StagedPass& pass) {
  // One slice at a time in all keyspaces, because each stays in memory until it is on disk.
  if (awaits_slice()) return false;
  auto is_ready = pass.merge->step();
  if (is_ready && *is_ready) pass.chunks = {{.version = pass.merge->closing_version()}};
  return is_ready;
}

bool Engine::Impl::awaits_slice() const {
  const auto is_waiting = [](const KeyspaceState* user) { return user->leaves.staging_area()->is_waiting(); };
  return std::any_of(work.passes.users().begin(), work.passes.users().end(), is_waiting);
}

// Call it before the keyspace undoes anything. Gives up the keyspace's pass, whichever record found no room,
// because the store deletes all staged rows then.
void Engine::Impl::pause_for_disk(KeyspaceState& keyspace, const Error& error) {
  if (error.code != Errc::disk_full) return;
  PassSlot& slot = keyspace.passes.slot;
  const bool is_staged = keyspace.passes.stored_rows > 0 || slot.merge() != nullptr;
  const bool is_merged = keyspace.passes.merged != keyspace.persisted_passes() || keyspace.is_showing_pass();
  if (!is_staged && !is_merged) return;
  keyspace.pause_passes({Errc::disk_full, "the disk has no room for the pass: " + error.detail},
                        slot.last_progress());
  slot.vacate(PassSlot::Chunks::drop);
  keyspace.stage_for_record({}, true);
}

// ---- the engine's interface ----

bool Engine::awaits_slice() const { return impl_->awaits_slice(); }

bool Engine::is_untidy() const {
  const auto& users = impl_->work.passes.users();
  return std::any_of(users.begin(), users.end(), can_tidy);
}

Result<void> Engine::tidy() {
  const auto& users = impl_->work.passes.users();
  const auto user = std::find_if(users.begin(), users.end(), can_tidy);
  if (user == users.end()) return {};
  KeyspaceState& keyspace = **user;
  const auto has_tidied = keyspace.tidy_slice();
  if (!has_tidied) return tl::unexpected(has_tidied.error());
  if (*has_tidied) return {};
  keyspace.leaves.close_staging_area();
  impl_->work.passes.leave(keyspace);
  return {};
}

std::optional<PassProgress> KeyspaceState::pass_progress(std::chrono::milliseconds now) const {
  using Stage = PassProgress::Stage;
  const StagedPass* const current = passes.slot.current();
  const bool has_begun = current != nullptr && (!current->chunks.empty() || current->merge != nullptr);
  const StagedPass* const pass = has_begun ? current : passes.slot.parked();
  const PassPause* const pause = passes.pause.get();
  const bool has_problem = pause != nullptr && (pass != nullptr || !pause->is_outdated(now));
  const StagingArea* const area = leaves.staging_area();
  const bool is_moving = area != nullptr && area->state() == StagingArea::State::shown;
  if (pass == nullptr && !has_problem && !is_moving) return std::nullopt;
  PassProgress progress;
  progress.keyspace = name;
  if (has_problem) progress.problem = pause->why();
  if (pass == nullptr && !has_problem) {
    progress.stage = Stage::moving;
    return progress;
  }
  if (pass == nullptr) {
    progress.stage = Stage::paused;
    progress.retry_in = std::max(pause->ends_at() - now, std::chrono::milliseconds(0));
    return progress;
  }
  progress.stage = !has_begun               ? Stage::interrupted
                   : pass->merge != nullptr ? Stage::merging
                                            : Stage::receiving;
  progress.bytes = pass->meter.bytes();
  progress.share = pass->merge != nullptr ? pass->merge->share() : pass->meter.share();
  if (progress.stage != Stage::receiving) return progress;
  PassMeter meter = pass->meter;
  meter.add(passes.slot.arriving_bytes(), 0, false);
  progress.bytes = meter.bytes();
  progress.bytes_per_second = meter.bytes_per_second(now);
  return progress;
}

std::vector<PassProgress> Engine::passes(Time now) const {
  std::vector<PassProgress> all;
  for (const auto& keyspace : impl_->keyspaces.all())
    if (auto progress = keyspace->pass_progress(now.monotonic)) all.push_back(std::move(*progress));
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.keyspace < b.keyspace; });
  return all;
}

}  // namespace syncline

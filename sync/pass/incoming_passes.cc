#include "sync/pass/incoming_passes.h"

#include <algorithm>

#include "sync/pass/pass_basis.h"
#include "sync/pass/sliced_merge.h"

namespace syncline {

// Reads a pass that the head left out, and keeps only where its chunks are.
Result<StagedPass> IncomingPasses::read_spilled() {
  PassStaging& staging = *keyspace_.pass_room().staging();
  const auto rows = staging.staged_rows(keyspace_.name());
  if (!rows) return tl::unexpected(rows.error());
  stored_rows_ = rows->size();
  Result<StagedPass> pass = StagedPass();
  for (std::size_t i = 0; i < rows->size(); ++i) {
    const auto row = staging.staged_row(keyspace_.name(), (*rows)[i]);
    if (!row) return tl::unexpected(row.error());
    if (i == 0) {
      pass = StagedPass::from_bytes({*row}, keyspace_.actors().size());
      if (!pass) break;
    } else {
      if (const auto added = pass->restore(*row); !added) return tl::unexpected(added.error());
      pass->spill();
    }
  }
  return pass;
}

Result<void> IncomingPasses::restore(const KeyspaceHead& head) {
  const bool needs_staging = head.shows_merged || head.staged_later;
  if (needs_staging && keyspace_.pass_room().staging() == nullptr)
    return failure(Errc::damaged, "a state transfer is staged in a store that can't read it");
  if (head.shows_merged || (head.has_leftovers && keyspace_.pass_room().staging() != nullptr))
    keyspace_.open_staging(head.shows_merged ? StagingArea::State::shown : StagingArea::State::hidden);
  if (head.staged.empty() && !head.staged_later) return {};
  stored_rows_ = head.staged.size();
  auto pass =
      head.staged_later ? read_spilled() : StagedPass::from_bytes(head.staged, keyspace_.actors().size());
  if (!pass && !head.staged_later) return tl::unexpected(pass.error());
  if (!pass) {
    stored_rows_ = std::max(stored_rows_, PassStaging::rows_cleared_at_once + 1);
    clear_stored();
  } else if (!pass->chunks.empty()) {
    slot_.park(std::make_unique<StagedPass>(std::move(*pass)));
  }
  return {};
}

void IncomingPasses::mark_switch(StagedPass& pass) {
  StagedChunk mark = pass.switch_mark();
  store(mark.to_bytes(pass.actors));
  pass.stage(std::move(mark));
  if (pass.is_spilled()) pass.spill();
}

void IncomingPasses::begin_pause(Error why, std::chrono::milliseconds now) {
  if (pause_ == nullptr) pause_ = std::make_unique<PassPause>();
  pause_->begin(std::move(why), now);
}

Suspension& IncomingPasses::suspension() {
  if (suspension_ == nullptr) suspension_ = std::make_unique<Suspension>();
  return *suspension_;
}

std::optional<PassProgress> IncomingPasses::progress(std::chrono::milliseconds now) const {
  using Stage = PassProgress::Stage;
  const StagedPass* const current = slot_.current();
  const bool has_begun = current != nullptr && (!current->chunks.empty() || current->merge != nullptr);
  const StagedPass* const pass = has_begun ? current : slot_.parked();
  const PassPause* const pause = pause_.get();
  const bool has_problem = pause != nullptr && (pass != nullptr || !pause->is_outdated(now));
  const StagingArea* const area = keyspace_.leaves().staging_area();
  const bool is_moving = area != nullptr && area->state() == StagingArea::State::shown;
  if (pass == nullptr && !has_problem && !is_moving) return std::nullopt;
  PassProgress progress;
  progress.keyspace = keyspace_.name();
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
  meter.add(slot_.arriving_bytes(), 0, false);
  progress.bytes = meter.bytes();
  progress.bytes_per_second = meter.bytes_per_second(now);
  return progress;
}

bool IncomingPasses::awaits_parked_chunks() const {
  const StagedPass* const parked = slot_.parked();
  if (parked == nullptr || !parked->by_digests || !parked->is_spilled() || !keyspace_.has_unpersisted())
    return false;
  const auto rows = keyspace_.pass_room().staging()->staged_rows(keyspace_.name());
  return rows && rows->size() != stored_rows_;
}

void IncomingPasses::before_write(std::string_view leaf, std::string_view before) {
  if (PassBasis* const basis = slot_.basis()) basis->touch(leaf, before);
  if (SlicedMerge* const merge = slot_.merge()) merge->touch(leaf, before);
  if (slot_.is_free() && slot_.parked() == nullptr) keyspace_.observe(nullptr);
}

void IncomingPasses::store(std::string chunk) {
  if (keyspace_.in_memory()) return;
  keyspace_.stage(std::move(chunk));
  ++stored_rows_;
}

void IncomingPasses::clear_stored() {
  if (keyspace_.in_memory()) return;
  slot_.drop_parked();  // It can't continue, because the store drops its chunks.
  keyspace_.clear_staged();
  // The store may only mark so many rows as dropped.
  if (std::exchange(stored_rows_, 0) > PassStaging::rows_cleared_at_once &&
      keyspace_.pass_room().staging() != nullptr)
    keyspace_.await_staging();
}

void IncomingPasses::store_anew(StagedPass& pass) {
  pass.is_pruned = false;
  pass.pruned_bytes = 0;
  if (keyspace_.in_memory()) return;
  clear_stored();
  store(pass.header_bytes());
  for (const StagedChunk& chunk : pass.chunks) store(chunk.to_bytes(pass.actors));
}

void IncomingPasses::handle_failed(const Error& error) {
  const bool is_staged = stored_rows_ > 0 || slot_.merge() != nullptr;
  const bool is_merged =
      keyspace_.merged_passes() != keyspace_.persisted_passes() || keyspace_.is_showing_pass();
  // Whichever record found no room, the store deletes all staged rows.
  const bool lacks_room = error.code == Errc::disk_full && (is_staged || is_merged);
  if (lacks_room)
    begin_pause({Errc::disk_full, "the disk has no room for the state transfer: " + error.detail},
                slot_.last_progress());
  // A large pass would keep the room that other writes need.
  if ((slot_.vacate(PassSlot::Chunks::drop) && stored_rows_ > PassStaging::rows_cleared_at_once) ||
      lacks_room)
    clear_stored();
}

}  // namespace syncline

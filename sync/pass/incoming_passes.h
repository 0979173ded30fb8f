// The passes that come from peers to one keyspace, one at a time, and their stored chunks. Internal to sync/.
#pragma once

#include "sync/pass/pass_pause.h"
#include "sync/pass/pass_slot.h"
#include "sync/pass/suspension.h"
#include "sync/pass_progress.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

class IncomingPasses final : private WriteObserver {
 public:
  explicit IncomingPasses(KeyspaceState& keyspace) : keyspace_(keyspace) {}
  Result<void> restore(const KeyspaceHead& head);

  PassSlot& slot() { return slot_; }
  const PassSlot& slot() const { return slot_; }
  // Shows all writes to the pass in the slot until it is gone. Call it after PassSlot::lend().
  void follow_writes() { keyspace_.observe(this); }
  // Ends the pass that is being received, if there is one. See PassSlot::vacate().
  void end(PassSlot::Chunks chunks = PassSlot::Chunks::drop) {
    if (slot_.vacate(chunks)) clear_stored();
  }
  // Ends the pass that is being received if its ticket has expired.
  void expire(std::chrono::milliseconds now) {
    if (slot_.expire(now)) clear_stored();
  }
  // Returns how far the pass is that arrives or waits, if there is one.
  std::optional<PassProgress> progress(std::chrono::milliseconds now) const;
  // Ends the pass, because a commit has failed. Call it before the keyspace undoes anything.
  void handle_failed(const Error& error);

  // ---- stored chunks ----
  void store(std::string chunk);
  void clear_stored();
  // Replaces the stored chunks by those that the pass has in memory.
  void store_anew(StagedPass& pass);
  // Stages StagedPass::switch_mark().
  void mark_switch(StagedPass& pass);
  // Returns whether chunks of the parked pass are neither in memory nor on disk yet, and a digest pass needs
  // them.
  bool awaits_parked_chunks() const;

  // Returns null unless there was no room for a pass since the last merged one.
  const PassPause* pause() const { return pause_.get(); }
  void begin_pause(Error why, std::chrono::milliseconds now);
  void end_pause() { pause_.reset(); }

  // ---- the pushes beside a pass ----
  // Most keyspaces never need a Suspension, so the first call makes it.
  Suspension& suspension();
  bool has_suspension() const { return suspension_ != nullptr; }
  bool is_suspended(std::chrono::milliseconds now) const {
    return has_suspension() && suspension_->is_on(slot_, now);
  }

 private:
  void before_write(std::string_view leaf, std::string_view before) override;
  Result<StagedPass> read_spilled();

  KeyspaceState& keyspace_;
  PassSlot slot_;
  std::unique_ptr<PassPause> pause_;
  std::unique_ptr<Suspension> suspension_;
  std::size_t stored_rows_ = 0;  // How many staged rows the store has, or is about to get.
};

}  // namespace syncline

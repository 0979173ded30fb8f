// Puts one keyspace together: its state, and the part of each feature. A part owns its state, and gets what
// it uses from its constructor. The functions here only pass on what concerns several parts.
//
// Internal to sync/. Callers of the engine hold only the KeyspaceState, which doesn't lead to the parts.
#pragma once

#include "sync/engine.h"
#include "sync/own/change_applier.h"
#include "sync/own/deliveries.h"
#include "sync/own/delivery_facts.h"
#include "sync/pass/incoming_passes.h"
#include "sync/pass/mending.h"
#include "sync/stability/stability.h"
#include "sync/state/safe_changes.h"

namespace syncline {

struct OpenKeyspace final : KeyspaceState {
  OpenKeyspace(std::string its_name, const EngineOptions& options, LeafSource* source, KeyspaceWork& work,
               const OwnNames& names, FrontLinks& fronts);

  std::uint32_t self() const { return own_work.actor(); }
  // Returns what an own change depends on if it is made now.
  std::vector<IndexedDot> dependencies() const { return dependencies_of(self()); }
  void end_sessions();
  // Returns whether only the app has opened the keyspace, and has at most read it. It is no data then.
  bool is_unused() const;
  // Ends is_unused() without a change, because peers must share the keyspace.
  void note_use();

  // Continues from what a store has, and takes the log out of `head`. Fails as `damaged` if this can't be the
  // sum of an engine's records.
  Result<void> restore(KeyspaceHead& head);
  // Adds the stored log that restore() left out, before the entries that were appended since. Fails like
  // restore(), and then leaves the log as it was.
  Result<void> restore_log(std::vector<LogRecord>& records);
  // Like restore_log(), for the next part of the stored log. Call join_older() after the last one.
  Result<void> gather_log(std::vector<LogRecord>& records);
  // Returns what is new since the last record. Call it only if has_record().
  KeyspaceRecord take_record(std::uint64_t sequence);
  // Like Engine::head_record(), without the log.
  KeyspaceRecord head_record();
  // Notes that a record is on disk. Returns whether own changes moved to a fresh actor by it.
  bool handle_persisted(std::uint64_t sequence);
  // Goes back to what is on disk. The next write draws a fresh actor, unless the keyspace has votes.
  void undo();

  OwnWork own_work;
  Writers writers;
  Fingerprints prints{*this, own_work};
  IncomingPasses passes{*this};
  Mender mender{*this};
  Deliveries deliveries;
  DeliveryFacts delivery{*this, writers};
  HeldChanges held;
  ChangeApplier changes;
  SafeChanges safe;
  Stability stability;
  std::chrono::milliseconds log_needed_until{0};  // For a long pass to a peer; see cut_stable().

 private:
  friend class rules::KnownRules;
  // What the rules of this revision demand here.
  mutable std::shared_ptr<const rules::WriteCheck> write_check_;
  mutable std::uint64_t rules_revision_ = 0;
  bool was_used_ = false;
};

}  // namespace syncline

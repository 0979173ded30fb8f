// A view of the engine that can change no data.
//
// Internal to store/.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "store/core/access/replica_gate.h"

namespace syncline {

class ReadAccess {
 public:
  enum class View { newest, persisted };
  // Any read of a file may change its cache. So it ends the reads without the lock, at once or by a later
  // call of end_sharing_of_file().
  enum class SharingEnds { at_once, later };

  // Takes the lock. A reader of what is on disk also gets in while a writer pauses. The replica may be
  // closed, and seems so if the gate is barred.
  ReadAccess(ReplicaGate& gate, View view, FairLock::Claims claims = FairLock::no_claims,
             SharingEnds ends = SharingEnds::at_once)
      : gate_(gate),
        view_(view),
        reading_(gate.is_barred() ? Held()
                                  : Held(std::in_place, gate.mutex_.base(), claims | claims_of(view))) {
    enter();
    if (ends == SharingEnds::at_once) end_sharing_of_file();
  }
  // Reads under the lock of `access`, which has the same view meanwhile.
  ReadAccess(const WriteAccess& access, View view)
      : gate_(access.lock_->gate_), view_(view), engine_(&access.engine()) {
    show_persisted(true);
  }
  ~ReadAccess();
  ReadAccess(const ReadAccess&) = delete;
  ReadAccess& operator=(const ReadAccess&) = delete;

  bool is_open() const { return engine_ != nullptr; }
  // The replica must be open.
  const Engine& engine() const {
    SYNCLINE_ASSERT(is_open());
    return *engine_;
  }
  // Returns null if there is no such keyspace, or if the replica is closed.
  const KeyspaceState* find_keyspace(std::string_view name) const {
    return is_open() ? engine_->find_keyspace(name) : nullptr;
  }
  // Keep the result while a function of the application runs.
  [[nodiscard]] Inside inside() const { return Inside(gate_.mutex_); }

  bool is_file_shared() const {
    return os::has_threads && gate_.mutex_.base().shared_readers().are_admitted() && is_open() &&
           !engine_->is_in_memory();
  }
  void end_sharing_of_file() const {
    if (is_file_shared()) gate_.mutex_.base().shared_readers().exclude();
  }

 private:
  friend struct KeyspaceSlot;  // When a slot finds its keyspace, it turns on the events for its watchers.
  friend class LockedRead;

  using Held = std::optional<FairLock::Reading>;

  static FairLock::Claims claims_of(View view) {
    return view == View::newest ? FairLock::newest_state : FairLock::no_claims;
  }
  void enter() noexcept {
    if (!reading_) return static_cast<void>(gate_.turn_away());
    engine_ = gate_.engine_.get();
    show_persisted(true);
  }
  Engine* engine_if_open() const { return engine_; }
  void show_persisted(bool is_on) {
    if (view_ == View::persisted && is_open()) engine_->show_persisted(is_on);
  }

  ReplicaGate& gate_;
  View view_;
  Engine* engine_ = nullptr;
  Held reading_;  // Empty under a WriteAccess, and if the gate is barred.
};

}  // namespace syncline

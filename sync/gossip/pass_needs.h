// Keeps why and from when a session needs a pass in one keyspace. PassReceiver::plan() asks for it.
//
// There are three reasons, each with its own time:
// - The peer has changes that we lack. Pushes may still bring them, so the session waits for
//   SessionSetup::pass_grace.
// - Both have equal versions but unequal states. A repair is due, and after each attempt later again.
// - Leaves were lost here. The peer may have copies. After each attempt, the next one is due later again.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "sync/link/strangers.h"

namespace syncline {

class PassNeeds {
 public:
  using Millis = std::chrono::milliseconds;

  // ---- changes that the peer has and that we lack ----
  bool is_behind() const { return behind_since_.has_value(); }
  // Returns whether everything that was missing when is_behind() began is in `version` now.
  bool has_caught_up(const LocalVersion& version) const { return is_behind() && missing_.is_within(version); }
  // Notes that we lack some of `peer` since this time.
  void set_behind(Millis since, const LinkVersion& peer) {
    behind_since_ = since;
    missing_ = peer;
  }
  // Waits again from this time on, for the same changes.
  void wait_from(Millis since) { behind_since_ = since; }
  void set_level() { behind_since_.reset(); }
  bool is_pass_due(Millis now, Millis grace) const { return is_behind() && *behind_since_ + grace <= now; }
  std::optional<Millis> pass_at(Millis grace) const {
    return is_behind() ? std::optional(*behind_since_ + grace) : std::nullopt;
  }
  void renumber(const MetStranger& met) { missing_.renumber(met); }

  // ---- repairs ----
  bool wants_repair() const { return repair_wanted_; }
  bool is_repair_due(Millis now) const { return repair_wanted_ && repair_at_ <= now; }
  Millis repair_at() const { return repair_at_; }
  // Wants a repair, but not before an earlier pause is over. After it, pauses for at least `pause_min`.
  void want_repair(Millis pause_min);
  // Wants a repair again, because one was given up.
  void retry_repair() { repair_wanted_ = true; }
  void delay_repair(Millis until) { repair_at_ = std::max(repair_at_, until); }
  void hasten_repair(Millis at) { repair_at_ = std::min(repair_at_, at); }
  void postpone_repair(Millis until) { repair_at_ = until; }
  // Notes that the states are equal.
  void set_repaired() {
    repair_wanted_ = false;
    repair_pause_ = Millis{0};
  }
  // Notes that a repair begins.
  void begin_repair(Millis now);

  // ---- lost leaves ----
  bool is_mending_due(Millis now) const { return mend_at_ <= now; }
  Millis mend_at() const { return mend_at_; }
  void postpone_mending(Millis until) { mend_at_ = until; }
  bool has_tried_mending() const { return mend_pause_ != Millis{0}; }
  // Notes that a pass with lost leaves begins.
  void begin_mending(Millis now, Millis pause_min);

  // ---- the kind of pass ----
  // Returns whether the next pass must bring all leaves.
  bool needs_all() const { return needs_all_; }
  bool has_missed() const { return misses_ != 0; }
  // Notes that a digest pass didn't find all differences. The second time in a row, all leaves must come.
  void note_miss() { needs_all_ = ++misses_ > 1; }
  // Notes that a pass was merged.
  void set_merged();

 private:
  static constexpr Millis pause_max = std::chrono::minutes(1);

  std::optional<Millis> behind_since_;
  LinkVersion missing_;  // What the peer had then.
  bool repair_wanted_ = false;
  Millis repair_pause_{0};  // After the next repair. It doubles with each.
  Millis repair_at_{0};     // Not before this time.
  Millis mend_pause_{0};
  Millis mend_at_{0};
  bool needs_all_ = false;
  unsigned misses_ = 0;  // Digest passes in a row that missed something.
};

}  // namespace syncline

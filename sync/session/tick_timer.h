// Says when a session sends its next tick.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "wire/message.h"

namespace syncline {

class TickTimer {
 public:
  using Millis = std::chrono::milliseconds;

  explicit TickTimer(Millis interval) : interval_(interval) {}

  void set_interval(Millis interval) {
    if (std::exchange(interval_, interval) != interval && sent_) due_ = *sent_ + interval;
  }
  // Lets the next tick leave at this time at the latest.
  void bring_forward(Millis latest) { due_ = std::min(due_, latest); }
  // Begins to tick. Returns false if it had begun already.
  bool begin() { return !std::exchange(has_begun_, true); }
  bool has_begun() const { return has_begun_; }
  Millis due() const { return has_begun_ ? due_ : Millis::max(); }
  void note_sent(Millis now, const Digest& hash = {}) { note_told(now, hash, true); }
  // Notes that the peer got our hash. Only a tick finds differences, so other messages may not always replace
  // it.
  void note_told(Millis now, const Digest& hash, bool replaces_tick) {
    sent_ = now;
    told_ = hash;
    hurry(now);
    if (replaces_tick) due_ = now + interval_;
  }
  // Returns the hash that was sent last.
  const Digest& told() const { return told_; }
  // Makes `pause` the time between ticks, until hurry() or the next tick.
  void rest(Millis now, Millis pause) {
    if (!std::exchange(is_resting_, true)) due_ = std::max(sent_.value_or(now) + pause, now + Millis(1));
  }
  void hurry(Millis now) {
    if (std::exchange(is_resting_, false)) due_ = std::min(due_, now + interval_);
  }
  // Returns whether to answer an equal tick. A tick that just went out is answer enough.
  bool may_answer(Millis now) const { return !sent_ || *sent_ + interval_ / 2 <= now; }
  // Brings the next tick forward by a third of the interval.
  void hasten() {
    if (sent_) due_ = std::min(due_, *sent_ + interval_ * 2 / 3);
  }
  // Puts the next tick off until after this time.
  void defer_past(Millis now) { due_ = std::max(due_, now + Millis(1)); }

 private:
  Millis interval_;
  bool has_begun_ = false;
  bool is_resting_ = false;
  Digest told_;
  std::optional<Millis> sent_;  // When we last sent one.
  Millis due_ = Millis::max();
};

}  // namespace syncline

// Says when a session sends its next tick.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace syncline {

class TickTimer {
 public:
  using Millis = std::chrono::milliseconds;

  explicit TickTimer(Millis interval) : interval_(interval) {}

  // Begins to tick. Returns false if it had begun already.
  bool begin() { return !std::exchange(has_begun_, true); }
  bool has_begun() const { return has_begun_; }
  Millis due() const { return has_begun_ ? due_ : Millis::max(); }
  void note_sent(Millis now) {
    sent_ = now;
    due_ = now + interval_;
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
  std::optional<Millis> sent_;  // When we last sent one.
  Millis due_ = Millis::max();
};

}  // namespace syncline

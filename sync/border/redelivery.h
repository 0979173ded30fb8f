// Decides when a device sends its changes again because a hub still lacks them.
//
// A hub never asks a device for data. So if a hub drops a change that it can't apply yet, the device must
// find out. It asks a numbered question. Frames arrive in order, so the answer shows what became of
// everything that was sent before, however slow the link is.
//
// waiting -> asked -> answered -> (sent again) -> waiting ..., each time with a pause twice as long.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace syncline {

class Redelivery {
 public:
  using Millis = std::chrono::milliseconds;
  enum class Step { none, ask, send };
  static constexpr Millis pause_min{1'000}, pause_max{60'000};

  // Returns what to do. `lacking` is the place in the log of the first change that the hub lacks and only
  // this replica can bring, and `was_sent` says whether it went over this link. Leaves the hub `patience` to
  // get the change in another way.
  Step next(std::optional<std::uint64_t> lacking, bool was_sent, Millis now, Millis patience) {
    if (lacking != lacking_) {
      lacking_ = lacking;
      state_ = State::waiting;
      since_ = now;
      pause_ = pause_min;
      misses_ = 0;
    }
    if (pause_ == pause_min) due_ = since_ + patience;  // Nothing was sent again yet.
    if (!lacking || now < due_ || state_ == State::asked) return Step::none;
    if (was_sent && state_ == State::waiting) {
      state_ = State::asked;
      return Step::ask;
    }
    if (state_ == State::answered) ++misses_;
    state_ = State::waiting;
    due_ = now + pause_;
    pause_ = std::min(2 * pause_, pause_max);
    return Step::send;
  }
  // Returns when to call next() again, unless an answer comes first.
  std::optional<Millis> due() const {
    return lacking_ && state_ != State::asked ? std::optional(due_) : std::nullopt;
  }
  // Returns how many answers have shown that the hub got the change and still lacks it.
  std::uint64_t misses() const { return misses_; }
  // Notes that the peer answered the question.
  void handle_answer() {
    if (state_ == State::asked) state_ = State::answered;
  }

  // Notes that the hub doesn't accept the change at this place in the log. Returns whether this is news.
  bool note_refused(std::uint64_t place) { return std::exchange(refused_, place) != place; }
  // Returns whether the hub still lacks a change that it got and didn't accept.
  bool is_stuck() const { return lacking_ && lacking_ == refused_; }

 private:
  enum class State : std::uint8_t { waiting, asked, answered };

  std::uint64_t misses_ = 0;
  std::optional<std::uint64_t> lacking_;
  std::optional<std::uint64_t> refused_;
  State state_ = State::waiting;
  Millis since_{};  // When the change was first missing.
  Millis due_{};
  Millis pause_{};
};

}  // namespace syncline

// Says when a hub sends the messages about keyspaces to a device that has asked for rounds, or to a hub
// of a cluster with relays.
//
//   open -> sending -> holding -> open, and from anywhere -> called -> hurried -> open
//
// A round ends when the hub has sent something and has nothing left. The hub then holds new messages back for
// one interval, as it would for a transport without room. So the first change after a pause leaves at once.
// While a call waits at either end, and for one more interval, the hub holds nothing back.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace syncline {

class PushRounds {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr std::uint64_t interval_ms_max = 60'000;

  // Takes the device's wish. With 0, nothing is held back.
  void set_interval(std::uint64_t ms) {
    interval_ = Millis(static_cast<Millis::rep>(std::min(ms, interval_ms_max)));
  }
  // Notes that a call waits for this link.
  void hurry() { state_ = State::called; }
  // Returns whether messages must wait now.
  bool holds(Millis now) {
    handle_timeout(now);
    return state_ == State::holding;
  }
  void note_sent() {
    if (state_ == State::open) state_ = State::sending;
  }
  void note_nothing_left(Millis now) {
    if (state_ == State::sending) begin(State::holding, now);
  }
  // Ends the present holding at most this long after it began.
  void shorten(Millis length) {
    if (state_ == State::holding) until_ = std::min(until_, since_ + length);
  }
  bool is_holding() const { return state_ == State::holding; }

  void handle_timeout(Millis now) {
    if (state_ == State::called) begin(State::hurried, now);
    if ((state_ == State::holding || state_ == State::hurried) && now >= until_) state_ = State::open;
  }
  Millis due() const { return state_ == State::holding ? until_ : Millis::max(); }

 private:
  // `called` becomes `hurried` as soon as the time is known.
  enum class State : std::uint8_t { open, sending, holding, called, hurried };

  void begin(State state, Millis now) {
    state_ = interval_.count() > 0 ? state : State::open;
    since_ = now;
    until_ = now + interval_;
  }

  State state_ = State::open;
  Millis interval_{0};
  // The beginning and the end of `holding` or `hurried`.
  Millis since_{0};
  Millis until_{0};
};

}  // namespace syncline

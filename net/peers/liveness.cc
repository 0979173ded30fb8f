#include "net/peers/liveness.h"

#include <algorithm>
#include <utility>

namespace syncline {

Liveness::Liveness(Limits limits, Milliseconds now)
    : limits_(limits), opened_(now), drained_(now), received_(now), progressed_(now) {}

void Liveness::handle_step(Milliseconds now) {
  if (greeted_ || steps_ == steps_max) return;
  ++steps_;
  opened_ = now;
}

void Liveness::set_quiet(bool is_quiet, Milliseconds now) {
  if (std::exchange(is_quiet_, is_quiet) && !is_quiet) received_ = now;
}

void Liveness::set_silence(Milliseconds silence, Milliseconds now) {
  if (silence < std::exchange(limits_.silence, silence)) received_ = progressed_ = now;
}

bool Liveness::take_question(Milliseconds now) {
  return greeted_ && now - received_ >= limits_.silence / 2 && !std::exchange(has_asked_, true);
}

void Liveness::note_buffered(std::uint64_t bytes, Milliseconds now) {
  if (limits_.read_bytes_per_second == 0) return;
  const auto time_for = [&](std::uint64_t size) {
    return Milliseconds(static_cast<Milliseconds::rep>(size * 1'000 / limits_.read_bytes_per_second));
  };
  drained_ = std::min(std::max(drained_, now) + time_for(bytes), now + time_for(buffered_bytes_max));
}

Liveness::State Liveness::check(Milliseconds now, Milliseconds stalled, std::size_t queued) {
  opened_ += stalled;
  received_ = std::min(received_ + stalled, now);
  progressed_ += stalled;
  const std::uint64_t flushed = written_ - queued;
  if (queued == 0 || flushed != flushed_) {
    note_buffered(flushed - flushed_, now);
    flushed_ = flushed;
    progressed_ = now;
  }
  if (!greeted_ && now - opened_ >= step_limit()) return State::never_greeted;
  if (!is_quiet_ && now - received_ >= limits_.silence) return State::silent;
  if (now < drained_) return State::alive;
  if (now - progressed_ >= limits_.silence) return State::never_reads;
  return State::alive;
}

}  // namespace syncline

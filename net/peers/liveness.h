// Decides whether the peer of a link is dead: it never greets, sends nothing, or reads nothing.
//
// It has no socket and no clock. All times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace syncline {

class Liveness {
 public:
  using Milliseconds = std::chrono::milliseconds;

  struct Limits {
    Milliseconds greeting{0};  // How long a peer may take for its greeting, or the first step towards it.
    Milliseconds silence{0};   // How long a peer may send nothing, and how long it may read nothing.
    // What the kernel has taken may wait in its buffers, or in those of a proxy. The peer counts as reading
    // for as long as that takes at this rate. With 0, it gets no such time.
    std::size_t read_bytes_per_second = 0;
  };
  enum class State { alive, never_greeted, silent, never_reads };

  Liveness(Limits limits, Milliseconds now);

  void handle_greeting() { greeted_ = true; }
  // Notes that this side has sent a step of the handshake. The peer gets twice `greeting` for the round trip.
  void handle_step(Milliseconds now);
  // Returns how long the peer may take for the current step.
  Milliseconds step_limit() const { return steps_ == 0 ? limits_.greeting : 2 * limits_.greeting; }
  void handle_received(Milliseconds now) {
    received_ = now;
    has_asked_ = false;
  }
  // Returns true once when the peer has used half of its time for silence. It may only tick slowly, so the
  // caller then asks it for an answer.
  bool take_question(Milliseconds now);
  // While a link is quiet (Pace::quiet), its peer needn't send.
  void set_quiet(bool is_quiet, Milliseconds now);
  // Changes Limits::silence. A shorter limit counts from now on.
  void set_silence(Milliseconds silence, Milliseconds now);
  // Returns whether the peer has been silent for so long that it should have answered take_question().
  bool is_overdue(Milliseconds now) const { return now - received_ > limits_.silence * 11 / 20; }
  // Records how many bytes were written to the socket.
  void handle_written(std::size_t bytes) { written_ += bytes; }

  // Returns the peer's state. `queued` is how many written bytes the kernel hasn't taken yet. `stalled` is
  // how long this process itself stood still since the last call; that time doesn't count.
  State check(Milliseconds now, Milliseconds stalled, std::size_t queued);

 private:
  static constexpr unsigned steps_max = 6;  // A proxy, TLS 1.2, the upgrade, the login and the greeting.
  static constexpr std::uint64_t buffered_bytes_max = 16 << 20;

  void note_buffered(std::uint64_t bytes, Milliseconds now);

  Limits limits_;
  unsigned steps_ = 0;
  bool greeted_ = false;
  bool is_quiet_ = false;
  bool has_asked_ = false;     // Since the last bytes came.
  Milliseconds opened_;        // When the current step of the handshake began.
  Milliseconds drained_;       // When the slowest peer has read what the kernel has taken.
  Milliseconds received_;      // When the last bytes came.
  Milliseconds progressed_;    // When the peer last read something, or nothing was queued.
  std::uint64_t written_ = 0;  // Bytes in all.
  std::uint64_t flushed_ = 0;  // What the kernel had taken of them at `progressed_`.
};

}  // namespace syncline

// The faults of a simulated world, and how often each of them happens.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "../crdt/export.h"
#include "rng.h"
#include "schedule.h"

namespace syncline::sim {

// Links carry a reliable stream, like TCP. So a lost packet causes a delay. Data arrives twice, or in another
// order, only over two connections.
enum class Fault : std::uint8_t {
  // ---- a frame on its way ----
  loss,      // A packet is lost and sent again after 200 ms, 400 ms and so on. Everything behind it waits.
  tail,      // The frame is late by one second on average and by up to a minute.
  cut,       // The connection is reset and the frame is lost.
  tear,      // A part of the frame arrives. Then the connection is reset.
  corrupt,   // One bit of the frame is changed.
  truncate,  // The frame's end is missing, and the stream continues with the next frame.
  // ---- a connection ----
  replay,     // The frames of an earlier connection are played into a second session.
  twin,       // Both sides dialled, so there are two connections.
  half_open,  // One side ends the connection, and the other side doesn't notice.
  // ---- the network, drawn with each operation ----
  partition,  // The machines are divided into two halves that can't reach each other.
  one_way,    // One machine can't reach another, but the other direction works.
  isolate,    // One machine is cut off from all others.
  flap,       // A link breaks again and again.
  // ---- a machine ----
  crash,    // Loses everything that isn't on its disk. Starts again later.
  restart,  // Closes cleanly and opens again.
  pause,    // Stops for a second to a day, then continues as if nothing had happened.
  amnesia,  // Crashes and loses its disk.
  restore,  // Crashes and starts with an older disk.
  clone,    // A copy of its disk starts as another machine. Once in a run.
  night,    // All machines sleep, for a minute to 400 days.
  // ---- a clock ----
  drift,   // Runs up to 5 % too fast or too slow.
  step,    // Jumps forward or back by up to ten years.
  freeze,  // The wall clock stops, or continues.
  // ---- a disk ----
  write_error,  // A commit fails.
  full,         // All commits fail, for up to ten seconds.
  read_error,   // A read fails.
  slow_write,   // A commit takes between 10 ms and half a minute.
  slow_read,    // A read takes between 10 ms and half a minute, and its machine waits.
  // ---- special faults, which Faults::draw() never chooses ----
  rot,     // A leaf on a disk becomes unreadable.
  resume,  // A machine continues from an old snapshot of its memory and disk. It may do so twice from the
           // same one.
  lie,     // A peer sends well-formed messages with false content.
};
inline constexpr std::size_t fault_count = static_cast<std::size_t>(Fault::lie) + 1;

// Returns whether Faults::draw() never chooses this fault.
constexpr bool is_apart(Fault fault) { return fault >= Fault::rot; }
SYNCLINE_EXPORT const char* name(Fault fault);
// Returns nothing if the name is unknown.
SYNCLINE_EXPORT std::optional<Fault> fault_of(std::string_view name);
SYNCLINE_EXPORT std::vector<Fault> all_faults();

// How often each fault happens: once in this many occasions on average, or never for 0.
class SYNCLINE_EXPORT Faults {
 public:
  std::uint64_t operator[](Fault fault) const { return once_in_[static_cast<std::size_t>(fault)]; }
  Faults& set(Fault fault, std::uint64_t once_in) {
    once_in_[static_cast<std::size_t>(fault)] = once_in;
    return *this;
  }
  // Draws a random choice of faults with random rates. Few runs have all kinds, and few have none. Never
  // chooses the special faults; see is_apart().
  static Faults draw(Rng& rng);

 private:
  std::array<std::uint64_t, fault_count> once_in_{};
};

// Decides when faults happen. Each kind has its own generator, so leaving out one kind doesn't change the
// others.
class Dice {
 public:
  Dice(const Faults& faults, std::uint64_t seed);

  // Returns whether the fault happens on this occasion, and counts it if it does.
  bool strikes(Fault fault);
  // Ends all faults.
  void rest() { faults_ = Faults(); }
  // The generator for details of this fault, such as its place and length.
  Rng& rng(Fault fault) { return rngs_[static_cast<std::size_t>(fault)]; }

  const Faults& faults() const { return faults_; }
  const std::array<std::uint64_t, fault_count>& struck() const { return struck_; }
  std::uint64_t total() const { return total_; }

 private:
  Faults faults_;
  std::vector<Rng> rngs_;
  std::array<std::uint64_t, fault_count> struck_{};
  std::uint64_t total_ = 0;
};

// Returns a length from `least` to `most`. All orders of magnitude are equally likely.
Micros draw_length(Rng& rng, Micros least, Micros most);
// Returns how long a slow disk takes.
Micros draw_slowness(Rng& rng);
// Returns an exponentially distributed number. Uses only integers, so the result is equal on every machine.
Micros draw_exponential(Rng& rng, Micros mean);

}  // namespace syncline::sim

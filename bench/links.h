// Connects two replicas in memory, without a network.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bench/record.h"
#include "store/open/peer_link.h"
#include "store/store.h"

namespace syncline::bench {

// The overhead of a frame: our header and Cap'n Proto's (wire/README.md).
constexpr std::uint64_t frame_overhead_bytes = 8 + 16;

// A clock that moves only when advance() is called, so that timers never fire by chance.
class ManualClock {
 public:
  Time now() const { return now_; }
  void advance(std::chrono::milliseconds by) {
    now_.monotonic += by;
    now_.wall += by;
  }

 private:
  Time now_{std::chrono::hours(1), std::chrono::milliseconds(1'767'225'600'000)};
};

// Opens a replica in memory that uses `clock`. The clock must outlive the replica.
inline Replica open_replica(const ManualClock& clock, const EngineOptions& engine = {}) {
  ReplicaOptions options;
  options.engine = engine;
  options.clock = [&clock] { return clock.now(); };
  auto opened = Replica::open(std::move(options));
  require(opened.has_value(), "a replica in memory opens");
  return std::move(*opened);
}

// Counts frames and their bytes, with headers. Measures the time to make and to handle them.
struct Traffic {
  std::uint64_t frames = 0;
  std::uint64_t bytes = 0;
  std::array<std::uint64_t, 128> bytes_of_type{};  // By the frame types of wire/frame.h.
  Elapsed sending;
  Elapsed receiving;
  std::vector<std::string>* kept = nullptr;  // If set, gets a copy of each frame.
};

// Moves the next frame from one link to the other. Returns false if there was none.
inline bool pass_frame(Replica::Link& from, Replica::Link& to, Traffic& traffic) {
  const Stopwatch sending;
  const std::optional<std::string> frame = from.send();
  traffic.sending += sending.elapsed();
  if (!frame) return false;
  if (traffic.kept != nullptr) traffic.kept->push_back(*frame);
  ++traffic.frames;
  traffic.bytes += frame->size();
  traffic.bytes_of_type[static_cast<unsigned char>((*frame)[3]) % traffic.bytes_of_type.size()] +=
      frame->size();
  const Stopwatch receiving;
  const auto received = to.receive(*frame);
  traffic.receiving += receiving.elapsed();
  require(received.has_value(), "the receiver accepts each frame");
  return true;
}

// A connection between two replicas.
class LinkPair {
 public:
  LinkPair(Replica& a, Replica& b, ManualClock& clock)
      : clock_(clock),
        a_(PeerLink::open(a, SessionSetup{}, [] {})),
        b_(PeerLink::open(b, SessionSetup{}, [] {})) {}

  Replica::Link& a() { return *a_; }
  Replica::Link& b() { return *b_; }

  // Moves frames in both directions until neither side has one.
  void exchange() {
    for (bool going = true; going;) {
      const bool from_a = pass_frame(*a_, *b_, to_b_);
      const bool from_b = pass_frame(*b_, *a_, to_a_);
      going = from_a || from_b;
    }
  }
  // Makes both sides compare now, and exchanges frames until they are in sync. Advances the clock when a
  // side waits before it asks for missing changes.
  void sync() {
    PeerLink::of(*a_).tick_now();
    PeerLink::of(*b_).tick_now();
    exchange();
    for (int rounds = 0; !a_->in_sync() || !b_->in_sync(); ++rounds) {
      require(rounds < 100, "a sync ends");
      clock_.advance(std::chrono::milliseconds(100));
      a_->run();
      b_->run();
      exchange();
    }
  }

  void keep_frames_to_b(std::vector<std::string>& frames) { to_b_.kept = &frames; }
  const Traffic& to_b() const { return to_b_; }
  // Adds up both directions.
  std::uint64_t bytes_of_type(std::size_t type) const {
    return to_a_.bytes_of_type[type] + to_b_.bytes_of_type[type];
  }
  std::uint64_t bytes() const { return to_a_.bytes + to_b_.bytes; }
  std::uint64_t passes() const { return a_->metrics().passes_in + b_->metrics().passes_in; }
  std::uint64_t frames() const { return to_a_.frames + to_b_.frames; }

 private:
  ManualClock& clock_;
  std::unique_ptr<Replica::Link> a_;
  std::unique_ptr<Replica::Link> b_;
  Traffic to_a_;
  Traffic to_b_;
};

}  // namespace syncline::bench

// Tells whether a device is up to date with its connected hubs, and when it last was.
//
// It only listens, and sends nothing. On each link, one LinkPoint follows the other. A link is up to date
// once the first is reached, and until a later one is overdue. So steady writes don't make the answer
// flicker.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "store/core/links/questions.h"
#include "sync/session/link_point.h"

namespace syncline {

class Currency {
 public:
  using Millis = std::chrono::milliseconds;

  explicit Currency(Links& links) : links_(links) {}

  bool follows_hubs() const { return !hubs_.all().empty(); }
  // Notes which hubs have sent something. Call it after each link's work.
  void listen(Time now);
  // Returns nothing unless there are vouching hubs, and this device has what each of them said that it had.
  // Otherwise returns when the hub was last heard that has been silent longest, on the wall clock.
  std::optional<Millis> look(Time now);
  // Lets the next look() check all keyspaces that differ, however recently it did.
  void hurry();

 private:
  // A look at a point costs time for each keyspace that differs.
  static constexpr Millis pause{250};
  // A hub often names a change before it sends it.
  static constexpr Millis grace{2'000};

  struct Round {
    LinkPoint point;
    Millis began;     // On the monotonic clock.
    Millis heard_at;  // That of the hub when the round began.
  };
  struct Hub : AskedPeer {
    std::uint64_t frames = 0;
    Millis heard_at{0};
    std::uint32_t shared = 0;  // Session::shared_count() at the last look.
    std::optional<Round> round{};
    std::optional<Millis> level_at{};  // The device has what the hub had said until then. Empty if it lags.
    Millis look_at{0};
  };

  static void look_at(Hub& hub, Millis now);

  Links& links_;
  QuestionTable<Hub> hubs_;
};

}  // namespace syncline

#include "net/peers/liveness.h"

#include <gtest/gtest.h>

#include "net/peers/quota.h"
#include "net/peers/stall_clock.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using State = Liveness::State;

constexpr milliseconds never_stalled{0};

// A peer may take 100 ms for its greeting, and be silent for 1 s.
Liveness opened_at_zero() {
  return Liveness({.greeting = milliseconds(100), .silence = milliseconds(1'000)}, milliseconds(0));
}

TEST(Liveness, AGreetingMustComeInTime) {
  Liveness peer = opened_at_zero();
  peer.handle_received(milliseconds(99));  // Some bytes aren't a greeting.
  EXPECT_EQ(peer.check(milliseconds(99), never_stalled, 0), State::alive);
  EXPECT_EQ(peer.check(milliseconds(100), never_stalled, 0), State::never_greeted);
  peer.handle_greeting();
  EXPECT_EQ(peer.check(milliseconds(100), never_stalled, 0), State::alive);
}

TEST(Liveness, EachByteFromThePeerCountsAsASignOfLife) {
  Liveness peer = opened_at_zero();
  peer.handle_greeting();
  peer.handle_received(milliseconds(500));
  EXPECT_EQ(peer.check(milliseconds(1'499), never_stalled, 0), State::alive);
  EXPECT_EQ(peer.check(milliseconds(1'500), never_stalled, 0), State::silent);
}

TEST(Liveness, APeerThatReadsALittleIsSlowButAlive) {
  Liveness peer = opened_at_zero();
  peer.handle_greeting();
  peer.handle_written(1'000);
  std::size_t queued = 1'000;
  for (milliseconds now{900}; now < milliseconds(9'000); now += milliseconds(900)) {
    peer.handle_received(now);
    EXPECT_EQ(peer.check(now, never_stalled, --queued), State::alive);
  }
}

TEST(Liveness, APeerThatReadsNothingIsDeadAlthoughItSends) {
  Liveness peer = opened_at_zero();
  peer.handle_greeting();
  peer.handle_written(1'000);
  EXPECT_EQ(peer.check(milliseconds(100), never_stalled, 400), State::alive);  // It has read 600 bytes.
  peer.handle_written(50);
  peer.handle_received(milliseconds(1'100));
  EXPECT_EQ(peer.check(milliseconds(1'099), never_stalled, 450), State::alive);
  EXPECT_EQ(peer.check(milliseconds(1'100), never_stalled, 450), State::never_reads);
}

TEST(Liveness, APeerGetsTimeToReadWhatBuffersHold) {
  Liveness peer({.silence = milliseconds(1'000), .read_bytes_per_second = 500}, milliseconds(0));
  peer.handle_greeting();
  peer.handle_written(50'400);
  EXPECT_EQ(peer.check(milliseconds(0), never_stalled, 400), State::alive);
  EXPECT_EQ(peer.check(milliseconds(1'000), never_stalled, 400), State::silent);
  peer.handle_received(milliseconds(99'999));
  EXPECT_EQ(peer.check(milliseconds(99'999), never_stalled, 400), State::alive);
  EXPECT_EQ(peer.check(milliseconds(100'000), never_stalled, 400), State::never_reads);
}

TEST(Liveness, SixRoundTripsOfAHandshakeGetTheirOwnTime) {
  Liveness peer = opened_at_zero();
  for (int step = 0; step < 7; ++step) {
    const milliseconds now(step * 190);
    peer.handle_received(now);
    EXPECT_EQ(peer.check(now, never_stalled, 0), State::alive);
    peer.handle_step(now);
  }
  EXPECT_EQ(peer.check(milliseconds(5 * 190 + 200), never_stalled, 0), State::never_greeted);
}

TEST(Liveness, ALinkWithNothingToReadNeedsNoReading) {
  Liveness peer = opened_at_zero();
  peer.handle_greeting();
  peer.handle_received(milliseconds(5'000));
  EXPECT_EQ(peer.check(milliseconds(5'000), never_stalled, 0), State::alive);
}

TEST(Liveness, TimeInWhichWeStoodStillDoesNotCount_R_TIME_3) {
  Liveness peer = opened_at_zero();
  peer.handle_greeting();
  EXPECT_EQ(peer.check(milliseconds(60'000), milliseconds(59'500), 0), State::alive);
  EXPECT_EQ(peer.check(milliseconds(60'500), never_stalled, 0), State::silent);
}

TEST(StallClock, OnlyLongGapsAreStalls) {
  StallClock clock(milliseconds(100), milliseconds(0));
  EXPECT_EQ(clock.tick(milliseconds(100)), milliseconds(0));
  EXPECT_EQ(clock.tick(milliseconds(300)), milliseconds(0));
  EXPECT_EQ(clock.tick(milliseconds(1'300)), milliseconds(900));
  EXPECT_EQ(clock.tick(milliseconds(1'400)), milliseconds(0));
}

TEST(Quota, PausesAfterWhatIsTooMuch) {
  Quota quota;
  constexpr std::size_t rate = 1'000;  // Bytes a second.
  EXPECT_EQ(quota.take(900, rate, milliseconds(5'000)), milliseconds(0));
  EXPECT_EQ(quota.take(300, rate, milliseconds(5'000)), milliseconds(200));
  EXPECT_EQ(quota.take(100, rate, milliseconds(5'200)), milliseconds(100));
  EXPECT_EQ(quota.take(100'000, rate, milliseconds(6'000)), Quota::pause_max);
  EXPECT_EQ(quota.take(1, rate, milliseconds(200'000)), milliseconds(0));
}

TEST(Quota, CountsLargeAmountsOn32BitsToo) {
  EXPECT_EQ(Quota().take(1'200'000, 1'000'000, milliseconds(5'000)), milliseconds(200));
}

TEST(Quota, ForgivesAFlood) {
  Quota quota;
  EXPECT_EQ(quota.take(100'000, 100, milliseconds(0)), Quota::pause_max);
  quota.forgive_after(milliseconds(10'000));
  EXPECT_EQ(quota.take(0, 100, milliseconds(9'900)), milliseconds(100));
}

TEST(WriteQueues, AreSharedAmongManyLinks) {
  constexpr std::size_t mebibyte = 1 << 20;
  EXPECT_EQ(write_queue_share(mebibyte, 256), mebibyte);
  EXPECT_EQ(write_queue_share(mebibyte, 1'024), mebibyte / 4);
  EXPECT_EQ(write_queue_share(mebibyte, 5'000), mebibyte / 16);
}

}  // namespace
}  // namespace syncline

// Runs of dots that no correct peer sends.
#include <gtest/gtest.h>

#include "tests/sync/peers.h"

namespace syncline {
namespace {

// With two payloads under one dot, replicas with equal digests could read different texts.
TEST(HostileRuns, ALeafWithOverlappingRunsIsRefused) {
  TestClock clock;
  Peer liar(1), victim(2);
  liar.put(clock, {leaf("a")});
  Link(clock, liar, victim).run(std::chrono::seconds(1));
  const Content before = victim.content();
  liar.put(clock, {leaf("b"), leaf("c"), leaf("d")});
  const std::vector<IndexedLiveDot> overlapping{{{0, 3}, 0, "xy", 2}, {{0, 2}, 0, "ab", 2}};
  Link link(clock, liar, victim);
  link.operate_on(0, [&](Message& message) {
    if (auto* chunk = std::get_if<Chunk>(&message)) chunk->leaves.front().dots = overlapping;
    return !std::holds_alternative<Push>(message);
  });

  Result<void> taken;
  for (int step = 0; step < 40 && taken; ++step) {
    clock.pass(std::chrono::milliseconds(50));
    link.session(1).handle_timeout(clock.now);
    for (const std::size_t from : {0U, 1U}) {
      link.collect(from);
      for (const std::string& frame : std::exchange(link.frames(from), {}))
        if (taken) taken = link.session(1 - from).handle_frame(clock.now, frame);
    }
  }

  ASSERT_FALSE(taken.has_value());
  EXPECT_NE(taken.error().detail.find("a dot twice"), std::string::npos) << to_string(taken.error());
  EXPECT_EQ(victim.content(), before);
}

}  // namespace
}  // namespace syncline

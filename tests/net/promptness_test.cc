// Nodes that almost never tick. So a test fails if it needs the next tick.
#include "net/peers/tuning.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;

NodeOptions without_ticks(std::vector<std::string> join = {}) {
  NodeOptions options = quick(std::move(join));
  options.tick_interval = std::chrono::hours(1);
  options.dead_after = std::chrono::hours(3);
  return options;
}

TEST(Promptness, EachChangeIsPushedAtOnce) {
  Peer a(without_ticks());
  Peer b(without_ticks({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(b.shop.wait_for(a.put("k", std::to_string(i)), patience));
    // Otherwise, a late acknowledgement would also wake `a`.
    ASSERT_TRUE(eventually([&] { return a.shop.pending() == 0; }));
  }
}

// No link begins or ends meanwhile, so only the link's verdict can wake the caller.
TEST(Promptness, AWaitForSyncEndsWhenThePeerIsEqual) {
  Peer a(without_ticks());
  Peer b(without_ticks({a.address()}));
  ASSERT_TRUE(eventually([&] { return a.connected() == 1 && b.connected() == 1; }));
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(b.shop.wait_for(a.put("k", std::to_string(i)), patience));
    a.node->sync_now();
    ASSERT_TRUE(b.node->wait_until_synced(patience));
  }
}

TEST(Promptness, ALinkWithAFullQueueContinuesByItself) {
  Peer a;
  for (int i = 0; i < 200; ++i)
    a.put(std::to_string(i), std::string(10'000, static_cast<char>('a' + i % 26)));
  NodeOptions options = without_ticks();
  tune(options).write_queue_bytes_max = 4096;
  a.start(std::move(options));
  Peer b(without_ticks({a.address()}));
  EXPECT_TRUE(eventually([&] { return agree(a, b); }));
}

TEST(Promptness, DialsThatEndedMakeRoomForNewOnes) {
  Peer a(quick());
  const std::string address = a.address();
  a.node.reset();
  NodeOptions options = quick({address});
  tune(options).dials_max = 2;
  Peer b(std::move(options));
  ASSERT_TRUE(eventually([&] { return b.log.count(LogLevel::debug, "dialling failed") > 5; }));
  options = quick();
  options.listen = address;
  a.start(std::move(options));
  EXPECT_TRUE(eventually([&] { return b.connected() == 1; }));
}

// A node waits longest before it dials a peer of another cluster again, here an hour. Meanwhile, a peer of
// our cluster takes over that address.
TEST(Promptness, ResumingDialsAtOnceDuringALongPause) {
  NodeOptions options = quick();
  options.cluster = "another";
  Peer stranger(std::move(options));
  const std::string address = stranger.address();
  NodeOptions patient = quick({address});
  patient.backoff_max = std::chrono::hours(1);
  Peer b(std::move(patient));
  ASSERT_TRUE(eventually([&] { return b.error(State::waiting) != ""; }));
  b.node->pause();
  stranger.node.reset();
  options = quick();
  options.listen = address;
  Peer a(std::move(options));
  b.node->resume();
  EXPECT_TRUE(eventually([&] { return b.connected() == 1; }));
}

}  // namespace
}  // namespace syncline

#include "demos/gossip/replay.h"

#include <gtest/gtest.h>

namespace gossip {
namespace {

const syncline::ActorId writer{{1}};

// Returns a plan of one peer that makes `count` changes.
Plan plan_of(std::size_t count) {
  Plan plan{.peers = 1};
  for (std::size_t i = 0; i < count; ++i) {
    plan.changes.push_back({.operations = {{.kind = OperationKind::inc, .key = "k", .by = 1}}});
  }
  return plan;
}

// Reports that the peer made the change. `made_now` is false if it was in its store.
bool report_done(Replay& replay, Peer& peer, std::size_t position, bool made_now) {
  syncline::Version version;
  version.raise(writer, position + 1);
  const std::string message = MessageWriter(MessageKind::done)
                                  .number(position)
                                  .text(writer.view())
                                  .number(position + 1)
                                  .text(version.to_bytes())
                                  .number(made_now ? 1 : 0)
                                  .take();
  MessageReader in(message.substr(5));
  return replay.handle_done(peer, in);
}

TEST(Replay, HandsOutNothingBeforeItsStartOrDuringAPause) {
  const Plan plan = plan_of(1);
  const Options options{.speed = 0};
  Replay replay(plan, options);
  EXPECT_FALSE(replay.take());
  replay.start();
  replay.pause();
  EXPECT_FALSE(replay.take());
  replay.resume();
  EXPECT_TRUE(replay.take());
  EXPECT_FALSE(replay.take());
}

TEST(Replay, StartsWithOneChangeAtALowSpeed) {
  const Plan plan = plan_of(5);
  const Options options{.speed = 1e-6};
  Replay replay(plan, options);
  replay.start();
  EXPECT_TRUE(replay.take());
  EXPECT_FALSE(replay.take());
}

TEST(Replay, ChangesOfAnEarlierRunDoNotCountForTheSpeed) {
  const Plan plan = plan_of(5);
  const Options options{.speed = 1e-6};
  Replay replay(plan, options);
  Peer peer(-1);  // It has no process.
  replay.start();
  ASSERT_TRUE(replay.take());
  ASSERT_TRUE(report_done(replay, peer, 0, false));
  EXPECT_EQ(replay.made_before(), 1U);
  ASSERT_TRUE(replay.take());
  ASSERT_TRUE(report_done(replay, peer, 1, true));
  EXPECT_FALSE(replay.take());
}

TEST(Replay, TheSkippedChangeIsEmpty) {
  const Plan plan = plan_of(2);
  const Options options{.speed = 0, .skip = 2};
  Replay replay(plan, options);
  replay.start();
  EXPECT_EQ(replay.take()->operations.size(), 1U);
  EXPECT_EQ(replay.take()->operations.size(), 0U);
}

TEST(Replay, ABrokenReportIsNoticed) {
  const Plan plan = plan_of(1);
  const Options options{.speed = 0};
  Replay replay(plan, options);
  Peer peer(-1);  // It has no process.
  replay.start();
  ASSERT_TRUE(replay.take());
  EXPECT_FALSE(report_done(replay, peer, 1, true)) << "There is no such change.";
  EXPECT_TRUE(report_done(replay, peer, 0, true));
  EXPECT_EQ(peer.actor, writer);
}

}  // namespace
}  // namespace gossip

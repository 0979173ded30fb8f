// Changes that arrive before the changes that they depend on.
#include <gtest/gtest.h>

#include "sync/engine.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/tuning.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// B has a change of A. C is linked only to B, which doesn't relay A's change.
struct EarlyChanges {
  explicit EarlyChanges(EngineOptions options = {}, bool with_disk = false) : c(3, options, with_disk) {
    ab.run(milliseconds(300));
    bc.run(milliseconds(300));
    a.put(clock, {k});
    ab.settle();
  }
  // Sends changes of B to C. They depend on A's change, which C lacks.
  void write(int changes) {
    for (int i = 0; i < changes; ++i) b.put(clock, {leaf("b" + std::to_string(i))}, std::string(50, 'x'));
    bc.collect(0);
    while (bc.deliver(0)) {
    }
  }

  TestClock clock;
  Peer a{1}, b{2}, c;
  Link ab{clock, a, b}, bc{clock, b, c, SessionSetup{.relay = false}};
};

// The buffer for early changes is bounded. A pass brings the changes that it dropped.
TEST(Engine, TheBufferOfEarlyChangesIsBounded_R_CRDT_3_R_RES_1) {
  EarlyChanges trace({.tuning = engine_tuning({.early_bytes_max = 2'000})});
  trace.write(100);
  Peer& c = trace.c;
  EXPECT_GT(c.engine->metrics().changes_waiting, 0U);
  EXPECT_LT(c.engine->metrics().changes_waiting, 40U);
  EXPECT_GT(c.engine->metrics().early_dropped, 0U);
  EXPECT_TRUE(c.version().empty());
  EXPECT_TRUE(contains(c.notices(), Notice::Kind::early_dropped));
  trace.bc.run(milliseconds(2'000));
  expect_equal(trace.b, c);
  EXPECT_EQ(c.engine->metrics().changes_waiting, 0U);
}

// A change frees its room in the buffer when it is applied.
TEST(Engine, TheBufferOfEarlyChangesServesALongLife) {
  EarlyChanges trace({.tuning = engine_tuning({.early_bytes_max = 2'000})}, true);
  Peer& c = trace.c;
  for (int round = 0; round < 20; ++round) {
    trace.a.put(trace.clock, {k});
    trace.ab.settle();
    trace.write(5);
    EXPECT_EQ(c.engine->metrics().changes_waiting, 5U) << "round " << round;
    trace.bc.run(milliseconds(2'000));  // A pass brings the change that they wait for.
    EXPECT_EQ(c.engine->metrics().changes_waiting, 0U);
  }
  EXPECT_EQ(c.engine->metrics().early_dropped, 0U);
  expect_equal(trace.b, c);
}

TEST(Engine, AFailedCommitFreesTheBufferOfEarlyChanges) {
  EarlyChanges trace({.tuning = engine_tuning({.early_bytes_max = 2'000})}, true);
  trace.bc.run(milliseconds(2'000));
  for (int round = 0; round < 20; ++round) {
    Link link(trace.clock, trace.b, trace.c, SessionSetup{.relay = false});
    link.run(milliseconds(2'000));
    trace.a.put(trace.clock, {k});
    trace.ab.settle();
    for (int i = 0; i < 5; ++i) trace.b.put(trace.clock, {leaf(std::to_string(i))}, std::string(50, 'x'));
    link.collect(0);
    while (link.deliver(0)) continue;
    ASSERT_EQ(trace.c.engine->metrics().changes_waiting, 5U) << "round " << round;
    trace.c.put(trace.clock, {leaf("own")});  // Not on disk yet, so the failure undoes it.
    trace.c.engine->handle_failed(Error{Errc::storage, "disk full"});
  }
}

// Changes stop waiting when their keyspace is dropped or its commit fails.
TEST(Engine, ChangesThatWaitAreCountedWhileTheyDo) {
  EarlyChanges dropped, failed({}, true);
  for (EarlyChanges* trace : {&dropped, &failed}) {
    trace->write(3);
    EXPECT_EQ(trace->c.engine->metrics().changes_waiting, 3U);
  }
  ASSERT_TRUE(dropped.c.engine->drop_keyspace("shop").has_value());
  EXPECT_EQ(dropped.c.engine->metrics().changes_waiting, 0U);
  failed.c.put(failed.clock, {k});
  failed.c.engine->handle_failed(Error{Errc::storage, "disk full"});
  EXPECT_EQ(failed.c.engine->metrics().changes_waiting, 0U);
}

}  // namespace
}  // namespace syncline

// Offers and receipts of changes that were written offline (sync/own/offered_changes.h).
#include <gtest/gtest.h>

#include "tests/sync/border.h"

namespace syncline {
namespace {

class OfflineOffers : public testing::Test {
 protected:
  OfflineOffers() {
    y.node[2] = 1;
    for (Peer* each : {&x, &y}) EXPECT_TRUE(each->engine->write_as(phone, clock.now));
  }

  TestClock clock;
  Peer x{1}, y{1}, hub{9};  // X and Y write under one actor.
};

TEST_F(OfflineOffers, CostNoRoundTrip_R_ID_4) {
  for (const char* each : {"a", "b", "c"}) y.put(clock, {leaf(each)});
  Border link(clock, hub, y, may(Access::write), {.push_bytes = 1});
  int receipts = 0;
  link.operate_on(0, [&](Message& message) {
    if (const auto* prints = std::get_if<Prints>(&message)) {
      EXPECT_EQ(prints->kind, Prints::Kind::receipt);
      ++receipts;
    }
    return true;
  });
  link.run(std::chrono::milliseconds(500));
  EXPECT_EQ(receipts, 3);
  EXPECT_TRUE(link.session(1).peer_has("shop", y.version()));
  expect_equal(y, hub);
}

TEST_F(OfflineOffers, AChangeOfTheCopyConfirmsNothing_R_ID_4) {
  ASSERT_EQ(x.put(clock, {leaf("x")}), y.put(clock, {leaf("y")}));
  Link(clock, x, hub).settle();
  const Version written = y.version();
  Link link(clock, y, hub);
  while (link.may_end().settle(1) > 0) EXPECT_FALSE(link.session(0).peer_has("shop", written));
  EXPECT_EQ(y.engine->metrics().changes_moved, 1U);
}

TEST_F(OfflineOffers, NeverWaitAmongEarlyChanges_R_ID_4) {
  Peer other(5);
  other.put(clock, {leaf("other")});
  Link(clock, y, other).settle();
  x.put(clock, {leaf("x")});
  y.put(clock, {leaf("y1")}), y.put(clock, {leaf("y2")});
  {
    // The hub gets Y's changes, but not the one that they depend on.
    Border link(clock, hub, y, may(Access::write));
    link.settle();
    ASSERT_EQ(link.session(0).metrics().changes_in, 2U);
  }
  Link(clock, x, hub).settle();
  Link(clock, other, hub).settle();
  EXPECT_TRUE(hub.live(leaf("y2")).empty());
  for (int i = 0; i < 2; ++i) Link(clock, y, hub).may_end().settle();
  EXPECT_EQ(hub.content().size(), 4U);
  expect_equal(y, hub);
}

// Each bit of `xs` and `ys` is a leaf that this copy writes. X's link breaks after `frames`, and then Y
// comes.
void interrupt_one_copy(unsigned xs, unsigned ys, std::size_t frames) {
  SCOPED_TRACE(testing::Message() << xs << ", " << ys << ", " << frames);
  TestClock clock;
  Peer x(1), y(1), hub(9);
  for (const std::string name : {"0", "1", "2"}) {
    if ((xs >> std::stoi(name) & 1) != 0) x.put(clock, {leaf(name + "x")});
    if ((ys >> std::stoi(name) & 1) != 0) y.put(clock, {leaf(name + "y")});
  }
  const std::size_t written = x.content().size() + y.content().size();
  Link(clock, x, hub, {.chunk_bytes = 1}).settle(frames);
  if (hub.content().empty()) {
    Link(clock, y, hub).may_end().settle();
    ASSERT_EQ(hub.engine->metrics().divergence_detected, 0U) << "the hub mixed the chunks of both";
    expect_equal(y, hub);
  }
  for (Peer* each : {&y, &y, &x, &x}) Link(clock, *each, hub).may_end().settle();
  ASSERT_EQ(hub.content().size(), written);
}

TEST(OfflinePass, OfOneCopyIsNotContinuedByTheOther_R_ID_4) {
  for (unsigned xs = 1; xs < 8; ++xs)
    for (unsigned ys = 1; ys < 8; ++ys)
      for (std::size_t frames = 6; frames < 18; ++frames)
        ASSERT_NO_FATAL_FAILURE(interrupt_one_copy(xs, ys, frames));
}

}  // namespace
}  // namespace syncline

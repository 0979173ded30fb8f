// The parts of an engine, each alone: ids and events.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "sync/replica/event_queue.h"
#include "sync/state/id_source.h"

namespace syncline {
namespace {

TEST(IdSource, EqualSeedsDrawEqualIdsUntilTheyDiverge) {
  IdSource original({1, 2, 3, 4}), copy({1, 2, 3, 4});
  EXPECT_EQ(original.draw(), copy.draw());
  EXPECT_EQ(original.next_pass(), copy.next_pass());
  copy.diverge(7);
  std::set<ActorId> drawn;
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(drawn.insert(original.draw()).second);
    EXPECT_TRUE(drawn.insert(copy.draw()).second);
  }
}

TEST(EventQueue, DropsWhatPeersCauseAboveItsLimits) {
  EventQueue events(2);
  for (int i = 0; i < 5; ++i) events.add(Notice{Notice::Kind::dot_reused, "shop", std::to_string(i)});
  for (std::size_t i = 0; i < EventQueue::requests_max; ++i) ASSERT_TRUE(events.add(Asked{}));
  EXPECT_FALSE(events.add(Asked{}));
  for (int i = 0; i < 5; ++i) events.add(KeyspacesOffered{{"a", "b"}});
  for (int i = 0; i < 5; ++i) events.add(LeavesChanged{});
  std::size_t notices = 0, requests = 0, offers = 0, changes = 0;
  while (const auto event = events.poll()) {
    notices += std::holds_alternative<Notice>(*event);
    requests += std::holds_alternative<Asked>(*event);
    offers += std::holds_alternative<KeyspacesOffered>(*event);
    changes += std::holds_alternative<LeavesChanged>(*event);
  }
  EXPECT_EQ(notices, 2U);
  EXPECT_EQ(requests, EventQueue::requests_max);
  EXPECT_EQ(offers, 1U);
  EXPECT_EQ(changes, 5U);  // Watchers see every change.
  EXPECT_TRUE(events.add(Asked{}));
}

}  // namespace
}  // namespace syncline

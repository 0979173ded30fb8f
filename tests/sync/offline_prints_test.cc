#include "sync/own/offline_prints.h"

#include "gtest/gtest.h"

namespace syncline {
namespace {

std::vector<std::uint64_t> counters_of(const OfflinePrints& prints, std::uint32_t actor) {
  std::vector<std::uint64_t> counters;
  for (const ChangePrint& print : prints.of(actor)) counters.push_back(print.last);
  return counters;
}

// The replica sends a peer the prints of changes that are on its disk. If newer changes replaced those
// prints, the peer would take its own changes for another store's.
TEST(OfflinePrints, KeepTheNewestThatAreOnDisk_R_ID_4) {
  OfflinePrints prints;
  for (std::uint32_t i = 1; i <= 100; ++i) prints.add(3, {i, i}, 0);
  EXPECT_EQ(counters_of(prints, 3).size(), 100U);
  prints.add(3, {101, 101}, 99);
  const std::vector<std::uint64_t> kept = counters_of(prints, 3);
  ASSERT_EQ(kept.size(), OfflinePrints::kept_max + 2);
  EXPECT_EQ(kept.front(), 100 - OfflinePrints::kept_max);
  EXPECT_EQ(kept.back(), 101U);
}

TEST(OfflinePrints, HaveABoundForChangesThatNeverCome_R_SEC_4) {
  OfflinePrints prints;
  for (std::uint32_t i = 1; i <= 5'000; ++i) prints.add(3, {i, i}, 0);
  EXPECT_EQ(counters_of(prints, 3).size(), OfflinePrints::held_max);
}

// If each new actor moved the others, a join would take time in the square of the writers.
TEST(OfflinePrints, StayInPlaceWhileOtherActorsComeInAnyOrder) {
  OfflinePrints prints;
  prints.add(100, {1, 1}, 0);
  const std::vector<ChangePrint>* const first = &prints.of(100);
  for (std::uint32_t i = 0; i < 100; ++i) prints.add(i * 37 % 100, {1, i}, 0);
  EXPECT_EQ(&prints.of(100), first);
  std::uint32_t next = 0;
  prints.for_each([&](std::uint32_t actor, const auto&) { EXPECT_EQ(actor, next++); });
  EXPECT_EQ(next, 101U);
}

TEST(OfflinePrints, AreWrittenAgainAfterACommitThatFailed_R_DUR_2) {
  OfflinePrints prints;
  prints.add(0, {7, 70}, 0);
  EXPECT_EQ(prints.take_changed().size(), 1U);
  EXPECT_TRUE(prints.take_changed().empty());
  LocalVersion version;
  version.raise(0, 7);
  prints.undo(version, 1);
  const auto again = prints.take_changed();
  ASSERT_EQ(again.size(), 1U);
  OfflinePrints restored;
  ASSERT_TRUE(restored.restore(0, again[0].second));
  EXPECT_EQ(restored.of(0), prints.of(0));
}

}  // namespace
}  // namespace syncline

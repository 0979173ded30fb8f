#include "store/disk/file/leaves/quarantine.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const StoredPlace apple(1, "apple"), fig(1, "fig"), pear(1, "pear"), other(2, "fig");

TEST(Quarantine, ALeafStaysUntilItIsWritten) {
  Quarantine quarantine;
  EXPECT_TRUE(quarantine.add(fig, std::nullopt));
  EXPECT_TRUE(quarantine.may_be(fig));
  EXPECT_FALSE(quarantine.may_be(pear));
  EXPECT_FALSE(quarantine.may_be(other));
  quarantine.release(fig, false);
  EXPECT_FALSE(quarantine.contains(fig));
  EXPECT_EQ(quarantine.released(), 1U);
}

// The key of the damaged leaf isn't certain, so any leaf between its neighbours may be the damaged one.
TEST(Quarantine, AGapHasAllKeysBetweenItsNeighboursUntilAPeerSaysThatTheyAreAbsent) {
  Quarantine quarantine;
  EXPECT_TRUE(quarantine.add(fig, Quarantine::Gap{.above = apple, .below = pear, .absent = {}}));
  const StoredPlace grape(1, "grape");
  EXPECT_FALSE(quarantine.may_be(apple));
  EXPECT_TRUE(quarantine.may_be(grape));
  EXPECT_FALSE(quarantine.may_be(pear));
  quarantine.release(grape, true);
  EXPECT_FALSE(quarantine.may_be(grape));
  EXPECT_TRUE(quarantine.may_be(fig));
}

TEST(Quarantine, EachLeafIsReportedAndSavedOnce) {
  Quarantine quarantine;
  quarantine.load(apple);  // The store has this one on its list.
  quarantine.add(fig, std::nullopt);
  quarantine.add(fig, std::nullopt);
  EXPECT_THAT(quarantine.unsaved(), ElementsAre(fig));
  EXPECT_FALSE(quarantine.is_reported(fig));
  EXPECT_THAT(quarantine.take_unreported(), ElementsAre(apple, fig));
  EXPECT_TRUE(quarantine.is_reported(fig));
  EXPECT_FALSE(quarantine.has_unreported());
  quarantine.note_saved();
  EXPECT_THAT(quarantine.unsaved(), IsEmpty());
}

TEST(Quarantine, ADroppedKeyspaceTakesItsLeavesAlong) {
  Quarantine quarantine;
  quarantine.add(fig, std::nullopt);
  quarantine.add(other, std::nullopt);
  quarantine.drop(1);
  EXPECT_THAT(quarantine.all(), ElementsAre(other));
  EXPECT_EQ(quarantine.released(), 0U);
}

TEST(Quarantine, ADoubtedLeafIsSavedOnlyIfItsKeyspaceKeepsIt) {
  Quarantine quarantine;
  for (const StoredPlace& place : {StoredPlace(1, "a"), StoredPlace(1, "b"), StoredPlace(2, "c")})
    quarantine.doubt(place);
  EXPECT_TRUE(quarantine.empty());
  quarantine.release({1, "a"}, true);
  quarantine.keep_doubted(1);
  EXPECT_EQ(quarantine.unsaved(), std::vector{StoredPlace(1, "b")});
}

TEST(Quarantine, HasALimit) {
  Quarantine quarantine;
  for (std::size_t i = 0; i < Quarantine::leaves_max; ++i)
    EXPECT_TRUE(quarantine.add({1, std::to_string(i)}, std::nullopt));
  EXPECT_FALSE(quarantine.add(fig, std::nullopt));
  EXPECT_TRUE(quarantine.add({1, "0"}, std::nullopt)) << "it is in already";
}

}  // namespace
}  // namespace syncline

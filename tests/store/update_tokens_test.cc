#include "store/core/commit/update_tokens.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(UpdateTokens, BelongToOneLifeOfAKeyspace) {
  UpdateTokens tokens;
  const auto first = tokens.begin_life();
  const auto second = tokens.begin_life();
  tokens.remember(first, "order-1");
  EXPECT_TRUE(tokens.print_of(first, "order-1"));
  EXPECT_FALSE(tokens.print_of(second, "order-1"));
}

TEST(UpdateTokens, TheOldestIsForgottenFirst) {
  UpdateTokens tokens;
  const auto life = tokens.begin_life();
  for (std::size_t i = 0; i <= Record::tokens_max; ++i) tokens.remember(life, std::to_string(i));
  EXPECT_FALSE(tokens.print_of(life, "0"));
  EXPECT_TRUE(tokens.print_of(life, "1"));
}

TEST(UpdateTokens, TheNextRecordTakesThoseThatArentStored) {
  UpdateTokens tokens;
  const auto life = tokens.begin_life();
  tokens.remember(life, "loaded");
  tokens.remember(life, "new");
  tokens.store_later(life, "shop", "new");
  EXPECT_THAT(tokens.unsaved(), ElementsAre(TokenRecord{"shop", "new"}));
  tokens.note_saved();
  EXPECT_THAT(tokens.unsaved(), IsEmpty());
  tokens.undo_unsaved();
  EXPECT_TRUE(tokens.print_of(life, "new")) << "its update is on disk";
}

TEST(UpdateTokens, OfUndoneUpdatesCanBeUsedAgain) {
  UpdateTokens tokens;
  const auto life = tokens.begin_life();
  for (const char* token : {"kept", "undone"}) tokens.remember(life, token);
  tokens.store_later(life, "shop", "undone");
  tokens.undo_unsaved();
  EXPECT_FALSE(tokens.print_of(life, "undone"));
  EXPECT_THAT(tokens.unsaved(), IsEmpty());
  std::vector<std::string> left;
  tokens.for_each([&](UpdateTokens::Life, const std::string& token) { left.push_back(token); });
  EXPECT_THAT(left, ElementsAre("kept"));
}

TEST(UpdateTokens, OfADroppedKeyspaceArentStored) {
  UpdateTokens tokens;
  const auto life = tokens.begin_life();
  tokens.store_later(life, "diary", "a");
  tokens.store_later(life, "shop", "b");
  tokens.drop_unsaved("diary");
  EXPECT_THAT(tokens.unsaved(), ElementsAre(TokenRecord{"shop", "b"}));
}

}  // namespace
}  // namespace syncline

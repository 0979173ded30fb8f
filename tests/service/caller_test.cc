// What a caller with a token may learn from messages about peers.
#include <gtest/gtest.h>

#include "service/access/gate.h"

namespace syncline::service {
namespace {

TEST(Caller, SeesNoMessageAboutAKeyspaceThatItMayNotRead_R_SEC_3) {
  Caller till;
  till.proof.rules = AccessRules({{"*", Access::write}, {"agreed/pay", Access::none}}, {});
  EXPECT_TRUE(till.may_see("connection refused"));
  EXPECT_TRUE(till.may_see(R"("agreed/names" was founded twice)"));
  EXPECT_FALSE(till.may_see(R"("agreed/pay" was founded twice)"));
  EXPECT_FALSE(till.may_see(R"(keyspaces "shop" and "votes/pay" differ)"));
  EXPECT_TRUE(Caller().may_see(R"("agreed/pay" was founded twice)"));
}

}  // namespace
}  // namespace syncline::service

// The access to the votes about a keyspace follows from that keyspace (R-SEC-3).
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <vector>

#include "net/policy.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

TEST(AgreedPolicy, GivesVotesTheAccessOfTheirKeyspace_R_SEC_3) {
  struct Case {
    const char* policy;
    Access agreed, votes;
    std::size_t line;  // Decides about the votes.
  };
  using enum Access;
  const std::vector<Case> cases = {{"till agreed/k write", write, write, 1},
                                   {"till agreed/k read", read, read, 1},
                                   {"till agreed/* carry", carry, carry, 1},
                                   {"till * read\ntill agreed/k write", write, write, 2},
                                   {"till votes/k write\ntill agreed/k read", read, write, 1},
                                   {"till votes/k write", none, none, 0},
                                   {"till * write\ntill agreed/k none", none, none, 2},
                                   {"till votes/k carry\ntill agreed/* none", none, none, 2},
                                   {"till * write\ntill votes/k none", write, none, 2},
                                   {"till agreed/k write\ntill votes/* read", write, read, 2},
                                   {"till * read\ntill votes/other write", read, read, 1},
                                   {"till * read\ntill votes/k write", read, write, 2},
                                   {"till agreed/* read\ntill agreed/k write", write, write, 2},
                                   {"* agreed/* read\ntill * write", write, write, 2}};
  for (const Case& each : cases) {
    const Policy policy = *Policy::parse(each.policy);
    const AccessRules rules = policy.rules_for("till", false, {});
    EXPECT_EQ(rules.of("agreed/k"), each.agreed) << each.policy;
    EXPECT_EQ(rules.of("votes/k"), each.votes) << each.policy;
    EXPECT_EQ(policy.check("till", false, "agreed/k").access, each.agreed) << each.policy;
    EXPECT_EQ(policy.check("till", false, "votes/k").access, each.votes) << each.policy;
    EXPECT_EQ(policy.check("till", false, "votes/k").line, each.line) << each.policy;
  }
}

TEST(AgreedPolicy, IsRefusedIfAReadCannotLowerAWiderLine_R_SEC_3) {
  for (const char* const text : {"till * write\ntill agreed/k read", "till * write\ntill agreed/other read",
                                 "till * carry\ntill agreed/k read"})
    EXPECT_FALSE(Policy::parse(text)) << text;
}

TEST(AgreedPolicy, LetsNobodyConnectForVotesAlone_R_SEC_3) {
  const Policy policy = *Policy::parse("till votes/k write\ntill agreed/k read\ntill agreed/k none");
  EXPECT_TRUE(policy.rules_for("till", false, {}).is_nothing());
}

// A hub that is the only voter, and a till. The application of the hub decides what the till may do.
class AgreedAccess : public ::testing::Test, protected test::CertificateFiles {
 protected:
  void start() {
    NodeOptions options = test::quick();
    options.security = files(authority, "hub", authority);
    options.security.access = [this](std::string_view, std::string_view keyspace) {
      return keyspace == "agreed/pay" ? agreed.load() : keyspace == "shop" ? Access::write : others.load();
    };
    hub.start(options);
    ASSERT_TRUE(hub.replica.found("agreed/pay"));
    for (const char* name : {"agreed/pay", "votes/pay"}) till.replica.keyspace(name);
    options = test::attached({hub.address()});
    options.security = files(authority, "till", authority, test::hour, CertificateUse::device);
    till.start(options);
    ASSERT_TRUE(till.shop.wait_for(hub.put("started", "yes"), test::patience));
  }
  static Result<Version> pay(test::Peer& peer, const char* key, std::chrono::milliseconds timeout) {
    return peer.replica.keyspace("agreed/pay").agree([&](Update& tx) { tx.reg(key).set("paid"); }, timeout);
  }
  bool till_has_the_order() {
    return test::eventually([&] { return !till.replica.voters("agreed/pay").empty(); });
  }

  std::atomic<Access> agreed = Access::write;
  std::atomic<Access> others = Access::none;
  test::Peer hub, till;
};

TEST_F(AgreedAccess, WriteAloneIsEnoughToAsk_R_SEC_3) {
  start();
  ASSERT_TRUE(till_has_the_order());
  EXPECT_TRUE(pay(till, "bonus", test::patience));
}

TEST_F(AgreedAccess, AReaderWithWriteForTheVotesMayAsk_R_SEC_3) {
  agreed = Access::read;
  others = Access::write;
  start();
  ASSERT_TRUE(till_has_the_order());
  EXPECT_TRUE(pay(till, "bonus", test::patience));
}

TEST_F(AgreedAccess, AReaderIsDeniedWithoutAWait_R_SEC_3) {
  agreed = Access::read;
  start();
  ASSERT_TRUE(test::eventually([&] { return till.replica.keyspace("votes/pay").access() == Access::read; }));
  ASSERT_TRUE(till_has_the_order());
  const auto paid = pay(till, "bonus", test::patience);
  ASSERT_FALSE(paid);
  EXPECT_EQ(paid.error().code, Errc::denied);
}

TEST_F(AgreedAccess, NoneShutsTheVotes_R_SEC_3) {
  others = Access::write;
  start();
  ASSERT_TRUE(till_has_the_order());
  ASSERT_TRUE(pay(till, "first", test::patience));
  agreed = Access::none;
  hub.node->check_access();
  ASSERT_TRUE(test::eventually([&] { return till.log.count(LogLevel::info, "peer connected") >= 2; }));
  const Version before = till.replica.keyspace("agreed/pay").version();
  ASSERT_TRUE(pay(hub, "salary", test::patience));
  EXPECT_FALSE(pay(till, "bonus", std::chrono::milliseconds(300)));
  ASSERT_TRUE(hub.shop.wait_for(till.put("later", "yes"), test::patience));
  ASSERT_TRUE(till.shop.wait_for(hub.put("still later", "yes"), test::patience));
  EXPECT_EQ(till.replica.keyspace("agreed/pay").version(), before);
  EXPECT_EQ(*hub.replica.keyspace("agreed/pay").reg("bonus").value(), std::nullopt);
}

}  // namespace
}  // namespace syncline

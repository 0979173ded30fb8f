// Agreed keyspaces over real links: three voters, and a replica that only asks.
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "store/lease.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;
using namespace std::chrono_literals;

constexpr const char* registry = "agreed/registry";

// Takes the name for `user` unless it is taken. Returns whether it did.
bool take(Keyspace& names, const std::string& name, const std::string& user) {
  const auto taken = names.agree(
      [&](Update& tx) {
        if (tx.reg(name).value()) return tx.abort();
        tx.reg(name).set(user);
      },
      patience);
  EXPECT_TRUE(taken || taken.error().code == Errc::aborted) << to_string(taken.error());
  return taken.has_value();
}

class Agreed : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(a.replica.found(registry));
    for (Peer* const each : {&a, &b, &c, &d}) names.push_back(each->replica.keyspace(registry));
    std::vector<ActorId> voters;
    for (Peer* const each : {&a, &b, &c}) voters.push_back(*each->replica.voter_id(registry));
    ASSERT_TRUE(a.replica.set_voters(registry, voters, patience));
    for (Peer* const each : {&b, &c, &d})
      ASSERT_TRUE(eventually([&] { return each->replica.voters(registry).size() == 3; }));
  }

  Peer a{quick()};
  Peer b{quick({a.address()})}, c{quick({a.address()})}, d{quick({a.address()})};
  std::vector<Keyspace> names;
};

TEST_F(Agreed, ANameIsTakenOnce_R_ORD_3) {
  std::vector<std::thread> users;
  std::atomic<int> taken = 0;
  for (std::size_t i = 0; i < names.size(); ++i)
    users.emplace_back([&, i] {
      for (int name = 0; name < 20; ++name)
        taken += take(names[i], "name/" + std::to_string(name), std::to_string(i)) ? 1 : 0;
    });
  for (std::thread& each : users) each.join();
  EXPECT_EQ(taken, 20);
  for (Keyspace& each : names) EXPECT_TRUE(eventually([&] { return each.digests() == names[0].digests(); }));
}

TEST_F(Agreed, GoesOnWithoutTheVoterThatDecidedLast_R_ORD_2) {
  ASSERT_TRUE(take(names[0], "first", "ada"));
  a.node.reset();
  EXPECT_TRUE(take(names[1], "second", "bob"));
  EXPECT_FALSE(take(names[2], "second", "cleo"));
}

TEST_F(Agreed, AfterCatchingUpReadsSeeEveryDecision_R_ORD_3) {
  for (std::size_t i = 0; i < 8; ++i) {
    const std::string name = "name/" + std::to_string(i);
    ASSERT_TRUE(take(names[i % 4], name, "ada"));
    Keyspace& other = names[(i + 1) % 4];
    ASSERT_TRUE(other.catch_up(patience));
    EXPECT_EQ(*other.reg(name).value(), Value("ada"));
  }
  b.node.reset(), c.node.reset();
  EXPECT_FALSE(names[0].catch_up(50ms)) << "one voter can't know what the others decide";
}

TEST_F(Agreed, AMinorityThatKnowsOfTheCutLetsNoChangeLeave_R_ORD_2) {
  ASSERT_TRUE(take(names[3], "first", "dora"));
  b.node.reset(), c.node.reset();
  EXPECT_EQ(names[3].hold("lock", "dora", 200ms, 600ms).error().code, Errc::timeout) << "its first try left";
  ASSERT_TRUE(eventually([&] { return names[3].catch_up(150ms).error().code == Errc::no_peer; }));

  const auto refused = names[3].agree([](Update&) { ADD_FAILURE() << "the change was made"; }, 10ms);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::no_peer);
  EXPECT_EQ(*names[3].reg("first").value(), Value("dora"));

  b.start(quick({a.address()}));
  EXPECT_TRUE(take(names[3], "second", "dora"));
  EXPECT_EQ(*names[3].reg("second").value(), Value("dora"));
}

TEST_F(Agreed, OldVotersCanStopAsSoonAsTheyAreReplaced_R_ORD_2) {
  ASSERT_TRUE(take(names[0], "first", "ada"));
  ASSERT_TRUE(a.replica.set_voters(registry, {*d.replica.voter_id(registry)}, patience));
  EXPECT_EQ(d.replica.voters(registry).size(), 1U);
  for (Peer* const each : {&a, &b, &c}) each->node.reset();
  EXPECT_FALSE(take(names[3], "first", "dora"));
  EXPECT_TRUE(take(names[3], "second", "dora"));
}

TEST_F(Agreed, ALockPassesOnWhenItsHolderIsCutOff_R_ORD_4) {
  const auto former = names[0].hold("lock", "ada", 1s, patience);
  ASSERT_TRUE(former) << to_string(former.error());
  a.node.reset();
  const auto present = names[1].hold("lock", "bob", 10s, patience);
  ASSERT_TRUE(present) << to_string(present.error());
  EXPECT_FALSE(former->valid());
  EXPECT_GT(present->fence(), former->fence());

  a.start(quick({b.address()}));
  ASSERT_TRUE(a.node->wait_until_synced(patience));
  const auto refused = names[0].agree(
      [&](Update& tx) {
        former->require(tx);
        tx.reg("written by").set("ada");
      },
      patience);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::aborted);
}

TEST_F(Agreed, AFreeLockCanBeTakenWithoutWaitingForIt) {
  const auto lease = names[3].hold("lock", "dora", 60s, 0ms);
  ASSERT_TRUE(lease) << to_string(lease.error());
  EXPECT_FALSE(names[3].hold("lock", "dora again", 60s, 0ms));
}

TEST_F(Agreed, AReleasedLockGoesToAnotherReplica_R_ORD_4) {
  std::optional<Result<Lease>> first = names[3].hold("lock", "dora", 60s, patience);
  ASSERT_TRUE(*first) << to_string(first->error());
  auto second = std::async(std::launch::async, [&] { return names[2].hold("lock", "cleo", 60s, patience); });
  const std::uint64_t fence = (*first)->fence();
  first.reset();
  const auto lease = second.get();
  ASSERT_TRUE(lease) << to_string(lease.error());
  EXPECT_GT(lease->fence(), fence);
}

}  // namespace
}  // namespace syncline

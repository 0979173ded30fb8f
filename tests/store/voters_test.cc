// Agreed keyspaces recover from faults, and say how their voters are.
#include <future>

#include "store/agreed/leases/lease_table.h"
#include "store/agreed/leases/seen_leases.h"
#include "tests/store/harness.h"
#include "tests/store/weak_order.h"

namespace syncline {
namespace {

void take_name(Update& tx) { tx.reg("name").value() ? tx.abort() : tx.reg("name").set("taken"); }
void free_name(Update& tx) { tx.reg("name").clear(); }

// Ada founded the keyspace and is its only voter. Bob has a copy.
class Voters : public testing::Test {
 protected:
  Voters() {
    must(ada.found(registry));
    must(adas.agree(take_name, 10s));
    must(bob.voter_id(registry));
    EXPECT_TRUE(Wire(clock, ada, bob).sync());
  }
  // Runs a call that waits for the other replica, and carries frames meanwhile.
  template <class Fn>
  auto while_linked(Wire& wire, Fn call) {
    auto answer = std::async(std::launch::async, call);
    while (answer.wait_for(1ms) != std::future_status::ready) wire.sync(50ms);
    return answer.get();
  }

  TestClock clock;
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2);
  Keyspace adas = ada.keyspace(registry), bobs = bob.keyspace(registry);
};

TEST_F(Voters, AnOldCopyCausesNoRefusal_R_ORD_3) {
  must(adas.agree(free_name, 10s));
  Wire wire(clock, ada, bob);
  EXPECT_EQ(code_of(bobs.agree(take_name, 0ms)), "no_peer") << "nothing has arrived yet";
  EXPECT_EQ(code_of(while_linked(wire, [&] { return bobs.agree(take_name, 60s); })), "no error");
  EXPECT_EQ(code_of(while_linked(wire, [&] { return bobs.agree(take_name, 60s); })), "aborted");
}

// A node calls write_as() when it starts with a certificate.
TEST_F(Voters, KeepTheirVotesUnderANewName_R_ORD_2) {
  const ActorId voter = must(ada.voter_id(registry)), asker = must(bob.voter_id(registry));
  must(adas.agree(free_name, 10s));  // No peer has this vote.
  must(ada.write_as({{1, 2, 3}}));
  must(bob.write_as({{4, 5, 6}}));
  EXPECT_EQ(must(ada.voter_id(registry)), voter);
  EXPECT_NE(must(bob.voter_id(registry)), asker);
  Wire wire(clock, ada, bob);
  must(while_linked(wire, [&] { return bobs.agree(take_name, 60s); }));
}

TEST_F(Voters, AreLinkedOrNot) {
  const auto state_of_ada = [&] { return bob.voting(registry).voters.at(0).state; };
  EXPECT_EQ(state_of_ada(), Voter::State::unlinked);
  EXPECT_EQ(bob.voting(registry).voters.at(0).store, ada.member_id());
  EXPECT_EQ(ada.voting(registry).voters.at(0).state, Voter::State::self);
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(state_of_ada(), Voter::State::linked);
  EXPECT_TRUE(bob.voting("shop").voters.empty());
}

TEST_F(Voters, ACallThatWaitedInVainCountsUntilTheNextDecision) {
  Wire wire(clock, ada, bob);
  // A call that ends before it could ask a second time doesn't count.
  while (!bob.voting(registry).undecided_at) ASSERT_FALSE(bobs.agree(free_name, 250ms));
  must(while_linked(wire, [&] { return bobs.agree(free_name, 60s); }));
  EXPECT_FALSE(bob.voting(registry).undecided_at);
}

// Cleo founded the keyspace again, and Dan follows her.
class FoundedTwice : public Voters {
 protected:
  FoundedTwice() {
    must(cleo.found(registry));
    must(cleos.agree([](Update& tx) { tx.reg("cleo").set(1); }, 10s));
    must(dan.voter_id(registry));
    dan.keyspace(registry);
    EXPECT_TRUE(Wire(clock, cleo, dan).sync());
  }

  Replica cleo = open_replica(clock, 30), dan = open_replica(clock, 40);
  Keyspace cleos = cleo.keyspace(registry);
};

TEST_F(FoundedTwice, OtherKeyspacesGoOn_R_ORD_1) {
  Keyspace shop = cleo.keyspace("shop");
  Wire wire(clock, ada, cleo);
  EXPECT_FALSE(wire.sync(5s));
  must(ada.keyspace("shop").update([](Update& tx) { tx.reg("tea").set(3); }));
  must(adas.agree(free_name, 10s));
  EXPECT_FALSE(wire.sync(5s));
  EXPECT_EQ(*shop.reg("tea").value(), Value(3));
  EXPECT_EQ(must(cleos.to_json()), R"({"cleo":1})");
  EXPECT_EQ(wire.a().metrics().passes_out, 1U) << "only the shop";
  const std::vector<Notice> notices = ada.notices();
  ASSERT_EQ(notices.size(), 1U);
  EXPECT_EQ(notices[0].kind, Notice::Kind::founded_twice);
}

TEST_F(FoundedTwice, AVoterOfTheOtherOrderCannotBeNamed_R_ORD_1) {
  const std::vector<ActorId> both{must(ada.voter_id(registry)), must(cleo.voter_id(registry))};
  {
    Wire wire(clock, ada, cleo);
    wire.sync(5s);
    EXPECT_EQ(code_of(ada.set_voters(registry, both, 0ms)), "invalid_argument");
  }
  EXPECT_EQ(code_of(ada.set_voters(registry, both, 0ms)), "no_peer") << "Cleo's vote hasn't arrived";
}

TEST_F(FoundedTwice, ARequestTakesEffectOnlyInItsOwnOrder_R_ORD_1) {
  Replica carrier = open_replica(clock, 50);  // It has the votes, but neither order.
  carrier.keyspace("votes/registry");
  Wire from_dan(clock, dan, carrier);
  ASSERT_TRUE(from_dan.sync());
  for (int i = 0; i < 5; ++i) must(adas.agree(free_name, 10s));  // Ada's position is beyond Dan's.
  auto asked = std::async(std::launch::async, [&] {
    return dan.keyspace(registry).agree([](Update& tx) { tx.reg("dan").set(1); }, 300ms);
  });
  while (asked.wait_for(1ms) != std::future_status::ready) {
    from_dan.sync();
    Wire(clock, carrier, ada).sync();
  }
  EXPECT_EQ(must(adas.to_json()), "{}");
}

TEST_F(FoundedTwice, RejoinNeverReturnsToTheOrderThatItLeft_R_ORD_2) {
  EXPECT_EQ(code_of(cleo.rejoin(registry)), "no_peer");
  {
    Wire wire(clock, ada, cleo);
    wire.sync(5s);
    EXPECT_TRUE(cleo.voting(registry).is_founded_twice);
    EXPECT_THAT(must(cleo.rejoin(registry)), testing::HasSubstr("cleo"));
    EXPECT_THAT(must(cleo.set_aside()).at(0).values, testing::HasSubstr("cleo"));
  }
  EXPECT_FALSE(Wire(clock, cleo, dan).sync(5s));
  Wire wire(clock, ada, cleo);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(cleos.to_json()), R"({"name":"taken"})");
  must(while_linked(wire, [&] { return cleos.agree(free_name, 60s); }));
  EXPECT_EQ(code_of(ada.rejoin(registry)), "denied");
}

TEST_F(FoundedTwice, ASecondRejoinTakesBackAWrongChoice) {
  {
    Wire wire(clock, ada, cleo);
    wire.sync(5s);
    must(cleo.rejoin(registry));
  }
  Wire wire(clock, cleo, dan);
  ASSERT_FALSE(wire.sync(5s));
  EXPECT_EQ(must(cleo.rejoin(registry)), "{}");
  EXPECT_TRUE(wire.sync());
  EXPECT_THAT(must(cleos.to_json()), testing::HasSubstr("cleo"));
}

TEST(OutsideOrder, AnOldCopyCausesNoRefusal_R_ORD_3) {
  TestClock clock;
  const auto order = std::make_shared<WeakOrder>();
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2);
  must(ada.found(registry, order));
  must(bob.use_order(registry, order));
  must(bob.keyspace(registry).agree(take_name, 10s));
  must(ada.keyspace(registry).agree(free_name, 10s));
  EXPECT_EQ(code_of(bob.keyspace(registry).agree(take_name, 10s)), "no error");
  EXPECT_EQ(code_of(ada.keyspace(registry).agree(take_name, 10s)), "aborted");
}

// A disk that seems to have room for a small write, but never for a vote.
TEST(FullDisk, AVoterDecidesAgainOnceThereIsRoom_R_ORD_2) {
  TestClock clock;
  const auto store = std::make_shared<MapStore>();
  Replica ada = open_replica(clock, 1, {.store = store, .host_runs = true});
  must(ada.found(registry));
  const ActorId voter = must(ada.voter_id(registry));
  store->fail_next(1'000'000);
  ASSERT_FALSE(ada.keyspace(registry).agree(take_name, 10s));
  store->fail_next(0);
  EXPECT_EQ(code_of(ada.keyspace(registry).agree(free_name, 10s)), "no error");
  EXPECT_EQ(must(ada.voter_id(registry)), voter);
}

TEST_F(Voters, TheWaitForADeadHolderCountsAcrossCalls_R_ORD_4) {
  must(adas.agree([](Update& tx) { take_key(tx, "lock", "the dead", Lease::ttl_min); }, 10s));
  const auto end = std::chrono::steady_clock::now() + 60s;
  while (!adas.hold("lock", "Ada", 1h, Lease::ttl_min / 10)) ASSERT_LT(std::chrono::steady_clock::now(), end);
}

SeenTerm seen_at(std::chrono::milliseconds time, std::uint64_t dot) {
  SeenTerm term;
  term.see(Renewal{dot, 100ms}, time);
  return term;
}

TEST(SeenLeases, KeepTheFirstSightOfTheNewestRenewal_R_ORD_4) {
  SeenLeases seen;
  seen.remember("lock", seen_at(20ms, 7));
  seen.remember("lock", seen_at(10ms, 7));
  seen.remember("lock", seen_at(0ms, 6));
  EXPECT_EQ(seen.recall("lock").end(), 116ms);
  seen.remember("lock", seen_at(50ms, 8));
  EXPECT_EQ(seen.recall("lock").end(), 156ms);
}

TEST(SeenLeases, ForgetTheOldestBeyondTheirLimit) {
  SeenLeases seen;
  for (std::size_t i = 0; i <= SeenLeases::keys_max; ++i)
    seen.remember(std::to_string(i), seen_at(std::chrono::milliseconds(i), 1));
  EXPECT_EQ(seen.size(), SeenLeases::keys_max);
  EXPECT_FALSE(seen.recall("0").newest());
}

}  // namespace
}  // namespace syncline

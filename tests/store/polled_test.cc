// confirm(), catch_up() and agree() for programs without threads.
#include <stdexcept>

#include "tests/store/linked_replicas.h"

namespace syncline {
namespace {

using testing::HasSubstr;

Version sell_one(Replica& replica) {
  return must(replica.keyspace("shop").update([](Update& tx) { tx.counter("sold").add(1); }));
}

void claim_name(Update& tx) { tx.reg("name").value() ? tx.abort() : tx.reg("name").set("taken"); }

// Three hubs, which are the members. The third one is linked only to the first.
class PolledWaits : public LinkedReplicas {
 protected:
  PolledWaits() {
    for (Replica* hub : {&first, &second, &third}) must(first.add_member(hub->member_id()));
    run(3s);
  }
  Replica& with_shop() {
    Replica& replica = add();
    replica.keyspace("shop");
    return replica;
  }

  Replica& first = with_shop();
  Replica& second = with_shop();
  Replica& third = with_shop();
  End& to_second = connect(first, second);
  End& to_third = connect(first, third);
  Keyspace shop = first.keyspace("shop");
};

TEST_F(PolledWaits, ConfirmTakesOneRoundTrip) {
  const auto call = shop.begin_confirm(sell_one(first), Quorum::all(), 5s);
  EXPECT_FALSE(call->poll());
  EXPECT_EQ(call->deadline(), now() + 5s);
  carry();
  ASSERT_TRUE(call->poll());
  EXPECT_EQ(must(*call->poll()).held_by, 3U);
  EXPECT_EQ(call->deadline(), std::chrono::milliseconds::max());
}

TEST_F(PolledWaits, TimeOutOnTheReplicasClock) {
  cut(to_second), cut(to_third);
  const auto confirm = shop.begin_confirm(sell_one(first), Quorum::majority(), 1h);
  const auto catch_up = shop.begin_catch_up(1h);
  pass(1h - 1ms);
  EXPECT_FALSE(confirm->poll());
  EXPECT_FALSE(catch_up->poll());
  pass(1ms);
  ASSERT_EQ(code_of(confirm->poll().value()), "timeout");
  EXPECT_THAT(confirm->poll()->error().detail, HasSubstr(third.member_id()));
  EXPECT_EQ(code_of(catch_up->poll().value()), "timeout");
}

TEST_F(PolledWaits, FailAtOnceWithoutEnoughMembers) {
  EXPECT_EQ(code_of(shop.begin_confirm({}, Quorum::members(4), 1h)->poll().value()), "invalid_argument");
  EXPECT_EQ(code_of(with_shop().keyspace("shop").begin_catch_up(1h)->poll().value()), "invalid_argument");
}

TEST_F(PolledWaits, CatchUpBringsWhatAMajorityHas) {
  cut(to_third);
  const Version sold = sell_one(first);
  must(finish(shop.begin_confirm(sold, Quorum::majority(), 5s)));
  const auto call = third.keyspace("shop").begin_catch_up(std::chrono::milliseconds::max());
  EXPECT_FALSE(call->poll());
  connect(second, third);
  must(finish(call));
  EXPECT_TRUE(third.keyspace("shop").version().includes(sold));
}

TEST_F(PolledWaits, ADeviceOfADeviceAsksTheHub) {
  Replica& keeper = with_shop();
  Replica& front = with_shop();
  attach(keeper, first), attach(front, keeper);
  run(3s);
  Keyspace tab = front.keyspace("shop");
  EXPECT_EQ(must(finish(tab.begin_confirm(sell_one(front), Quorum::all(), 5s))).held_by, 3U);
  const Version sold = sell_one(second);
  must(finish(tab.begin_catch_up(5s)));
  EXPECT_TRUE(tab.version().includes(sold));

  cut(to_second), cut(to_third);
  EXPECT_EQ(code_of(finish(tab.begin_confirm(sell_one(front), Quorum::majority(), 5s))), "timeout");
  EXPECT_EQ(code_of(finish(tab.begin_catch_up(5s))), "timeout");
}

TEST_F(PolledWaits, CallsThatWereGivenUpLeaveNoQuestions) {
  Replica& keeper = with_shop();
  Replica& front = with_shop();
  attach(keeper, first), attach(front, keeper);
  run(3s);
  cut(to_second), cut(to_third);
  Keyspace tab = front.keyspace("shop");
  const Version sold = sell_one(front);
  for (std::size_t i = 0; i < CountTalk::questions_max; ++i) {
    const auto confirm = tab.begin_confirm(sold, Quorum::majority(), 1h);
    const auto catch_up = tab.begin_catch_up(1h);
    ASSERT_FALSE(confirm->poll() || catch_up->poll());
    carry();
  }
  Replica& stranger = with_shop();
  must(first.add_member(stranger.member_id()));
  connect(first, stranger), connect(first, second);
  run(3s);
  EXPECT_EQ(must(finish(tab.begin_confirm(sold, Quorum::majority(), 5s))).held_by, 3U);
}

TEST_F(PolledWaits, EndWithTheReplica) {
  cut(to_second), cut(to_third);
  const auto confirm = shop.begin_confirm(sell_one(first), Quorum::all(), 1h);
  const auto catch_up = shop.begin_catch_up(1h);
  ASSERT_FALSE(confirm->poll() || catch_up->poll());
  { const Replica closes = std::move(first); }
  EXPECT_EQ(code_of(confirm->poll().value()), "closed");
  EXPECT_EQ(code_of(catch_up->poll().value()), "closed");
  EXPECT_EQ(code_of(shop.begin_agree(claim_name, 1h)->poll().value()), "closed");
}

// The voter founded the keyspace. Ada and Bob have copies.
class PolledAgreement : public LinkedReplicas {
 protected:
  PolledAgreement() {
    must(voter.found(registry));
    must(ada.voter_id(registry));
    must(bob.voter_id(registry));
    run(3s);
  }

  Replica& voter = add();
  Replica& ada = add();
  Replica& bob = add();
  Keyspace adas = ada.keyspace(registry), bobs = bob.keyspace(registry);
  End& adas_link = connect(ada, voter);
  End& bobs_link = connect(bob, voter);
};

TEST_F(PolledAgreement, OnlyOneOfTwoTakesAName) {
  const auto by_ada = adas.begin_agree(claim_name, 10s);
  const auto by_bob = bobs.begin_agree(claim_name, 10s);
  ASSERT_FALSE(by_ada->poll() || by_bob->poll());
  EXPECT_THAT((std::vector{code_of(finish(by_ada)), code_of(finish(by_bob))}),
              testing::UnorderedElementsAre("no error", "aborted"));
  EXPECT_EQ(adas.version(), bobs.version());
}

TEST_F(PolledAgreement, ALoneVoterDecidesInTheFirstPoll) {
  Keyspace names = voter.keyspace(registry);
  const Version agreed = must(names.begin_agree(claim_name, 0ms)->poll().value());
  EXPECT_EQ(agreed, names.version());
  EXPECT_EQ(code_of(names.begin_agree(claim_name, 0ms)->poll().value()), "aborted");
}

TEST_F(PolledAgreement, AsksAgainAtItsDeadlineAndThenTimesOut) {
  const auto end = now() + 2s;
  const auto call = adas.begin_agree(claim_name, 2s);
  int polls = 0;
  for (; !call->poll(); ++polls) {
    ASSERT_GT(call->deadline(), now());
    pass(call->deadline() - now());
  }
  EXPECT_EQ(now(), end);
  EXPECT_GT(polls, 3);
  EXPECT_EQ(code_of(*call->poll()), "timeout");
  EXPECT_TRUE(ada.voting(registry).undecided_at);
}

TEST_F(PolledAgreement, CatchUpSeesEveryDecision) {
  cut(bobs_link);
  const Version agreed = must(finish(adas.begin_agree(claim_name, 10s)));
  EXPECT_EQ(code_of(bobs.begin_catch_up(10s)->poll().value()), "no_peer");
  connect(bob, voter);
  must(finish(bobs.begin_catch_up(10s)));
  EXPECT_TRUE(bobs.version().includes(agreed));
}

TEST_F(PolledAgreement, AnExceptionReachesTheCallerOfPoll) {
  bool throws = true;
  const auto call = adas.begin_agree(
      [&](Update& tx) {
        claim_name(tx);
        if (std::exchange(throws, false)) throw std::runtime_error("not yet");
      },
      10s);
  EXPECT_THROW(static_cast<void>(call->poll()), std::runtime_error);
  must(finish(call));
}

TEST_F(PolledAgreement, RefusesAnOrderOutside) {
  must(ada.found("agreed/outside", std::make_shared<MemoryOrder>()));
  EXPECT_EQ(code_of(ada.keyspace("agreed/outside").begin_agree(claim_name, 1s)->poll().value()),
            "unsupported");
}

}  // namespace
}  // namespace syncline

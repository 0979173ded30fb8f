// Agreed keyspaces whose order a system outside keeps.
#include <filesystem>
#include <thread>

#include "tests/store/harness.h"
#include "tests/store/weak_order.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

using testing::HasSubstr;

void count_at(Update& tx, const char* key) {
  const auto last = tx.reg(key).value();
  tx.reg(key).set(last ? *last->integer() + 1 : 1);
}
void count(Update& tx) { count_at(tx, "count"); }

class OutsideOrderTest : public testing::Test {
 protected:
  void SetUp() override {
    must(ada.found(registry, order));
    must(bob.use_order(registry, order));
  }

  TestClock clock;
  std::shared_ptr<WeakOrder> order = std::make_shared<WeakOrder>();
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2);
  Keyspace adas = ada.keyspace(registry), bobs = bob.keyspace(registry);
};

TEST_F(OutsideOrderTest, AReplicaWithoutPeersFollowsTheOrder_R_ORD_1) {
  must(adas.agree(count, 10s));
  must(bobs.agree(count, 10s));
  EXPECT_EQ(*bobs.reg("count").value(), Value(2));
  must(adas.catch_up(10s));
  EXPECT_EQ(*adas.reg("count").value(), Value(2));
  EXPECT_EQ(adas.digests(), bobs.digests());
  EXPECT_EQ(adas.version(), bobs.version());
}

TEST_F(OutsideOrderTest, NoIncrementIsLostBetweenReplicasAndThreads_R_ORD_3) {
  std::vector<std::thread> threads;
  for (Replica* const each : {&ada, &bob, &ada, &bob})
    threads.emplace_back([each] {
      Keyspace names = each->keyspace(registry);
      for (int n = 0; n < 50; ++n)
        EXPECT_TRUE(names.agree([n](Update& tx) { count_at(tx, n % 2 == 0 ? "even" : "odd"); }, 60s));
    });
  for (std::thread& thread : threads) thread.join();
  must(adas.catch_up(10s));
  must(bobs.catch_up(10s));
  EXPECT_EQ(*adas.reg("even").value(), Value(100));
  EXPECT_EQ(*adas.reg("odd").value(), Value(100));
  EXPECT_EQ(adas.digests(), bobs.digests());
}

TEST_F(OutsideOrderTest, ThreadsThatWaitShareADecision) {
  std::atomic<int> asked = 0;
  order->on_create = [&] {
    while (asked < 4) std::this_thread::yield();
    static_cast<void>(adas.version());  // Waits for the lock under which the last one asked.
  };
  const int before = order->creates;
  std::vector<std::thread> threads;
  for (const char* const name : {"ada", "bob", "cleo", "dan"})
    threads.emplace_back([&, name] {
      Keyspace names = ada.keyspace(registry);
      must(names.agree(
          [&](Update& tx) {
            tx.reg(name).set(1);
            ++asked;
          },
          60s));
    });
  for (std::thread& thread : threads) thread.join();
  EXPECT_LE(order->creates, before + 2);
  for (const char* const name : {"ada", "bob", "cleo", "dan"}) EXPECT_EQ(*adas.reg(name).value(), Value(1));
}

// Ada's first thread learns of Bob's count while her second thread waits with a count of its own.
TEST_F(OutsideOrderTest, AThreadLeavesOutTheOutdatedRequestOfAnother_R_ORD_3) {
  must(bobs.agree(count, 10s));
  std::atomic<int> runs = 0;
  std::atomic<bool> has_begun = false;
  order->on_create = [&] {
    has_begun = true;
    while (runs == 0) std::this_thread::yield();
    static_cast<void>(adas.version());  // Waits for the lock under which the second thread asked.
  };
  std::thread first([&] { must(adas.agree([](Update& tx) { tx.reg("other").set(1); }, 60s)); });
  while (!has_begun) std::this_thread::yield();
  EXPECT_TRUE(adas.agree(
      [&](Update& tx) {
        count(tx);
        ++runs;
      },
      60s));
  first.join();
  EXPECT_EQ(runs, 2);
  EXPECT_EQ(*adas.reg("count").value(), Value(2));
}

// The thread that asked for both ends without an answer. The other one must first find out what was decided.
TEST_F(OutsideOrderTest, AThreadSettlesWhatAnotherOneAskedForIt_R_ORD_1) {
  std::atomic<int> asked = 0, failed = 0;
  std::atomic<bool> has_begun = false;
  order->on_create = [&] {
    has_begun = true;
    while (asked < 3) std::this_thread::yield();
    static_cast<void>(adas.version());  // Waits for the lock under which the last one asked.
  };
  order->next_loss = order->creates + 2;
  order->loss_code = Errc::closed;  // Ends the call at once.
  std::vector<std::thread> threads;
  for (const char* const name : {"ada", "bob", "cleo"}) {
    threads.emplace_back([&, name] {
      const auto counted = ada.keyspace(registry).agree(
          [&](Update& tx) {
            count_at(tx, name);
            ++asked;
          },
          60s);
      failed += counted ? 0 : 1;
    });
    while (!has_begun) std::this_thread::yield();  // The others come too late for the first decision.
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(failed, 1);
  for (const char* const name : {"ada", "bob", "cleo"}) EXPECT_EQ(*adas.reg(name).value(), Value(1)) << name;
}

TEST_F(OutsideOrderTest, ALostAnswerCountsOnce_R_ORD_1) {
  for (const auto trouble : {WeakOrder::Trouble::answer_lost, WeakOrder::Trouble::request_lost}) {
    order->trouble = trouble;
    order->on_loss = [&] {
      order->trouble = WeakOrder::Trouble::none;
      must(bobs.agree(count, 10s));  // Another change comes before the next try.
    };
    must(adas.agree(count, 10s));
  }
  EXPECT_EQ(*adas.reg("count").value(), Value(4));
}

// The replica must still ask for the position to which it wrote, although it has applied that one.
TEST_F(OutsideOrderTest, ALostAnswerCountsOnceIfAPeerBringsTheChange_R_ORD_1) {
  order->trouble = WeakOrder::Trouble::answer_lost;
  order->on_loss = [&] {
    order->trouble = WeakOrder::Trouble::none;
    must(bobs.catch_up(10s));
    Wire wire(clock, ada, bob);
    EXPECT_TRUE(wire.sync());
    EXPECT_EQ(*adas.reg("count").value(), Value(1));
  };
  must(adas.agree(count, 10s));
  EXPECT_EQ(*adas.reg("count").value(), Value(1));
}

TEST_F(OutsideOrderTest, PeersAndTheOrderBringTheSameChange_R_ORD_1) {
  Replica cleo = open_replica(clock, 3);
  Keyspace cleos = cleo.keyspace(registry);
  must(adas.agree(count, 10s));
  must(adas.agree([](Update& tx) { tx.set("tags").insert("new"); }, 10s));
  must(bobs.catch_up(10s));
  Wire from_ada(clock, ada, cleo);
  ASSERT_TRUE(from_ada.sync());
  Wire from_bob(clock, bob, cleo);
  ASSERT_TRUE(from_bob.sync());
  EXPECT_EQ(cleos.digests(), adas.digests());
  EXPECT_EQ(cleos.digests(), bobs.digests());
  EXPECT_EQ(cleo.metrics().dots_reused, 0U);

  // Cleo has the data, but may not write.
  const auto refused = cleos.agree(count, 10s);
  EXPECT_EQ(code_of(refused), "invalid_argument");
  EXPECT_THAT(refused.error().detail, HasSubstr("call Replica::use_order()"));
}

TEST_F(OutsideOrderTest, TellsWhetherAChangeMayTakeEffect) {
  order->trouble = WeakOrder::Trouble::unreachable;
  const auto away = adas.agree(count, 10s);
  EXPECT_EQ(code_of(away), "no_peer");
  EXPECT_THAT(away.error().detail, HasSubstr("the server is away"));
  order->trouble = WeakOrder::Trouble::answer_lost;
  const auto lost = adas.agree(count, 0ms);
  EXPECT_EQ(code_of(lost), "timeout");
  EXPECT_THAT(lost.error().detail, HasSubstr("may still take effect"));
  order->trouble = WeakOrder::Trouble::none;
  must(adas.agree(count, 10s));
  EXPECT_EQ(*adas.reg("count").value(), Value(2));
}

TEST_F(OutsideOrderTest, VotersAndAnOutsideOrderNeverMix_R_ORD_1) {
  Replica cleo = open_replica(clock, 3);
  must(cleo.found("agreed/voted"));
  EXPECT_EQ(code_of(cleo.use_order("agreed/voted", order)), "invalid_argument");
  EXPECT_EQ(code_of(ada.set_voters(registry, {*ada.voter_id(registry)}, 10s)), "invalid_argument");
  EXPECT_EQ(code_of(ada.found(registry)), "invalid_argument");
  EXPECT_EQ(code_of(ada.found(registry, order)), "invalid_argument") << "it is here already";
  EXPECT_EQ(code_of(cleo.found(registry, order)), "invalid_argument") << "ada has founded it";
  must(cleo.use_order("agreed/other", order));
  EXPECT_EQ(code_of(cleo.keyspace("agreed/other").agree(count, 10s)), "no_peer") << "nobody has founded it";
  must(adas.agree(count, 10s));
}

TEST_F(OutsideOrderTest, ARestoredReplicaGoesOnWhereTheOrderIs_R_ORD_1) {
  const Folder folder;
  must(adas.agree(count, 10s));
  must(ada.backup(folder / "copy.db"));
  must(adas.agree(count, 10s));
  Replica restored = *Replica::open({.path = folder / "copy.db"});
  must(restored.use_order(registry, order));
  must(restored.keyspace(registry).agree(count, 10s));
  EXPECT_EQ(*restored.keyspace(registry).reg("count").value(), Value(3));
}

TEST_F(OutsideOrderTest, AnOrderThatLostDataIsNotContinued_R_ORD_1) {
  must(adas.agree(count, 10s));
  must(ada.use_order(registry, std::make_shared<MemoryOrder>()));
  const auto refused = adas.agree(count, 10s);
  EXPECT_EQ(code_of(refused), "no_peer");
  EXPECT_THAT(refused.error().detail, HasSubstr("the server has lost data"));
  EXPECT_EQ(code_of(adas.catch_up(10s)), "no_peer");
  EXPECT_EQ(*adas.reg("count").value(), Value(1));
}

// Otherwise, a replica that is behind could create an old position again.
TEST_F(OutsideOrderTest, TrimmedPositionsAreNeverTakenAgain_R_ORD_1) {
  must(bobs.catch_up(10s));
  for (int i = 0; i < 5; ++i) must(adas.agree(count, 10s));
  EXPECT_EQ(code_of(ada.trim_order(registry, 0ms)), "invalid_argument") << "there are no members";
  must(ada.add_member(ada.member_id()));
  EXPECT_EQ(must(ada.trim_order(registry, 10s)), 5U);
  EXPECT_EQ(must(ada.trim_order(registry, 10s)), 0U);
  EXPECT_EQ(code_of(bobs.agree(count, 10s)), "no_peer");
  EXPECT_EQ(code_of(bobs.catch_up(10s)), "no_peer");
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  must(bobs.agree(count, 10s));
  EXPECT_EQ(*bobs.reg("count").value(), Value(6));
}

}  // namespace
}  // namespace syncline

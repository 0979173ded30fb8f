// A device gives up what its hub can't accept, and takes the hub's state (docs/operate/operations.md).
#include "store/open/peer_link.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline {
namespace {

constexpr ActorPrefix tills{{1, 2, 3}};

// The till has changes of a hub that is gone. Its own ones depend on them, so `hub` can't apply them.
class StartOver : public ::testing::Test {
 protected:
  StartOver() {
    must(till.write_as(tills));
    Replica gone = open_replica(clock, 3);
    must(hub.keyspace("shop").update([](Update& tx) { tx.reg("tea").set(2), tx.reg("cake").set(3); }));
    Keyspace theirs = gone.keyspace("shop");
    EXPECT_TRUE(Wire(clock, hub, gone).sync());
    must(theirs.update([](Update& tx) { tx.reg("coffee").set(4); }));
    EXPECT_TRUE(Wire(clock, gone, till).sync());
    must(shop.update([](Update& tx) { tx.counter("sold").add(5), tx.erase("cake"); }));
  }

  // Links the till to the hub, and lets three seconds pass.
  void connect() {
    up.reset(), down.reset();
    up = PeerLink::open(till, {.relay = false, .attached = true}, nullptr);
    down = PeerLink::open(hub, {.relay = false}, nullptr);
    with_session(*down, &Session::limit_peer, {{{"shop", Access::write}}, tills});
    for (int step = 0; step < 300; ++step) {
      while (const auto frame = up->send()) must(down->receive(*frame));
      while (const auto frame = down->send()) must(up->receive(*frame));
      clock.advance(10ms);
      up->run(), down->run();
    }
  }

  Folder folder;
  TestClock clock;
  Replica hub = open_replica(clock, 1), till = open_replica(clock, 2, {.path = folder / "till.db"});
  Keyspace shop = till.keyspace("shop");
  std::unique_ptr<Replica::Link> up, down;
};

TEST_F(StartOver, ReturnsWhatOnlyTheDeviceHadAndTakesTheStateOfTheHub_R_AE_5) {
  connect();
  ASSERT_EQ(must(hub.keyspace("shop").to_json()), R"({"cake":3,"tea":2})");
  const std::string only_here = R"({"cake":null,"coffee":4,"sold":5})";
  EXPECT_EQ(must(till.only_here("shop")), only_here);

  EXPECT_EQ(must(till.start_over("shop")), only_here);
  ASSERT_FALSE(up->error());
  connect();
  EXPECT_EQ(must(shop.to_json()), R"({"cake":3,"tea":2})");
  EXPECT_EQ(must(till.only_here("shop")), "{}");

  must(shop.update([](Update& tx) { tx.counter("sold").add(5); }));
  connect();
  EXPECT_EQ(must(hub.keyspace("shop").to_json()), R"({"cake":3,"sold":5,"tea":2})");
  EXPECT_EQ(shop.digests(), hub.keyspace("shop").digests());
}

TEST_F(StartOver, TellsWatchersOfTheStateThatFollows) {
  std::size_t batches = 0;
  const Subscription watch = shop.watch("", [&](const EventBatch&) { ++batches; });
  connect();
  must(till.start_over("shop"));
  batches = 0;
  connect();
  EXPECT_GT(batches, 0U);
}

TEST_F(StartOver, ChangesNothingWithoutAHub) {
  const std::string before = must(shop.to_json());
  EXPECT_EQ(code_of(till.start_over("shop")), "no_peer");
  EXPECT_EQ(code_of(till.start_over("shpo")), "invalid_argument");
  EXPECT_EQ(must(shop.to_json()), before);
  connect();
  EXPECT_EQ(code_of(hub.start_over("shop")), "no_peer") << "devices can't bring back what a hub drops";
}

}  // namespace
}  // namespace syncline

// Calls with a completion, and the executor.
#include <future>
#include <stdexcept>
#include <thread>

#include "store/grants.h"
#include "store/order.h"
#include "tests/lifetime/loop_fixture.h"

namespace syncline::test {
namespace {

using namespace std::chrono_literals;
using AsyncCalls = OnALoop;

TEST_F(AsyncCalls, UpdatesKeepTheirOrderAndEachHasItsOwnResult) {
  open({.path = folder / "shop.db"});
  shop.update_async("token", add_one, note("first"));
  shop.update_async("token", add_one, note("repeated"));
  shop.update_async("", add_one, note("no token"));
  shop.update_async(
      [](Update& tx) {
        add_one(tx);
        throw std::runtime_error("oh");
      },
      note("throws"));
  shop.update_async(add_one, [this, owned = std::make_unique<int>()](const Result<Version>& saved) {
    seen.emplace_back(shop.durable(saved.value()) ? "durable" : "early");
  });
  EXPECT_EQ(take(5),
            (Lines{"first ok", "repeated ok", "no token invalid_argument", "throws aborted", "durable"}));
  EXPECT_EQ(shop.counter("c").total().value(), 2);
}

TEST_F(AsyncCalls, WatchersCompletionsAndTheLogRunOnlyOnTheExecutor) {
  open({.log = [this](LogLevel, std::string_view text, const auto&) { seen.emplace_back(text); }});
  const auto watch = shop.watch("", [this](const EventBatch&) { seen.emplace_back("watcher"); });
  ASSERT_TRUE(shop.update(add_one));
  shop.update_async(add_one, [](const Result<Version>&) { throw std::runtime_error("oh"); });
  ASSERT_TRUE(eventually([&] { return shop.counter("c").total().value() == 2; }));
  EXPECT_EQ(seen, Lines{});
  EXPECT_EQ(take(3), (Lines{"watcher", "watcher", "a completion threw"}));
}

TEST_F(AsyncCalls, TheLoopGoesOnWhileTheReplicaIsLockedAndMayCancelAnUpdate) {
  shop.update_async(add_one, note("earlier"));
  ASSERT_TRUE(eventually([&] { return shop.counter("c").total().value() == 1; }));
  std::promise<void> entered, released;
  const auto hold_the_lock = [&](Update& tx) {
    entered.set_value();
    released.get_future().wait();
    add_one(tx);
  };
  const PendingCall begun = shop.update_async(hold_the_lock, note("begun"));
  entered.get_future().wait();
  begun.cancel();
  shop.update_async(add_one, note("queued")).cancel();
  shop.wait_for_async({}, 1h, note("wait"));
  EXPECT_EQ(take(1), Lines{"earlier ok"});
  released.set_value();
  EXPECT_EQ(take(3), (Lines{"begun ok", "queued aborted", "wait ok"}));
  EXPECT_EQ(shop.counter("c").total().value(), 2);
}

TEST_F(AsyncCalls, AWaitEndsByTimeoutCancellationExceptionDropOrClosing) {
  const auto never = [](Reader&) { return false; };
  shop.wait_until_async(never, 1ms, note("late"));
  EXPECT_EQ(take(1), Lines{"late timeout"});
  shop.wait_until_async([](Reader&) -> bool { throw std::runtime_error("oh"); }, 1h, note("throws"));
  EXPECT_EQ(take(1), Lines{"throws aborted"});

  const PendingCall cancelled = shop.wait_until_async(never, milliseconds::max(), note("cancelled"));
  replica->keyspace("other").wait_until_async(never, 1h, note("dropped"));
  shop.wait_loaded_async(1h, note("open"));
  settle();
  cancelled.cancel();
  EXPECT_EQ(take(1), Lines{"cancelled aborted"});
  ASSERT_TRUE(replica->drop_keyspace("other"));
  EXPECT_EQ(take(1), Lines{"dropped closed"});
  replica.reset();
  shop.update_async(add_one, note("later"));
  EXPECT_EQ(take(2), (Lines{"open closed", "later closed"}));
}

TEST_F(AsyncCalls, ManyWaitsCostNothingUntilTheirKeyspaceChanges) {
  Keyspace other = replica->keyspace("other");
  std::atomic<int> looks = 0;
  const auto is_counted = [&looks](Reader& reader) { return ++looks > 0 && reader.counter("c").total() > 0; };
  for (int i = 0; i < 1'000; ++i) shop.wait_until_async(is_counted, 1h, note("wait"));
  settle();
  looks = 0;
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(other.update(add_one));
  settle();
  EXPECT_EQ(looks, 0);
  EXPECT_TRUE(shop.update(add_one));
  EXPECT_EQ(take(1'000), Lines(1'000, "wait ok"));
}

TEST_F(AsyncCalls, ClosingMakesTheQueuedUpdatesUpToTheLimit) {
  open({.path = folder / "shop.db", .host_runs = true, .async_calls_max = 2});
  for (const char* label : {"a", "b", "c"}) shop.update_async(add_one, note(label));
  open({.path = folder / "shop.db"});
  EXPECT_EQ(take(3), (Lines{"c limit", "a ok", "b ok"}));
  EXPECT_EQ(shop.counter("c").total().value(), 2);
}

TEST_F(AsyncCalls, AHostWithoutThreadsRunsThemByItsClock) {
  Time now{1h, 1h};
  Replica driven = Replica::open({.clock = [&now] { return now; }, .host_runs = true}).value();
  driven.keyspace("shop").update_async(add_one, note("update"));
  driven.keyspace("shop").wait_loaded_async(1h, note("wait"));
  EXPECT_LE(driven.deadline(), 1h);
  driven.run();
  EXPECT_EQ(seen, Lines{"update ok"});
  EXPECT_EQ(driven.deadline(), 2h);
  now.monotonic = 2h;
  driven.run();
  EXPECT_EQ(seen, (Lines{"update ok", "wait timeout"}));
}

TEST_F(AsyncCalls, ADeviceWaitsForItsHub) {
  Peer hub;
  ASSERT_TRUE(replica->add_member(hub.replica.member_id()));
  const std::string photo = hub.shop.attach("photo", "image/png").value();
  ASSERT_TRUE(shop.attach("note", "text/plain"));
  const Version written = shop.update(add_one).value();
  shop.wait_loaded_async(1h, note("call"));
  shop.wait_for_async(hub.put("photo", photo), 1h, note("call"));
  shop.confirm_async(written, Quorum::all(), 1h, note("call"));
  shop.wait_stable_async(written, 1h, note("call"));
  shop.catch_up_async(1h, note("call"));
  replica->catch_up_async("shop", 1h, note("call"));
  shop.uploaded_async(1h, note("call"));
  shop.file(photo).fetch_async(1h, note("call"));
  settle();

  hub.start(quick());
  const Node node = Node::start(*replica, attached({hub.address()})).value();
  EXPECT_EQ(take(8), Lines(8, "call ok"));
  EXPECT_TRUE(hub.has(written));
  EXPECT_EQ(shop.file(photo).read().value(), "photo");
}

TEST_F(AsyncCalls, AWaitForSyncCoversQueuedUpdates) {
  open({.host_runs = true});
  const Peer hub(quick());
  Node node = Node::start(*replica, quick({hub.address()})).value();
  ASSERT_TRUE(node.wait_until_synced(patience));
  shop.update_async(add_one, note("update"));
  node.wait_until_synced_async(1h, note("synced"));
  std::atomic<bool> has_looked = false;
  node.post([&] { has_looked = true; });
  ASSERT_TRUE(loop.run_until([&] { return has_looked.load(); }));
  replica->run();
  EXPECT_EQ(take(2), (Lines{"update ok", "synced ok"}));
  EXPECT_EQ(hub.shop.counter("c").total().value(), 1);
}

TEST_F(AsyncCalls, VotersDecideAndARequestThatHasLeftStaysUncertain) {
  Peer voter;
  voter.replica.keyspace("agreed/names");
  voter.start(quick());
  const Node node = Node::start(*replica, quick({voter.address()})).value();
  ASSERT_TRUE(replica->found("agreed/names"));
  const std::vector both{replica->voter_id("agreed/names").value(),
                         voter.replica.voter_id("agreed/names").value()};
  replica->in_background<void>(
      patience, [both](Replica& db, auto left) { return db.set_voters("agreed/names", both, left); },
      note("voters"));
  ASSERT_EQ(take(1), Lines{"voters ok"});

  Keyspace names = replica->keyspace("agreed/names");
  const auto claim = [](Update& tx) { tx.reg("ada").value() ? tx.abort() : tx.reg("ada").set(1); };
  for (int i = 0; i < 2; ++i) names.agree_async(claim, 1h, note("claim"));
  names.catch_up_async(1h, note("fresh"));
  EXPECT_THAT(take(3), testing::UnorderedElementsAre("claim ok", "claim aborted", "fresh ok"));

  EXPECT_TRUE(voter.shop.read([&](Reader&) {  // Keeps the other voter from answering.
    const PendingCall call = names.agree_async(add_one, 1h, note("cancelled"));
    settle();
    call.cancel();
    EXPECT_EQ(take(1), Lines{"cancelled timeout"});
  }));
}

TEST_F(AsyncCalls, AKeyIsHeldOnceItIsFreeAlsoWithAnOrderOutside) {
  ASSERT_TRUE(replica->found("agreed/voted"));
  const auto found = [](Replica& db, auto left) {
    return db.found("agreed/ordered", std::make_shared<MemoryOrder>(), left);
  };
  replica->in_background<void>(patience, found, note("found"));
  ASSERT_EQ(take(1), Lines{"found ok"});
  for (const char* each : {"agreed/voted", "agreed/ordered"}) {
    Keyspace locks = replica->keyspace(each);
    std::optional<Lease> first = locks.hold("lock", "Ada", 1h, patience).value();
    locks.hold_async("lock", "Bob", 1h, 1h, note("Bob"));
    const PendingCall eve = locks.hold_async("lock", "Eve", 1h, 1h, note("Eve"));
    locks.hold_async("lock", "Joe", 1h, 0ms, note("Joe"));
    EXPECT_EQ(take(1), Lines{"Joe timeout"});
    eve.cancel();
    EXPECT_EQ(take(1), Lines{"Eve aborted"});
    first.reset();
    EXPECT_EQ(take(1), Lines{"Bob ok"});
  }
}

TEST_F(AsyncCalls, ACallInTheBackgroundGivesItsResultOrWhatItThrew) {
  const auto fail = [](Replica&, auto) -> Result<int> { throw std::runtime_error("no"); };
  replica->in_background<int>(1h, fail, note("thrown"));
  const auto name = [](Replica& db, auto) -> Result<std::string> { return db.member_id(); };
  replica->in_background<std::string>(
      1h, name, [&, id = replica->member_id()](const auto& got) { note(got == id ? "same" : "other")(got); });
  EXPECT_EQ(take(2), (Lines{"thrown aborted", "same ok"}));
}

TEST_F(AsyncCalls, ACallThatWaitsForItsTurnKeepsItsTimeout) {
  const auto ask = [](Replica& db, auto left) { return Grants(db, left).of("shop"); };
  replica->in_background<std::vector<Grantee>>(1h, ask, note("long"));
  replica->in_background<std::vector<Grantee>>(1ms, ask, note("short"));
  EXPECT_EQ(take(1), Lines{"short timeout"});
  replica.reset();
  EXPECT_EQ(take(1), Lines{"long closed"});
}

}  // namespace
}  // namespace syncline::test

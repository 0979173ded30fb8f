// The profile for services, and the wait for readiness. tests/net/lives/stopping_test.cc has its stops.
#include "net/profile.h"

#include <gmock/gmock.h>

#include <future>

#include "store/gathered_counter.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/folder.h"

namespace syncline::test::profile {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

std::string text_of(const Result<void>& result) { return result ? "ok" : to_string(result.error()); }

ServiceProfile joining(std::vector<std::string> peers) {
  return {.cluster = "edge", .peers = std::move(peers), .listen = "127.0.0.1:0", .has_lasting_hub = true};
}

std::future<Result<void>> wait_async(Node& node, std::chrono::milliseconds timeout) {
  const auto promise = std::make_shared<std::promise<Result<void>>>();
  node.wait_until_ready_async(timeout, [promise](const Result<void>& ready) { promise->set_value(ready); });
  return promise->get_future();
}

TEST(Profile, AReadyInstanceHasAKeyspaceThatItOpensLater) {
  const Folder folder;
  ServiceInstance hub = start_instance_with(lasting_hub_options(joining({}), folder / "hub.db")).value();
  ServiceInstance first = start_instance(joining({hub.node.address()})).value();
  auto waiting = wait_async(first.node, patience);
  EXPECT_THAT(text_of(hub.node.wait_until_ready(1ms)), AllOf(StartsWith("timeout"), HasSubstr("bootstrap")));
  ASSERT_TRUE(hub.node.bootstrap().value());
  ASSERT_EQ(text_of(waiting.get()), "ok");
  ASSERT_TRUE(first.replica.keyspace("tenant/42").update([](Update& tx) { tx.counter("visits").add(3); }));
  ASSERT_EQ(text_of(first.node.stop_within(patience)), "ok");

  ServiceInstance second = start_instance(joining({hub.node.address()})).value();
  ASSERT_EQ(text_of(second.node.wait_until_ready(patience)), "ok");
  EXPECT_EQ(second.replica.keyspace("tenant/42").counter("visits").total(), 3);
}

TEST(Profile, ReadingAnUnknownTenantLeavesNothingOnOtherNodes) {
  ServiceInstance first = start_instance(joining({})).value();
  ASSERT_TRUE(first.node.bootstrap().value());
  ServiceInstance second = start_instance(joining({first.node.address()})).value();
  ASSERT_EQ(text_of(second.node.wait_until_ready(patience)), "ok");
  const Keyspace real = second.replica.keyspace("tenant/real");
  EXPECT_EQ(second.replica.keyspace("tenant/typo").counter("visits").total(), 0);
  ASSERT_EQ(text_of(second.node.wait_until_synced(patience)), "ok");
  ASSERT_TRUE(Keyspace(real).update([](Update& tx) { tx.counter("visits").add(3); }));
  ASSERT_EQ(text_of(second.node.wait_until_synced(patience)), "ok");
  ASSERT_EQ(text_of(second.node.stop_within(patience)), "ok");
  EXPECT_FALSE(first.replica.find_keyspace("tenant/typo"));
  EXPECT_EQ(first.replica.keyspace("tenant/real").counter("visits").total(), 3);
}

TEST(Profile, AnInstanceThatStopsHandsOnItsRightsInEachKeyspace) {
  constexpr int tenants = 150;  // More than the requests that a link admits at once.
  ServiceInstance heir = start_instance(joining({})).value();
  ASSERT_TRUE(heir.node.bootstrap().value());
  ServiceInstance seller = start_instance(joining({heir.node.address()})).value();
  ASSERT_EQ(text_of(seller.node.wait_until_ready(patience)), "ok");
  const auto stock = [](Update& tx) { tx.at<BoundedCounter>("stock").add(5); };
  for (int i = 0; i < tenants; ++i) ASSERT_TRUE(seller.replica.keyspace(std::to_string(i)).update(stock));
  ASSERT_EQ(text_of(seller.node.stop_within(patience)), "ok");
  for (int i = 0; i < tenants; ++i)
    ASSERT_EQ(heir.replica.keyspace(std::to_string(i)).at<BoundedCounter>("stock").available(), 5) << i;
}

TEST(Profile, ATimeoutNamesTheSilentHubAndTheCause) {
  const DeadPort dead;
  ServiceInstance instance = start_instance(joining({dead.address()})).value();
  const auto says_all = AllOf(StartsWith("timeout"), HasSubstr(dead.address()), HasSubstr("refused"));
  EXPECT_TRUE(
      eventually([&] { return testing::Value(text_of(instance.node.wait_until_ready(0ms)), says_all); }));
  EXPECT_THAT(text_of(wait_async(instance.node, 1ms).get()), says_all);
}

TEST(Profile, AnInstanceWithoutRoomForAllKeyspacesIsNotReadyAndSaysWhy) {
  ServiceInstance first = start_instance(joining({})).value();
  ASSERT_TRUE(first.node.bootstrap().value());
  for (int i = 0; i < 9; ++i)
    ASSERT_TRUE(
        first.replica.keyspace(std::to_string(i)).update([](Update& tx) { tx.counter("use").add(1); }));
  ProfileOptions options = instance_options(joining({first.node.address()}));
  options.replica.hold_max = 6;
  ServiceInstance small = start_instance_with(std::move(options)).value();
  const auto says_why = AllOf(StartsWith("timeout"), HasSubstr("has reached its limit of keyspaces"));
  EXPECT_TRUE(
      eventually([&] { return testing::Value(text_of(small.node.wait_until_ready(0ms)), says_why); }));
}

TEST(Profile, AStopEndsTheWaitAndTheNodesThreadCannotBlock) {
  ServiceInstance instance = start_instance(joining({})).value();
  std::promise<Result<void>> on_loop;
  instance.node.post([&] { on_loop.set_value(instance.node.wait_until_ready(patience)); });
  EXPECT_THAT(text_of(on_loop.get_future().get()), HasSubstr("use wait_until_ready_async()"));
  auto waiting = wait_async(instance.node, patience);
  instance.node.stop();
  EXPECT_THAT(text_of(waiting.get()), StartsWith("closed"));
}

Result<Version> visit(Replica& replica) {
  return replica.keyspace("edge").update([](Update& tx) { tx.counter("visits").add(1); });
}

TEST(Profile, AnInstanceThatIsADeviceAnswersOnlyWithItsClustersData) {
  ServiceInstance hub = start_instance(joining({})).value();
  ProfileOptions options = instance_options({.cluster = "edge"});
  options.node.attach = {hub.node.address()};
  ServiceInstance device = start_instance_with(std::move(options)).value();
  Keyspace edge = device.replica.keyspace("edge");
  EXPECT_EQ(edge.counter("visits").total().error().code, Errc::no_peer);
  EXPECT_EQ(visit(device.replica).error().code, Errc::no_peer);

  ASSERT_TRUE(hub.node.bootstrap().value());
  ASSERT_TRUE(visit(hub.replica));
  ASSERT_EQ(text_of(edge.wait_loaded(patience)), "ok");
  EXPECT_TRUE(edge.counter("visits").total());
  hub.node.stop();
  EXPECT_TRUE(visit(device.replica));
}

TEST(Profile, AnInstanceTakesOnlySeedsBeforeItsFirstSync) {
  ServiceInstance instance = start_instance(joining({})).value();
  Keyspace edge = instance.replica.keyspace("edge");
  EXPECT_EQ(edge.counter("visits").total().error().code, Errc::no_peer);
  EXPECT_EQ(edge.to_json().error().code, Errc::no_peer);
  EXPECT_EQ(edge.read([](Reader&) {}).error().code, Errc::no_peer);
  const auto ignore = [](auto&) {};
  EXPECT_EQ(edge.read_and_watch({}, ignore, ignore).error().code, Errc::no_peer);
  EXPECT_EQ(edge.watch_or_snapshot({}, Version(), ignore).error().code, Errc::no_peer);
  EXPECT_EQ(visit(instance.replica).error().code, Errc::no_peer);
  EXPECT_TRUE(edge.seed([](Update& tx) { tx.reg("theme").set("dark"); }));
  ASSERT_TRUE(instance.node.bootstrap().value());
  EXPECT_TRUE(visit(instance.replica));
  EXPECT_EQ(edge.to_json().value(), R"({"theme":"dark","visits":1})");
}

TEST(FirstSync, ALastingHubThatWaitsForBootstrapUsesNoData) {
  const Folder folder;
  NodeOptions options = quick();
  options.insecure_plaintext = true;
  Peer hub(folder / "hub.db");
  hub.start(options);
  EXPECT_EQ(hub.shop.counter("visits").total().error().code, Errc::no_peer);
  EXPECT_EQ(visit(hub.replica).error().code, Errc::no_peer);
  EXPECT_EQ(hub.replica.backup(folder / "empty.db").error().code, Errc::no_peer);
  ASSERT_TRUE(hub.node->bootstrap().value());
  EXPECT_TRUE(visit(hub.replica));

  Peer till(folder / "till.db");
  ASSERT_TRUE(visit(till.replica));
  till.start(options);
  EXPECT_TRUE(visit(till.replica)) << "it has the only copy of its earlier write";
}

TEST(Profile, AStoppedInstanceTakesNoWritesUntilItHasANewNode) {
  const Folder folder;
  ServiceInstance instance = start_instance(joining({})).value();
  ASSERT_TRUE(instance.node.bootstrap().value());
  GatheredCounter gathered(instance.replica.keyspace("edge"), "visits", 1h);
  ASSERT_TRUE(gathered.add(1) && gathered.add(1));
  instance.node.stop();
  EXPECT_EQ(visit(instance.replica).error().code, Errc::no_peer);
  EXPECT_THAT(text_of(gathered.add(1)), HasSubstr("start a new node"));
  EXPECT_FALSE(instance.replica.check_ready());
  EXPECT_EQ(instance.replica.keyspace("edge").counter("visits").total(), 2);
  EXPECT_EQ(text_of(instance.replica.backup(folder / "last.db")), "ok");

  const Node again = Node::start(instance.replica, instance_options(joining({})).node).value();
  EXPECT_TRUE(visit(instance.replica));
}

TEST(Stop, OfAHubInMemoryFailsIfTheLinkedHubLacksWhatAnotherWrote) {
  Peer old(quick());
  old.replica.keyspace("edge");
  {
    Peer writer(quick({old.address()}));
    ASSERT_TRUE(visit(writer.replica) && writer.node->wait_until_synced(patience));
    writer.node->leave();
  }
  Peer heir(quick({old.address()}));
  ASSERT_TRUE(heir.node->wait_until_synced(patience));
  EXPECT_THAT(text_of(old.node->stop_within(patience)), AllOf(StartsWith("no_peer"), HasSubstr("\"edge\"")));

  old.start(quick({heir.address()}));
  ASSERT_TRUE(old.node->wait_until_synced(patience));
  old.node->stop();
  EXPECT_EQ(old.log.count(LogLevel::error, "data ends with this process"), 1U);

  heir.replica.keyspace("edge");
  old.start(quick({heir.address()}));
  ASSERT_TRUE(old.node->wait_until_synced(patience));
  EXPECT_EQ(text_of(old.node->checked_stop()), "ok");
}

TEST(Stop, OfADeviceInMemoryFailsIfItsHubLacksAKeyspace) {
  Peer hub(quick());
  Peer device(attached({hub.address()}));
  ASSERT_TRUE(visit(device.replica));
  ASSERT_TRUE(device.node->wait_until_synced_with(patience, {.strict = false}));
  EXPECT_THAT(text_of(device.node->checked_stop()), HasSubstr("\"edge\""));

  hub.replica.keyspace("edge");
  device.start(attached({hub.address()}));
  ASSERT_TRUE(device.node->wait_until_synced(patience));
  EXPECT_EQ(text_of(device.node->checked_stop()), "ok");
}

TEST(Stop, OfAnInstanceFailsWhileItsLastingHubIsAway) {
  const Folder folder;
  ServiceInstance hub = start_instance_with(lasting_hub_options(joining({}), folder / "hub.db")).value();
  ASSERT_TRUE(hub.node.bootstrap().value());
  ServiceInstance instance = start_instance(joining({hub.node.address()})).value();
  ASSERT_TRUE(instance.node.wait_until_ready(patience));
  hub.node.stop();
  ASSERT_TRUE(visit(instance.replica));
  EXPECT_FALSE(instance.node.checked_stop());
}

TEST(Stop, WithoutALogPrintsTheLoss) {
  Replica old = Replica::open().value();
  ASSERT_TRUE(visit(old));
  Node node = Node::start(old, quick()).value();
  const Peer heir(quick({node.address()}));
  ASSERT_TRUE(node.wait_until_synced_with(patience, {.strict = false}));
  testing::internal::CaptureStderr();
  node.stop();
  EXPECT_THAT(testing::internal::GetCapturedStderr(), StartsWith("syncline: data ends with this process"));
}

TEST(Drop, OnAHubNeedsAnotherHubThatKeepsTheKeyspace) {
  Peer hub(quick());
  Peer heir(quick({hub.address()}));
  ASSERT_TRUE(visit(hub.replica));
  hub.put("tea", "green");
  ASSERT_TRUE(hub.node->wait_until_synced_with(patience, {.strict = false}));
  EXPECT_THAT(text_of(hub.replica.drop_keyspace("edge")),
              AllOf(StartsWith("no_peer"), HasSubstr("last_copy")));
  EXPECT_EQ(hub.replica.keyspace("edge").counter("visits").total(), 1);
  EXPECT_EQ(text_of(hub.replica.drop_keyspace("shop")), "ok");
  EXPECT_EQ(text_of(hub.replica.drop_keyspace("edge", {.last_copy = true})), "ok");
}

TEST(Readiness, EndsForANewReplicaWhoseNodeHasFailedToStart) {
  const Peer seed(quick());
  Peer late;
  NodeOptions options = quick({seed.address()});
  options.listen = seed.address();
  ASSERT_FALSE(Node::start(late.replica, options));
  EXPECT_THAT(text_of(late.replica.check_ready()),
              AllOf(StartsWith("no_peer"), HasSubstr("failed to start")));
  late.start(quick({seed.address()}));
  EXPECT_EQ(text_of(late.node->wait_until_ready(patience)), "ok");

  late.put("route", "1");
  late.node.reset();
  ASSERT_FALSE(Node::start(late.replica, options));
  EXPECT_EQ(text_of(late.replica.check_ready()), "ok") << "It has its cluster's data.";
}

TEST(Readiness, DoesNotBeginWithARestartBeforeTheFirstSync) {
  const Folder folder;
  ASSERT_TRUE(start_instance_with(lasting_hub_options(joining({}), folder / "hub.db")));
  EXPECT_THAT(text_of(Replica::open({.path = folder / "hub.db"}).value().check_ready()),
              HasSubstr("has no node"));
}

}  // namespace
}  // namespace syncline::test::profile

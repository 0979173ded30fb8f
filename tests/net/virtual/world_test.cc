// The virtual world, as real nodes see it.
#include "tests/net/virtual/world.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <optional>

#include "net/node.h"
#include "store/system/thread.h"
#include "tests/support/folder.h"

namespace syncline::virt {
namespace {

using namespace std::chrono_literals;

class VirtualWorld : public testing::Test {
 protected:
  struct Peer {
    Process& process;
    std::optional<Replica> replica{};
    std::optional<Node> node{};
  };

  // The end of the world kills the peer, so it is never destroyed.
  Peer& start(Machine& machine, const std::string& join = {}, const std::string& path = {}) {
    Peer& peer = *new Peer{world_.start_process(machine)};
    world_.as(peer.process, [&] {
      NodeOptions options{.cluster = "test", .listen = "[::]:7946", .insecure_plaintext = true};
      if (!join.empty()) options.join = {join + ":7946"};
      peer.replica = Replica::open({.path = path, .hold = {""}}).value();
      peer.node = Node::start(*peer.replica, options).value();
    });
    return peer;
  }
  static std::size_t links(const Peer& peer) { return peer.node->metrics().links.hubs; }
  static LinkFault fault(const Peer& peer) { return peer.node->peers().at(0).fault; }

  Folder folder_;
  World world_{1};
  Machine& first_ = world_.add_machine();
  Machine& second_ = world_.add_machine();
};

TEST_F(VirtualWorld, ASyncTakesItsRoundTrips) {
  world_.network().set_delay(200ms);
  const Peer& one = start(first_);
  Peer& other = start(second_, first_.ip());
  world_.pass_time(1h);
  const Micros before = world_.age();
  ASSERT_TRUE(other.replica->keyspace("app").update([](Update& tx) { tx.counter("n").add(1); }));
  ASSERT_TRUE(other.node->wait_until_synced(10s));
  EXPECT_THAT(world_.age() - before, testing::AllOf(testing::Ge(400ms), testing::Le(3s)));
  EXPECT_THAT(one.replica->keyspaces(), testing::Contains("app"));
}

TEST_F(VirtualWorld, EachMachineHasItsOwnClock) {
  second_.set_clock_lead(1h);
  const auto wall = [&](Machine& machine) {
    Peer& peer = start(machine);
    return world_.as(peer.process, [&] { return peer.replica->now().wall; });
  };
  EXPECT_EQ(wall(second_) - wall(first_), 1h);
}

TEST_F(VirtualWorld, EachThreadHasItsOwnThreadLocalVariables) {
  bool is_ours = false;
  os::Thread::start("test", [&] { is_ours = os::Thread::is_ours(); }).value().join();
  EXPECT_TRUE(is_ours);
  EXPECT_FALSE(os::Thread::is_ours());
}

TEST_F(VirtualWorld, AKilledProcessRefusesConnectionsAndALostMachineIsSilent) {
  const Peer& killed = start(first_);
  const Peer& other = start(second_, first_.ip());
  world_.pass_time(2s);
  world_.kill(killed.process);
  world_.pass_time(2s);
  EXPECT_EQ(fault(other), LinkFault::nobody_listens);
  first_.set_up(false);
  world_.pass_time(30s);
  EXPECT_THAT(other.node->peers().at(0).last_error, testing::HasSubstr("no connection within"));
}

TEST_F(VirtualWorld, AKillLeavesTheStoreAsACrashDoes) {
  Peer& killed = start(first_, {}, folder_ / "app.db");
  ASSERT_TRUE(world_.as(killed.process, [&] { return killed.node->bootstrap().value(); }));
  ASSERT_TRUE(killed.replica->keyspace("app").update([](Update& tx) { tx.counter("n").add(7); }));
  world_.kill(killed.process, folder_ / ".");
  ASSERT_TRUE(std::filesystem::exists(folder_ / "app.db-wal"));
  EXPECT_EQ(start(first_, {}, folder_ / "app.db").replica->keyspace("app").counter("n").total().value(), 7);
}

TEST_F(VirtualWorld, AFrozenProcessTakesConnectionsAndSaysNothing) {
  const Peer& frozen = start(first_);
  world_.freeze(frozen.process);
  const Peer& other = start(second_, first_.ip());
  world_.pass_time(30s);
  EXPECT_EQ(fault(other), LinkFault::no_greeting);
  world_.thaw(frozen.process);
  EXPECT_TRUE(world_.wait_until([&] { return links(other) == 1; }, 30s));
}

TEST_F(VirtualWorld, ACutOfOneDirectionStillDeliversTheOther) {
  Peer& one = start(first_);
  Peer& other = start(second_, first_.ip());
  for (Peer* const each : {&one, &other})
    ASSERT_TRUE(each->replica->keyspace("app").update([](Update& tx) { tx.reg("r").set(1); }));
  world_.pass_time(3s);
  world_.network().cut(first_, second_);
  for (Peer* const each : {&one, &other})
    ASSERT_TRUE(each->replica->keyspace("app").update([](Update& tx) { tx.counter("n").add(1); }));
  world_.pass_time(1s);
  EXPECT_EQ(one.replica->keyspace("app").counter("n").total().value(), 2);
  EXPECT_EQ(other.replica->keyspace("app").counter("n").total().value(), 1);
}

TEST_F(VirtualWorld, ADeadFamilyLeavesTheOtherOne) {
  world_.network().set_dead_family(Family::ipv4);
  start(first_);
  const Peer& by_four = start(second_, first_.ip());
  const Peer& by_six = start(world_.add_machine(), "[" + first_.ip(Family::ipv6) + "]");
  world_.pass_time(20s);
  EXPECT_EQ(links(by_four), 0U);
  EXPECT_EQ(links(by_six), 1U);
}

TEST_F(VirtualWorld, ANameServerAnswersEachMachineInItsOwnWay) {
  using enum NameServer::Answers;
  using testing::ElementsAre;
  NameServer& names = world_.names();
  names.set_records("hubs", {"10.0.0.8"});
  names.set_answers(first_, stale);
  names.set_records("hubs", {"10.0.0.8", "10.0.0.9"});
  EXPECT_THAT(names.look_up(first_, "hubs"), ElementsAre("10.0.0.8"));
  EXPECT_THAT(names.look_up(second_, "hubs"), ElementsAre("10.0.0.8", "10.0.0.9"));
  names.set_answers(first_, partial);
  const std::vector<std::string> part = names.look_up(first_, "hubs");
  EXPECT_THAT(names.look_up(first_, "hubs"), testing::AllOf(testing::SizeIs(1), testing::Ne(part)));
  names.set_answers(first_, absent);
  EXPECT_THAT(names.look_up(first_, "hubs"), testing::IsEmpty());
  names.set_answers(first_, slow);
  const Micros before = world_.age();
  EXPECT_THAT(names.look_up(first_, "hubs"), testing::SizeIs(2));
  EXPECT_EQ(world_.age() - before, NameServer::slow_delay);
}

}  // namespace
}  // namespace syncline::virt

// Writes that hubs confirm without members, and the tags of nodes.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <deque>
#include <stdexcept>

#include "tests/net/lives/host.h"
#include "tests/net/lives/search.h"
#include "tests/support/folder.h"

namespace syncline::lives {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

// Four ephemeral hubs, and two ephemeral devices that watch nodes.
class EphemeralFleet : public testing::Test {
 protected:
  EphemeralFleet() {
    world_.network().set_delay(10ms);
    for (const char* const zone : {"a", "b", "c", "d"}) start("ephemeral", {{"zone", zone}});
    world_.pass_time(5s);
    for (const char* const app : {"shop", "till"}) start("ephemeral-device", {{"app", app}});
    world_.pass_time(5s);
  }

  Host& start(const std::string& kind, NodeTags tags) {
    const std::string name = "host" + std::to_string(hosts_.size());
    Host& host = hosts_.emplace_back(world_, name, folder_ / name, false);
    host.set_kind(Kind::named(kind));
    Host::Plan plan{.node = {.cluster = "edge", .insecure_plaintext = true, .watch_nodes = true}};
    plan.node.ephemeral = true;
    plan.node.tags = std::move(tags);
    if (host.kind().is_hub) plan.node.listen = "0.0.0.0:7946";
    std::vector<std::string>& hubs = host.kind().is_hub ? plan.node.join : plan.node.attach;
    hubs.push_back(hosts_[0].machine().ip() + ":7946");
    EXPECT_TRUE(host.start(plan));
    return host;
  }
  Host& device() { return hosts_[4]; }
  Host& hub_of(Host& host, PeerState::Role role) {
    for (const PeerState& peer : host.call([](Replica& /*replica*/, Node& node) { return node.peers(); }))
      if (peer.state == PeerState::State::connected && peer.role == role)
        return *std::ranges::find(hosts_, peer.store, &Host::store);
    throw std::logic_error("the device has no such hub");
  }

  static Result<Reached> revoke(Host& host, std::size_t hubs, std::chrono::milliseconds timeout) {
    return host.call([&](Replica& replica, Node& /*node*/) {
      Keyspace app = replica.keyspace("app");
      const Version written = app.update([](Update& tx) { tx.counter("revoked").add(1); }).value();
      return app.confirm(written, Quorum::hubs(hubs), timeout);
    });
  }
  static std::string data_of(Host& host) {
    return host.call(
        [](Replica& replica, Node& /*node*/) { return replica.keyspace("app").to_json().value(); });
  }
  static Result<void> set_tags(Host& host, const NodeTags& tags) {
    return host.call([&](Replica& /*replica*/, Node& node) { return node.set_tags(tags); });
  }
  static std::optional<NodeTags> tags_of(const Host& subject, Host& host) {
    for (const NodeInfo& node : host.call([](Replica& /*replica*/, Node& each) { return each.nodes(); }))
      if (node.store == subject.store()) return node.tags;
    return std::nullopt;
  }
  // Collects the host's events in `events_`, until end_watch().
  void watch(Host& host) {
    watching_ = host.call([this](Replica& /*replica*/, Node& node) {
      return node.watch([this](const NodeEvent& event) { events_.push_back(event); }).value();
    });
  }
  void end_watch(Host& host) {
    host.call([this](Replica& /*replica*/, Node& /*node*/) { watching_.reset(); });
  }

  Folder folder_{virt::place_for_files()};
  virt::World world_{1};
  std::deque<Host> hosts_;
  std::vector<NodeEvent> events_;
  Subscription watching_;
};

TEST_F(EphemeralFleet, AConfirmedWriteSurvivesTheKillOfItsWriter) {
  for (Host* const writer : {&device(), &hosts_[1]}) {
    ASSERT_TRUE(revoke(*writer, 1, 100ms));
    const std::string written = data_of(*writer);
    writer->machine().set_up(false);
    writer->kill();
    world_.pass_time(5s);
    EXPECT_EQ(data_of(hosts_[2]), written);
  }
}

TEST_F(EphemeralFleet, AFrozenHubHoldsNoWriteUpWhileEnoughOthersAnswer) {
  hosts_[3].freeze();
  EXPECT_EQ(revoke(hosts_[0], 2, 100ms).value().held_by, 2U);
  const Error error = revoke(hosts_[0], 3, 1s).error();
  EXPECT_EQ(error.code, Errc::timeout);
  EXPECT_THAT(error.detail, HasSubstr("hub " + hosts_[3].store() + " hasn't confirmed it"));
}

TEST_F(EphemeralFleet, TheWriterIsNoneOfTheHubs) {
  EXPECT_EQ(revoke(hosts_[0], 3, 100ms).value().held_by, 3U);
  EXPECT_THAT(revoke(hosts_[0], 4, 3s).error().detail, HasSubstr("has links to 3: connect more hubs"));
  EXPECT_EQ(revoke(hosts_[0], 0, 1s).error().code, Errc::invalid_argument);
  EXPECT_EQ(revoke(hosts_[0], Quorum::hubs_max + 1, 1s).error().code, Errc::invalid_argument);
}

TEST_F(EphemeralFleet, ADeviceCountsAllHubsThroughItsOwnAndEachOnce) {
  EXPECT_EQ(revoke(device(), 4, 200ms).value().held_by, 4U);
  EXPECT_THAT(revoke(device(), 5, 3s).error().detail, HasSubstr("hubs have found too few others"));
}

TEST_F(EphemeralFleet, AFrozenReserveHubHoldsNoDeviceUp) {
  hub_of(device(), PeerState::Role::reserve_hub).freeze();
  EXPECT_TRUE(revoke(device(), 3, 200ms));
}

TEST_F(EphemeralFleet, ADeviceGetsPastAFrozenActiveHub) {
  hub_of(device(), PeerState::Role::hub).freeze();
  EXPECT_TRUE(revoke(device(), 1, 2s));
  EXPECT_TRUE(revoke(device(), 3, 3s));
}

TEST_F(EphemeralFleet, AHubThatIsLeavingDoesNotCount) {
  hosts_[2].freeze();  // So the hub that leaves waits.
  hosts_[3].freeze();
  ASSERT_TRUE(revoke(hosts_[1], 1, 1s));
  virt::Fiber* const leaving = virt::Scheduler::get().start([this] {
    hosts_[1].call([](Replica& /*replica*/, Node& node) { static_cast<void>(node.leave_within(3s)); });
  });
  world_.pass_time(500ms);
  const Result<Reached> reached = hosts_[0].call([](Replica& replica, Node& /*node*/) {
    return replica.keyspace("app").confirm(replica.keyspace("app").version(), Quorum::hubs(1), 1s);
  });
  virt::Scheduler::get().join(leaving);
  ASSERT_FALSE(reached);
  EXPECT_THAT(reached.error().detail, HasSubstr("hub " + hosts_[1].store() + " is leaving"));
}

TEST_F(EphemeralFleet, EachNodeShowsTheTagsOfAll) {
  for (Host& host : hosts_) {
    EXPECT_EQ(tags_of(hosts_[3], host), (NodeTags{{"zone", "d"}})) << host.name();
    EXPECT_EQ(tags_of(hosts_[5], host), (NodeTags{{"app", "till"}})) << host.name();
  }
}

TEST_F(EphemeralFleet, AChangeOfTagsIsOneEventOnEachSideOfARelay) {
  for (Host* const watcher : {&hosts_[0], &device()}) {
    for (Host* const subject : {&hosts_[1], &hosts_[2], &hosts_[3], &hosts_[5]}) {
      const NodeTags tags = watcher == &device() ? NodeTags() : NodeTags{{"state", "draining now"}};
      watch(*watcher);
      ASSERT_TRUE(set_tags(*subject, tags));
      EXPECT_EQ(tags_of(*subject, *subject), tags);
      world_.pass_time(2'100ms);
      end_watch(*watcher);
      const std::vector<NodeEvent> events = std::exchange(events_, {});
      ASSERT_EQ(events.size(), 1U) << watcher->name() << " of " << subject->name();
      EXPECT_EQ(events[0].kind, NodeEvent::Kind::tags_changed);
      EXPECT_EQ(events[0].node.store, subject->store());
      EXPECT_EQ(events[0].node.tags, tags);
    }
  }
}

TEST_F(EphemeralFleet, TagsStayWhileLinksAreMadeAgainAndDevicesMove) {
  Host& active = hub_of(device(), PeerState::Role::hub);
  Host& watcher = &active == &hosts_[2] ? hosts_[3] : hosts_[2];
  watch(watcher);
  watcher.call([this](Replica& /*replica*/, Node& /*node*/) {
    world_.network().reset_connections(virt::Scheduler::get().process());
  });
  world_.pass_time(5s);
  active.kill();
  world_.pass_time(10s);
  end_watch(watcher);
  EXPECT_GT(std::ranges::count(events_, NodeEvent::Kind::moved, &NodeEvent::kind), 0);
  EXPECT_EQ(std::ranges::count(events_, NodeEvent::Kind::tags_changed, &NodeEvent::kind), 0);
  EXPECT_EQ(tags_of(device(), watcher), (NodeTags{{"app", "shop"}}));
}

TEST_F(EphemeralFleet, ADeviceKeepsItsListWhileItLooksForAnotherHub) {
  Host& active = hub_of(device(), PeerState::Role::hub);
  const auto block = [this](std::vector<std::string> addresses) {
    device().call([&](Replica& /*replica*/, Node& node) { node.block(std::move(addresses)); });
  };
  std::vector<std::string> others;
  for (Host& host : hosts_)
    if (host.kind().is_hub && &host != &active) others.push_back(host.machine().ip() + ":7946");
  block(others);
  world_.pass_time(6s);
  watch(device());
  active.freeze();
  EXPECT_TRUE(world_.wait_until([this] { return device().linked_stores().empty(); }, 20s));
  world_.pass_time(2s);
  block({});
  world_.pass_time(10s);
  end_watch(device());
  std::erase_if(events_, [](const NodeEvent& each) {
    return each.kind != NodeEvent::Kind::left || !each.node.is_hub();
  });
  ASSERT_EQ(events_.size(), 1U);
  EXPECT_EQ(events_[0].node.store, active.store());
}

TEST_F(EphemeralFleet, TagsBeyondTheLimitsChangeNothing) {
  NodeTags most;
  for (char name = 'a'; most.size() < 16; ++name) most[std::string(1, name)] = std::string(31, '~');
  ASSERT_TRUE(set_tags(device(), most));
  NodeTags longer = most;
  longer["a"] += "~";
  NodeTags more = most;
  more["a"].clear();
  more["z"];
  for (const NodeTags& tags : {longer, more}) EXPECT_EQ(set_tags(device(), tags).error().code, Errc::limit);
  for (const NodeTags& tags : {NodeTags{{"", "a"}}, NodeTags{{"a=b", "c"}}, NodeTags{{"a", "\n"}}})
    EXPECT_EQ(set_tags(device(), tags).error().code, Errc::invalid_argument);
  world_.pass_time(3s);
  EXPECT_EQ(tags_of(device(), hosts_[5]), most);
}

TEST(RegistryStories, AHubThatHasSkippedALostLeafConfirmsNothing) {
  const Story story = parse_story(
      "start a lasting; start b ephemeral-device; write b; leave b; damage-value a; "
      "start c ephemeral-device; start d lasting; start e ephemeral; confirm-hubs c 3");
  for (const Violation& each : play_apart(story).violations)
    ADD_FAILURE() << each.check << " fails " << each.detail;
}

TEST(RegistryStories, AReserveHubConfirmsWithoutWaitingForATick) {
  for (const char* const kind : {"device", "ephemeral-device"}) {
    for (const char* const silent : {"b", "c"}) {
      const std::string story = fmt::format(
          "option a tick_interval 12s; option b tick_interval 12s; option c tick_interval 12s; "
          "start b ephemeral; start c ephemeral; settle; start a {}; wait 1s; isolate {}; confirm-hubs a 1",
          kind, silent);
      for (const Violation& each : play_apart(parse_story(story)).violations)
        ADD_FAILURE() << story << ": " << each.check << " fails " << each.detail;
    }
  }
}

TEST(RegistryStories, ADeviceKeepsItsListWhenItsHubEnds) {
  for (const char* const verb : {"stop", "kill", "lose", "freeze"}) {
    const std::string story =
        "set nodes watched; set delay 80ms; start a ephemeral; start b ephemeral; start c ephemeral; "
        "start d ephemeral; settle; start e ephemeral-device; wait 6s; tag e; tag a; confirm-hubs e 4; "
        "fail-over e " +
        std::string(verb) + "; calm; check-lists";
    for (const Violation& each : play_apart(parse_story(story)).violations)
      ADD_FAILURE() << verb << ": " << each.check << " fails " << each.detail;
  }
}

// After the partition, both hubs dial, and one link goes on after a second one was greeted.
TEST(RegistryStories, ASecondLinkToAHubCostsNoneOfItsDevices) {
  for (int seed = 1; seed <= 6; ++seed) {
    const std::string story =
        "set seed " + std::to_string(seed) +
        "; set nodes watched; set join pods; set delay 10ms; start a lasting; start b lasting; "
        "start c lasting; settle; start d device; wait 5s; isolate a d; wait 30s; calm; check-lists";
    for (const Violation& each : play_apart(parse_story(story)).violations)
      ADD_FAILURE() << seed << ": " << each.check << " fails " << each.detail;
  }
}

}  // namespace
}  // namespace syncline::lives

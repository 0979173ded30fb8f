// "In sync, ready, healthy?" for nodes inside an app. tests/sim/delivery/ asks the same under delay.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "tests/net/fixture.h"
#include "tests/support/folder.h"

namespace syncline::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

std::optional<Finding> finding_of(Replica& replica, Finding::Code code) {
  for (Finding& each : replica.findings())
    if (each.code == code) return std::move(each);
  return std::nullopt;
}

// Has data, and takes no connection until its node resumes.
struct SilentHub : Peer {
  SilentHub() : Peer(quick()) {
    put("route", "old");
    node->pause();
  }
};

TEST(Synced, TheWaitEndsWhileBothSidesWrite) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  const std::jthread requests([&](const std::stop_token& end) {
    for (std::uint64_t count = 0; !end.stop_requested(); ++count)
      (count % 2 == 0 ? a : b).put("hits", std::to_string(count));
  });
  for (int round = 0; round < 5; ++round) {
    const Version here = b.put("here", "1");
    const Version there = a.put("there", "1");
    ASSERT_TRUE(b.node->wait_until_synced(60s));
    EXPECT_TRUE(a.has(here) && b.has(there));
  }
}

TEST(Synced, ACopyThatIsOnNoDiskIsNotInSync) {
  const Folder folder;
  Peer hub(quick());
  Peer copy(folder / "shop.db");
  copy.start(quick({hub.address()}));
  ASSERT_TRUE(copy.node->wait_until_synced(60s));
  std::filesystem::remove(folder / "shop.db");
  EXPECT_EQ(copy.node->wait_until_synced(60s).error().code, Errc::storage);
  EXPECT_TRUE(finding_of(copy.replica, Finding::Code::store_removed));
}

TEST(Ready, NewHubsVouchForNothingToHubsOrDevices) {
  SilentHub old;
  Peer first(quick({old.address()}));
  Peer second(quick({first.address()}));
  Peer device(attached({first.address()}));
  ASSERT_TRUE(eventually([&] { return first.connected() == 2; }));
  for (Peer* each : {&first, &second, &device}) {
    EXPECT_FALSE(each->node->wait_until_synced(200ms));
    EXPECT_FALSE(each->shop.wait_loaded(0ms));
    EXPECT_EQ(each->replica.check_ready().error().code, Errc::no_peer);
  }
  EXPECT_THAT(finding_of(first.replica, Finding::Code::joining).value_or(Finding()).remedy,
              HasSubstr(old.address()));
  old.node->resume();
  for (Peer* each : {&device, &second, &first}) {
    ASSERT_TRUE(each->node->wait_until_synced(60s));
    EXPECT_EQ(each->get("route"), Value("old"));
    EXPECT_TRUE(each->replica.check_ready());
  }
}

TEST(Ready, AHubThatHoldsNothingSaysSoAndReplacesNoSeed) {
  SilentHub old;
  Replica hollow = Replica::open().value();
  const Node hollow_node = Node::start(hollow, quick()).value();
  Replica fresh = Replica::open({.hold = {""}}).value();
  Node node = Node::start(fresh, quick({old.address(), hollow_node.address()})).value();
  EXPECT_FALSE(node.wait_until_synced(1s));
  EXPECT_FALSE(fresh.check_ready());
  old.node->resume();
  ASSERT_TRUE(node.wait_until_synced(60s));
  EXPECT_TRUE(fresh.find_keyspace("shop"));
  EXPECT_TRUE(eventually([&] { return finding_of(hollow, Finding::Code::keyspace_unheld).has_value(); }));
}

TEST(Ready, ARestartDoesNotEndTheFirstSync) {
  const Folder folder;
  SilentHub old;
  for (int run = 0; run < 2; ++run) {
    Peer fresh(folder / "shop.db");
    fresh.start(quick({old.address()}));
    fresh.put("default", "1");
    EXPECT_FALSE(fresh.replica.check_ready());
  }
  old.node->resume();
  Peer fresh(folder / "shop.db");
  fresh.start(quick({old.address()}));
  ASSERT_TRUE(fresh.node->wait_until_synced(60s));
  old.node->pause();
  fresh.start(quick({old.address()}));
  EXPECT_TRUE(fresh.replica.check_ready()) << "a replica with its data needs no peer";
}

TEST(Ready, NewHubsGoOnWithoutASilentSeedOnlyWhenToldAndSaySo) {
  SilentHub old;
  NodeOptions options = quick({old.address()});
  Peer a(options);
  options.join.push_back(a.address());
  Peer b(options);
  ASSERT_TRUE(eventually([&] { return a.connected() == 1; }));
  EXPECT_FALSE(b.node->wait_until_ready(500ms));
  EXPECT_EQ(a.node->bootstrap(), true);
  ASSERT_TRUE(b.node->wait_until_ready(60s));
  const auto names_seed = [&](Peer& peer) {
    return finding_of(peer.replica, Finding::Code::seed_missing).value_or(Finding()).subject == old.address();
  };
  EXPECT_TRUE(eventually([&] { return names_seed(a) && names_seed(b); }));
  old.node->resume();
  EXPECT_TRUE(eventually([&] { return is_healthy(a.replica.findings()) && a.get("route"); }));
}

NodeOptions bootstrapping(std::chrono::milliseconds after, std::vector<std::string> join = {}) {
  NodeOptions options = quick(std::move(join));
  options.bootstrap_after = after;
  options.handshake_timeout = 2s;  // The node then looks twice a second.
  return options;
}

bool has_finding(Peer& peer, Finding::Code code) { return finding_of(peer.replica, code).has_value(); }

TEST(Bootstrap, WithNeverOnlyTheCallBeginsAClusterAndOnceIsEnough) {
  const Folder folder;
  {
    Peer a(folder / "a.db");
    a.start(bootstrapping(NodeOptions::never));
    Peer b(quick({a.address()}));
    Peer device(attached({a.address()}));
    ASSERT_TRUE(eventually([&] { return a.connected() == 2; }));
    EXPECT_FALSE(b.node->wait_until_synced(300ms));
    EXPECT_FALSE(a.replica.check_ready() || b.replica.check_ready() || device.replica.check_ready());
    EXPECT_EQ(device.node->bootstrap().error().code, Errc::invalid_argument);

    EXPECT_EQ(a.node->bootstrap(), true);
    EXPECT_TRUE(eventually([&] { return b.replica.check_ready() && device.replica.check_ready(); }));
    EXPECT_EQ(b.node->bootstrap(), false);
    EXPECT_TRUE(has_finding(a, Finding::Code::cluster_begun) &&
                !has_finding(b, Finding::Code::cluster_begun));
  }
  Peer restarted(folder / "a.db");
  restarted.start(bootstrapping(NodeOptions::never));
  EXPECT_TRUE(restarted.replica.check_ready());
}

TEST(Bootstrap, WithNeverAPartOfTheDataIsNotEnoughWhileAHubIsSilent) {
  SilentHub whole;
  Replica part = Replica::open({.hold = {"menu"}}).value();
  const Version written = part.keyspace("menu").update([](Update& tx) { tx.counter("n").add(1); }).value();
  const Node narrow = Node::start(part, quick()).value();
  Replica waiting = Replica::open({.hold = {""}}).value();
  const NodeOptions options = bootstrapping(NodeOptions::never, {narrow.address(), whole.address()});
  Node node = Node::start(waiting, options).value();
  ASSERT_TRUE(eventually([&] { return waiting.keyspace("menu").version().includes(written); }));
  EXPECT_FALSE(node.wait_until_synced(2s));
  EXPECT_FALSE(waiting.check_ready());
  EXPECT_EQ(node.bootstrap(), true);
  EXPECT_TRUE(waiting.check_ready());
}

TEST(Bootstrap, WithNeverAHubThatLacksAnOpenKeyspaceIsNotEnoughWhileAnotherIsSilent) {
  SilentHub whole;
  Replica older = Replica::open().value();
  const Version written = older.keyspace("menu").update([](Update& tx) { tx.counter("n").add(1); }).value();
  const Node only_menu = Node::start(older, quick()).value();
  Peer newer;
  const Keyspace menu = newer.replica.keyspace("menu");
  newer.start(bootstrapping(NodeOptions::never, {only_menu.address(), whole.address()}));
  ASSERT_TRUE(eventually([&] { return menu.version().includes(written); }));
  EXPECT_FALSE(newer.node->wait_until_synced(1s));
  EXPECT_FALSE(newer.replica.check_ready());
  whole.node->resume();
  ASSERT_TRUE(eventually([&] { return newer.replica.check_ready().has_value(); }));
  EXPECT_TRUE(newer.get("route"));
}

TEST(Bootstrap, AfterADurationNamesTheSilentSeedAlsoToItsHeirs) {
  SilentHub old;
  const auto started = std::chrono::steady_clock::now();
  Peer first(bootstrapping(300ms, {old.address()}));
  ASSERT_TRUE(eventually([&] { return first.replica.check_ready().has_value(); }));
  EXPECT_GE(std::chrono::steady_clock::now() - started, 290ms);
  EXPECT_THAT(finding_of(first.replica, Finding::Code::cluster_begun).value_or(Finding()).what,
              HasSubstr(old.address()));
  Peer heir(quick({first.address()}));
  ASSERT_TRUE(heir.node->wait_until_synced(60s));
  EXPECT_TRUE(has_finding(heir, Finding::Code::seed_missing));
  old.node->resume();
  EXPECT_TRUE(eventually([&] { return is_healthy(heir.replica.findings()) && heir.get("route"); }));
}

TEST(Bootstrap, ARefusalInEitherDirectionIsNoSilence) {
  const Folder folder;
  const auto with_secret = [&](NodeOptions options, char digit) {
    options.security.secret = folder / std::string(1, digit);
    std::ofstream(options.security.secret) << std::string(32, digit) << "0123456789abcdef0123456789abcdef\n";
    return options;
  };
  Peer old(with_secret(quick(), 'a'));
  Peer dialling(with_secret(bootstrapping(0ms, {old.address()}), 'b'));
  Peer dialled(with_secret(bootstrapping(1s), 'b'));
  ASSERT_TRUE(old.node->join(dialled.address()));
  const auto is_refused = [](Peer& peer) {
    return finding_of(peer.replica, Finding::Code::joining).value_or(Finding()).cause ==
           Finding::Cause(LinkFault::other_secret);
  };
  ASSERT_TRUE(eventually([&] { return is_refused(dialling) && is_refused(dialled); }));
  EXPECT_EQ(dialled.node->bootstrap(), true);
  old.node->stop();
  EXPECT_TRUE(eventually([&] { return dialling.replica.check_ready().has_value(); }));
}

TEST(Ready, ANewReplicaMakesABackupOnlyIfForced) {
  const Folder folder;
  SilentHub old;
  {
    Peer fresh(folder / "shop.db");
    fresh.start(quick({old.address()}));
    EXPECT_EQ(fresh.replica.backup(folder / "night.db").error().code, Errc::no_peer);
    EXPECT_EQ(fresh.replica.checked_backup(folder / "night.db").error().code, Errc::no_peer);
  }
  Peer stopped(folder / "shop.db");
  EXPECT_EQ(stopped.replica.backup(folder / "night.db").error().code, Errc::no_peer);
  EXPECT_TRUE(stopped.replica.backup_with(folder / "night.db", {.force = true}));
}

NodeOptions passing_hub(std::vector<std::string> join = {}) {
  NodeOptions options = quick(std::move(join));
  options.ephemeral = true;
  options.handshake_timeout = 2s;
  return options;
}

TEST(Doubt, OfACutOffHubOutlivesItsReplacement) {
  Peer far(passing_hub());
  Peer old(passing_hub({far.address()}));
  ASSERT_TRUE(old.node->wait_until_synced(60s));
  far.node->pause();
  ASSERT_TRUE(eventually([&] { return has_finding(old, Finding::Code::cut_off); }));
  Peer device(attached({old.address()}));
  ASSERT_TRUE(device.node->wait_until_synced(60s));
  EXPECT_TRUE(has_finding(device, Finding::Code::cut_off));

  Peer heir(passing_hub({old.address()}));
  ASSERT_TRUE(heir.node->wait_until_synced(60s));
  EXPECT_TRUE(has_finding(old, Finding::Code::cut_off) && has_finding(heir, Finding::Code::cut_off));
  old.node->leave();
  EXPECT_TRUE(eventually([&] { return has_finding(heir, Finding::Code::hubs_vanished); }));
  EXPECT_TRUE(has_finding(heir, Finding::Code::cut_off));
  far.node->resume();
  EXPECT_TRUE(eventually([&] {
    return !has_finding(heir, Finding::Code::cut_off) && !has_finding(device, Finding::Code::cut_off);
  }));
}

TEST(Doubt, AmongLastingHubsOnLoopbackEndsWithAReturnOrWithForgetting) {
  Peer survivor(quick());
  Peer returning(quick({survivor.address()})), lost(quick({survivor.address()}));
  const std::string lost_address = lost.address();
  ASSERT_TRUE(returning.node->wait_until_synced(60s) && lost.node->wait_until_synced(60s));
  returning.node->stop();
  lost.node->stop();
  Peer heir(quick({survivor.address()}));
  const auto missed = [&] {
    return std::ranges::count(heir.replica.findings(), Finding::Code::hub_away, &Finding::code);
  };
  ASSERT_TRUE(eventually([&] { return missed() == 2; }));
  returning.start(quick({survivor.address()}));
  EXPECT_TRUE(eventually([&] { return missed() == 1; }));
  ASSERT_TRUE(survivor.node->forget(lost_address));
  EXPECT_TRUE(eventually([&] { return is_healthy(heir.replica.findings()); }));
  ASSERT_TRUE(eventually([&] { return heir.connected() == 2 && returning.connected() == 2; }));
  returning.node->leave();
  EXPECT_TRUE(eventually([&] { return heir.node->peers().size() == 1; }));
}

TEST(Doubt, AboutALastingHubReachesHubsThatNeverMetIt) {
  Peer lasting(quick());
  const std::string address = lasting.address();
  Peer first(passing_hub({address}));
  ASSERT_TRUE(first.node->wait_until_synced(60s));
  lasting.node->stop();
  Peer heir(passing_hub({first.address()}));
  ASSERT_TRUE(eventually([&] {
    return finding_of(heir.replica, Finding::Code::hub_away).value_or(Finding()).subject == address;
  }));
  ASSERT_TRUE(heir.node->forget(address) && first.node->forget(address));
  EXPECT_TRUE(eventually(
      [&] { return is_healthy(heir.replica.findings()) && is_healthy(first.replica.findings()); }));
}

TEST(Healthy, AHubThatSyncsThroughAnotherIsANoticeAndOneThatIsGoneAWarning) {
  Peer a(quick());
  Peer b(quick({a.address()}));
  Peer c(quick({a.address()}));
  ASSERT_TRUE(eventually([&] { return c.connected() == 2; }));
  c.node->block({b.address()});
  ASSERT_TRUE(eventually([&] { return finding_of(c.replica, Finding::Code::hub_indirect).has_value(); }));
  EXPECT_TRUE(is_healthy(c.replica.findings()));
  const std::string address = b.address();
  b.node->stop();
  EXPECT_TRUE(eventually([&] { return finding_of(c.replica, Finding::Code::hub_away).has_value(); }));
  EXPECT_TRUE(eventually([&] {
    const Finding away = finding_of(a.replica, Finding::Code::hub_away).value_or(Finding());
    return away.subject == address && away.cause == Finding::Cause(LinkFault::nobody_listens);
  }));
}

TEST(Healthy, AWrongClusterIsACauseThatProgramsCanRead) {
  const Peer other(quick());
  NodeOptions options = quick({other.address()});
  options.cluster = "typo";
  Peer peer(options);
  EXPECT_TRUE(eventually([&] {
    return finding_of(peer.replica, Finding::Code::hub_away).value_or(Finding()).cause ==
           Finding::Cause(LinkFault::wrong_cluster);
  }));
}

TEST(Healthy, TooLittleRoomForFilesIsAWarningOnceAFileWasRefused) {
  const Folder folder;
  ReplicaOptions options{.path = folder / "shop.db"};
  options.files.limits.disk_free_bytes_min = std::uint64_t{1} << 60;
  Replica replica = Replica::open(std::move(options)).value();
  const auto level = [&] { return finding_of(replica, Finding::Code::files_no_room).value().level; };
  EXPECT_EQ(level(), Finding::Level::notice);
  ASSERT_FALSE(replica.keyspace("shop").attach("a photo", "text/plain"));
  EXPECT_EQ(level(), Finding::Level::warning);
}

}  // namespace
}  // namespace syncline::test

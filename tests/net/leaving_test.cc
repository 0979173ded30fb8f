// Nodes that stop, leave or are ephemeral. tests/demos/sessions/ has their long lives.
#include <gmock/gmock.h>
#include <uv.h>

#include <atomic>
#include <deque>
#include <filesystem>
#include <future>
#include <thread>

#include "net/peers/tuning.h"
#include "store/dropping/drop_admin.h"
#include "store/health/health_admin.h"
#include "tests/net/fixture.h"
#include "tests/net/raw_peer.h"
#include "tests/support/folder.h"

namespace syncline::test::leaving {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

NodeOptions ephemeral(std::vector<std::string> join = {}) {
  NodeOptions options = quick(std::move(join));
  options.ephemeral = true;
  return options;
}

std::string codes_at(Peer& peer) {
  std::string codes;
  for (const Finding& each : peer.replica.findings()) codes.append(to_string(each.code)).append(" ");
  return codes;
}

std::string last_copies_at(Peer& peer, std::chrono::milliseconds timeout = patience) {
  std::string text;
  const std::vector<LastCopy> copies = peer.replica.last_copies(timeout).value();
  for (const LastCopy& each : copies) text.append(each.keyspace).append(" ").append(to_string(each.cause));
  return text;
}

std::string outcome_of(const Result<void>& result) { return result ? "ok" : to_string(result.error()); }

TEST(Stop, DeliversAKeyspaceThatWasJustOpened) {
  Replica hub = Replica::open({.hold = {""}}).value();
  const Node node = Node::start(hub, quick()).value();
  for (const bool is_device : {false, true}) {
    for (const bool has_link : {false, true}) {
      Peer job(is_device ? attached({node.address()}) : ephemeral({node.address()}));
      ASSERT_TRUE(!has_link || job.node->wait_until_synced(patience));
      const std::string name = job.replica.member_id();
      const Version written =
          job.replica.keyspace(name).update([](Update& tx) { tx.counter("jobs").add(1); }).value();
      EXPECT_TRUE(job.node->stop_within(patience));
      EXPECT_TRUE(hub.keyspace(name).version().includes(written));
      EXPECT_EQ(job.node->stop_within(patience).error().code, Errc::closed);
    }
  }
}

TEST(Stop, ThatIsRefusedInsideAnUpdateLeavesTheNodeRunning) {
  Peer hub(quick());
  Peer job(ephemeral({hub.address()}));
  ASSERT_TRUE(job.node->wait_until_ready(patience));
  const Result<Version> written = job.shop.update([&](Update& tx) {
    tx.counter("jobs").add(1);
    EXPECT_EQ(job.node->stop_within(patience).error().code, Errc::invalid_argument);
    EXPECT_EQ(job.node->leave_with(patience, {.force = true}).error().code, Errc::invalid_argument);
  });
  ASSERT_TRUE(written);
  EXPECT_EQ(outcome_of(job.node->stop_within(patience)), "ok");
  EXPECT_TRUE(hub.has(*written));
}

TEST(Stop, CommitsWhatWaitsForTheWindow) {
  const Folder folder;
  const Peer hub(quick());
  Replica replica = Replica::open({.path = folder / "shop.db", .commit_window = 1min}).value();
  Node node = Node::start(replica, quick({hub.address()})).value();
  const Version written =
      replica.keyspace("shop").update([](Update& tx) { tx.counter("jobs").add(1); }).value();
  EXPECT_TRUE(node.stop_within(patience));
  EXPECT_TRUE(hub.has(written));
}

TEST(Stop, NamesWhatNoHubHasAndANewNodeDeliversIt) {
  Peer hub(quick());
  hub.node->pause();
  Peer job(quick({hub.address()}));
  job.put("result", "42");
  EXPECT_THAT(to_string(job.node->stop_within(50ms).error()), testing::ContainsRegex("^timeout.*\"shop\""));
  hub.node->resume();
  job.start(quick({hub.address()}));
  ASSERT_TRUE(job.replica.keyspace("unheld").update([](Update& tx) { tx.counter("jobs").add(1); }));
  EXPECT_THAT(to_string(job.node->stop_within(patience).error()),
              testing::ContainsRegex("^no_peer.*\"unheld\""));
  EXPECT_EQ(hub.get("result"), Value("42"));
}

TEST(Stop, SurvivesALoopWhoseHandlesTheAppHasClosed) {
  const Peer other(quick());
  Peer app;
  auto loop = std::make_unique<uv_loop_t>();
  ASSERT_EQ(uv_loop_init(loop.get()), 0);
  NodeOptions options = quick({other.address()});
  options.loop = loop.get();
  app.start(options);
  ASSERT_TRUE(
      eventually([&] { return uv_run(loop.get(), UV_RUN_NOWAIT) != 0 && app.replica.check_ready(); }));
  const uv_walk_cb close = [](uv_handle_t* handle, void*) {
    if (uv_is_closing(handle) == 0) uv_close(handle, nullptr);
  };
  uv_walk(loop.get(), close, nullptr);
  uv_run(loop.get(), UV_RUN_DEFAULT);
  ASSERT_EQ(uv_loop_close(loop.get()), 0);
  loop.reset();
  app.put("late", "1");
  EXPECT_FALSE(app.node->stop_within(patience));
  EXPECT_TRUE(app.node->peers().empty());
}

TEST(Leave, EndsAMembershipInMemoryAndFailsForTheLastCopy) {
  Peer first(quick());
  Peer second(quick({first.address()}));
  ASSERT_TRUE(second.replica.add_member(second.replica.member_id()));
  ASSERT_TRUE(eventually([&] { return first.replica.members().value().size() == 1; }));
  second.put("route", "1");
  EXPECT_TRUE(second.node->leave_within(patience));
  EXPECT_TRUE(first.replica.members().value().empty());
  ASSERT_TRUE(eventually([&] { return first.node->peers().empty(); }));
  EXPECT_EQ(first.node->leave_within(patience).error().code, Errc::no_peer);
}

// A hub in a file, which has the only copy of one write.
class LastingHub : public testing::Test {
 protected:
  LastingHub() {
    old.start(quick());
    old.put("route", "1");
  }
  void join(Peer& heir, NodeOptions options = quick()) {
    options.join = {old.address()};
    heir.start(std::move(options));
    ASSERT_TRUE(heir.node->wait_until_synced(patience) && old.node->wait_until_synced(patience));
  }

  const Folder folder;
  Peer old{folder / "old.db"};
};

TEST_F(LastingHub, CountsNeitherAnEphemeralHubNorOneInMemory) {
  Peer instance(folder / "instance.db"), in_memory;
  join(instance, ephemeral());
  join(in_memory);
  ASSERT_TRUE(eventually([&] { return HealthAdmin(in_memory.replica).addresses().size() == 1; }));
  EXPECT_EQ(last_copies_at(old), "shop unheld");
  EXPECT_THAT(outcome_of(DropAdmin(old.replica).drop_copies(std::vector<std::string>{"shop"}, patience)),
              testing::ContainsRegex("^no_peer.*no disk would keep"));
  EXPECT_THAT(outcome_of(old.node->leave_within(patience)),
              testing::ContainsRegex("^no_peer.*no disk would"));
  ASSERT_TRUE(eventually([&] { return in_memory.connected() <= 1; }));
  EXPECT_EQ(HealthAdmin(in_memory.replica).addresses().size(), 1U) << "It is expected back.";
  old.start(quick());
  EXPECT_TRUE(old.node->leave_with(0ms, {.force = true}));
  EXPECT_EQ(old.log.count(LogLevel::warning, "leaves without a proof"), 1U);
}

TEST_F(LastingHub, CountsNoHubWhoseDatabaseIsGone) {
  Peer heir(folder / "heir.db");
  join(heir);
  EXPECT_EQ(last_copies_at(old), "");
  std::filesystem::remove(folder / "heir.db");
  EXPECT_THAT(outcome_of(old.node->leave_within(patience)), HasSubstr("has lost its store"));
}

TEST_F(LastingHub, LetsItsHeirReadAgainForEachRequest) {
  Peer heir(folder / "heir.db");
  join(heir);
  ASSERT_EQ(last_copies_at(old), "");
  const auto answered_at = old.replica.now().monotonic;
  ASSERT_TRUE(eventually([&] { return old.replica.now().monotonic > answered_at; }));
  const auto read_before = heir.replica.metrics().leaves_scrubbed;
  EXPECT_EQ(outcome_of(old.node->leave_within(patience)), "ok");
  EXPECT_GT(heir.replica.metrics().leaves_scrubbed, read_before);
}

TEST_F(LastingHub, LeavesToARestoredHubUnderSteadyWrites) {
  ASSERT_TRUE(old.replica.backup(folder / "heir.db"));
  Peer heir(folder / "heir.db");
  join(heir);
  std::atomic<bool> is_over = false;
  std::thread writer([&] { eventually([&] { return heir.put("busy", "v").empty() || is_over; }); });
  const Version last = old.put("route", "2");
  EXPECT_EQ(outcome_of(old.node->leave_within(patience)), "ok");
  EXPECT_TRUE(heir.has(last));
  EXPECT_GT(heir.replica.metrics().leaves_scrubbed, 0U);
  is_over = true;
  writer.join();
}

TEST_F(LastingHub, BringsBackAFileThatItsHeirHasLost) {
  const std::string reference = old.shop.attach("a photo", "image/png").value();
  old.put("photo", reference);
  Peer heir(folder / "heir.db");
  join(heir);
  ASSERT_TRUE(eventually([&] { return old.shop.file(reference).status().copies == 2; }));
  std::vector<std::filesystem::path> stored;
  for (const auto& each : std::filesystem::recursive_directory_iterator(folder / ""))
    if (each.path().string().find("heir.db") != std::string::npos && each.is_regular_file() &&
        each.file_size() == 7)
      stored.push_back(each.path());
  ASSERT_EQ(stored.size(), 1U);
  std::filesystem::remove(stored.front());
  EXPECT_EQ(outcome_of(old.node->leave_within(patience)), "ok");
  EXPECT_EQ(heir.shop.file(reference).read().value_or(""), "a photo");
}

TEST_F(LastingHub, KeepsTheMajoritiesOfVotersAndMembers) {
  Peer heir(folder / "heir.db");
  join(heir);
  for (const Peer* member : {&old, &heir}) ASSERT_TRUE(old.replica.add_member(member->replica.member_id()));
  ASSERT_TRUE(eventually([&] { return old.connected() == 1; }));
  EXPECT_THAT(outcome_of(old.node->leave_within(patience)), HasSubstr("only 1 of 2 members"));
  ASSERT_TRUE(old.replica.found("agreed/locks"));
  old.start(quick());
  EXPECT_THAT(outcome_of(old.node->leave_within(patience)), HasSubstr("the voters of \"agreed/locks\""));
}

TEST_F(LastingHub, StaysIfTheMembersHaveLostTheirMajorityAlready) {
  Peer heir(folder / "heir.db");
  join(heir);
  const Peer away, also_away;
  for (const Peer* member : {&std::as_const(old), &away, &also_away})
    ASSERT_TRUE(old.replica.add_member(member->replica.member_id()));
  EXPECT_THAT(outcome_of(old.node->leave_within(patience)), HasSubstr("only 0 of 3 members"));
}

TEST_F(LastingHub, IsNoHeirOfWorkThatADeviceHasSetAside) {
  Peer till(folder / "till.db");
  till.start(attached({old.address()}));
  ASSERT_TRUE(till.node->wait_until_synced(patience));
  EXPECT_EQ(last_copies_at(till), "");
  till.node->stop();
  EXPECT_EQ(last_copies_at(till, 0ms), "shop unconfirmed");
  till.put("order", "tea");
  EXPECT_EQ(last_copies_at(till, 0ms), "shop unsent");
  ASSERT_TRUE(till.replica.start_over("shop"));
  till.start(attached({old.address()}));
  EXPECT_EQ(last_copies_at(till), "shop set_aside");
  EXPECT_THAT(outcome_of(till.node->leave_within(patience)), testing::ContainsRegex("^denied.*set aside"));
}

TEST(Ephemeral, ADeviceHandsOverWhatAnEarlierHubHadAcknowledged) {
  Peer first(ephemeral());
  first.put("theirs", "1");
  NodeOptions options = attached({first.address()});
  options.ephemeral = true;
  Peer device(options);
  const Version written = device.put("own", "1");
  ASSERT_TRUE(device.node->wait_until_synced(patience));
  first.node.reset();
  EXPECT_THAT(outcome_of(device.node->stop_within(50ms)), HasSubstr("all changes in \"shop\""));
  const Peer successor(ephemeral());
  options.attach = {successor.address()};
  device.start(options);
  EXPECT_EQ(outcome_of(device.node->stop_within(patience)), "ok");
  EXPECT_TRUE(successor.has(written) && successor.get("theirs") == Value("1"));
}

TEST(Ephemeral, ADeviceSetsAllAsideIfItStartsOverAfterItsHubsHaveGone) {
  Peer hub(ephemeral());
  Peer device(attached({hub.address()}));
  device.put("order", "tea");
  ASSERT_TRUE(device.node->wait_until_synced(patience));
  EXPECT_EQ(device.replica.only_here("shop").value(), "{}");
  hub.node.reset();
  ASSERT_TRUE(eventually([&] { return !device.shop.delivery().connected; }));
  EXPECT_THAT(device.replica.start_over("shop").value(), HasSubstr("tea"));
  EXPECT_EQ(device.replica.count_set_aside().value(), 1U);
}

TEST(Leave, AcknowledgesNothingThatItDoesNotHandOver) {
  const auto patient = [](NodeOptions options) {
    options.dead_after = std::chrono::minutes(5);
    return options;
  };
  Peer staying(patient(quick()));
  Peer leaving(patient(quick({staying.address()})));
  Peer device(patient(attached({leaving.address()})));
  ASSERT_TRUE(leaving.replica.add_member(leaving.replica.member_id()));
  ASSERT_TRUE(eventually([&] { return leaving.connected() == 2; }));
  device.put("route", "1");
  ASSERT_TRUE(
      eventually([&] { return staying.get("route") == Value("1") && leaving.get("route") == Value("1"); }));

  // An update that doesn't end makes the staying hub stand still, so the other one must wait.
  std::promise<void> frozen, thawed;
  auto freezing = std::async(std::launch::async, [&] {
    return staying.replica.keyspace("other").update([&](Update&) {
      frozen.set_value();
      thawed.get_future().wait();
    });
  });
  frozen.get_future().wait();
  auto left = std::async(std::launch::async, [&] { return leaving.node->leave_within(patience); });
  EXPECT_TRUE(eventually([&] { return leaving.replica.members().value().empty(); }));
  device.put("route", "2");
  EXPECT_FALSE(device.node->stop_within(500ms));
  EXPECT_EQ(leaving.get("route"), Value("1"));
  thawed.set_value();
  EXPECT_TRUE(left.get());

  // The pause ends with the node.
  staying.put("route", "3");
  const Result<Node> again = Node::start(leaving.replica, quick({staying.address()}));
  EXPECT_TRUE(eventually([&] { return leaving.get("route") == Value("3"); }));
}

TEST(Ephemeral, IsNotStoredAndLeavesAtEachStop) {
  Peer hub(quick());
  Peer instance(ephemeral({hub.address()}));
  ASSERT_TRUE(eventually([&] { return hub.connected() == 1; }));
  ASSERT_TRUE(instance.node->wait_until_synced(patience));
  EXPECT_TRUE(eventually([&] { return hub.peers(State::connected).at(0).ephemeral; }));
  EXPECT_EQ(hub.node->metrics().addresses.kept, 0U);
  instance.node.reset();
  EXPECT_TRUE(eventually([&] { return hub.node->peers().empty() && codes_at(hub).empty(); }));
}

TEST(Ephemeral, HandsItsFilesOnThroughEachGeneration) {
  const std::string photo(2 << 20, 'x');
  for (const bool is_device : {false, true}) {
    const Folder folder;
    std::deque<Peer> hubs;
    const auto add_hub = [&] {
      const std::vector<std::string> seeds =
          hubs.empty() ? std::vector<std::string>() : std::vector{hubs.back().address()};
      hubs.emplace_back(folder / (std::to_string(hubs.size()) + ".db")).start(ephemeral(seeds));
    };
    add_hub();
    NodeOptions options = is_device ? attached({hubs[0].address()}) : quick({hubs[0].address()});
    options.ephemeral = true;
    Peer writer(folder / "writer.db");
    writer.start(options);
    ASSERT_TRUE(writer.node->wait_until_synced(patience));
    const std::string reference = writer.shop.attach(photo, "image/png").value();
    writer.put("photo", reference);

    ASSERT_TRUE(writer.node->stop_within(patience));
    EXPECT_EQ(hubs[0].shop.file(reference).read().value_or("").size(), photo.size()) << is_device;
    add_hub();
    ASSERT_TRUE(hubs[1].node->wait_until_synced(patience));
    ASSERT_TRUE(hubs[0].node->stop_within(patience));
    EXPECT_EQ(hubs[1].shop.file(reference).read().value_or("").size(), photo.size()) << is_device;
  }
}

TEST(Ephemeral, NamesTheFilesThatNoHubTakes) {
  const Folder folder;
  const FileLimits no_room{.disk_free_bytes_min = std::uint64_t{1} << 62};
  Replica hub =
      Replica::open({.path = folder / "hub.db", .hold = {""}, .files = {.limits = no_room}}).value();
  const Node node = Node::start(hub, quick()).value();
  Peer instance(folder / "instance.db");
  instance.start(ephemeral({node.address()}));
  instance.put("photo", instance.shop.attach("a photo", "image/png").value());
  ASSERT_TRUE(instance.node->wait_until_synced_with(patience, {.strict = false}));
  EXPECT_THAT(instance.node->wait_until_synced(0ms).error().detail, HasSubstr("attached file of \"shop\""));
  const Result<void> stopped = instance.node->stop_within(0ms);
  ASSERT_FALSE(stopped);
  EXPECT_THAT(to_string(stopped.error()), HasSubstr("attached files in \"shop\""));
}

TEST(Ephemeral, IsForgottenOnlyByTheMajority) {
  NodeOptions options = ephemeral();
  options.forget_after = 1ms;
  Peer hasty(options);
  Peer patient(ephemeral({hasty.address()}));
  options.join = {hasty.address()};
  Peer lost(options);
  ASSERT_TRUE(eventually(
      [&] { return lost.connected() == 2 && patient.connected() == 2 && hasty.connected() == 2; }));
  ASSERT_TRUE(lost.node->wait_until_synced(patience));
  lost.node->pause();
  EXPECT_TRUE(eventually([&] { return hasty.node->peers().size() == 1; }));
  EXPECT_TRUE(eventually([&] { return codes_at(patient) == "hubs_vanished "; })) << codes_at(patient);
  EXPECT_TRUE(eventually([&] { return codes_at(lost).find("cut_off") != std::string::npos; }));
  EXPECT_EQ(lost.node->metrics().addresses.known, 2U);
  lost.node->resume();
  EXPECT_TRUE(eventually([&] { return lost.connected() == 2 && codes_at(lost).empty(); }));
}

TEST(Ephemeral, IsNeitherMemberNorVoter) {
  Peer instance(ephemeral());
  EXPECT_THAT(instance.replica.add_member(instance.replica.member_id()).error().detail,
              HasSubstr("ephemeral"));
  EXPECT_THAT(instance.replica.found("agreed/locks").error().detail, HasSubstr("ephemeral"));
  EXPECT_THAT(instance.replica.voter_id("agreed/locks").error().detail, HasSubstr("ephemeral"));
  Peer lasting;
  ASSERT_TRUE(lasting.replica.found("agreed/locks"));
  EXPECT_THAT(Node::start(lasting.replica, ephemeral()).error().detail, HasSubstr("a voter of agreed/locks"));
  ASSERT_TRUE(lasting.replica.add_member(lasting.replica.member_id()));
  EXPECT_THAT(Node::start(lasting.replica, ephemeral()).error().detail, HasSubstr("a member"));
}

TEST(Ephemeral, HasALogThatItsDataBounds) {
  Peer instance(ephemeral());
  const Version first = instance.put("route", "1");
  for (int i = 0; i < 40; ++i) instance.put("route", std::string(50'000, 'x') + std::to_string(i));
  EXPECT_FALSE(instance.shop.logged_changes_since(first));
}

TEST(Ephemeral, ManyLivesAreAFindingUntilTheKeyspaceIsReplaced) {
  NodeOptions options = quick();
  tune(options).session.limits.actors_max = 8;
  Peer hub(options);
  for (int life = 0; life < 4; ++life) {
    EXPECT_THAT(codes_at(hub), testing::Not(HasSubstr("writers_many")));
    Peer instance(ephemeral({hub.address()}));
    instance.put("route", "1");
    ASSERT_TRUE(instance.node->stop_within(patience));
  }
  EXPECT_THAT(codes_at(hub), HasSubstr("writers_many"));
  ASSERT_TRUE(hub.replica.drop_keyspace("shop", {.last_copy = true}));
  EXPECT_THAT(codes_at(hub), testing::Not(HasSubstr("writers_many")));
}

TEST(AbsentHubs, TakeAFewFindings) {
  const std::deque<DeadPort> dead(20);
  Peer hub(quick());
  for (const DeadPort& each : dead) ASSERT_TRUE(hub.node->join(each.address()));
  ASSERT_TRUE(eventually([&] { return hub.node->peers().size() == 20; }));
  std::vector<Finding> found;
  ASSERT_TRUE(eventually([&] {
    found = hub.replica.findings();
    return !found.empty() && found.back().what.starts_with("15 more hubs are away");
  }));
  EXPECT_EQ(found.size(), 6U);
}

TEST(Ephemeral, ANodeAtTheAddressOfALastingHubDoesNotHideThatItIsAway) {
  Peer hub(quick());
  Peer lasting(quick({hub.address()}));
  ASSERT_TRUE(lasting.node->wait_until_synced(patience));
  NodeOptions options = ephemeral({hub.address()});
  options.listen = lasting.address();
  lasting.node.reset();
  Peer tenant(options);
  ASSERT_TRUE(tenant.node->wait_until_synced(patience));
  const auto is_missed = [&] { return codes_at(hub).find("hub_away") != std::string::npos; };
  EXPECT_TRUE(eventually([&] { return hub.connected() == 1 && is_missed(); }));
  tenant.node.reset();
  EXPECT_TRUE(eventually([&] { return hub.connected() == 0 && is_missed(); }));
  ASSERT_TRUE(hub.node->forget(options.listen));
  EXPECT_TRUE(eventually([&] { return is_healthy(hub.replica.findings()); })) << codes_at(hub);
}

}  // namespace
}  // namespace syncline::test::leaving

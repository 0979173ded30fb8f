// Instances, devices and lasting hubs of a service that stop at a bad moment.
#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "net/profile.h"
#include "tests/net/virtual/world.h"
#include "tests/support/folder.h"

namespace syncline::lives::stopping {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

class Stopping : public testing::Test {
 protected:
  struct Pod {
    virt::Process& process;
    std::optional<ServiceInstance> instance{};
    std::string warnings{};
    std::string outcome = "still stopping";
    virt::Micros stop_took{0};

    std::string address() const { return process.machine().ip() + ":7946"; }
  };

  Stopping() { world_.network().set_delay(10ms); }

  static ProfileOptions instance() {
    ProfileOptions options =
        instance_options({.cluster = "edge", .peers = {"peers.test:7946"}, .listen = "0.0.0.0:7946"});
    options.node.insecure_plaintext = true;
    return options;
  }
  ProfileOptions lasting_hub() {
    ProfileOptions options = instance();
    options.replica.path = folder_ / (std::to_string(++files_) + ".db");
    options.replica.files.limits.disk_free_bytes_min = 0;
    options.node.ephemeral = false;
    return options;
  }
  static ProfileOptions device() {
    ProfileOptions options = instance();
    options.node.attach = std::exchange(options.node.join, {});
    options.node.listen.clear();
    return options;
  }

  // The name lists each hub for good, like a cache that lags.
  Pod& start(ProfileOptions options) {
    Pod& pod = *new Pod{world_.start_process(world_.add_machine())};  // The end of the world abandons it.
    if (options.node.attach.empty()) listed_.push_back(pod.process.machine().ip());
    world_.names().set_records("peers.test", listed_);
    options.replica.log = [&pod](LogLevel level, std::string_view text, const auto& /*fields*/) {
      if (level == LogLevel::warning) pod.warnings.append(text).append("\n");
    };
    world_.as(pod.process, [&] { pod.instance = start_instance_with(std::move(options)).value(); });
    return pod;
  }
  // Starts the first hub of a cluster, with one visit.
  Pod& begin_cluster(ProfileOptions options) {
    Pod& pod = start(std::move(options));
    world_.as(pod.process, [&] { pod.instance->node.bootstrap().value(); });
    visit(pod);
    return pod;
  }
  Pod& join(ProfileOptions options) {
    Pod& pod = start(std::move(options));
    world_.pass_time(5s);
    EXPECT_EQ(visits_at(pod), 1);
    return pod;
  }

  void visit(Pod& pod) {
    world_.as(pod.process, [&] {
      pod.instance->replica.keyspace("app").update([](Update& tx) { tx.counter("visits").add(1); }).value();
    });
  }
  std::int64_t visits_at(Pod& pod) {
    return world_.as(pod.process,
                     [&] { return pod.instance->replica.keyspace("app").counter("visits").total().value(); });
  }
  std::vector<std::string> hubs_of(Pod& pod) {
    std::vector<std::string> linked;
    for (const PeerState& peer : world_.as(pod.process, [&] { return pod.instance->node.peers(); }))
      if (peer.state == PeerState::State::connected) linked.push_back(peer.address);
    return linked;
  }
  // Returns at once. The pod stops within ten seconds.
  void begin_stop(Pod& pod) {
    const auto stop = [this, &pod] {
      const virt::Micros began = world_.age();
      const Result<void> stopped = pod.instance->node.stop_within(10s);
      pod.stop_took = world_.age() - began;
      pod.outcome = stopped ? "ok" : to_string(stopped.error());
    };
    virt::Scheduler& scheduler = virt::Scheduler::get();
    scheduler.detach(world_.as(pod.process, [&] { return scheduler.start(stop); }));
  }
  std::string stop(Pod& pod) {
    begin_stop(pod);
    world_.pass_time(12s);
    return pod.outcome;
  }
  void vanish(Pod& pod) {
    pod.process.machine().set_up(false);
    world_.kill(pod.process);
  }

  Folder folder_{virt::place_for_files()};
  virt::World world_{1};
  std::vector<std::string> listed_;
  int files_ = 0;
};

// ---- the last hub ----

TEST_F(Stopping, TheLastHubHandsOverToOneThatStartsLater) {
  Pod* last = &begin_cluster(instance());
  for (const auto delay : {2s, 7s}) {
    begin_stop(*last);
    world_.pass_time(delay);
    listed_ = {last->process.machine().ip()};
    Pod& successor = start(instance());
    world_.pass_time(40s);
    EXPECT_EQ(last->outcome, "ok");
    EXPECT_EQ(visits_at(successor), 1);
    last = &successor;
    listed_ = {last->process.machine().ip()};
  }
}

TEST_F(Stopping, TheLastHubFindsASuccessorAlthoughTheNameHasDroppedIt) {
  Pod& last = begin_cluster(instance());
  world_.pass_time(5s);
  begin_stop(last);
  world_.pass_time(7500ms);
  listed_.clear();
  Pod& successor = start(instance());
  world_.pass_time(4s);
  EXPECT_EQ(last.outcome, "ok");
  EXPECT_EQ(visits_at(successor), 1);
}

TEST_F(Stopping, TheLastTwoHubsBothFindNoPeerAlthoughTheNameStillListsThem) {
  Pod& first = begin_cluster(instance());
  Pod& second = join(instance());
  begin_stop(first);
  EXPECT_THAT(stop(second), StartsWith("no_peer"));
  EXPECT_THAT(first.outcome, StartsWith("no_peer"));
  EXPECT_GE(first.stop_took, 10s);
}

TEST_F(Stopping, TheLastInstanceRepairsDamageThatTheLastingHubHasNotNoticed) {
  const ProfileOptions options = lasting_hub();
  Pod& hub = begin_cluster(options);
  Pod& last = join(instance());
  world_.as(hub.process, [&] {
    hub.instance->replica.keyspace("app").update([](Update& tx) { tx.reg("note").set("intact"); }).value();
  });
  world_.pass_time(5s);
  world_.as(hub.process, [&] { hub.instance->replica.purge().value(); });
  world_.pass_time(5s);
  std::fstream file(options.replica.path, std::ios::binary | std::ios::in | std::ios::out);
  const std::size_t place = (std::ostringstream() << file.rdbuf()).str().find("intact");
  ASSERT_NE(place, std::string::npos);
  file.seekp(static_cast<std::streamoff>(place)) << "rotten" << std::flush;

  EXPECT_EQ(stop(last), "ok");
  EXPECT_LT(last.stop_took, 5s);
  world_.as(hub.process, [&] { hub.instance.reset(); });
  Pod& restarted = start(options);
  world_.as(restarted.process, [&] {
    EXPECT_THAT(restarted.instance->replica.scrub().value().quarantined, testing::IsEmpty());
    EXPECT_EQ(restarted.instance->replica.keyspace("app").reg("note").value().value_or(Value()),
              Value("intact"));
  });
}

TEST_F(Stopping, AHubThatExpectsNoSuccessorFailsAtOnce) {
  ProfileOptions options = instance();
  options.node.join.clear();
  options.node.bootstrap_after.reset();
  Pod& alone = start(options);
  visit(alone);
  EXPECT_THAT(stop(alone), StartsWith("no_peer"));
  EXPECT_LT(alone.stop_took, 100ms);
}

TEST_F(Stopping, APlainStopWaitsForNoSuccessor) {
  Pod& last = begin_cluster(instance());
  world_.pass_time(5s);
  const virt::Micros began = world_.age();
  world_.as(last.process, [&] { last.instance->node.stop(); });
  EXPECT_LT(world_.age() - began, 100ms);
  EXPECT_THAT(last.warnings, HasSubstr("changes may end with this process"));
}

TEST_F(Stopping, AHubInMemoryStopsQuietlyWithAnHeirOrAlone) {
  ProfileOptions options = instance();
  options.node.ephemeral = false;
  Pod& writer = begin_cluster(options);
  Pod& reader = join(options);
  EXPECT_EQ(stop(writer), "ok");
  EXPECT_EQ(stop(reader), "ok");
  EXPECT_THAT(writer.warnings + reader.warnings, testing::Not(HasSubstr("with this process")));
}

TEST_F(Stopping, ADeviceInMemoryWaitsForItsFirstLinkAndFailsWithoutOne) {
  Pod& hub = begin_cluster(lasting_hub());
  const auto write_and_stop = [&] {
    virt::Process& process = world_.start_process(world_.add_machine());
    return world_.as(process, [&] {
      Replica replica = Replica::open().value();
      Node node =
          Node::start(replica, {.cluster = "edge", .attach = {hub.address()}, .insecure_plaintext = true})
              .value();
      replica.keyspace("app").update([](Update& tx) { tx.counter("visits").add(1); }).value();
      return node.checked_stop().has_value();
    });
  };
  EXPECT_TRUE(write_and_stop());
  EXPECT_EQ(visits_at(hub), 2);
  vanish(hub);
  EXPECT_FALSE(write_and_stop());
}

TEST_F(Stopping, ADeviceThatIsAttachedElsewhereLeavesItsFormerHub) {
  const auto lone_hub = [this] {
    ProfileOptions options = lasting_hub();
    options.node.join.clear();
    return options;
  };
  Pod& former = begin_cluster(lone_hub());
  Pod& next = begin_cluster(lone_hub());
  for (Pod* const hub : {&former, &next}) {
    world_.as(world_.start_process(world_.add_machine()), [&] {
      Replica replica = Replica::open({.path = folder_ / "device.db"}).value();
      Node node =
          Node::start(replica, {.cluster = "edge", .attach = {hub->address()}, .insecure_plaintext = true})
              .value();
      replica.keyspace("app").update([](Update& tx) { tx.counter("visits").add(10); }).value();
      EXPECT_TRUE(node.wait_until_synced(10s));
      EXPECT_EQ(node.peers().size(), 1U);
    });
  }
  EXPECT_EQ(visits_at(former), 11);
  EXPECT_EQ(visits_at(next), 22);
}

// ---- hubs that don't answer ----

TEST_F(Stopping, AHubThatReturnsIsDialledAtOnce) {
  ProfileOptions unreachable = instance();
  unreachable.node.listen.clear();
  Pod& hub = begin_cluster(lasting_hub());
  for (const auto away : {60s, 64s, 68s, 72s}) {
    Pod& writer = start(unreachable);
    world_.pass_time(5s);
    world_.as(hub.process, [&] { hub.instance->node.pause(); });
    world_.pass_time(away);
    visit(writer);
    begin_stop(writer);
    world_.pass_time(3s);
    world_.as(hub.process, [&] { hub.instance->node.resume(); });
    world_.pass_time(1s);
    EXPECT_EQ(writer.outcome, "ok");
  }
  EXPECT_EQ(visits_at(hub), 5);
}

TEST_F(Stopping, AFrozenHubDoesNotHoldUpAProvenStop) {
  Pod& leaving = begin_cluster(instance());
  Pod& heir = join(instance());
  world_.freeze(join(instance()).process);
  visit(leaving);
  EXPECT_EQ(stop(leaving), "ok");
  EXPECT_LT(leaving.stop_took, 5s);
  EXPECT_EQ(visits_at(heir), 2);
}

TEST_F(Stopping, TheOnlyHeirMayBeFrozenForAWhile) {
  Pod& leaving = begin_cluster(instance());
  Pod& heir = join(instance());
  world_.freeze(heir.process);
  visit(leaving);
  begin_stop(leaving);
  world_.pass_time(7s);
  world_.thaw(heir.process);
  world_.pass_time(2s);
  EXPECT_EQ(leaving.outcome, "ok");
  EXPECT_EQ(visits_at(heir), 2);
}

TEST_F(Stopping, ADeviceWhoseHubsHaveJustVanishedFindsAnother) {
  std::vector<Pod*> hubs{&begin_cluster(instance())};
  while (hubs.size() < 4) hubs.push_back(&join(instance()));
  Pod& writer = join(device());
  const std::vector<std::string> linked = hubs_of(writer);
  ASSERT_EQ(linked.size(), 2U);
  std::erase_if(hubs, [&](Pod* hub) {
    if (std::ranges::count(linked, hub->address()) == 0) return false;
    vanish(*hub);
    return true;
  });
  ASSERT_EQ(hubs.size(), 2U);
  visit(writer);
  EXPECT_EQ(stop(writer), "ok");
  EXPECT_LT(writer.stop_took, 5s);
  EXPECT_EQ(visits_at(*hubs.front()), 2);
}

// ---- an ephemeral device after its hubs ----

TEST_F(Stopping, ADeviceNeedsNoProofOfWhatALastingHubHad) {
  Pod& hub = begin_cluster(lasting_hub());
  Pod& fleeting = join(instance());
  Pod& reader = join(device());
  Pod& writer = join(device());
  visit(writer);
  world_.pass_time(3s);
  EXPECT_EQ(stop(hub), "ok");
  EXPECT_THAT(stop(fleeting), StartsWith("timeout"));
  for (Pod* const each : {&reader, &writer}) {
    EXPECT_EQ(stop(*each), "ok");
    EXPECT_LT(each->stop_took, 100ms);
  }
}

TEST_F(Stopping, ADeviceTakesTheLastWordOfAFrozenLastingHub) {
  Pod& hub = begin_cluster(lasting_hub());
  Pod& reader = join(device());
  world_.freeze(hub.process);
  EXPECT_EQ(stop(reader), "ok");
  EXPECT_LT(reader.stop_took, 5s);
}

TEST_F(Stopping, ADeviceFailsWithWhatNoLastingHubHad) {
  Pod& hub = begin_cluster(lasting_hub());
  Pod& fleeting = join(instance());
  Pod& reader = join(device());
  EXPECT_EQ(stop(hub), "ok");
  visit(fleeting);
  world_.pass_time(3s);
  ASSERT_EQ(visits_at(reader), 2);
  vanish(fleeting);
  EXPECT_THAT(stop(reader), StartsWith("timeout"));
}

TEST_F(Stopping, ADeviceFailsWithALaterWriteOfItsOwn) {
  Pod& hub = begin_cluster(lasting_hub());
  Pod& writer = join(device());
  EXPECT_EQ(stop(hub), "ok");
  visit(writer);
  EXPECT_THAT(stop(writer), StartsWith("timeout"));
}

TEST_F(Stopping, ADeviceFailsAfterAHubInMemory) {
  ProfileOptions in_memory = lasting_hub();
  in_memory.replica.path.clear();
  Pod& hub = begin_cluster(in_memory);
  Pod& reader = join(device());
  EXPECT_EQ(stop(hub), "ok");
  EXPECT_THAT(stop(reader), StartsWith("timeout"));
}

TEST_F(Stopping, ADeviceDistrustsALastingHubThatWasReplaced) {
  Pod& hub = begin_cluster(lasting_hub());
  Pod& reader = join(device());
  EXPECT_EQ(stop(hub), "ok");
  listed_.clear();
  ProfileOptions without_data = lasting_hub();
  without_data.replica.hold.clear();
  Pod& replacement = start(without_data);
  world_.pass_time(30s);
  ASSERT_EQ(hubs_of(reader).size(), 1U);
  EXPECT_EQ(stop(replacement), "ok");
  EXPECT_THAT(stop(reader), StartsWith("timeout"));
}

}  // namespace
}  // namespace syncline::lives::stopping

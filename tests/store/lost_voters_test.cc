// Voters that return without their vote are named again, and a keyspace whose voters are lost is recovered.
#include <algorithm>
#include <future>
#include <list>
#include <optional>

#include "crdt/bounded_counter.h"
#include "store/agreed/leases/lease_table.h"
#include "store/agreed/successions.h"
#include "store/agreed/voter_admin.h"
#include "store/disk/journal/journal.h"
#include "store/open/peer_link.h"
#include "sync/names/names.h"
#include "tests/store/file_fixture.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

class LostVoters : public FileTest {
 protected:
  // An empty path opens the hub in memory.
  Replica open_hub(const std::string& at = {}, std::shared_ptr<RecordStore> store = nullptr) {
    seed += 10;
    Replica hub = open(at, {.store = std::move(store), .host_runs = true});
    hub.declare_hub();
    return hub;
  }
  // Carries frames, and lets these replicas do what is due.
  void pass(std::chrono::milliseconds time, const std::vector<Replica*>& replicas) {
    for (auto passed = 0ms; passed < time; passed += 100ms) {
      clock.advance(100ms);
      for (Replica* const each : replicas) {
        VoterAdmin(*each).tend();
        each->run();
      }
      for (int round = 0; round < 3; ++round) {
        for (Wire& wire : wires) {
          wire.run();
          EXPECT_TRUE(wire.drain());
        }
      }
    }
  }
  void link(Replica& a, Replica& b, const SessionSetup& options = {}) {
    a.keyspace(registry);
    b.keyspace(registry);
    wires.emplace_back(clock, a, b, options);
  }
  void name_voters(Replica& voter, const std::vector<ActorId>& ids) {
    auto named = std::async(std::launch::async, [&] { return voter.set_voters(registry, ids, 60s); });
    while (named.wait_for(1ms) != std::future_status::ready) pass(100ms, {});
    must(named.get());
  }
  // A backup of a file that is closed.
  std::string copy_of(const std::string& from) {
    std::string to = folder / ("copy" + std::to_string(++seed));
    copy(from, to);
    return to;
  }
  void TearDown() override { wires.clear(); }

  std::list<Wire> wires;
};

// ---- a voter returns ----

// Ada, Bob and Cleo are the voters. Cleo has a file, and is closed.
class ReturningVoter : public LostVoters {
 protected:
  ReturningVoter() {
    must(ada.found(registry));
    Replica cleo = open_hub(path);
    former = must(cleo.voter_id(registry));
    link(ada, bob);
    join(cleo);
    name_voters(ada, {must(ada.voter_id(registry)), must(bob.voter_id(registry)), former});
    pass(3s, {&ada, &bob, &cleo});
    part();
  }
  void join(Replica& hub) {
    link(ada, hub);
    link(bob, hub);
  }
  // Ends all links but that of Ada and Bob.
  void part() { wires.erase(std::next(wires.begin()), wires.end()); }
  bool is_named(Replica& hub) {
    return std::ranges::count(ada.voters(registry), must(hub.voter_id(registry))) == 1;
  }

  static constexpr auto long_enough = 3 * Successions::grace;
  Replica ada = open_hub(), bob = open_hub();
  ActorId former;
};

TEST_F(ReturningVoter, IsNamedAgainUnderANewId) {
  Replica moved = open_hub(copy_of(path));
  join(moved);
  pass(1s, {&moved});
  EXPECT_EQ(code_of(VoterAdmin(moved).check_seats()), "timeout");
  EXPECT_EQ(code_of(VoterAdmin(ada).check_seats()), "timeout");
  pass(long_enough, {&bob, &moved});  // Ada does nothing, like a hub of 0.5.
  EXPECT_TRUE(is_named(moved));
  EXPECT_THAT(ada.voters(registry),
              testing::AllOf(testing::SizeIs(3), testing::Not(testing::Contains(former))));
  must(VoterAdmin(moved).check_seats());
}

TEST_F(ReturningVoter, MayLoseItsProofAgainMeanwhile) {
  const std::string first = copy_of(path);
  {
    Replica moved = open_hub(first);
    join(moved);
    pass(1s, {&ada, &bob, &moved});
    part();
  }
  Replica again = open_hub(copy_of(first));
  join(again);
  pass(long_enough, {&ada, &bob, &again});
  EXPECT_TRUE(is_named(again));
}

TEST_F(ReturningVoter, StaysOutIfAnOperatorHasRemovedIt) {
  name_voters(ada, {must(ada.voter_id(registry)), must(bob.voter_id(registry))});
  Replica moved = open_hub(copy_of(path));
  join(moved);
  pass(long_enough, {&ada, &bob, &moved});
  EXPECT_FALSE(is_named(moved));
  must(VoterAdmin(moved).check_seats());
}

TEST_F(ReturningVoter, IsNotAskedForWithoutAMajority) {
  wires.clear();
  Replica moved = open_hub(copy_of(path));
  link(ada, moved);
  pass(long_enough, {&ada, &moved});
  must(VoterAdmin(moved).check_seats());
  EXPECT_EQ(ada.voting(registry).undecided_at, std::nullopt);
  link(ada, bob);
  pass(long_enough, {&ada, &bob, &moved});
  EXPECT_TRUE(is_named(moved));
}

TEST_F(ReturningVoter, LeavesTheSeatToAnOriginalThatIsLinked) {
  Replica clone = open_hub(copy_of(path)), cleo = open_hub(path);
  join(cleo);
  join(clone);
  pass(long_enough, {&ada, &bob, &clone});  // Cleo doesn't object, like a hub of 0.5.
  EXPECT_TRUE(is_named(cleo));
  EXPECT_FALSE(is_named(clone));
}

TEST_F(ReturningVoter, NeverGetsTheSeatOfAnOriginalThatHasObjected) {
  Replica clone = open_hub(copy_of(path)), cleo = open_hub(path);
  join(clone);
  link(bob, cleo);  // Ada can't see Cleo.
  pass(long_enough, {&ada, &bob, &cleo, &clone});
  wires.pop_back();
  pass(long_enough, {&ada, &bob, &clone});
  EXPECT_TRUE(is_named(cleo));
}

TEST_F(ReturningVoter, KeepsTheSeatWhenTheOriginalComesLate) {
  Replica clone = open_hub(copy_of(path)), cleo = open_hub(path);
  join(clone);
  pass(long_enough, {&ada, &bob, &clone});
  part();
  join(cleo);
  pass(long_enough, {&ada, &bob, &cleo});
  EXPECT_TRUE(is_named(clone));
  EXPECT_FALSE(is_named(cleo));
}

// A device can write any leaf of the votes, but only under an id with the prefix of its name.
TEST(Claims, CountOnlyUnderThePrefixOfTheVoter) {
  Engine engine{EngineOptions()};
  Council council(engine);
  const ActorId device = must(council.voter(registry, {}));
  ActorId sibling = device, stranger = device;
  ++sibling.bytes.back();
  ++stranger.bytes.front();
  const auto heirs_after_claim = [&](const ActorId& heir, const ActorId& voter) {
    Transaction open = engine.begin(*engine.find_keyspace(votes_about(registry)), {});
    open.put(open.open(leaf_key(Place(), vote_type, std::string(heir.view()) + "heir")), 0, voter.view());
    must(engine.commit(std::move(open)));
    return council.heirs(registry, voter);
  };
  EXPECT_EQ(heirs_after_claim(device, sibling), std::vector{device});
  EXPECT_THAT(heirs_after_claim(device, stranger), testing::IsEmpty());
  EXPECT_THAT(heirs_after_claim(stranger, stranger), testing::IsEmpty());
}

// ---- the voters are lost ----

// The only voter has a file, and is closed.
class RecoveredOrder : public LostVoters {
 protected:
  RecoveredOrder() {
    Replica hub = open_hub(path);
    must(hub.found(registry));
    change(hub, [](Update& tx) { tx.reg("name").set("Ada"); });
  }
  static void change(Replica& hub, absl::FunctionRef<void(Update&)> write) {
    must(hub.keyspace(registry).agree(write, 60s));
  }
  static std::uint64_t next_fence(Replica& hub) {
    change(hub, [](Update& tx) { take_key(tx, "lock", "holder", 1s); });
    std::uint64_t fence = 0;
    must(hub.keyspace(registry).read([&](Reader& reader) { fence = fence_of(reader, "lock"); }));
    return fence;
  }
  static std::string data_of(Replica& hub) {
    return must(hub.keyspace(registry).to_json({}, JsonTypes::always));
  }
  Replica recovered(const std::string& backup) {
    clock.advance(1s);
    Replica hub = open_hub(copy_of(backup));
    must(hub.recover(registry));
    return hub;
  }
};

TEST_F(RecoveredOrder, HasAllDataAndDecidesAgain) {
  std::string before;
  {
    Replica hub = open_hub(path);
    change(hub, [](Update& tx) {
      for (int key = 0; key < 600; ++key) tx.reg("key/" + std::to_string(key)).set(key);
      tx.counter("orders").add(7);
      tx.at<BoundedCounter>("seats").add(3);
      tx.set("tags").insert("red");
      tx.map("prices").set("tea", 3);
    });
    EXPECT_EQ(code_of(hub.recover(registry)), "aborted") << "its voter decides";
    EXPECT_EQ(code_of(hub.recover("agreed/unknown")), "no_peer");
    EXPECT_EQ(code_of(hub.recover("shop")), "invalid_argument");
    before = data_of(hub);
  }
  const std::string restored = copy_of(path);
  must(open_hub(restored).recover(registry));
  Replica hub = open_hub(restored);
  EXPECT_EQ(data_of(hub), before);
  change(hub, [](Update& tx) {
    tx.counter("orders").add(1);
    tx.at<BoundedCounter>("seats").spend(3);
  });
  EXPECT_EQ(must(hub.keyspace(registry).counter("orders").total()), 8);
}

TEST_F(RecoveredOrder, FencesRiseAfterEachRecoveryFromOneBackup) {
  const std::string backup = copy_of(path);
  Replica lost = open_hub(path);
  std::uint64_t last = 0;
  for (int i = 0; i < 5; ++i) last = next_fence(lost);
  for (int recovery = 0; recovery < 2; ++recovery) {
    Replica hub = recovered(backup);
    for (int i = 0; i < 3; ++i) {
      const std::uint64_t fence = next_fence(hub);
      EXPECT_GT(fence, std::exchange(last, fence));
    }
  }
  EXPECT_LT(last, std::uint64_t{1} << 53) << "JavaScript must be able to compare it";
}

TEST_F(RecoveredOrder, EndsTheLeasesThatItsCopyShows) {
  Replica hub = open(path);
  Keyspace locks = hub.keyspace(registry);
  const auto lease = locks.hold("lock", "holder", 1h, 60s);
  ASSERT_TRUE(lease);
  const auto require = [&](Update& tx) { lease->require(tx); };
  change(hub, require);
  must(VoterAdmin(hub).recover(registry, registry));
  EXPECT_EQ(code_of(locks.agree(require, 60s)), "aborted");
  EXPECT_EQ(code_of(locks.hold("lock", "next", 1h, 0ms)), "timeout") << "the former holder may still work";
}

TEST_F(RecoveredOrder, AFormerVoterSetsItsHistoryAsideAndFollows) {
  const std::string backup = copy_of(path);
  Replica former = open_hub(path), first = recovered(backup), second = recovered(backup);
  change(former, [](Update& tx) { tx.reg("only in the former").set(1); });
  change(first, [](Update& tx) { tx.reg("only in the first").set(1); });
  const std::string wanted = data_of(second);
  link(former, first);
  link(former, second);
  link(first, second);
  pass(10s, {&former, &first, &second});
  for (Replica* const hub : {&former, &first, &second}) {
    EXPECT_EQ(data_of(*hub), wanted);
    EXPECT_EQ(hub->voters(registry), std::vector{must(second.voter_id(registry))});
    EXPECT_FALSE(hub->voting(registry).is_founded_twice);
  }
  EXPECT_THAT(must(former.set_aside()).at(0).values, testing::HasSubstr("only in the former"));
  EXPECT_THAT(must(second.set_aside()), testing::IsEmpty());
}

// The golden device has just emptied the keyspace. The golden hub has decided more since its recovery.
TEST_F(RecoveredOrder, AReplicaThatLostNothingKeepsNoCopyAlsoAfterARestart) {
  const auto golden = [](const char* name) { return source_path("tests/store/golden_journal/") + name; };
  const auto hub_disk = must(Journal::open({})), device_disk = must(Journal::open({}));
  Replica hub = open_hub({}, hub_disk), device = open_hub({}, device_disk);
  must(hub.found(registry));
  change(hub, [](Update& tx) { tx.reg("name").set("Ada"); });
  link(hub, device);
  pass(1s, {&hub});
  wires.clear();
  must(VoterAdmin(hub).recover(registry, registry));
  change(hub, [](Update& tx) { tx.reg("name").set("Bob"); });
  link(hub, device);
  pass(1s, {&hub});
  ASSERT_THAT(VoterAdmin(device).follow_recoveries(), testing::SizeIs(2));
  wires.clear();
  const std::string at_hub = hub_disk->take_entry(true)->bytes,
                    at_device = device_disk->take_entry(true)->bytes;
  if (std::getenv("SYNCLINE_WRITE_GOLDEN_ORIGIN") != nullptr) {
    std::ofstream(golden("recovered-origin-1.journal"), std::ios::binary) << at_hub;
    std::ofstream(golden("former-order-1.journal"), std::ios::binary) << at_device;
  }
  for (const auto& saved :
       {std::pair(at_hub, at_device),
        std::pair(read(golden("recovered-origin-1.journal")), read(golden("former-order-1.journal")))}) {
    Replica recovered = open_hub({}, must(Journal::open(saved.first)));
    Replica follower = open_hub({}, must(Journal::open(saved.second)));
    EXPECT_THAT(must(follower.set_aside()), testing::SizeIs(1));
    link(recovered, follower);
    pass(3s, {&follower});
    wires.clear();
    EXPECT_EQ(must(follower.keyspace(registry).to_json()), R"({"name":"Bob"})");
    EXPECT_THAT(must(follower.set_aside()), testing::IsEmpty());
  }
}

TEST_F(RecoveredOrder, AFormerVoterDecidesNothingOnceItHasMetIt) {
  Replica hub = recovered(copy_of(path)), former = open_hub(path);
  link(former, hub);
  pass(1s, {});
  EXPECT_EQ(code_of(former.keyspace(registry).agree([](Update& tx) { tx.reg("late").set(1); }, 1s)),
            "no_peer");
}

TEST_F(RecoveredOrder, ReplacesNoOrderOfAnotherFounding) {
  Replica hub = recovered(path), other = open_hub();
  must(other.found(registry));
  link(hub, other);
  pass(3s, {&hub, &other});
  EXPECT_TRUE(other.voting(registry).is_founded_twice);
  EXPECT_EQ(data_of(other), "{}");
}

TEST_F(RecoveredOrder, OfALimitedPeerReplacesNothing) {
  Replica rogue = recovered(path), hub = open_hub(path);
  link(hub, rogue);
  with_session(wires.back().a(), &Session::limit_peer, AccessRules({{"*", Access::write}}, {}, true));
  pass(3s, {&hub});
  EXPECT_TRUE(hub.voting(registry).is_founded_twice);
  EXPECT_EQ(hub.voters(registry), std::vector{must(hub.voter_id(registry))});
}

// Takes some commits, and then no more, like the disk of a process that is killed.
class EndingStore : public MapStore {
 public:
  Result<void> commit(const Record& record) override {
    if (left && --*left < 0) return failure(Errc::storage, "the process has ended");
    return MapStore::commit(record);
  }
  std::optional<int> left;
};

TEST_F(RecoveredOrder, LosesNothingIfAnyCommitIsTheLast) {
  int kills = 0;
  for (bool has_ended = false; !has_ended; ++kills) {
    const auto disk = std::make_shared<EndingStore>();
    std::string before;
    {
      Replica hub = open_hub({}, disk);
      must(hub.found(registry));
      change(hub, [](Update& tx) { tx.counter("orders").add(7); });
      before = data_of(hub);
      disk->left = kills;
      has_ended = VoterAdmin(hub).recover(registry, registry).has_value();
    }
    disk->left.reset();
    Replica hub = open_hub({}, disk);
    EXPECT_EQ(data_of(hub), before) << kills;
    const std::uint64_t position = hub.keyspace(registry).version().entries().front().second;
    EXPECT_EQ(position >= Council::recovered_position_min, kills > 0) << kills;
  }
  EXPECT_GE(kills, 4);
}

}  // namespace
}  // namespace syncline

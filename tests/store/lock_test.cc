// A user's device locks a keyspace that its hubs deny, and gives nothing up for that (sync/border/README.md).
#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "store/core/links/pasted_keyspace.h"
#include "store/disk/journal/journal.h"
#include "store/members/deletion_holds.h"
#include "store/upkeep/upkeep_admin.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/grants/peer_roles.h"
#include "sync/replica/known_grants.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

class UsersDevice : public DeviceAndHub {
 protected:
  UsersDevice() {
    device_options = [this] { return ReplicaOptions{.store = journal, .host_runs = true}; };
    restart_from({});
  }

  void restart_from(const std::string& bytes) {
    line.reset();
    second_line.reset();
    device.reset();
    journal = must(Journal::open(bytes));
    start_device();
    must(device->name_writer("user:ada"));
  }
  std::string saved() {
    must(device->keyspace("other").flush());
    return journal->take_entry(true)->bytes;
  }
  // Returns the stored bytes of this device, and those with which the first release had this state.
  std::array<std::string, 2> saved_now_and_first(const std::string& name) {
    const std::string file = source_path("tests/store/golden_journal/") + name;
    const std::string now = saved();
    if (std::getenv("SYNCLINE_WRITE_GOLDEN_LOCKS") != nullptr) std::ofstream(file, std::ios::binary) << now;
    std::ostringstream golden;
    golden << std::ifstream(file, std::ios::binary).rdbuf();
    return {now, golden.str()};
  }
  std::string shown() {
    const auto json = shop().to_json();
    return json ? *json : name(json.error().code);
  }
  std::string problems() {
    std::string text = device->summary().safe ? "safe" : "unsafe";
    for (const SyncProblem& each : device->summary().problems) text += " " + each.keyspace;
    return text;
  }
  bool is_listed() { return std::ranges::count(device->keyspaces(), "shop") > 0; }

  std::shared_ptr<Journal> journal;
  const std::string menu = R"({"menu":1})";
};

class Lock : public UsersDevice {
 protected:
  Lock() { put(*hub, "menu"); }

  static AccessRules removed(std::uint64_t serial, Access by_claim) {
    AccessRules access = may(by_claim);
    access.set_roles(
        std::make_shared<PeerRoles>("ada", std::vector{Grant{.keyspace = "shop", .serial = serial}}));
    return access;
  }
  std::uint64_t now() { return static_cast<std::uint64_t>(device->now().wall.count()); }
};

TEST_F(Lock, HidesTheKeyspaceFromReadsListsAndWaits) {
  connect();
  Keyspace handle = shop();
  connect(may(Access::none));
  EXPECT_EQ(shown(), "denied");
  EXPECT_EQ(code_of(handle.update([](Update& tx) { tx.reg("k").set(1); })), "denied");
  EXPECT_EQ(code_of(handle.wait_loaded(0ms)), "denied");
  EXPECT_FALSE(is_listed());
  EXPECT_EQ(problems(), "safe");
  const auto sync_now = device->begin_catch_up_all(10s);
  for (int round = 0; round < 10 && !sync_now->poll(); ++round) run(500ms);
  EXPECT_EQ(code_of(sync_now->poll().value()), "no error");
  connect();
  EXPECT_EQ(must(handle.to_json()), menu);
  EXPECT_TRUE(is_listed());
}

TEST_F(Lock, KeepsUnsentWorkAcrossARestartOfThisReleaseAndOfTheFirstOne) {
  connect();
  line.reset();
  put(*device, "order");
  connect(may(Access::none));
  for (const std::string& bytes : saved_now_and_first("locked-1.journal")) {
    restart_from(bytes);
    EXPECT_EQ(shown(), "denied");
    EXPECT_EQ(code_of(shop().wait_loaded(0ms)), "timeout");
    EXPECT_EQ(device_says() + " " + problems(), "refused 1 no_access unsafe shop");
    start_hub();
    connect(may(Access::carry));
    EXPECT_EQ(must(hub->keyspace("shop").to_json()), R"({"menu":1,"order":1})");
    EXPECT_EQ(problems(), "safe");
  }
}

TEST_F(Lock, LooksToAWatcherLikeADropAndAFirstSync) {
  std::set<std::string> keys;
  const Subscription watch = shop().watch("", [&](const EventBatch& batch) {
    for (const Event& event : batch.events)
      event.after ? void(keys.insert(event.key)) : void(keys.erase(event.key));
  });
  connect();
  connect(may(Access::none));
  EXPECT_THAT(keys, testing::IsEmpty());
  put(*hub, "news");
  connect();
  EXPECT_THAT(keys, testing::ElementsAre("menu", "news"));
}

TEST_F(Lock, SparesOwnWorkAndDevicesWithoutAUser) {
  start_hub();
  put(*device, "order");
  connect();
  connect(may(Access::none));
  EXPECT_EQ(shown(), R"({"order":1})");
  put(*hub, "menu");
  connect();
  start_device();
  connect(may(Access::none));
  EXPECT_TRUE(is_listed());
}

TEST_F(Lock, EndsWithADropThatSetsTheWorkAside) {
  connect();
  line.reset();
  put(*device, "order");
  connect(nothing());
  EXPECT_EQ(shown(), "denied");
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(must(device->set_aside()).at(0).values, R"({"order":1})");
  EXPECT_EQ(shown(), "{}");
}

TEST_F(Lock, ARemovalEvictsWhenTheClaimEnds) {
  connect();
  const std::uint64_t serial = now();
  connect(removed(serial, Access::write));
  EXPECT_EQ(shown(), menu);
  line.reset();
  clock.advance(72h);
  connect(removed(serial, Access::none));
  EXPECT_FALSE(device->find_keyspace("shop"));
}

TEST_F(Lock, ARemovalEndsWhenTheUserComesBack) {
  connect();
  const std::uint64_t serial = now();
  connect(removed(serial, Access::none));
  connect(removed(serial, Access::write));
  shop();
  run(2s);
  for (const std::string& bytes : saved_now_and_first("ended-removal-1.journal")) {
    restart_from(bytes);
    connect(removed(serial, Access::none));
    EXPECT_TRUE(device->find_keyspace("shop"));
    EXPECT_EQ(shown(), "denied");
    connect(removed(serial + 1, Access::none));
    EXPECT_FALSE(device->find_keyspace("shop"));
  }
}

TEST_F(Lock, ARemovalEndsWhenAccessOutlastsItByADay) {
  connect();
  const std::uint64_t serial = now();
  line.reset();
  clock.advance(25h);
  connect(removed(serial, Access::write));
  connect(removed(serial, Access::none));
  EXPECT_TRUE(device->find_keyspace("shop"));
}

// ---- the search: two hubs whose policies differ ----

class LockSearch : public UsersDevice {
 protected:
  // What a hub does with the device.
  enum class Stance { away, serves, denies, shuts_out, is_new };
  static constexpr int stances = 5;
  // A step gives one of the two hubs a stance, or is one of these.
  static constexpr int write = 2 * stances, restart = write + 1, steps = restart + 1;

  // Returns what is wrong after these steps, or an empty text.
  std::string verdict_on(const std::vector<int>& path) {
    begin();
    for (const int step : path) {
      take(step);
      if ((shown() == "denied") != must_be_locked_) return must_be_locked_ ? "it is open" : "it is locked";
      if (is_listed() == must_be_locked_) return "the list differs";
    }
    take(static_cast<int>(Stance::serves));
    run(3s);
    if (must(hub->keyspace("shop").counter("sold").total()) != sold_) return "a sale is lost or doubled";
    return shown() != "denied" && must(device->set_aside()).empty() ? "" : "it hasn't recovered";
  }

 private:
  void begin() {
    second_line.reset();
    start_hub();
    put(*hub, "menu");
    other_ = open_replica(clock, seed += 10, {.hold = {""}});
    other_->declare_hub();
    EXPECT_TRUE(Wire(clock, *hub, *other_).sync());
    restart_from({});
    stances_ = {};
    sold_ = 0;
    take(static_cast<int>(Stance::serves));
    take(static_cast<int>(Stance::away));
  }

  void take(int step) {
    if (step == write) {
      if (shop().update([](Update& tx) { tx.counter("sold").add(1); })) ++sold_;
    } else if (step == restart) {
      restart_from(saved());
      stances_ = {};
    } else {
      change(static_cast<std::size_t>(step / stances), static_cast<Stance>(step % stances));
    }
    run(400ms);
    EXPECT_TRUE(Wire(clock, *hub, *other_).sync());
    const auto has = [this](Stance stance) { return std::ranges::count(stances_, stance) > 0; };
    const bool is_refused_alone = has_just_refused_ && !has(Stance::serves) && !has(Stance::is_new);
    if (has(Stance::denies) || is_refused_alone) must_be_locked_ = true;
    if (has(Stance::serves)) must_be_locked_ = false;
    has_just_refused_ = false;
  }

  void change(std::size_t which, Stance stance) {
    std::optional<HubLine>& its_line = which == 0 ? line : second_line;
    its_line.reset();
    stances_[which] = stance;
    has_just_refused_ = stance == Stance::shuts_out;
    if (stance == Stance::away) return;
    Replica& its_hub = stance == Stance::is_new ? new_hub() : which == 0 ? *hub : *other_;
    its_line.emplace(*device, its_hub,
                     stance == Stance::shuts_out
                         ? nothing()
                         : may(stance == Stance::serves ? Access::write : Access::none));
  }

  Replica& new_hub() {
    if (new_) return *new_;
    new_ = open_replica(clock, seed += 10, {.hold = {""}});
    new_->declare_hub();
    PastedKeyspace(*new_, {}).engine().delivery_desk().set_joining(1);
    return *new_;
  }

  std::optional<Replica> other_, new_;
  std::array<Stance, 2> stances_{};
  bool must_be_locked_ = false;
  bool has_just_refused_ = false;
  std::int64_t sold_ = 0;
};

TEST_F(LockSearch, TheLinkedHubsThatAreReadyDecideAndNothingIsLost) {
  constexpr int depth = 2;
  int paths = 1;
  for (int i = 0; i < depth; ++i) paths *= steps;
  for (int number = 0; number < paths; ++number) {
    std::vector<int> path;
    for (int rest = number; path.size() < depth; rest /= steps) path.push_back(rest % steps);
    ASSERT_EQ(verdict_on(path), "") << testing::PrintToString(path);
  }
  line.reset();
  second_line.reset();
}

// ---- a reader and a restored hub ----

// The device may only read. It has "tea" and "cake" from its hub, which was then restored with only "tea".
class RestoredForReader : public UsersDevice {
 protected:
  RestoredForReader() {
    put(*hub, "tea");
    lose("cake");
  }
  void lose(const char* key) {
    Replica backup = open_replica(clock, seed += 10, {.hold = {""}});
    backup.declare_hub();
    EXPECT_TRUE(Wire(clock, *hub, backup).sync());
    put(*hub, key);
    connect(may(Access::read));
    line.reset();
    *hub = std::move(backup);
  }
  void hold(const char* reason) { must(UpkeepAdmin(*hub).hold_deletions(reason)); }
  void restore_and_finish(Access access = Access::read) {
    hold("restored");
    connect(may(access));
    run(2s);
    EXPECT_EQ(problems(), "unsafe shop");
    hold("");
    run(3s);
  }
};

TEST_F(RestoredForReader, TakesTheHubsDataWhenTheRestoreIsFinished) {
  restore_and_finish();
  for (const std::string& bytes : saved_now_and_first("followed-restore-1.journal")) {
    restart_from(bytes);
    EXPECT_EQ(shown() + problems(), R"({"tea":1}safe)");
    const SetAside item = must(device->set_aside()).at(0);
    EXPECT_EQ(std::pair(item.values, item.lost_by_hub), std::pair(std::string(R"({"cake":1})"), true));
  }
}

TEST_F(RestoredForReader, HasItsProblemUntilTheHubsDataIsThere) {
  hold("restored");
  connect(may(Access::read));
  run(2s);
  EXPECT_EQ(problems(), "unsafe shop");
  line.reset();
  must(device->start_over("shop"));
  EXPECT_EQ(shown(), "{}");
  EXPECT_EQ(device->summary().problems.at(0).kind, SyncProblem::Kind::delivery);
  connect(may(Access::read));
  run(2s);
  EXPECT_THAT(device->summary().problems,
              testing::Each(testing::Field(&SyncProblem::kind, SyncProblem::Kind::set_aside)));
}

TEST_F(RestoredForReader, KeepsItsCopyAtALaterLossUntilThatIsFinishedToo) {
  restore_and_finish();
  lose("jam");
  connect(may(Access::read));
  run(6s);
  EXPECT_EQ(shown(), R"({"jam":1,"tea":1})");
  restore_and_finish();
  EXPECT_EQ(shown(), R"({"tea":1})");
}

TEST(FinishedRestore, TheGoldenStoreOfAHubHasItsTime) {
  const Folder folder;
  std::filesystem::copy(source_path("tests/service/golden/named_writer_1.db"), folder / "hub.db");
  Replica hub = Replica::open({.path = folder / "hub.db"}).value();
  EXPECT_GT(read_end_of_holds(PastedKeyspace(hub, {}).engine()), 1'700'000'000'000U);
}

TEST_F(RestoredForReader, DoubtsAKeyspaceThatWasLockedAtTheRestore) {
  const auto is_doubted = [this] {
    return PastedKeyspace(*device, {}).engine().grants().was_locked_at_restore("shop");
  };
  hold("restored");
  connect(may(Access::none));
  run(2s);
  EXPECT_EQ(shown(), "denied");
  EXPECT_FALSE(is_doubted());
  hold("");
  run(3s);
  EXPECT_TRUE(is_doubted());
  for (const std::string& bytes : saved_now_and_first("locked-at-restore-1.journal")) {
    restart_from(bytes);
    EXPECT_EQ(shown(), "denied");
    EXPECT_TRUE(is_doubted());
  }
}

TEST_F(RestoredForReader, KeepsItsCopyIfItMayWrite) {
  restore_and_finish(Access::write);
  EXPECT_EQ(shown() + problems(), R"({"cake":1,"tea":1}unsafe shop)");
}

}  // namespace
}  // namespace syncline

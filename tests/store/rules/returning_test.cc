// Work that wrong rules have set aside returns when they are corrected, and a hub logs what its rules forbid.
#include <filesystem>

#include "fmt/core.h"
#include "sim/disk.h"
#include "store/disk/journal/journal.h"
#include "sync/tuning.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

class ReturningWork : public RuledDevice {
 protected:
  static AccessRules under(std::string_view page_rule, std::string_view role = "editor") {
    AccessRules access = may(role == "viewer" ? Access::read : Access::write);
    const std::string keys = fmt::format(R"("free/*": {{"write": ["*"]}}, "page/*": {})", page_rule);
    access.write_terms() =
        WriteTerms(must(RulesFile::parse_keys(R"({"shop": {"keys": {)" + keys + "}}}")), "ada");
    access.write_terms().set_role("shop", role);
    return access;
  }
  static AccessRules right(std::string_view role = "editor") {
    return under(R"({"write": ["editor"]})", role);
  }
  static AccessRules typo(std::string_view role = "editor") {
    return under(R"({"write": ["editor"], "schema": {"properties": {"status": {"const": "to do"}}}})", role);
  }

  void meet(AccessRules access) {
    line.emplace(*device, *hub, std::move(access)).redial();
    run(8s);
  }
  void write(absl::FunctionRef<void(Update&)> change) { must(shop().update(change)); }
  // Adds a page offline and counts it in the same update. An allowed change follows.
  void work_offline(const char* page = "page/1") {
    line.reset();
    write([&](Update& tx) {
      tx.doc(page).put(R"({"status":"todo"})");
      tx.counter("free/pages").add(1);
    });
    write([](Update& tx) { tx.counter("free/visits").add(1); });
  }
  void meet_typo() {
    meet(right());
    work_offline();
    meet(typo());
    ASSERT_EQ(outcome(), stayed);
  }
  // Returns the number of items, and the data on which device and hub agree.
  std::string outcome() {
    EXPECT_EQ(device_says() + must(shop().to_json()), "synced 0" + hub_json());
    EXPECT_EQ(must(device->count_set_aside()), must(device->set_aside()).size());
    return std::to_string(must(device->count_set_aside())) + hub_json();
  }

  const std::string stayed = R"(1{"free/visits":1})";
  const std::string returned = R"(0{"free/pages":1,"free/visits":1,"page/1":{"status":"todo"}})";
};

TEST_F(ReturningWork, ReturnsOnceAfterARestartAndStillAnswersToItsId) {
  meet_typo();
  start_device();
  meet(typo());
  EXPECT_EQ(outcome(), stayed);
  meet(right());
  EXPECT_EQ(outcome(), returned);
  EXPECT_EQ(device->notices().back().kind, Notice::Kind::work_returned);
  start_device();
  EXPECT_TRUE(device->restore(1) && device->dismiss(1));
  EXPECT_EQ(code_of(device->restore(2)), "invalid_argument");
  meet(right());
  EXPECT_EQ(outcome(), returned);
}

TEST_F(ReturningWork, ReturnsIfTheRulesHadForgottenItsRole) {
  meet(right());
  work_offline();
  meet(under(R"({"write": ["owner"]})"));
  EXPECT_EQ(outcome(), stayed);
  meet(right());
  EXPECT_EQ(outcome(), returned);
}

TEST_F(ReturningWork, ReturnsAtAHubWithoutRules) {
  meet_typo();
  meet(may(Access::write));
  EXPECT_EQ(outcome(), returned);
}

TEST_F(ReturningWork, SeveralItemsReturnBesideLaterAdditionsAndEditsOfOthers) {
  work_offline("page/1");
  meet(under("{}"));
  meet(under(R"({"write": ["editor"], "schema": {"properties": {"status": {"const": "done"}}}})"));
  line.reset();
  write([](Update& tx) {
    tx.doc("page/2").put(R"({"status":"done"})");
    tx.counter("free/pages").add(2);
  });
  write([](Update& tx) { tx.counter("free/pages").add(4); });
  meet(typo());
  EXPECT_EQ(outcome(), R"(2{"free/pages":4,"free/visits":1})");
  at_hub([](Update& tx) { tx.doc("page/1").put(R"({"status":"late"})"); });
  meet(right());
  EXPECT_EQ(outcome(),
            R"(0{"free/pages":7,"free/visits":1,"page/1":{"status":"late"},"page/2":{"status":"done"}})");
}

TEST_F(ReturningWork, ADismissedItemIsGone) {
  meet_typo();
  must(device->dismiss(1));
  meet(right());
  EXPECT_EQ(outcome(), R"(0{"free/visits":1})");
  EXPECT_EQ(code_of(device->restore(1)), "invalid_argument");
}

TEST_F(ReturningWork, APartlyRestoredItemStays) {
  meet_typo();
  must(device->restore(1, {.skip_forbidden = true}));
  meet(right());
  EXPECT_EQ(outcome(), R"(1{"free/pages":1,"free/visits":1})");
}

TEST_F(ReturningWork, StaysIfTheAppHasEnteredItAgain) {
  meet_typo();
  line.reset();
  write([](Update& tx) {
    tx.doc("page/1").put(R"({"status":"to do"})");
    tx.counter("free/pages").add(1);
  });
  start_device();
  meet(right());
  EXPECT_EQ(outcome(), R"(1{"free/pages":1,"free/visits":1,"page/1":{"status":"to do"}})");
}

TEST_F(ReturningWork, StaysIfTheAppHasErasedItsKeyEvenAfterAPurge) {
  at_hub([](Update& tx) { tx.doc("page/1").put("{}"); });
  meet(right());
  work_offline();
  meet(typo());
  write([](Update& tx) { tx.erase("page/1"); });
  run(2s);
  must(device->purge());
  start_device();
  meet(right());
  EXPECT_EQ(outcome(), stayed);
}

TEST_F(ReturningWork, ReturnsBesideAnEditOfAnotherField) {
  at_hub([](Update& tx) { tx.doc("page/1").put("{}"); });
  meet(right());
  work_offline();
  meet(typo());
  write([](Update& tx) { tx.doc("page/1").at("/title").set("Tea"); });
  meet(right());
  EXPECT_EQ(outcome(), R"(0{"free/pages":1,"free/visits":1,"page/1":{"status":"todo","title":"Tea"}})");
}

TEST_F(ReturningWork, StaysAfterADropOrAStartOver) {
  meet_typo();
  must(device->drop_keyspace("shop"));
  start_device();
  meet(typo());
  EXPECT_EQ(outcome(), stayed);
  meet(right());
  EXPECT_EQ(outcome(), stayed);
  line.reset();
  try_put("page/2", R"({"status":"todo"})");
  meet(typo());
  must(device->start_over("shop"));
  meet(right());
  EXPECT_EQ(outcome(), R"(2{"free/visits":1})");
}

TEST_F(ReturningWork, StaysIfTheRoleWasLostWhileItWaited) {
  meet(right());
  work_offline();
  meet(typo("guest"));
  for (const AccessRules& access : {right("editor"), under(R"({"write": ["*"]})", "guest")}) {
    meet(access);
    EXPECT_EQ(outcome(), stayed);
  }
  must(device->restore(1));
  run(2s);
  EXPECT_EQ(outcome(), returned);
}

TEST_F(ReturningWork, StaysIfTheRoleIsLostBeforeTheCorrection) {
  meet_typo();
  meet(right("guest"));
  meet(right());
  EXPECT_EQ(outcome(), stayed);
}

TEST_F(ReturningWork, ANewRoleIsNoCorrection) {
  work_offline();
  meet(right("guest"));
  meet(right("editor"));
  EXPECT_EQ(outcome(), stayed);
}

TEST_F(ReturningWork, AnEarlierChangeOfTheRoleDoesNotCount) {
  meet(right("guest"));
  line.reset();
  write([](Update& tx) { tx.counter("free/visits").add(1); });
  meet(right());
  work_offline();
  meet(typo());
  meet(right());
  EXPECT_EQ(outcome(), R"(0{"free/pages":1,"free/visits":2,"page/1":{"status":"todo"}})");
}

TEST_F(ReturningWork, StaysIfItMayHaveLeft) {
  Replica away = open_replica(clock, 900, {.hold = {""}});
  line.emplace(*device, away, may(Access::write));
  try_put("page/1", R"({"status":"todo"})");
  run(4s);
  line.reset();
  write([](Update& tx) { tx.counter("free/visits").add(1); });
  meet(typo());
  meet(right());
  EXPECT_EQ(outcome(), stayed);
  EXPECT_TRUE(must(device->set_aside()).at(0).uncertain);
}

TEST_F(ReturningWork, ASeedStaysBecauseTheAppMakesItAgain) {
  must(shop().seed([](Update& tx) { tx.doc("page/1").put(R"({"status":"todo"})"); }));
  write([](Update& tx) { tx.counter("free/visits").add(1); });
  meet(typo());
  meet(right());
  EXPECT_EQ(outcome(), stayed);
}

TEST_F(ReturningWork, WaitsUntilEachLinkedHubAllowsIt) {
  meet_typo();
  Replica second = open_replica(clock, 900, {.hold = {""}});
  second.declare_hub();
  EXPECT_TRUE(Wire(clock, second, *hub).sync());
  second_line.emplace(*device, second, right());
  run(30s);
  EXPECT_EQ(outcome(), stayed);
  meet(right());
  EXPECT_TRUE(Wire(clock, second, *hub).sync());
  EXPECT_EQ(outcome(), returned);
  second_line.reset();
}

TEST_F(ReturningWork, DoesNotReturnAgainFromACopyOfTheStore) {
  meet_typo();
  line.reset();
  device.reset();
  std::filesystem::copy_file(folder / "device.db", folder / "copy.db");
  start_device();
  meet(right());
  EXPECT_EQ(outcome(), returned);
  device_options = [this] { return ReplicaOptions{.path = folder / "copy.db", .host_runs = true}; };
  start_device();
  meet(right());
  EXPECT_EQ(outcome(), "1" + returned.substr(1));
}

// A disk that has no room for changes of "shop" while `is_full`.
class FillingDisk : public sim::Disk {
 public:
  Result<void> commit(const Record& record) override {
    const auto is_shop = [](const KeyspaceRecord& part) { return part.name == "shop"; };
    if (!is_full || std::ranges::none_of(record.keyspaces, is_shop)) return Disk::commit(record);
    ++failures;
    return failure(Errc::disk_full, "no room");
  }

  bool is_full = false;
  int failures = 0;
};

TEST_F(ReturningWork, StaysListedWhileTheDiskIsFull) {
  const auto disk = std::make_shared<FillingDisk>();
  device_options = [disk] { return ReplicaOptions{.store = disk, .host_runs = true}; };
  start_device();
  meet_typo();
  disk->is_full = true;
  meet(right());
  EXPECT_GT(disk->failures, 0);
  EXPECT_EQ(std::to_string(must(device->count_set_aside())) + must(shop().to_json()), stayed);
  EXPECT_FALSE(device->restore(1));
  disk->is_full = false;
  meet(right());
  EXPECT_EQ(outcome(), returned);
}

class ReturningWorkInJournal : public ReturningWork {
 protected:
  void open_journal(const std::string& bytes) {
    journal = must(Journal::open(bytes));
    device_options = [this] {
      return ReplicaOptions{
          .store = journal, .engine = {.tuning = engine_tuning({.stores_pending = true})}, .host_runs = true};
    };
    start_device();
  }
  std::shared_ptr<Journal> journal;
};

// In the file, item 1 has returned, and item 2 has a ticket. A change of a former role waits.
TEST_F(ReturningWorkInJournal, TheGoldenFileKeepsTicketsIdsAndRoles) {
  open_journal(golden_of_rules("device-3.journal"));
  EXPECT_TRUE(device->dismiss(1));
  EXPECT_EQ(must(device->count_set_aside()), 1U);
  write([](Update& tx) { tx.counter("free/visits").add(1); });
  meet(under(R"({"write": ["*"], "schema": {"properties": {"status": {"const": "todo"}}}})", "guest"));
  meet(under(R"({"write": ["*"]})", "guest"));
  EXPECT_EQ(outcome(),
            R"(1{"free/pages":2,"free/visits":3,"page/1":{"status":"todo"},"page/2":{"status":"todo"}})");
}

// Such an item doesn't say whether a lost role or the app has set it aside.
TEST_F(ReturningWorkInJournal, AnItemOfAnEarlierReleaseStays) {
  open_journal(golden_of_rules("device-2.journal"));
  meet(may(Access::write));
  EXPECT_EQ(device_says(), "synced 0");
  EXPECT_TRUE(must(device->set_aside()).at(0).restorable);
}

class LoggedBreaches : public ReturningWork {
 protected:
  LoggedBreaches() {
    ReplicaOptions options{.hold = {""}};
    options.log = [this](LogLevel, std::string_view text, const auto& fields) {
      if (!text.starts_with("the rules forbid")) return;
      lines.emplace_back();
      for (const auto& [name, value] : fields) lines.back() += value + ";";
    };
    start_hub(std::move(options));
  }
  ~LoggedBreaches() override { start_hub(); }

  std::vector<std::string> lines;
};

TEST_F(LoggedBreaches, AHubLogsWhatTheDeviceNeverPushed) {
  meet_typo();
  meet(typo());
  EXPECT_THAT(lines, testing::ElementsAre("shop;ada: " + must(device->set_aside()).at(0).rule + ";"));
}

TEST_F(LoggedBreaches, EachLinkRepeatsARefusalButTheLogDoesNot) {
  try_put("page/1", R"({"status":"todo"})");
  for (int link = 0; link < 3; ++link) meet(typo());
  EXPECT_EQ(lines.size(), 1U);
}

TEST_F(LoggedBreaches, AFloodEndsWithOneLineUntilTheNextHour) {
  try_put("page/1", "1");
  const auto breach = [this](int number) {
    line.emplace(*device, *hub, under("{}", std::to_string(number)));
    run(500ms);
  };
  for (int number = 0; number < 260; ++number) breach(number);
  EXPECT_EQ(lines.size(), 257U);
  clock.advance(std::chrono::hours(1));
  breach(0);
  EXPECT_EQ(lines.size(), 258U);
}

}  // namespace
}  // namespace syncline

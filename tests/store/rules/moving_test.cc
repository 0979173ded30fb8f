// Good work passes a forbidden change, the rest can be restored, and copies of a device double nothing.
#include <filesystem>

#include "fmt/core.h"
#include "sim/disk.h"
#include "store/delivery/delivery_admin.h"
#include "store/disk/file/sqlite_store.h"
#include "store/disk/journal/journal.h"
#include "sync/tuning.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

class MovedWork : public RuledDevice {
 protected:
  void meet(AccessRules access) {
    line.emplace(*device, *hub, std::move(access)).redial();
    run(8s);
  }
  void go_offline() {
    meet(may(Access::write));
    line.reset();
  }
  Dot sell(std::int64_t count, const char* also = nullptr) {
    const Version version = must(shop().update([&](Update& tx) {
      tx.counter("free/sold").add(count);
      if (also != nullptr) tx.reg(also).set(1);
    }));
    return {version.entries().front().first, version.entries().front().second};
  }
  std::int64_t sold() { return must(hub->keyspace("shop").counter("free/sold").total()); }
  SetAside item() { return must(device->set_aside()).at(0); }
  // Opens a store without giving it a name.
  void open_file(const char* name) {
    line.reset();
    device.reset();
    device = open_replica(clock, seed += 10,
                          {.path = folder / name, .durability = Durability::relaxed, .host_runs = true});
  }
  void copy_file(const char* from, const char* to) {
    line.reset();
    device.reset();
    std::filesystem::copy_file(folder / from, folder / to);
  }
  void log_in(const char* file, AccessRules access = may(Access::write)) {
    open_file(file);
    must(device->write_as(ada));
    shop();  // A store doesn't keep an empty keyspace that has never loaded.
    meet(std::move(access));
  }
};

TEST_F(MovedWork, PassesAfterARestartAndIsRestoredKeyByKey) {
  go_offline();
  sell(1);
  sell(2, "settings");
  sell(4);
  start_device();
  meet(as("guest"));
  EXPECT_EQ(device_says() + hub_json(), R"(synced 0{"free/sold":5})");
  EXPECT_TRUE(item().restorable && !item().uncertain);
  EXPECT_EQ(code_of(device->restore(1)), "denied");
  must(device->restore(1, {.skip_forbidden = true}));
  EXPECT_EQ(item().values, R"({"settings":1})");
  start_device();
  meet(as("owner"));
  must(device->restore(1));
  run(2s);
  EXPECT_EQ(hub_json(), R"({"free/sold":7,"settings":1})");
  EXPECT_EQ(code_of(device->restore(1)), "invalid_argument");
}

TEST_F(MovedWork, ACorrectionBeforeTheMoveKeepsEverything) {
  go_offline();
  try_put("issue/4", R"({"title":17,"tags":["a"]})");
  meet(as("editor"));
  EXPECT_EQ(device_says() + " " + hub_says(), "refused 1 forbidden ada/shop: forbidden");
  EXPECT_EQ(try_put("issue/4", R"({"title":"Tea","tags":["a"]})"), "");
  run(4s);
  EXPECT_EQ(hub_json(), R"({"issue/4":{"tags":["a"],"title":"Tea"}})");
  EXPECT_TRUE(must(device->set_aside()).empty());
}

TEST_F(MovedWork, ACorrectionAfterTheMoveLetsTheRestReturn) {
  go_offline();
  try_put("issue/4", R"({"title":17,"tags":["a"]})");
  sell(1);
  meet(as("editor"));
  EXPECT_EQ(try_put("issue/4", R"({"title":"Tea"})"), "");
  must(device->restore(1));
  run(2s);
  EXPECT_EQ(hub_json(), R"({"free/sold":1,"issue/4":{"tags":["a"],"title":"Tea"}})");
}

TEST_F(MovedWork, WhatMayHaveLeftIsUncertainUntilItArrives) {
  Replica lenient = open_replica(clock, 900, {.hold = {""}});
  line.emplace(*device, lenient, may(Access::write));
  sell(1, "settings");
  sell(2);
  run(4s);
  line.reset();
  sell(4, "issue/4");
  sell(8);
  meet(as("guest"));
  EXPECT_EQ(sold(), 8);
  EXPECT_EQ(code_of(device->restore(1)), "aborted");
  EXPECT_TRUE(Wire(clock, lenient, *hub).sync());
  meet(may(Access::write));
  EXPECT_TRUE(item().arrived && !item().uncertain);
  must(device->restore(1));
  run(2s);
  EXPECT_EQ(sold(), 15);
}

TEST_F(MovedWork, AForbiddenSeedIsTakenBackWithWhatBuildsOnIt) {
  must(shop().seed([](Update& tx) {
    tx.reg("settings").set(1);
    tx.doc("free/1").put(R"({"a":1})");
  }));
  try_put("free/1", R"({"a":2})");
  must(shop().seed([](Update& tx) { tx.reg("free/2").set(1); }));
  sell(1);
  meet(as("guest"));
  EXPECT_EQ(device_says() + hub_json(), R"(synced 0{"free/2":1,"free/sold":1})");
  EXPECT_EQ(item().values, R"({"free/1":{"a":2},"settings":1})");
}

TEST_F(MovedWork, ManyValuesReturnFromTheHub) {
  const auto set_all = [](int value) {
    return [value](Update& tx) {
      for (int i = 0; i < 300; ++i) tx.reg(std::to_string(i) + std::string(4'000, 'k')).set(value);
    };
  };
  at_hub(set_all(1));
  go_offline();
  must(shop().update(set_all(2)));
  sell(1);
  meet(as("guest"));
  EXPECT_EQ(sold(), 1);
  EXPECT_TRUE(must(shop().to_json()) == hub_json());
  EXPECT_EQ(device->metrics().divergence_detected, 0U);
}

TEST_F(MovedWork, StaysRefusedWhileTheListIsFull) {
  engine.log_unsent_bytes_max = 4'000;
  start_device();
  for (int round = 0; round < 2; ++round) {
    meet(as("owner"));
    line.reset();
    put(*device, "settings", std::string(1'500, 'x'));
    sell(1);
    meet(as("guest"));
  }
  EXPECT_EQ(device_says(), "refused 2 forbidden");
  must(device->dismiss(1));
  run(10s);
  EXPECT_EQ(sold(), 2);
}

TEST_F(MovedWork, ARestoreAfterADropWaitsForTheDataAndLeavesNewerEdits) {
  try_put("free/1", R"({"done":false,"risk":"low","who":"ada"})");
  go_offline();
  try_put("free/1", R"({"done":true,"risk":"low","who":"bob"})");
  run(1s);
  at_hub([](Update& tx) { tx.doc("free/1").merge(R"({"risk":"high","who":"eve"})"); });
  must(device->drop_keyspace("shop"));
  EXPECT_EQ(code_of(device->restore(1)), "no_peer");
  start_device();
  EXPECT_EQ(code_of(device->restore(1)), "no_peer");
  meet(as("viewer"));
  EXPECT_EQ(code_of(device->restore(1)), "denied");
  meet(as("guest"));
  must(device->restore(1));
  run(2s);
  EXPECT_EQ(hub_json(), R"({"free/1":{"done":true,"risk":"high","who":"eve"}})");
}

TEST_F(MovedWork, TypedTextReturnsAfterItsPlaceWasCollected) {
  must(hub->add_member(hub->member_id()));
  for (int i = 0; i < 20; ++i) at_hub([](Update& tx) { tx.text("free/note").insert(0, "xx"); });
  at_hub([](Update& tx) { tx.text("free/note").insert(40, "end"); });
  go_offline();
  must(shop().update([](Update& tx) {
    tx.text("free/note").insert(21, "!");
    tx.reg("settings").set(1);
  }));
  sell(1);
  meet(as("guest"));
  at_hub([](Update& tx) { tx.text("free/note").erase(0, 40); });
  run(30s);
  EXPECT_LT(must(shop().describe("free/note")).size(), 10U);
  must(device->restore(1, {.skip_forbidden = true}));
  run(2s);
  EXPECT_THAT(must(hub->keyspace("shop").text("free/note").str()), testing::AnyOf("!end", "end!"));
}

TEST_F(MovedWork, AJournalKeepsMarksItemsAndFates) {
  auto journal = must(Journal::open({}));
  device_options = [&journal] {
    return ReplicaOptions{
        .store = journal, .engine = {.tuning = engine_tuning({.stores_pending = true})}, .host_runs = true};
  };
  start_device();
  go_offline();
  const Dot forbidden = sell(1, "settings");
  const Dot kept = sell(2);
  meet(as("guest"));
  go_offline();
  sell(4, "settings");
  const Dot held = sell(8);
  const std::string written = journal->take_entry(true)->bytes;
  journal = must(Journal::open(written));
  start_device();
  EXPECT_EQ(DeliveryAdmin(*device).fate_of("shop", forbidden), ChangeFate::set_aside);
  EXPECT_EQ(DeliveryAdmin(*device).fate_of("shop", kept), ChangeFate::delivered);
  EXPECT_EQ(DeliveryAdmin(*device).fate_of("shop", held), ChangeFate::waiting);

  journal = must(Journal::open(golden_of_rules("device-2.journal")));
  start_device();
  const ActorId writer{{1, 2, 3, 0, 0, 0, 0, 0, 0, 0, 0xc7, 0xd7, 0x80, 0x12, 0xff, 0x30}};
  EXPECT_EQ(DeliveryAdmin(*device).fate_of("shop", {writer, 1}), ChangeFate::set_aside);
  EXPECT_EQ(DeliveryAdmin(*device).fate_of("shop", {writer, 3}), ChangeFate::delivered);
  start_hub();
  must(device->restore(1, {.skip_forbidden = true}));
  meet(as("guest"));
  EXPECT_EQ(sold(), 10);
  meet(as("owner"));
  must(device->restore(2));
  run(2s);
  EXPECT_EQ(sold(), 15);
}

// Pages have a record, a place in one array, and a body with a member for each keystroke, as Yjs is stored.
class MovedWiki : public MovedWork {
 protected:
  MovedWiki() {
    at_hub([](Update& tx) {
      tx.doc("order").put("[]");
      tx.doc("page/home").put(R"({"title":"home"})");
      tx.doc("body/home").put(R"({"oAAAA":"","sAAAA":"AAA="})");
      tx.text("note").insert(0, "ad");
    });
    meet(may(Access::write));
  }

  static AccessRules strict() {
    static const auto rules = must(RulesFile::parse(R"({"shop": {"keys": {"*": {"write": ["*"]},
        "page/*": {"write": ["*"], "schema": {"properties": {"status": {"enum": ["todo", "done"]}}}}}}})"));
    AccessRules access = may(Access::write);
    access.write_terms() = WriteTerms(rules, "ada");
    return access;
  }
  void edit(absl::FunctionRef<void(Update&)> write) { must(shop().update(write)); }
  void add_page(const std::string& id, const char* status) {
    edit([&](Update& tx) {
      tx.doc("page/" + id).put(fmt::format(R"({{"status":"{}"}})", status));
      tx.doc("body/" + id).put(R"({"oAAAA":"","sAAAA":"AAA="})");
      tx.doc("order").push_back('"' + id + '"');
    });
  }
  void type(const std::string& id, std::string_view keys) {
    for (const char key : keys)
      edit([&](Update& tx) { tx.doc("body/" + id).at(fmt::format("/e{}", key)).set("AQE="); });
  }
  static void block(Update& tx) { tx.doc("page/home").at("/status").set("blocked"); }
  std::string read(const std::string& key) {
    EXPECT_EQ(must(shop().to_json()), hub_json());
    return must(shop().doc(key).json()).value_or("absent");
  }
  void restore_all() {
    meet(may(Access::write));
    must(device->restore(1));
    run(2s);
  }
};

TEST_F(MovedWiki, OneForbiddenPageTakesNoOther) {
  line.reset();
  std::string order;
  for (int number = 1; number <= 30; ++number) {
    add_page(std::to_string(number), number == 3 ? "blocked" : "todo");
    type(std::to_string(number), "Notes");
    order += fmt::format("{}\"{}\"", number == 1 ? '[' : ',', number);
  }
  order += ']';
  meet(strict());
  EXPECT_EQ(read("order"), std::string(order).erase(order.find(R"("3")"), 4));
  EXPECT_EQ(read("page/3") + read("body/3") + read("page/30"), R"(absentabsent{"status":"todo"})");
  EXPECT_EQ(read("body/30"), read("body/1"));
  start_device();
  restore_all();
  EXPECT_EQ(read("order"), order);
  EXPECT_EQ(read("body/3"), read("body/1"));
}

TEST_F(MovedWiki, ACorrectedPagePassesBesideAForbiddenOne) {
  line.reset();
  add_page("1", "blocked");
  add_page("2", "blocked");
  type("1", "a");
  edit([](Update& tx) { tx.doc("page/1").at("/status").set("done"); });
  meet(strict());
  EXPECT_EQ(read("order") + read("page/1") + read("page/2"), R"(["1"]{"status":"done"}absent)");
  EXPECT_THAT(read("body/1"), testing::HasSubstr("ea"));
}

TEST_F(MovedWiki, ACorrectionThatIsSetAsideCorrectsNothing) {
  line.reset();
  add_page("1", "blocked");
  add_page("2", "blocked");
  edit([](Update& tx) {
    for (const char* const key : {"page/1", "page/2"}) tx.doc(key).at("/status").set("done");
    tx.doc("page/2").at("/status").set("worse");
  });
  add_page("3", "todo");
  meet(strict());
  EXPECT_EQ(read("order"), R"(["3"])");
}

TEST_F(MovedWiki, ValuesThatEnteredADeadLinkPass) {
  edit(block);
  type("home", "ab");
  add_page("1", "todo");
  type("1", "long");
  edit([](Update& tx) { tx.doc("body/1").at("/p").put(long_json('p')); });
  sell(1);
  line.reset();
  type("home", "c");
  const std::string bodies = *must(shop().doc("body/home").json()) + *must(shop().doc("body/1").json());
  meet(strict());
  EXPECT_EQ(read("body/home") + read("body/1"), bodies);
  EXPECT_EQ(read("order") + read("page/home"), R"(["1"]{"title":"home"})");
  EXPECT_EQ(sold(), 0);
  EXPECT_TRUE(item().uncertain);
}

TEST_F(MovedWiki, ValuesThatAlsoArriveFromAnotherHubCountOnce) {
  Replica lenient = open_replica(clock, 900, {.hold = {""}});
  line.reset();
  EXPECT_TRUE(Wire(clock, lenient, *hub).sync());
  line.emplace(*device, lenient, may(Access::write));
  edit(block);
  add_page("1", "todo");
  type("1", "ab");
  edit([](Update& tx) { tx.doc("page/1").at("/p").put(long_json('p')); });
  run(4s);
  line.reset();
  edit([](Update& tx) { tx.doc("body/1").at("/ea").erase(); });
  const std::string all = must(shop().to_json());
  meet(strict());
  EXPECT_EQ(read("order"), R"(["1"])");
  EXPECT_TRUE(Wire(clock, lenient, *hub).sync());
  restore_all();
  EXPECT_EQ(hub_json(), all);
}

TEST_F(MovedWiki, AMoveDoesNotCarryAValueThatIsSetAside) {
  add_page("1", "todo");
  add_page("2", "todo");
  go_offline();
  edit([](Update& tx) {
    tx.doc("order").at("/0").set("other");
    block(tx);
  });
  edit([](Update& tx) { tx.doc("order").move(0, 1); });
  add_page("3", "todo");
  meet(strict());
  EXPECT_EQ(read("order"), R"(["1","2","3"])");
  restore_all();
  EXPECT_EQ(read("order"), R"(["2","other","3"])");
}

TEST_F(MovedWiki, FormatsKeepTheirCharacters) {
  const auto text = [this] {
    const auto note = hub->keyspace("shop").text("note");
    std::string all = must(note.str());
    for (const TextSpan& span : must(note.spans()))
      all += fmt::format(" {} {}-{}", span.attribute, span.range.begin, span.range.end);
    return all;
  };
  line.reset();
  edit([](Update& tx) {
    tx.text("note").insert(1, "b");
    block(tx);
  });
  edit([](Update& tx) { tx.text("note").insert(2, "c"); });
  edit([](Update& tx) { tx.text("note").mark({0, 3}, "bold", true, Expand::none); });
  meet(strict());
  EXPECT_EQ(text(), "acd bold 0-2");
  restore_all();
  EXPECT_EQ(text(), "abcd bold 0-3");

  line.reset();
  edit([](Update& tx) {
    tx.text("note").insert(4, "e");
    tx.doc("page/home").at("/status").set("worse");
  });
  edit([](Update& tx) { tx.text("note").mark({4, 5}, "link", true, Expand::none); });
  sell(1);
  meet(strict());
  EXPECT_EQ(text(), "abcd bold 0-3");
  meet(may(Access::write));
  must(device->restore(2));
  run(2s);
  EXPECT_EQ(text(), "abcde bold 0-3 link 4-5");
}

TEST_F(MovedWork, AStoredItemKeepsThePlacesOfItsCharacters) {
  auto journal = must(Journal::open({}));
  device_options = [&journal] {
    return ReplicaOptions{
        .store = journal, .engine = {.tuning = engine_tuning({.stores_pending = true})}, .host_runs = true};
  };
  start_device();
  go_offline();
  const auto splice = [this](std::size_t at, std::size_t erased, const char* text, const char* also) {
    must(shop().update([&](Update& tx) {
      tx.text("free/note").splice(at, erased, text);
      tx.reg(also).set(1);
    }));
  };
  splice(0, 0, "ab", "settings");
  splice(2, 0, "cxe", "free/1");
  splice(3, 1, "d", "settings");
  splice(1, 1, "B", "free/2");
  meet(as("guest"));
  EXPECT_EQ(must(hub->keyspace("shop").text("free/note").str()), "Bcxe");
  for (const std::string& saved :
       {journal->take_entry(true)->bytes, golden_of_rules("device-places.journal")}) {
    journal = must(Journal::open(saved));
    start_device();
    must(device->restore(1, {.skip_forbidden = true}));
    EXPECT_EQ(must(shop().text("free/note").str()), "aBcde");
  }
}

// A disk that counts its commits, and fails those that a test chooses.
class CountingDisk : public sim::Disk {
 public:
  Result<void> commit(const Record& record) override {
    ++commits;
    if (std::ranges::any_of(record.keyspaces, fails)) return failure(Errc::disk_full, "no room");
    return Disk::commit(record);
  }

  int commits = 0;
  std::function<bool(const KeyspaceRecord&)> fails = [](const KeyspaceRecord&) { return false; };
};

class MovedWorkOnDisk : public MovedWork {
 protected:
  MovedWorkOnDisk() {
    device_options = [this] { return ReplicaOptions{.store = disk, .host_runs = true}; };
    start_device();
    go_offline();
  }
  std::shared_ptr<CountingDisk> disk = std::make_shared<CountingDisk>();
};

TEST_F(MovedWorkOnDisk, AConnectedEditTakesOneCommit) {
  meet(as("guest"));
  disk->commits = 0;
  sell(1);
  run(4s);
  EXPECT_EQ(sold(), 1);
  EXPECT_EQ(disk->commits, 1);
}

TEST_F(MovedWorkOnDisk, UnderRulesNothingLeavesBeforeItsMark) {
  sell(1);
  disk->fails = &KeyspaceRecord::must_sync;
  for (int attempt = 0; attempt < 2; ++attempt) meet(as("guest"));
  EXPECT_EQ(sold(), 0);
  meet(may(Access::write));
  EXPECT_EQ(sold(), 1);
}

TEST_F(MovedWorkOnDisk, AFailedMoveLeavesNoItem) {
  sell(1, "settings");
  sell(2);
  disk->fails = [is_first = std::make_shared<bool>(true)](const KeyspaceRecord& part) {
    return !part.lowered.empty() && std::exchange(*is_first, false);
  };
  meet(as("guest"));
  EXPECT_TRUE(must(device->set_aside()).empty());
  meet(as("guest"));
  EXPECT_EQ(must(device->set_aside()).size(), 1U);
  EXPECT_EQ(hub_json(), R"({"free/sold":2})");
}

using RestoredDevice = MovedWork;

TEST_F(RestoredDevice, WritesUnderItsStoredName) {
  copy_file("device.db", "old.db");
  open_file("old.db");
  EXPECT_TRUE(ada.begins(sell(10).actor));
}

TEST_F(RestoredDevice, EqualWorkOfAGuestCountsOnce) {
  open_file("old.db");
  sell(10);
  must(shop().update([](Update& tx) { tx.text("note").insert(0, "tea"); }));
  copy_file("old.db", "new.db");
  for (const char* const file : {"old.db", "new.db"}) {
    log_in(file);
    sell(1);
    run(2s);
    EXPECT_TRUE(must(device->set_aside()).empty());
  }
  EXPECT_EQ(hub_json(), R"({"free/sold":12,"note":"tea"})");
}

TEST_F(RestoredDevice, UnequalWorkOfAGuestIsSetAside) {
  open_file("old.db");
  sell(10);
  copy_file("old.db", "new.db");
  open_file("new.db");
  sell(1);
  log_in("old.db");
  log_in("new.db");
  EXPECT_EQ(device_says() + must(shop().to_json()), R"(synced 0{"free/sold":10})");
  EXPECT_EQ(item().values, R"({"free/sold":11})");
  EXPECT_TRUE(item().uncertain);
  EXPECT_EQ(code_of(device->restore(1, {.even_if_uncertain = true})), "unsupported");
}

TEST_F(RestoredDevice, DoesNotDeliverWhatACopyHasMoved) {
  go_offline();
  sell(1, "settings");
  sell(2);
  copy_file("device.db", "new.db");
  log_in("device.db", as("guest"));
  log_in("new.db", as("owner"));
  EXPECT_EQ(device_says() + hub_json(), R"(synced 0{"free/sold":2})");
  EXPECT_TRUE(item().uncertain);
}

TEST_F(RestoredDevice, DoesNotDeliverWhatACopyHasRestored) {
  go_offline();
  sell(5);
  copy_file("device.db", "new.db");
  open_file("device.db");
  must(device->start_over("shop"));
  log_in("device.db");
  must(device->restore(item().id));
  run(2s);
  EXPECT_EQ(hub_json(), R"({"free/sold":5})");
  log_in("new.db");
  EXPECT_EQ(device_says() + hub_json(), R"(synced 0{"free/sold":5})");
  EXPECT_FALSE(item().restorable);
}

TEST_F(RestoredDevice, WithoutABootIdOnlyADurableDeviceKeepsItsId) {
  const auto launch = [this](const char* file, bool is_relaxed, bool is_hub) {
    device.reset();
    SqliteStoreOptions options{.path = folder / file, .relaxed = is_relaxed};
    options.knows_start = false;
    device = open_replica(clock, seed += 10, {.store = must(SqliteStore::open(options)), .host_runs = true});
    if (is_hub) device->declare_hub();
    must(device->write_as(ada));
    return sell(1).actor;
  };
  const ActorId first = launch("phone.db", false, false);
  EXPECT_EQ(launch("phone.db", false, false), first);
  for (const std::string end : {"", "-id", "-id1", "-id2"})
    copy_file(("phone.db" + end).c_str(), ("copy.db" + end).c_str());
  EXPECT_NE(launch("copy.db", false, false), first);
  const ActorId relaxed = launch("relaxed.db", true, false);
  EXPECT_NE(launch("relaxed.db", false, false), relaxed);
  const ActorId of_hub = launch("hub.db", false, true);
  EXPECT_NE(launch("hub.db", false, true), of_hub);
}

}  // namespace
}  // namespace syncline

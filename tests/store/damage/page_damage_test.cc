// A damaged page costs no more than its records, and each loss has a way out.
#include "tests/store/damage/damage_fixture.h"
#include "tests/store/delivery_fixture.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

TEST(PageSum, FindsOneWrongByteAnywhere_R_DUR_6) {
  Random random(1);
  std::string whole(file_page_bytes, '\0');
  for (char& byte : whole) byte = static_cast<char>(random.next());
  store_page_sum(whole, page_sum(whole, 8'192));
  for (const std::size_t at :
       {0U, 77U, 1'023U, 1'024U, 2'500U, 3'072U, 4'023U, 4'024U, 4'032U, 4'087U, 4'095U}) {
    std::string page = whole;
    page[at] = static_cast<char>(page[at] + 1 + static_cast<int>(random.below(255)));
    EXPECT_TRUE(mend_page(page, 8'192) && page == whole) << at;
  }
  EXPECT_FALSE(mend_page(whole.replace(9, 2, "??"), 8'192));
}

// A closed hub with records and a large value. Its only peer is a device, which has all of them.
class DamagedHub : public DamagedFiles {
 protected:
  static constexpr ActorPrefix ada{{1, 2, 3}};
  static constexpr int records = 200;

  DamagedHub() {
    must(device.write_as(ada));
    device.keyspace("shop");
    Replica hub = open_records();
    put_records(hub, records);
    put(hub, "large", std::string(9'000, 'x'));
    meet(hub, device);
    whole = shown(hub);
    must(hub.purge());
  }
  void meet(Replica& hub, Replica& guest, Access access = Access::write) {
    hub.declare_hub();
    guest.keyspace("shop");
    HubLine line(guest, hub, {{{"shop", access}}, ada});
    for (int steps = 0; steps < 200; ++steps, clock.advance(50ms)) line.step(hub.now().monotonic);
  }
  void spoil(const std::string& text) { overwrite(path, read(path).find(text), "garbage"); }
  void wipe_page_at(std::size_t at) {
    overwrite(path, at - at % file_page_bytes, std::string(file_page_bytes, '\0'));
  }
  void expect_repair_by_device(Replica& hub) {
    meet(hub, device);
    EXPECT_TRUE(shown(hub) == whole);
    EXPECT_EQ(hub.keyspace("shop").digests(), device.keyspace("shop").digests());
    const FileHealth health = must(hub.scrub());
    EXPECT_EQ(health.quarantined.size() + health.unsound.size() + health.damaged_pages, 0U);
  }

  Replica device = open_replica(clock, 1'000);
  std::string whole;
};

TEST_F(DamagedHub, AWrongSizeOfPagesInTheHeaderIsMended_R_DUR_6) {
  flip(path, 16, 0x30);
  Replica hub = open_records();
  EXPECT_TRUE(shown(hub) == whole);
}

TEST_F(DamagedHub, ALostPageOfALargeValueCostsThatValue_R_DUR_6) {
  wipe_page_at(read(path).find(std::string(4'000, 'x')));
  Replica hub = open_records();
  const FileHealth health = must(hub.scrub());
  ASSERT_EQ(health.quarantined.size(), 1U);
  EXPECT_EQ(health.quarantined[0].key, "large");
  expect_records(hub, records);
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, LostPagesOfDispensableTablesCostNothing_R_DUR_6) {
  for (const std::string table : {"log", "tokens", "staged", "sqlite_autoindex_keyspaces_1"}) {
    wipe_page_at(static_cast<std::size_t>(
        offset_of_page(ask("SELECT rootpage FROM sqlite_schema WHERE name = '" + table + "'"))));
    Replica hub = open_records();
    must(hub.keyspace(table).update([](Update& tx) { tx.reg("k").set(1); }));
    EXPECT_EQ(hub.health().rebuilds, 1U) << table;
    EXPECT_TRUE(shown(hub) == whole);
  }
}

TEST_F(DamagedHub, ABackupGoesOnBehindALostPageOfKeys_R_DUR_8) {
  wipe_page_at(read(path).find(record_key(150)));
  Replica hub = open_records();
  EXPECT_EQ(must(hub.checked_backup(folder / "copy.db")).quarantined.size(), 1U);
  EXPECT_EQ(code_of(hub.backup(folder / "other.db")), "damaged");
  Replica restored = open(folder / "copy.db");
  EXPECT_EQ(read_record(restored, 0), record_json(0));
  for (int i = 0; i < records; ++i)
    EXPECT_THAT(read_record(restored, i), ::testing::AnyOf(record_json(i), "damaged"));
  expect_repair_by_device(restored);
}

TEST_F(DamagedHub, AScrubFindsAMissingRowOnAWholePage_R_AE_1) {
  alter("DELETE FROM leaves WHERE bundle = 71");
  EXPECT_THAT(must(open_records().scrub()).unsound, ::testing::ElementsAre("shop"));
  Replica hub = open_records();
  EXPECT_THAT(hub.health().unsound, ::testing::ElementsAre("shop"));
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, WhileItIsUnsoundNothingIsTakenForGarbage_R_AE_1) {
  {
    Replica hub = open_records();
    must(hub.keyspace("shop").update([](Update& tx) { tx.doc("a").put(R"({"field":1})"); }));
    meet(hub, device);
    whole = shown(hub);
  }
  alter("DELETE FROM leaves WHERE leaf = (SELECT min(leaf) FROM leaves)");
  Replica hub = open_records();
  EXPECT_THAT(must(hub.checked_backup(folder / "copy.db")).unsound, ::testing::ElementsAre("shop"));
  EXPECT_EQ(code_of(hub.files().referenced()), "damaged");
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, OnlyADeviceThatMayWriteRepairsIt_R_DUR_6) {
  spoil("note of 70.");
  Replica hub = open_records();
  must(hub.scrub());
  meet(hub, device, Access::read);
  EXPECT_EQ(read_record(hub, 70), "damaged");
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, AnOlderCopyCountsOnlyWithTheRowsOfTheLog_R_DUR_6) {
  {
    Replica hub = open_records();
    must(hub.keyspace("shop").update([](Update& tx) { tx.doc(record_key(70)).at("/city").put("\"Rome\""); }));
    whole = shown(hub);
  }
  const std::string without_log = folder / "purged.db";
  copy(path, without_log);
  must(open(without_log).purge());
  for (const std::string& file : {path, without_log})
    overwrite(file, read(file).find("note of 70."), "garbage");
  {
    Replica purged = open(without_log);
    must(purged.scrub());
    meet(purged, device);
    EXPECT_EQ(read_record(purged, 70), "damaged");
  }
  Replica hub = open_records();
  must(hub.scrub());
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, GivingUpLetsNewDevicesLoadAndTakesNoLastCopy_R_DUR_6) {
  spoil("note of 70.");
  alter("DELETE FROM leaves WHERE bundle = 5");
  {
    Replica hub = open_records();
    must(hub.scrub());
    must(hub.give_up_damage("shop"));
  }
  Replica hub = open_records(), newcomer = open_replica(clock, 2'000);
  meet(hub, newcomer, Access::read);
  EXPECT_EQ(read_record(newcomer, 70), "absent");
  EXPECT_EQ(read_record(newcomer, 71), record_json(71));
  expect_repair_by_device(hub);
}

TEST_F(DamagedHub, ADevicesEditOfADamagedKeyArrivesAfterItIsGivenUp_R_DUR_6) {
  spoil("note of 70.");
  must(
      device.keyspace("shop").update([](Update& tx) { tx.doc(record_key(70)).at("/city").put("\"Rome\""); }));
  whole = shown(device);
  Replica hub = open_records();
  must(hub.scrub());
  meet(hub, device);
  EXPECT_EQ(read_record(hub, 70), "damaged");
  must(hub.give_up_damage("shop"));
  expect_repair_by_device(hub);
}

}  // namespace
}  // namespace syncline

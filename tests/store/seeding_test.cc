// Keyspace::seed(): defaults that exist once.
#include <stdexcept>

#include "tests/store/harness.h"

namespace syncline {
namespace {

using Seeding = TwoReplicas;

void write_every_type(Update& tx) {
  tx.at<GCounter>("visits").add(3);
  tx.counter("credits").add(-10);
  tx.set("tags").insert("new");
  tx.at<GSet<Value>>("seen").insert(1);
  tx.at<RwSet<Value>>("guests").insert("ada");
  tx.reg("theme").set("light");
  tx.at<MvRegister<Value>>("title").set("Notes");
  tx.at<MaxRegister<Value>>("best").set(4);
  tx.at<MinRegister<Value>>("worst").set(2);
  tx.at<EwFlag>("sound").enable();
  tx.at<DwFlag>("mail").enable();
  tx.map("user").set("name", "Guest");
  tx.at<OrMap>("shelf").at<PnCounter>("books").add(2);
  tx.at<GMap>("stats").at<Uniques>("readers").add("ada");
  tx.at<Histogram>("waits").add(1.5);
  tx.text("note").assign("Welcome, dear guest! " + std::string(600, '.'));
  tx.text("note").erase(7, 6);
  tx.text("note").insert(0, "Hi. ");
  tx.text("note").mark({4, 11}, "bold", true);
  tx.list("tasks").push_back("Read");
  tx.list("tasks").insert<OrMap>(1).at<Text>("title").assign("Pay");
  tx.list("tasks").move(1, 0);
  tx.list("tasks").set(1, "Write");
}

TEST_F(Seeding, IsUsedLikeThis) {
  const auto defaults = [](Update& tx) {
    tx.text("note").assign("Welcome!");
    tx.reg("theme").set("light");
  };
  must(adas.seed(defaults));
  must(adas.update([](Update& tx) { tx.reg("theme").set("dark"); }));
  must(bobs.seed(defaults));  // Later, on a new device.
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_EQ(must(bobs.to_json()), R"({"note":"Welcome!","theme":"dark"})");
}

TEST_F(Seeding, EachTypeReadsAsAfterOneUpdate) {
  const Version version = must(adas.seed(write_every_type));
  clock.advance(1h);
  EXPECT_EQ(must(bobs.seed(write_every_type)), version);
  EXPECT_EQ(adas.digests(), bobs.digests());
  Keyspace plain = ada.keyspace("plain");
  must(plain.update(write_every_type));
  EXPECT_EQ(must(adas.to_json({}, JsonTypes::always)), must(plain.to_json({}, JsonTypes::always)));
  EXPECT_EQ(must(adas.text("note").spans()), (std::vector<TextSpan>{{{4, 11}, "bold", true}}));
}

TEST_F(Seeding, ErasedDefaultsOfEachTypeStayErased) {
  must(adas.seed(write_every_type));
  const std::vector<std::string> keys = must(adas.changes_since({}));
  must(adas.update([&](Update& tx) {
    for (const std::string& key : keys) tx.erase(key);
  }));
  const std::string erased = must(adas.to_json());
  EXPECT_THAT(erased, ::testing::Not(::testing::HasSubstr("Welcome")));
  must(adas.seed(write_every_type));
  must(bobs.seed(write_every_type));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_EQ(must(adas.to_json()), erased);
  EXPECT_EQ(must(bobs.to_json()), erased);
}

void write_settings(Update& tx) {
  tx.doc("settings")
      .put(R"({"theme":"light","folders":[{"id":1,"name":"Inbox"},"Today"],"note":"Hi","runs":0})");
  tx.doc("settings").at("/note").text();
  tx.doc("settings").at("/runs").counter();
}

TEST_F(Seeding, EditsOfAllDevicesLandInOneDocument) {
  for (Keyspace* const shop : {&adas, &bobs}) {
    must(shop->seed(write_settings));
    must(shop->update([](Update& tx) {
      tx.doc("settings").at("/folders").push_back("true");
      tx.doc("settings").at("/note").text().insert(2, "!");
      tx.doc("settings").at("/runs").counter().add(1);
    }));
  }
  must(adas.update([](Update& tx) { tx.doc("settings").merge(R"({"theme":null})"); }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_EQ(must(bobs.doc("settings").json()),
            R"({"folders":[{"id":1,"name":"Inbox"},"Today",true,true],"note":"Hi!!","runs":2})");
}

TEST_F(Seeding, OfTwoSeedsOfAnArrayOneWinsWhole) {
  must(adas.seed([](Update& tx) { tx.doc("d").put(R"({"a":["x","y"],"b":1})"); }));
  must(bobs.seed([](Update& tx) { tx.doc("d").put(R"({"a":["x","y"],"c":2})"); }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_EQ(must(adas.doc("d").json()), R"({"a":["x","y"],"b":1,"c":2})");
}

TEST_F(Seeding, AChangedSeedFailsButASecondOneAddsDefaults) {
  const auto note = [](Update& tx) { tx.text("note").assign("Welcome!"); };
  const auto credit = [](Update& tx) { tx.counter("credit").add(10); };
  const auto settings = [](Update& tx) { tx.doc("settings").put(R"({"theme":"light"})"); };
  must(adas.seed([&](Update& tx) { note(tx), credit(tx), settings(tx); }));
  EXPECT_EQ(code_of(adas.seed(note)), "invalid_argument");
  EXPECT_EQ(code_of(adas.seed(credit)), "invalid_argument");
  EXPECT_EQ(code_of(adas.seed(settings)), "invalid_argument");
  must(adas.seed([](Update& tx) { tx.doc("settings").put(R"({"font":12})"); }));
  EXPECT_EQ(must(adas.to_json()),
            R"({"credit":10,"note":"Welcome!","settings":{"font":12,"theme":"light"}})");
}

// If a type writes other rows for the same calls, the defaults of every app double with its next upgrade.
TEST_F(Seeding, IdsAreTheSameInEveryRelease) {
  const auto id_of = [&](absl::FunctionRef<void(Update&)> write) {
    return to_string(must(adas.seed(write)).entries().at(0).first);
  };
  EXPECT_EQ(id_of(write_every_type), "977289d2c28dc1200aa9431173656564");
  EXPECT_EQ(id_of(write_settings), "34adbcb15f0178591b8881f673656564");
}

TEST_F(Seeding, SeesAnEmptyKeyspaceAndLosesAgainstEarlierWrites) {
  must(adas.update([](Update& tx) { tx.reg("theme").set("dark"); }));
  must(adas.seed([](Update& tx) {
    EXPECT_EQ(tx.reg("theme").value(), std::nullopt);
    tx.reg("theme").set("light");
  }));
  EXPECT_EQ(must(adas.reg("theme").value()), Value("dark"));
}

TEST_F(Seeding, WatchersAndOpenLinksGetItOnce) {
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  int batches = 0;
  const Subscription watch = adas.watch("", [&](const EventBatch&) { ++batches; });
  for (int start = 0; start < 2; ++start) must(adas.seed(write_every_type));
  ASSERT_TRUE(wire.drain());
  EXPECT_EQ(batches, 1);
  EXPECT_EQ(bobs.digests(), adas.digests());
  EXPECT_EQ(adas.actor(), std::nullopt);
}

TEST_F(Seeding, WritesNothingIfItFails) {
  const auto code_with = [&](absl::FunctionRef<void(Update&)> more) {
    return code_of(adas.seed([&](Update& tx) { tx.reg("theme").set("light"), more(tx); }));
  };
  EXPECT_EQ(code_with([](Update& tx) { tx.at<BoundedCounter>("seats").add(5); }), "invalid_argument");
  EXPECT_EQ(
      code_with([](Update& tx) { tx.list("rooms").insert<OrMap>(0).at<BoundedCounter>("seats").add(5); }),
      "invalid_argument");
  EXPECT_EQ(code_with([](Update& tx) { tx.reg("late").set_at(std::uint64_t{1} << 32, 1); }),
            "invalid_argument");
  EXPECT_EQ(code_with([](Update& tx) { tx.reg("large").set(std::string(100'000, 'x')); }), "too_large");
  EXPECT_EQ(code_with([](Update& tx) { tx.abort(); }), "aborted");
  EXPECT_THROW(code_with([](Update&) { throw std::runtime_error("no defaults"); }), std::runtime_error);
  EXPECT_TRUE(
      must(adas.seed([&](Update&) { EXPECT_EQ(code_of(adas.flush()), "invalid_argument"); })).empty());
  EXPECT_TRUE(adas.version().empty());
}

TEST_F(Seeding, AnAgreedKeyspaceTakesNone) {
  must(ada.found(registry));
  const auto seeded = ada.keyspace(registry).seed([](Update& tx) { tx.reg("theme").set("light"); });
  EXPECT_EQ(code_of(seeded), "invalid_argument");
}

TEST_F(Seeding, CanBeRepeatedAfterAFailedCommitAndIsKnownAfterARestart) {
  const auto store = std::make_shared<MapStore>();
  ReplicaOptions options;
  options.store = store;
  {
    Replica replica = open_replica(clock, 3, options);
    Keyspace shop = replica.keyspace("shop");
    store->fail_next(1);
    EXPECT_EQ(code_of(shop.seed(write_every_type)), "storage");
    EXPECT_TRUE(shop.version().empty());
    clock.advance(1min);
    EXPECT_TRUE(shop.durable(must(shop.seed(write_every_type))));
  }
  Replica replica = open_replica(clock, 4, options);
  store->fail_next(1);
  EXPECT_EQ(must(replica.keyspace("shop").seed(write_every_type)), must(adas.seed(write_every_type)));
  EXPECT_EQ(replica.keyspace("shop").digests(), adas.digests());
}

}  // namespace
}  // namespace syncline

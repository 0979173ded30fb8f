// Documents in keyspaces: events, JSON of whole keyspaces, garbage, and random histories on three replicas.
#include <gmock/gmock.h>

#include "tests/crdt/random_json.h"
#include "tests/store/harness.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using testing::ElementsAre;

class Documents : public TwoReplicas {
 protected:
  static void put(Keyspace& shop, const std::string& json) {
    must(shop.update([&](Update& tx) { tx.doc("d").put(json); }));
  }
  static std::string read(const Keyspace& shop) { return must(shop.doc("d").json()).value_or("absent"); }
  static Subscription note_patches(Keyspace& shop, std::vector<std::string>& patches) {
    return shop.watch("", [&patches](const EventBatch& batch) {
      for (const Event& event : batch.events)
        if (event.type == Type::document) patches.push_back(event.patch);
    });
  }
};

class SavedForms : public Documents {
 protected:
  static void save(Keyspace& shop, const std::string& json, const std::string& base,
                   const std::string& pointer = "") {
    must(shop.update([&](Update& tx) { EXPECT_TRUE(tx.doc("d").at(pointer).save(json, base)); }));
  }
  static std::vector<std::string> lost(const Keyspace& shop) {
    std::vector<std::string> values;
    for (const DocumentConflict& each : must(shop.doc("d").conflicts())) values.push_back(each.json);
    return values;
  }
};

TEST_F(SavedForms, KeepAValueThatTheUserNeverSawUntilSomeoneDecides) {
  const std::string base = R"({"note":""})";
  put(adas, base);
  save(adas, R"({"note":"Gas leak"})", base);
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());

  must(bobs.update([&](Update& tx) {
    EXPECT_TRUE(tx.doc("d").save(R"({"note":"All fine"})", base));
    EXPECT_EQ(tx.doc("d").conflicts().size(), 1U);
  }));
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(read(adas), R"({"note":"All fine"})");
  EXPECT_THAT(lost(adas), ElementsAre(R"("Gas leak")"));
  EXPECT_EQ(lost(bobs), lost(adas));

  save(adas, R"({"note":"Checked"})", read(adas));
  EXPECT_THAT(lost(adas), testing::IsEmpty());
}

TEST_F(SavedForms, KeepItIfTheNewValueBecomesAText) {
  put(adas, R"({"note":"Gas leak"})");
  must(adas.update([](Update& tx) {
    tx.doc("d").save(R"({"note":"All fine"})", R"({"note":""})");
    tx.doc("d").at("/note").text();
  }));
  EXPECT_THAT(lost(adas), ElementsAre(R"("Gas leak")"));
}

TEST_F(SavedForms, KeepACounterThatTheUserNeverSaw) {
  put(adas, "{}");
  must(adas.update([](Update& tx) { tx.doc("d").at("/likes").counter().add(5); }));
  const auto save_as_counter = [&](const char* json) {
    must(adas.update([&](Update& tx) {
      tx.doc("d").save(json, "{}");
      tx.doc("d").at("/likes").declare_counter();
    }));
    return read(adas);
  };
  EXPECT_EQ(save_as_counter(R"({"likes":0})"), R"({"likes":5})");
  EXPECT_THAT(lost(adas), testing::IsEmpty());
  EXPECT_EQ(save_as_counter(R"({"likes":3})"), R"({"likes":3})");
  EXPECT_THAT(lost(adas), ElementsAre("5"));
}

TEST_F(SavedForms, KeepAPointThatAnotherSaveHasReplaced) {
  put(adas, R"({"line":[[1,2.5],[3,4.5]]})");
  const std::string point = must(adas.doc("d").at("/line/0").pinned()).value();
  save(adas, "9", "1", point + "/0");
  save(adas, "[1,8.5]", "[1,2.5]", point);
  EXPECT_THAT(lost(adas), ElementsAre("[9,2.5]"));
  save(adas, "7", "1", point + "/0");
  EXPECT_EQ(read(adas), R"({"line":[[7,8.5],[3,4.5]]})");
  save(adas, "5", "1", point + "/0");
  EXPECT_THAT(lost(adas), ElementsAre("[7,8.5]"));
}

TEST_F(SavedForms, WithOneBaseForEverKeepEightDraftsOfAWriter) {
  put(adas, "0");
  for (int draft = 1; draft <= 12; ++draft) save(adas, std::to_string(draft), "0");
  EXPECT_THAT(lost(adas), ElementsAre("4", "5", "6", "7", "8", "9", "10", "11"));
}

TEST_F(Documents, EventsNameThePlacesThatChanged) {
  std::vector<std::string> patches;
  const Subscription watching = note_patches(adas, patches);
  put(adas, R"({"a/b":1,"l":[{"id":1,"n":1},2]})");
  put(adas, R"({"l":[{"id":1,"n":2},2,3],"z":true})");
  put(adas, R"({"l":[{"id":1,"n":2},2,3],"z":true})");
  must(adas.update([](Update& tx) { tx.doc("d").at("/l/1").erase(); }));
  must(adas.update([](Update& tx) { EXPECT_TRUE(tx.erase("d")); }));
  EXPECT_THAT(
      patches,
      ElementsAre(R"([{"op":"add","path":"","value":{"a/b":1,"l":[{"id":1,"n":1},2]}}])",
                  R"([{"op":"remove","path":"/a~1b"},{"op":"add","path":"/l/2","value":3},)"
                  R"({"op":"replace","path":"/l/0/n","value":2},{"op":"add","path":"/z","value":true}])",
                  R"([{"op":"remove","path":"/l/1"}])", R"([{"op":"remove","path":""}])"));
}

TEST_F(Documents, AReplacedElementIsOneOperationOfAPatch) {
  put(adas, R"(["a",{"t":"b"},"c"])");
  std::vector<std::string> patches;
  const Subscription watching = note_patches(adas, patches);
  put(adas, R"(["x",{"t":"y"},"c"])");
  EXPECT_THAT(patches, ElementsAre(R"([{"op":"replace","path":"/0","value":"x"},)"
                                   R"({"op":"replace","path":"/1","value":{"t":"y"}}])"));
}

TEST_F(Documents, AReplayGivesTheWholeDocument) {
  put(adas, R"({"a":1})");
  const Version since = adas.version();
  put(adas, R"({"a":1,"b":2})");
  std::string patch;
  const auto watching =
      adas.watch("", since, [&](const EventBatch& batch) { patch = batch.events.front().patch; });
  EXPECT_EQ(patch, R"([{"op":"add","path":"","value":{"a":1,"b":2}}])");
}

TEST_F(Documents, TheJsonOfAKeyspaceKeepsAllDigits) {
  const std::string json = R"({"$x":[1.50,1e999,123456789012345678901234567890]})";
  put(adas, json);
  must(adas.update([&](Update& tx) { tx.at<OrMap>("m").at<Document>("inner").put(json); }));
  EXPECT_EQ(must(adas.to_json()), R"({"d":)" + json + R"(,"m":{"inner":)" + json + "}}");
  must(bobs.update([&](Update& tx) { tx.write_json(must(adas.to_json({}, JsonTypes::always))); }));
  EXPECT_EQ(must(bobs.to_json({}, JsonTypes::always)), must(adas.to_json({}, JsonTypes::always)));
}

TEST_F(Documents, UntypedJsonBecomesADocumentOnlyIfNothingElseHoldsIt) {
  must(adas.update([](Update& tx) {
    tx.write_json(R"({"a":{"l":[{"x":1}]},"b":{"$ref":1},"c":12345678901234567890123,"e":{"l":2},"f":")" +
                  std::string(70'000, 'x') + "\"}");
  }));
  std::vector<Type> types;
  must(adas.for_each_key("", [&](std::string_view, Type type) { return types.push_back(type), true; }));
  EXPECT_THAT(types,
              ElementsAre(Type::document, Type::document, Type::document, Type::or_map, Type::document));
  must(adas.update(
      [](Update& tx) { tx.write_json(R"({"a":{"$types":{"document":{"n":[2,1]}}}})", JsonWrite::patch); }));
  EXPECT_EQ(must(adas.doc("a").json()), R"({"l":[{"x":1}],"n":[2,1]})");
  must(adas.update([](Update& tx) { tx.write_json(R"({"a":[2,1]})", JsonWrite::replace); }));
  EXPECT_EQ(must(adas.doc("a").json()), "[2,1]");
  EXPECT_FALSE(adas.update([](Update& tx) { tx.write_json(R"({"e":{"l":[{"x":1}]}})"); }));
}

TEST_F(Documents, ConflictsAndWritesNameTheirWriters) {
  put(adas, R"({"a":1})");
  clock.advance(std::chrono::seconds(1));
  put(bobs, R"({"a":2})");
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  const auto conflicts = must(bobs.doc("d").conflicts());
  ASSERT_EQ(conflicts.size(), 1U);
  EXPECT_EQ(std::tie(conflicts[0].pointer, conflicts[0].json), std::tuple("/a", "1"));
  EXPECT_EQ(conflicts[0].writer, adas.actor());
  EXPECT_TRUE(conflicts[0].time);
  const auto writes = must(bobs.describe("d"));
  EXPECT_EQ(std::count_if(writes.begin(), writes.end(),
                          [](const LiveWrite& each) { return each.element == "/a" && each.lost; }),
            1);
}

TEST_F(Documents, EditsOfAnErasedDocumentAreCollected) {
  must(ada.add_member(ada.member_id()));
  must(adas.update([](Update& tx) {
    tx.doc("d").put(R"({"a":{"x":1},"l":[{"y":1}],"n":0,"t":""})");
    tx.doc("d").at("/n").counter(), tx.doc("d").at("/t").text();
    tx.doc("kept").put(R"({"a":{"x":1},"l":[{"y":1},[2]]})");
  }));
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  must(adas.update([](Update& tx) { tx.erase("d"); }));
  put(bobs, R"({"a":{"x":2},"l":[{"y":2},3],"n":1,"t":"hi"})");
  ASSERT_TRUE(Wire(clock, ada, bob).sync());
  EXPECT_EQ(must(adas.to_json()), R"({"kept":{"a":{"x":1},"l":[{"y":1},[2]]}})");
  const auto leaves = [this] {
    std::size_t count = 0;
    must(adas.read(
        [&](Reader& reader) { reader.scan(Place("d").path(), [&](auto, auto) { return ++count, true; }); }));
    return count;
  };
  EXPECT_GT(leaves(), 0U);
  must(adas.collect());
  clock.advance(30 * 24h);
  for (int walk = 0; walk < 3; ++walk) must(adas.collect());
  EXPECT_EQ(leaves(), 0U);
  EXPECT_EQ(must(adas.to_json()), R"({"kept":{"a":{"x":1},"l":[{"y":1},[2]]}})");
}

TEST_F(Documents, InAnAgreedKeyspaceAnArrayIsOneValue) {
  must(ada.found(registry));
  Keyspace names = ada.keyspace(registry);
  must(names.agree([](Update& tx) { tx.doc("d").put(R"({"l":[{"a":1}],"n":1})"); }, 10s));
  must(names.agree(
      [](Update& tx) {
        tx.doc("d").at("/l").push_back("2");
        tx.doc("d").put(R"({"l":[{"a":3}],"n":1})", R"({"l":[{"a":1}],"n":1})");
        tx.doc("d").at("/n").counter().add(1);
      },
      10s));
  EXPECT_EQ(read(names), R"({"l":[{"a":3},2],"n":2})");
}

// Follows a document by its events alone.
class PatchedCopy {
 public:
  explicit PatchedCopy(Keyspace shop)
      : watching_(shop.watch("d", [this](const EventBatch& batch) {
          for (const Event& event : batch.events)
            EXPECT_TRUE(copy_.update(ActorId(), ++now_, [&](auto& doc) { doc.patch(event.patch); }))
                << event.patch;
        })) {}
  std::string json() const { return copy_.json().value_or("absent"); }

 private:
  Document copy_;
  std::uint64_t now_ = 0;
  Subscription watching_;
};

// Each record has these members, whatever else changes.
std::string random_record(Random& random, const Keyspace& shop) {
  const auto part = [&](const char* pointer) {
    return varied_json(random, must(shop.doc("d").at(pointer).json()));
  };
  const std::string inner = random.chance(1, 6) ? "null" : R"({"x":)" + part("/b/x") + R"(,"y":1})";
  return R"({"a":)" + part("/a") + R"(,"b":)" + inner + "}";
}

void expect_whole_record(const Keyspace& shop) {
  const auto has = [&](const char* pointer) { return must(shop.doc("d").at(pointer).exists()); };
  if (!has("")) return;
  EXPECT_TRUE(has("/a") && has("/b") &&
              (must(shop.doc("d").at("/b").json()) == "null" || (has("/b/x") && has("/b/y"))));
}

TEST_F(Documents, RandomJsonReadsAsGivenAndConverges) {
  for (std::uint64_t seed = 0; seed < scaled(500) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    std::array replicas{open_replica(clock, 1), open_replica(clock, 2), open_replica(clock, 3)};
    std::array shops{replicas[0].keyspace("shop"), replicas[1].keyspace("shop"),
                     replicas[2].keyspace("shop")};
    const std::array copies{PatchedCopy(shops[0]), PatchedCopy(shops[1]), PatchedCopy(shops[2])};
    std::string base = "null";
    for (int step = 0; step < 40 && !HasFailure(); ++step) {
      const std::size_t me = random.below(3), other = (me + 1 + random.below(2)) % 3;
      if (random.chance(1, 3)) {
        ASSERT_TRUE(Wire(clock, replicas.at(me), replicas.at(other)).sync());
        EXPECT_EQ(read(shops.at(me)), read(shops.at(other)));
      } else if (random.chance(1, 15)) {
        must(shops.at(me).update([](Update& tx) { tx.erase("d"); }));
      } else if (random.chance(1, 5)) {
        const std::string wanted = varied_json(random, base);
        must(shops.at(me).update([&](Update& tx) {
          if (tx.doc("d").exists()) tx.doc("d").at("/a").put(wanted, base);
        }));
      } else {
        const std::string record = random_record(random, shops.at(me));
        put(shops.at(me), record);
        EXPECT_EQ(read(shops.at(me)), canonical(record));
        base = must(shops.at(me).doc("d").at("/a").json()).value_or("");
      }
      for (std::size_t each = 0; each < 3; ++each) {
        expect_whole_record(shops.at(each));
        EXPECT_EQ(copies.at(each).json(), read(shops.at(each)));
      }
    }
  }
}

}  // namespace
}  // namespace syncline

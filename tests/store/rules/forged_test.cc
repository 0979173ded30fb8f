// A hub meets rows that no honest device makes. The device writes them before it has heard of any rule.
#include "crdt/document/layout.h"
#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

// Returns a leaf of the document issue/4.
std::string forged_leaf(std::initializer_list<std::string> names) {
  LeafPath path{"issue/4", {{Type::document, ""}}};
  for (const std::string& name : names) path.elements.emplace_back(Type::document, name);
  return leaf_key(path);
}

std::string forged_piece(std::uint64_t number) {
  return forged_leaf({"essay", "\xffstuvwxyz", sequence::element_name(number)});
}

void forge_row(Update& tx, const std::string& leaf, std::string_view payload) {
  tx.leaves().append(tx.leaves().open(leaf), {1, payload}, 1);  // It loses, and replaces nothing.
}

void forge_essay(Update& tx, const std::string& json) {
  forge_row(tx, forged_leaf({"essay"}), "\5stuvwxyz");
  for (std::size_t at = 0; at < json.size(); at += document::piece_bytes_max)
    forge_row(tx, forged_piece(at / document::piece_bytes_max), json.substr(at, document::piece_bytes_max));
}

enum class WayIn { push, pass, pass_in_slices };

class ForgedRows : public RuledDevice, public testing::WithParamInterface<WayIn> {
 protected:
  ForgedRows() {
    if (GetParam() != WayIn::push) engine.log_bytes_max = engine.log_unsent_bytes_max = 1;
    device_options = [this] { return ReplicaOptions{.engine = engine, .host_runs = true}; };
    if (GetParam() == WayIn::pass_in_slices)
      start_hub({.path = folder / "hub.db",
                 .durability = Durability::relaxed,
                 .engine = {.pass_memory_bytes = 1},
                 .host_runs = true,
                 .hold = {""}});
    at_hub([](Update& tx) {
      tx.doc("issue/4").put(R"({"title":"Tea"})");
      tx.reg("comment/bob/1").set("mine");
    });
  }

  // Lets a new device bring the change as an editor. Returns why the hub refuses it.
  std::string verdict_on(absl::FunctionRef<void(Update&)> forge) {
    start_device();
    connect(may(Access::carry));  // Then the device's log may drop the change.
    must(shop().update(forge));   // With a link, the device leaves the verdict to the hub.
    const DigestPair before = hub->keyspace("shop").digests();
    connect(as("editor"));
    EXPECT_FALSE(line->at_hub().error());
    EXPECT_EQ(line->at_hub().metrics().changes_in > 0, GetParam() == WayIn::push);
    std::string sentence = shop().delivery().rule;
    EXPECT_EQ(hub->keyspace("shop").digests(), sentence.empty() ? shop().digests() : before);
    return sentence;
  }
  std::string verdict_on(const std::string& leaf, std::string_view payload) {
    return verdict_on([&](Update& tx) { forge_row(tx, leaf, payload); });
  }
  std::optional<std::string> essay() {
    return must(hub->keyspace("shop").doc("issue/4").at("/essay").json());
  }
};

TEST_P(ForgedRows, OfEachKindAreRefused) {
  using testing::HasSubstr;
  EXPECT_THAT(verdict_on(forged_leaf({"title"}), "17"), HasSubstr("/title must be a string"));
  EXPECT_THAT(verdict_on(forged_leaf({"title", "below"}), "1"), HasSubstr("/title must be a string"));
  EXPECT_THAT(verdict_on(forged_leaf({"title"}), "\"open"), HasSubstr("well-formed"));
  EXPECT_THAT(verdict_on(forged_leaf({"title"}), "\3stuvwxyz"), HasSubstr("can't be a text"));
  EXPECT_THAT(verdict_on(forged_leaf({"essay"}), "\5stuvwxyz"), HasSubstr("all pieces"));
  EXPECT_THAT(verdict_on(forged_piece(0), R"("a")"), HasSubstr("all pieces"));
  EXPECT_THAT(verdict_on([](Update& tx) { forge_essay(tx, long_json('a', 300'000)); }),
              HasSubstr("at most 40000"));
  EXPECT_THAT(verdict_on([](Update& tx) {
                tx.leaves().allow_several_types();
                tx.map("issue/4").set("title", 17);
              }),
              HasSubstr("must be a document"));
  EXPECT_THAT(verdict_on([](Update& tx) { tx.doc("issue/4").at("/tags").put("[1]"); }),
              HasSubstr("/tags/* must"));
  EXPECT_THAT(verdict_on([](Update& tx) { tx.reg("comment/bob/1").set("yours"); }),
              HasSubstr("may not be written"));
}

TEST_P(ForgedRows, ThatOnlyRemoveAreRefusedWithAllBesideThem) {
  put(*hub, "comment/ada/1");
  EXPECT_THAT(verdict_on([](Update& tx) {
                tx.erase("comment/ada/1");
                tx.erase("comment/bob/1");
              }),
              testing::StartsWith("comment/bob/1 may not be removed"));
  must(device->start_over("shop"));
  run(6s);
  EXPECT_EQ(device_says() + hub_says(), "synced 0");
}

TEST_P(ForgedRows, AreFoundAmongSoManyLeavesThatAPassUsesDigests) {
  at_hub([](Update& tx) {
    for (int i = 0; i < 200; ++i) tx.reg("other/" + std::to_string(i)).set(i);
  });
  EXPECT_NE(verdict_on([](Update& tx) { tx.erase("comment/bob/1"); }), "");
  EXPECT_NE(verdict_on(forged_leaf({"title"}), "17"), "");
  EXPECT_EQ(verdict_on([](Update& tx) { tx.erase("issue/4"); }), "");
  EXPECT_EQ(hub->metrics().digest_passes > 0, GetParam() != WayIn::push);
}

TEST_P(ForgedRows, RemoveNothingAtAnotherLeaf) {
  EXPECT_EQ(verdict_on([](Update& tx) {
              Dot bobs;
              tx.leaves().for_each_live(leaf_key("comment/bob/1", Type::lww_register, ""),
                                        [&](const LiveDotView& live) { bobs = live.dot; });
              EXPECT_NE(bobs.counter, 0U);
              tx.leaves().remove(tx.leaves().open(leaf_key("comment/ada/1", Type::lww_register, "")), bobs,
                                 1);
            }),
            "");
  EXPECT_EQ(must(hub->keyspace("shop").reg("comment/bob/1").value()), Value("mine"));
}

TEST_P(ForgedRows, MakeNoNewValueOfPieces) {
  for (const char letter : {'a', 'b'})
    EXPECT_EQ(verdict_on([&](Update& tx) { forge_essay(tx, long_json(letter)); }), "");
  EXPECT_TRUE(essay());
  for (int round = 0; round < 2; ++round) {  // The first uncovers a piece of the other value.
    EXPECT_EQ(verdict_on([](Update& tx) {
                Dot shown;
                tx.leaves().for_each_live(forged_piece(1),
                                          [&](const LiveDotView& live) { shown = live.dot; });
                tx.leaves().remove(tx.leaves().open(forged_piece(1)), shown, 1);
              }),
              "");
    EXPECT_FALSE(essay());
    EXPECT_EQ(must(hub->keyspace("shop").doc("issue/4").json()), R"({"title":"Tea"})");
  }
  at_hub([](Update& tx) { tx.doc("issue/4").at("/essay").set("new"); });
  EXPECT_EQ(essay(), R"("new")");
}

TEST_P(ForgedRows, AreNotWhatAnHonestDeviceMakes) {
  put(*hub, "comment/ada/1");
  EXPECT_EQ(verdict_on([](Update& tx) {
              tx.doc("issue/4").put(R"({"title":"","route":[[1,2]],"tasks":[{"what":[]}],"tags":[)" +
                                    long_json('a', 300'000) + "]}");
              tx.doc("issue/4").at("/body").text().insert(0, "héllo");
              tx.doc("issue/4").at("/likes").counter().add(2);
              tx.erase("comment/ada/1");
            }),
            "");
}

INSTANTIATE_TEST_SUITE_P(EachWay, ForgedRows,
                         testing::Values(WayIn::push, WayIn::pass, WayIn::pass_in_slices));

}  // namespace
}  // namespace syncline

// What one copy of a document reads after its own writes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "crdt/document.h"
#include "crdt/document/pointer.h"
#include "tests/crdt/random_json.h"
#include "tests/crdt/writers.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using testing::HasSubstr;

class DocumentValues : public testing::Test {
 protected:
  using Writer = Document::Writer<LeafEdit>;

  // Returns the JSON afterwards, or the error.
  std::string after(const std::function<void(Writer&)>& write) {
    const auto delta = document_.update(a, ++now_, write);
    return delta ? document_.json().value_or("absent") : to_string(delta.error());
  }
  std::string put(const std::string& json) {
    return after([&](Writer& doc) { doc.put(json); });
  }
  std::size_t leaves() const { return document_.state().leaves().size(); }
  Document& doc() { return document_; }

  static std::filesystem::path public_data() { return source_path("../shared/data"); }
  static std::string content_of(const std::filesystem::path& path) {
    std::ostringstream text;
    text << std::ifstream(path, std::ios::binary).rdbuf();
    return text.str();
  }

 private:
  Document document_;
  std::uint64_t now_ = 0;
};

TEST_F(DocumentValues, KeepsOrderDuplicatesEmptyContainersAndDigits) {
  const std::string json =
      R"({"":[[],[{}],null],"$ref":"#/a","a\u0000/":1.50,"big":123456789012345678901234567890,)"
      R"("colour":[255,255,0],"extra":{},"place":[151.2,-33.9],"tags":[],"tiny":1e-999,"zero":-0})";
  EXPECT_EQ(put(json), json);
  EXPECT_EQ(put("\xef\xbb\xbf { \"b\" : 1,\r\n \"a\" : \"\\u00e9\\/\\ud83d\\ude00\", \"b\" : 2 } "),
            R"({"a":"é/😀","b":2})");
  EXPECT_EQ(put("7"), "7");
  EXPECT_EQ(leaves(), 1U);
}

TEST_F(DocumentValues, InvalidJsonIsRefusedWithItsPlace) {
  put("[1]");
  EXPECT_THAT(put("{\n  \"a\": 1,\n}"), HasSubstr("line 3, column 1: invalid JSON, expected a name"));
  for (const char* const json : {"", "[1,]", "01", "1.", "+1", "[1] 2", "{'a':1}", "NaN", "\"\xff\"",
                                 "\"\n\"", R"("\ud800")", R"("\x")", "[1"})
    EXPECT_THAT(put(json), HasSubstr("invalid_argument")) << json;
  EXPECT_EQ(doc().json(), "[1]");
}

TEST_F(DocumentValues, DeepValuesWorkUpTo512Levels) {
  for (const auto& [open, step, close] : {std::tuple("[", "/0", "]"), std::tuple(R"({"a":)", "/a", "}")}) {
    std::string json = "1", pointer;
    for (int level = 0; level < 512; ++level) json.insert(0, open).append(close), pointer += step;
    EXPECT_EQ(put(json), json);
    EXPECT_THAT(put(open + json + close), HasSubstr("too_large"));
    EXPECT_THAT(after([&](Writer& doc) { doc.at(pointer).put("[]"); }), HasSubstr("too_large"));
    json[json.find('1')] = '2';
    EXPECT_EQ(after([&](Writer& doc) { doc.at(pointer).set(2); }), json);
    EXPECT_TRUE(Document::from_bytes(doc().to_bytes()));
  }
}

// Peers refuse a change with a leaf that is too deep.
TEST_F(DocumentValues, AMarkerThatALyingPeerPutTooDeepGetsNoContent) {
  for (const std::string marker : {"\00212345678", "\00312345678"}) {
    LeafMap leaves;
    LeafEdit edit(leaves, a);
    std::string path = Place().path();
    while (path_depth(path) + 1 < leaf_depth_max) path = child_path(Place::at(path), Type::or_map, "m");
    edit.put(edit.open(leaf_key(Place::at(path), Type::document, {})), 1, marker);
    Writer doc(WriteHome<LeafEdit>(edit, Place::at(path)));
    marker.front() == '\2' ? doc.push_back("1") : doc.text().insert(0, "a");
    EXPECT_TRUE(edit.failed());
    for (const auto& [leaf, live] : leaves.leaves()) EXPECT_TRUE(is_leaf_key(leaf));
  }
}

TEST_F(DocumentValues, LongStringsAndNamesAreStoredInPieces) {
  const std::string text = '"' + std::string(100'000, 'x') + '"';
  for (const std::string& json :
       {text, "[" + text + "]", R"({"photo":)" + text + "}", "{" + text + ":[1]}"}) {
    EXPECT_EQ(put(json), json);
    for (const auto& [leaf, live] : doc().state().leaves())
      EXPECT_LE(leaf.size() + live.front().payload.bytes.size(), 17'000U);
  }
  put(R"({"a":1})");
  EXPECT_EQ(after([](Writer& doc) { doc.at("/" + std::string(100'000, 'x')).set(2); }),
            R"({"a":1,)" + text + ":2}");
}

TEST_F(DocumentValues, NumbersShareLeaves) {
  const auto series = [](const std::function<std::string(int)>& element) {
    std::string json = "[";
    for (int i = 0; i < 768; ++i) json += element(i) + (i < 767 ? "," : "]");
    return json;
  };
  put(series([](int i) { return "0." + std::to_string(i); }));
  EXPECT_LE(leaves(), 51U);
  put(series([](int i) { return "1." + std::to_string(i); }));
  EXPECT_LE(leaves(), 51U);
  after([](Writer& doc) { doc.erase(); });
  EXPECT_EQ(leaves(), 0U);
  put(series([](int i) { return "[151." + std::to_string(i) + ",-33.9]"; }));
  EXPECT_LE(leaves(), 51U);
}

TEST_F(DocumentValues, PutWritesOnlyWhatDiffers) {
  put(R"({"a":1,"b":{"c":[1,{"d":2}],"e":3}})");
  const auto leaves_of_put = [this](const char* json) {
    const Document delta = *doc().update(a, 9, [json](Writer& doc) { doc.put(json); });
    return delta.state().leaves().size();
  };
  EXPECT_EQ(leaves_of_put(R"({"b":{"e":3,"c":[1,{"d":2}]},"a":1})"), 0U);
  EXPECT_EQ(leaves_of_put(R"({"a":1,"b":{"c":[1,{"d":4}],"e":3}})"), 1U);
}

TEST(DocumentPointer, IsRefusedBeforeItsStepsTakeMuchMemory) {
  EXPECT_EQ(document::parse_pointer(std::string(1'024, '/')).value().size(), 1'024U);
  EXPECT_EQ(document::parse_pointer(std::string(1'025, '/')).error().code, Errc::too_large);
}

TEST_F(DocumentValues, PointersReadAndWritePlaces) {
  put(R"({"a/b":{"~":1},"lines":[{"item":"tea"}],"path":[[1.5,2]]})");
  EXPECT_EQ(doc().view().at("/a~1b").at("/~0").value(), Value(1));
  EXPECT_EQ(doc().view().at("/path/0/0").json(), "1.5");
  EXPECT_EQ(doc().view().at("/path/0").size(), 2U);
  for (const char* const pointer : {"lines", "/lines/1", "/lines/00", "/lines/-", "/~2", "/path/0/2"})
    EXPECT_FALSE(doc().view().at(pointer).exists()) << pointer;
  EXPECT_EQ(after([](Writer& doc) {
              doc.at("/a~1b").erase();
              doc.at("/lines/0/item").set("jam");
              doc.at("/lines/-").put("2");
              doc.at("/lines").insert(0, "[]");
              doc.at("/lines").move(0, 2);
              doc.at("/path/0").move(0, 1);
              doc.at("/path/0").push_back("3");
              doc.at("/tags").push_back(R"("new")");
            }),
            R"({"lines":[{"item":"jam"},2,[]],"path":[[2,1.5,3]],"tags":["new"]})");
}

TEST_F(DocumentValues, AWriteThatCantBeDoneSaysWhy) {
  EXPECT_THAT(after([](Writer& doc) { doc.at("/a").set(1); }),
              HasSubstr("put an object or an array there first"));
  put(R"({"n":1.5,"lines":[1]})");
  EXPECT_THAT(after([](Writer& doc) { doc.at("/x/y").set(1); }), HasSubstr(R"(at "/x", there is nothing)"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/lines/1").set(1); }), HasSubstr("the array's size is 1"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/lines").move(0, 1); }), HasSubstr("beyond its size"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("n").set(1); }), HasSubstr("must begin with /"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/n").push_back("1"); }), HasSubstr("wrong_type"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/n").counter().add(1); }), HasSubstr("wrong_type"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/n").text().insert(0, "a"); }), HasSubstr("wrong_type"));
  EXPECT_THAT(after([](Writer& doc) { doc.at("/n").set(Blob{"a"}); }), HasSubstr("no blobs"));
  EXPECT_EQ(doc().json(), R"({"lines":[1],"n":1.5})");
}

TEST_F(DocumentValues, MergePatchesMergeByMember) {
  put(R"({"a":{"b":1,"c":2},"d":[1],"e":5})");
  EXPECT_EQ(after([](Writer& doc) {
              doc.merge(R"({"a":{"b":null,"x":3},"d":[null],"e":{"f":null,"g":{}},"h":null})");
            }),
            R"({"a":{"c":2,"x":3},"d":[null],"e":{"g":{}}})");
  EXPECT_EQ(after([](Writer& doc) { doc.merge("null"); }), "null");
}

TEST_F(DocumentValues, AFailedTestUndoesTheWholePatch) {
  put(R"({"n":10})");
  EXPECT_EQ(after([](Writer& doc) { doc.patch(R"([{"op":"test","path":"/n","value":1.0e1}])"); }),
            R"({"n":10})");
  EXPECT_THAT(after([](Writer& doc) {
                doc.patch(R"([{"op":"remove","path":"/n"},{"op":"test","path":"","value":1}])");
              }),
              HasSubstr("aborted"));
  EXPECT_EQ(doc().json(), R"({"n":10})");
}

TEST_F(DocumentValues, AShortPatchCantFillTheMemory) {
  put("[\"" + std::string(500'000, 'x') + "\"]");
  std::string patch = "[";
  for (int i = 0; i < 40; ++i) patch += R"({"op":"copy","from":"","path":"/-"},)";
  patch.back() = ']';
  EXPECT_THAT(after([&](Writer& doc) { doc.patch(patch); }), HasSubstr("at most 4 MiB"));
}

TEST_F(DocumentValues, TextsAndCountersKeepTheirKind) {
  after([](Writer& doc) {
    doc.put(R"({"body":"hello","likes":2,"plain":"é!"})");
    doc.at("/body").text().mark({0, 5}, "bold", true);
    doc.at("/likes").counter().add(1);
  });
  EXPECT_EQ(put(R"({"body":"oh hello","likes":7,"plain":"é!"})"),
            R"({"body":"oh hello","likes":7,"plain":"é!"})");
  EXPECT_THAT(doc().view().at("/body").text().spans(), testing::ElementsAre(TextSpan{{3, 8}, "bold", true}));
  EXPECT_EQ(doc().view().at("/plain").text().size(), 2U);
  EXPECT_EQ(doc().view().typed_places().size(), 2U);
  EXPECT_EQ(put(R"({"body":1,"likes":0.5})"), R"({"body":1,"likes":0.5})");
  EXPECT_EQ(leaves(), 3U);
}

TEST_F(DocumentValues, ParsesLikeAnotherLibrary) {
  Random random(1);
  for (std::size_t i = 0; i < scaled(20'000); ++i) {
    std::string json = random_json(random, 3);
    json[random.below(json.size())] = R"( ,:"\[]{}0e.-u)"[random.below(14)];
    const auto other = nlohmann::json::parse(json, nullptr, false);
    if (other.is_discarded() && json.find('e') != std::string::npos) continue;  // It refuses huge numbers.
    ASSERT_EQ(other.is_discarded(), canonical(json).starts_with("invalid")) << json;
    if (other.is_discarded()) continue;
    ASSERT_EQ(nlohmann::json::parse(canonical(json)), other) << json;
  }
}

TEST_F(DocumentValues, EachFileOfTheJsonTestSuiteReadsBackEqual) {
  if (!exists(public_data() / "json-test-suite")) GTEST_SKIP() << "needs ../shared/data/json-test-suite";
  std::size_t files = 0;
  for (const auto& file : std::filesystem::directory_iterator(public_data() / "json-test-suite")) {
    if (file.path().extension() != ".json") continue;
    const std::string json = content_of(file.path());
    EXPECT_EQ(nlohmann::json::parse(put(json), nullptr, false), nlohmann::json::parse(json)) << file.path();
    ++files;
  }
  EXPECT_GT(files, 0U);
}

TEST_F(DocumentValues, EachRecordOfTheJsonPatchTestsGivesItsResult) {
  if (!exists(public_data() / "json-patch-tests")) GTEST_SKIP() << "needs ../shared/data/json-patch-tests";
  std::size_t records = 0;
  for (const char* const name : {"tests.json", "spec_tests.json"}) {
    for (const auto& record : nlohmann::json::parse(content_of(public_data() / "json-patch-tests" / name))) {
      if (record.value("disabled", false)) continue;
      ++records;
      const std::string before = put(record["doc"].dump());
      const std::string result = after([&](Writer& doc) { doc.patch(record["patch"].dump()); });
      if (record.contains("error")) {
        EXPECT_THAT(result, HasSubstr("patch document")) << record;
        EXPECT_EQ(doc().json(), before) << record;
      } else {
        EXPECT_EQ(nlohmann::json::parse(result, nullptr, false), record["expected"]) << record << result;
      }
    }
  }
  EXPECT_GT(records, 0U);
}

}  // namespace
}  // namespace syncline

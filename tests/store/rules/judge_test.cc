// The file of rules, and the verdicts on a writer's own changes.
#include <random>

#include "tests/store/rules/rules_fixture.h"

namespace syncline {
namespace {

std::string fault_in_keys(const std::string& keys) {
  const auto file = RulesFile::parse(R"({"shop":{"keys":{)" + keys + "}}}");
  return file ? "" : file.error().detail;
}

TEST(FileOfRules, RefusesKeywordsThatDoNotSurviveMerging) {
  for (const std::string word : {"anyOf", "oneOf", "if", "not", "dependentRequired", "minItems", "maxItems",
                                 "uniqueItems", "maxProperties", "pattern", "$ref"})
    EXPECT_THAT(fault_in_keys(R"("k":{"schema":{"items":{")" + word + R"(":1}}})"),
                testing::StartsWith(R"("shop": "k": "schema": "items": ")" + word));
  EXPECT_THAT(fault_in_keys(R"("k":{"schema":{"enum":[[1]]}})"), testing::HasSubstr("single values"));
  EXPECT_EQ(fault_in_keys(R"("k":{"schema":{"title":"A","properties":{"not":true}}})"), "");
}

TEST(FileOfRules, NamesMistakesAndLimits) {
  using testing::HasSubstr;
  EXPECT_THAT(fault_in_keys(R"("k":{"write":["editr"]})"), HasSubstr(R"(no role "editr")"));
  EXPECT_THAT(fault_in_keys(R"("k":{"write":"*"})"), HasSubstr("a list of roles"));
  EXPECT_THAT(fault_in_keys(R"("k":{"read":[]})"), HasSubstr(R"(use "write")"));
  EXPECT_THAT(fault_in_keys(R"("{owner}":{})"), HasSubstr("write {user}"));
  std::string many = R"("":{})";
  for (std::size_t i = 1; i <= RulesFile::rules_max; ++i) many.append(",\"").append(i, 'k').append("\":{}");
  EXPECT_THAT(fault_in_keys(many), HasSubstr("more than 256"));
  EXPECT_EQ(code_of(RulesFile::parse(std::string(65, '[') + std::string(65, ']'))), "too_large");
  EXPECT_EQ(code_of(RulesFile::parse(std::string(RulesFile::bytes_max, ' ') + "{}")), "too_large");
  EXPECT_EQ(code_of(RulesFile::parse(R"({"agreed/x":{"keys":{}}})")), "invalid_argument");
  EXPECT_FALSE(must(RulesFile::parse(R"({"*":{"keys":{}}})"))->has_keys("votes/x"));
}

TEST(FileOfRules, ADeviceGetsOnlyWhatConcernsIt) {
  WriteTerms terms(
      must(RulesFile::parse(R"({"p/{owner}/*":{"roles":{"guest":"write"},"keys":{"k":{"write":["owner"]}}},
                                             "payroll":{"keys":{}}})")),
      "a/b");
  terms.set_role("p/bob/1", "guest");
  EXPECT_EQ(terms.to_json(AccessRules({{"p/*", Access::write}}, {})) + "\n",
            golden_of_rules("terms-with-notes.json"));
  EXPECT_EQ(terms.to_json(AccessRules({{"p/*", Access::carry}}, {})), "");
  const WriteTerms read = must(WriteTerms::from_json(golden_of_rules("terms.json")));
  EXPECT_FALSE(read.takes_notes());
  EXPECT_TRUE(must(WriteTerms::from_json(golden_of_rules("terms-with-notes.json"))).takes_notes());
  EXPECT_EQ(read.role_in("p/bob/1"), "guest");
  EXPECT_EQ(read.role_in("p/a%2Fb/1"), "owner");
  EXPECT_EQ(read.role_in("p/a/b/1"), "none");
}

TEST(NumbersInRules, CompareByAllTheirDigits) {
  const std::vector<std::vector<std::string>> ascending = {{"-1e400"},
                                                           {"-10", "-1.0E+1"},
                                                           {"-0.5"},
                                                           {"0", "-0.0", "0e9"},
                                                           {"1e-400"},
                                                           {"0.05", "5e-2"},
                                                           {"1", "0.1e1", "10e-1"},
                                                           {"1.0000000000000000001"},
                                                           {"10.5", "1.05e1"},
                                                           {"9007199254740992"},
                                                           {"9007199254740993"}};
  for (const auto& bounds : ascending) {
    const auto tree = document::JsonTree::parse(R"({"maximum":)" + bounds.back() + "}");
    const auto schema = must(rules::Schema::parse(tree->root()));
    for (const auto& values : ascending)
      for (const std::string& value : values)
        EXPECT_EQ(schema->check_scalar(value) == rules::Flaw::none, &values <= &bounds)
            << value << " " << bounds.back();
    EXPECT_EQ(schema->check_scalar("1e99999999999999999999999"), rules::Flaw::too_great);
  }
}

class OwnVerdict : public testing::Test {
 protected:
  OwnVerdict() { EXPECT_EQ(put("", R"({"title":"Tea"})"), ""); }

  std::string write(absl::FunctionRef<void(Update&)> edit) {
    const auto judge = rules::WriteCheck::of(terms, "shop");
    return denial_in(shop.update([&](Update& tx) {
      tx.leaves().submit_to(*judge);
      tx.leaves().allow_several_types();  // The rules must refuse another type by themselves.
      edit(tx);
    }));
  }
  // Returns the sentence without the key and the rule.
  std::string at(const char* pointer, absl::FunctionRef<void(DocumentWriter&)> edit) {
    const std::string sentence = write([&](Update& tx) {
      DocumentWriter place = tx.doc("issue/4").at(pointer);
      edit(place);
    });
    return sentence.empty() ? "" : sentence.substr(8, sentence.find(" (rule") - 8);
  }
  std::string put(const char* pointer, const std::string& json) {
    return at(pointer, [&](auto& place) { place.put(json); });
  }
  std::string erase(const char* pointer) {
    return at(pointer, [](auto& place) { place.erase(); });
  }
  std::string set(std::string_view key) {
    return write([&](Update& tx) { tx.reg(key).set(1); });
  }

  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  WriteTerms terms = terms_of_role("editor");
};

TEST_F(OwnVerdict, NeedsAPatternForTheRoleAndTheAuthor) {
  EXPECT_EQ(set("comment/ada/1"), "");
  EXPECT_EQ(set("comment/bob/1"),
            R"x(comment/bob/1 may not be written by ada as editor (rule "comment/{user}/*"))x");
  EXPECT_EQ(set("x\xff\n"),
            "x?"
            "? may not be written by ada as editor (no rule names this key)");
  terms = terms_of_role("owner", "bob/x");
  EXPECT_EQ(set("settings") + set("comment/bob%2Fx/1"), "");
  EXPECT_NE(set("comment/bob/x/1"), "");
  EXPECT_NE(set(std::string_view("settings\0\1", 10)), "");
  terms = terms_of_role("none", "");
  EXPECT_EQ(set("free/1"), "");
  EXPECT_NE(set("comment//1"), "");
}

TEST_F(OwnVerdict, RefusesTheWholeChangeAndLeavesTextsAsTheyWere) {
  EXPECT_EQ(write([](Update& tx) { tx.text("free/t").insert(0, "a"); }), "");
  EXPECT_NE(write([](Update& tx) {
              tx.text("free/t").insert(0, "b");
              tx.reg("settings").set(1);
            }),
            "");
  EXPECT_EQ(write([](Update& tx) { tx.text("free/t").insert(1, "c"); }), "");
  EXPECT_THAT(must(shop.to_json()), testing::HasSubstr(R"("ac")"));
  EXPECT_EQ(must(shop.reg("settings").value()), std::nullopt);
}

TEST_F(OwnVerdict, ChecksEachValueAtItsPlace) {
  EXPECT_EQ(put("/title", "17"), "at /title must be a string");
  EXPECT_EQ(put("/title", R"({"a":1})"), "at /title must be a string");
  EXPECT_EQ(put("/title", R"("ääääääääää😀😀😀😀😀😀😀\n\u0001\"")"), "");
  EXPECT_EQ(put("/title", long_json('a', 21)), "at /title must have a length of at most 20");
  EXPECT_EQ(put("/status", R"("lost")"), R"(at /status must be one of ["open","done"])");
  EXPECT_EQ(put("/stars", "5.0"), "");
  EXPECT_EQ(put("/stars", "4.5"), "at /stars must be an integer");
  EXPECT_EQ(put("/stars", "0"), "at /stars must be at least 1");
  EXPECT_EQ(put("/a~1b", "1"), "at /a~1b isn't allowed");
  EXPECT_EQ(put("", "[]"), "must be an object");
  EXPECT_EQ(write([](Update& tx) { tx.doc("issue/9").put(R"({"title":"","status":"open"})"); }),
            R"x(issue/9 at /status must be "done" (rule "issue/9*"))x");
  EXPECT_EQ(set("issue/4"), R"x(issue/4 must be a document (rule "issue/*"))x");
}

TEST_F(OwnVerdict, ChecksElementsPointsAndPieces) {
  for (const char* const tags : {R"(["a",1])", "[{}]", R"([["a"]])"})
    EXPECT_EQ(put("/tags", tags), "at /tags/* must be a string");
  EXPECT_EQ(put("/route", "[[1,2],[3,181]]"), "at /route/*/* must be at most 180");
  EXPECT_EQ(put("/route", "[[1.5,2],[3,180.5]]"), "at /route/*/1 must be at most 180");
  EXPECT_EQ(put("/route", "[[1,2],[]]"), "");
  EXPECT_EQ(put("/essay", long_json('a', 40'000)), "");
  EXPECT_EQ(put("/essay", long_json('b', 40'001)), "at /essay must have a length of at most 40000");
  EXPECT_EQ(put("/tags", R"(["a",)" + long_json('a') + "]"), "");
  EXPECT_EQ(at("/tags", [](auto& tags) { tags.move(1, 0); }), "");
  EXPECT_EQ(put("/tags/1", "null"), "at /tags/* must be a string");
}

TEST_F(OwnVerdict, AllowsTextsAndCountersOnlyWithoutBounds) {
  const auto type = [](auto& place) { place.text().insert(0, "é"); };
  const auto count = [](auto& place) { place.counter().add(1); };
  EXPECT_EQ(put("", R"({"title":"a","body":"b","likes":1,"stars":1})"), "");
  for (int round = 0; round < 2; ++round) EXPECT_EQ(at("/body", type) + at("/likes", count), "");
  EXPECT_EQ(at("/body", [](auto& place) { place.text().mark({0, 2}, "bold", true); }), "");
  EXPECT_THAT(at("/title", type), testing::StartsWith("at /title has bounds"));
  EXPECT_THAT(at("/stars", count), testing::StartsWith("at /stars has bounds"));
}

TEST_F(OwnVerdict, KeepsRequiredMembersWhileTheirObjectIsThere) {
  EXPECT_EQ(erase("/title"), "at /title is required");
  EXPECT_EQ(put("/tasks", R"([{"what":1},{}])"), "at /tasks/*/what is required");
  EXPECT_EQ(put("/tasks", R"([{"what":1},{"what":2},{"what":3}])"), "");
  EXPECT_EQ(erase("/tasks/0/what"), "at /tasks/*/what is required");
  EXPECT_EQ(at("/tasks", [](auto& tasks) { tasks.move(1, 0); }), "");
  for (const char* const whole : {"/tasks/0", "/tasks", ""}) EXPECT_EQ(erase(whole), "");
  EXPECT_EQ(put("", "{}"), "at /title is required");
}

TEST_F(OwnVerdict, IsThatOfTheWholeDocumentAfterRandomEdits) {
  const std::array pointers{"",         "/title", "/tags",    "/tags/0",  "/route",
                            "/route/0", "/tasks", "/tasks/0", "/tasks/1", "/tasks/0/what"};
  const std::array values{"1",
                          "200",
                          R"("a")",
                          "{}",
                          "[]",
                          R"(["a","b"])",
                          "[[1],[2]]",
                          R"({"what":[1]})",
                          R"([{"what":2},{"what":{}}])",
                          R"([{"what":2},{"x":1}])",
                          R"({"title":"b","tags":["c"],"route":[[3]],"tasks":[{"what":1},{"what":2}]})"};
  const auto judge = rules::WriteCheck::of(terms, "shop");
  const auto& keys = terms.file()->sections().front().keys;
  const auto rule =
      std::ranges::find_if(keys, [](const KeyRule& each) { return each.keys.text() == "issue/*"; });
  std::mt19937 random(1);
  std::map<std::string, int> results;
  for (int round = 0; round < 3'000; ++round) {
    std::optional<std::string> json;
    const std::string result = code_of(shop.update([&](Update& tx) {
      tx.leaves().submit_to(*judge);
      if (!tx.doc("issue/4").exists()) tx.doc("issue/4").put(values.back());
      DocumentWriter place = tx.doc("issue/4").at(pointers[random() % pointers.size()]);
      const char* const value = values[random() % values.size()];
      const auto kind = random() % 6;
      if (kind == 0) place.erase();
      if (kind == 1) place.insert(0, value);
      if (kind == 2) place.move(1, 0);
      if (kind >= 3) place.put(value);
      json = tx.doc("issue/4").json();
    }));
    ++results[result];
    if (result != "denied" && result != "no error") continue;
    const auto tree = document::JsonTree::parse(json.value_or("null"));
    const bool fits = !json || !rule->schema->check(tree->root(), true);
    ASSERT_EQ(result == "no error", fits) << round << json.value_or("");
  }
  EXPECT_GT(std::min(results["denied"], results["no error"]), 300);
}

TEST_F(OwnVerdict, SaysNothingAboutStoredData) {
  must(shop.update([](Update& tx) {
    tx.leaves().allow_several_types();
    tx.doc("issue/4").put(R"({"old":1})");
    tx.reg("issue/4").set(1);
  }));
  EXPECT_EQ(put("/stars", "3"), "");
  EXPECT_EQ(write([](Update& tx) { tx.erase("issue/4"); }), "");
}

}  // namespace
}  // namespace syncline

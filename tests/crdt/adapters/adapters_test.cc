// Structs in documents, and the headers for other libraries.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "crdt/adapters/boost_json.h"
#include "crdt/adapters/fmt.h"
#include "crdt/adapters/nlohmann_json.h"
#include "crdt/document.h"

#if __has_include(<boost/json.hpp>)
#include <boost/json/src.hpp>
#endif

namespace bakery {

struct Line {
  std::string item;
  int count = 1;
  friend bool operator<(const Line& a, const Line& b) { return a.item < b.item; }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Line, item, count)

struct Order {
  std::vector<Line> lines;
  Line gift;
  float price = 0;
  std::uint64_t serial = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Order, lines, gift, price, serial)

// Its default differs from that of a Line.
struct Box {
  Line content{"bun", 6};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Box, content)

// Its codec needs no library, and takes any text for JSON.
struct Raw {
  std::string json;
};

}  // namespace bakery

template <>
struct syncline::Codec<bakery::Raw> {
  static Result<std::string> to_json(const bakery::Raw& raw) { return raw.json; }
  static Result<bakery::Raw> from_json(std::string_view json) { return bakery::Raw{std::string(json)}; }
};

namespace bakery {
namespace {

using syncline::Document;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Writer = Document::Writer<syncline::LeafEdit>;
using Lines = std::vector<Line>;

Document document_of(std::string_view json) {
  return Document().update({{1}}, 1, [&](Writer& doc) { doc.put(json); }).value();
}

// Returns the JSON after the edit, or its error.
template <class T>
std::string edited(std::string_view json, void (*change)(T&)) {
  Document document = document_of(json);
  const auto done = document.update({{1}}, 2, [&](Writer& doc) { doc.edit<T>(change); });
  return done ? document.json().value_or("") : to_string(done.error());
}

template <class T>
std::string error_of_reading(std::string_view json) {
  const Document document = document_of(json);
  const auto read = document.view().get<T>();
  return read ? "" : to_string(read.error());
}

TEST(StructEdit, KeepsUnknownMembersAndDigitsAndWritesNoDefaults) {
  EXPECT_EQ(edited<Order>(R"({"gift":{"item":"jam","wrap":[1]},"new":null,"price":0.10})",
                          [](Order& order) { order.gift.count = 2; }),
            R"({"gift":{"count":2,"item":"jam","wrap":[1]},"new":null,"price":0.10})");
}

TEST(StructEdit, WritesInsideAMemberThatWasAbsent) {
  EXPECT_EQ(edited<Order>("{}", [](Order& order) { order.lines.push_back({"tea"}); }),
            R"({"lines":[{"count":1,"item":"tea"}]})");
}

TEST(StructEdit, ANewInnerStructGetsOnlyItsChangesIfItStillReadsAlike) {
  EXPECT_EQ(edited<Order>("{}", [](Order& order) { order.gift.count = 2; }), R"({"gift":{"count":2}})");
  EXPECT_EQ(edited<Box>("{}", [](Box& box) { box.content.count = 2; }),
            R"({"content":{"count":2,"item":"bun"}})");
}

TEST(StructEdit, RecognisesAFunctionThatWouldChangeACopy) {
  const auto is_refused = [](auto change) { return syncline::detail::TakesCopy<decltype(change), int>; };
  EXPECT_TRUE(is_refused([](auto number) { return ++number; }));
  EXPECT_TRUE(is_refused([](int number) mutable { return ++number; }));
  EXPECT_FALSE(is_refused([](auto& number) { ++number; }));
  EXPECT_FALSE(is_refused([](auto&& number) { ++number; }));
}

TEST(StructEdit, WritesAnIntegerThatRoundsLikeTheOldOne) {
  EXPECT_EQ(edited<Order>(R"({"serial":18446744073709551609})", [](Order& order) { ++order.serial; }),
            R"({"serial":18446744073709551610})");
}

TEST(StructEdit, UnknownMembersFollowTheirElement) {
  const char* const lines = R"([{"item":"tea","x":1},{"item":"jam","x":2},{"item":"bun","x":3}])";
  EXPECT_EQ(edited<Lines>(lines, [](Lines& all) { std::sort(all.begin(), all.end()); }),
            R"([{"item":"bun","x":3},{"item":"jam","x":2},{"item":"tea","x":1}])");
  EXPECT_EQ(edited<Lines>(lines,
                          [](Lines& all) {
                            all = {{"jam", 5}, {"bun"}};
                          }),
            R"([{"count":5,"item":"jam","x":2},{"item":"bun","x":3}])");
  EXPECT_EQ(edited<Lines>(lines,
                          [](Lines& all) {
                            all = {{"jam"}, {"bun"}, {"egg"}};
                          }),
            R"([{"item":"jam","x":2},{"item":"bun","x":3},{"count":1,"item":"egg"}])");
  EXPECT_EQ(
      edited<Lines>(lines,
                    [](Lines& all) {
                      all = {{"bun", 7}, {"tea", 8}, {"jam", 9}};
                    }),
      R"([{"count":7,"item":"bun","x":3},{"count":8,"item":"tea","x":1},{"count":9,"item":"jam","x":2}])");
  EXPECT_EQ(edited<Lines>(lines,
                          [](Lines& all) {
                            all = {{"jam"}, {"bun"}, {"tea", 4}};
                          }),
            R"([{"item":"jam","x":2},{"item":"bun","x":3},{"count":4,"item":"tea","x":1}])");
  EXPECT_EQ(edited<std::set<Line>>(lines, [](std::set<Line>& all) { all.erase({"jam"}); }),
            R"([{"item":"bun","x":3},{"item":"tea","x":1}])");
}

TEST(StructEdit, AnElementMayBecomeLikeItsNeighbour) {
  EXPECT_EQ(edited<Lines>(R"([{"count":1,"x":1},{"count":2,"x":2}])",
                          [](Lines& all) {
                            all = {{"", 2}, {"", 3}};
                          }),
            R"([{"count":2,"x":1},{"count":3,"x":2}])");
}

TEST(StructEdit, ErasesFromMapsAndSets) {
  using Stock = std::map<std::string, int>;
  EXPECT_EQ(edited<Stock>(R"({"a":1,"b":2})", [](Stock& stock) { stock.erase("a"); }), R"({"b":2})");
  EXPECT_EQ(edited<std::set<int>>("[2,1,2]", [](std::set<int>& all) { all.erase(2); }), "[1]");
}

TEST(StructEdit, MergesWithAConcurrentOneAndKeepsCounters) {
  Document ada = document_of(R"({"lines":[{"id":1,"item":"tea"}]})");
  ASSERT_TRUE(ada.update({{1}}, 2, [](Writer& doc) { doc.at("/serial").counter(); }));
  Document bob = ada;
  ASSERT_TRUE(ada.update(
      {{1}}, 3, [](Writer& doc) { doc.edit<Order>([](Order& o) { ++o.serial, o.lines[0].count = 2; }); }));
  ASSERT_TRUE(bob.update(
      {{2}}, 4, [](Writer& doc) { doc.edit<Order>([](Order& o) { ++o.serial, o.lines[0].item = "jam"; }); }));
  ada.merge(bob);
  EXPECT_EQ(ada.json(), R"({"lines":[{"count":2,"id":1,"item":"jam"}],"serial":2})");
}

TEST(StructEdit, NamesWhatItRefuses) {
  EXPECT_THAT(edited<Line>(R"({"count":"two"})", [](Line&) { ADD_FAILURE(); }),
              StartsWith("wrong_type: edit"));
  EXPECT_THAT(edited<Line>("{}", [](Line& line) { line.item = "\xff"; }), StartsWith("invalid_argument"));
  EXPECT_THAT(edited<Order>("{}", [](Order& order) { order.price = NAN; }), HasSubstr("no NaN"));
  EXPECT_THAT(edited<Raw>("{}", [](Raw& raw) { raw.json = "{"; }), StartsWith("invalid_argument"));
  const auto absent = Document().update({{1}}, 1, [](Writer& doc) { doc.edit<Raw>([](Raw&) {}); });
  ASSERT_FALSE(absent);
  EXPECT_THAT(absent.error().detail, HasSubstr("there is nothing"));
}

TEST(NlohmannCodec, RefusesANumberThatItsMemberWouldCut) {
  EXPECT_THAT(error_of_reading<Order>(R"({"lines":[{"count":2.5}]})"), HasSubstr("/lines/0/count is 2.5"));
  EXPECT_THAT(error_of_reading<Order>(R"({"serial":-1})"), HasSubstr("/serial is -1"));
  EXPECT_THAT(error_of_reading<int>("4294967297"), StartsWith("wrong_type"));
  EXPECT_EQ(error_of_reading<Order>(R"({"price":20,"serial":2.0})"), "");
  EXPECT_EQ(error_of_reading<std::set<int>>("[257,1]"), "");
}

TEST(NlohmannCodec, TakesItsOwnValuesAndFindsNothingAtAnAbsentPlace) {
  const nlohmann::json json = {{"a", {1, 2}}};
  const Document document = Document().update({{1}}, 1, [&](Writer& doc) { doc.put(json); }).value();
  EXPECT_EQ(document.view().get<nlohmann::json>().value().value_or(nullptr).dump(), R"({"a":[1,2]})");
  EXPECT_FALSE(document.view().at("/b").get<Line>().value());
}

#if __has_include(<boost/json.hpp>)
struct Oven {
  double heat = 0;
};
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Oven& oven) {
  json = boost::json::object{{"heat", oven.heat}};
}
Oven tag_invoke(boost::json::value_to_tag<Oven>, const boost::json::value& json) {
  return {json.at("heat").to_number<double>()};
}

TEST(BoostCodec, EditsAStructAndNamesAMismatch) {
  EXPECT_EQ(nlohmann::json::parse(edited<Oven>(R"({"heat":20,"x":1})", [](Oven& oven) { oven.heat += 0.5; }))
                .dump(),
            R"({"heat":20.5,"x":1})");
  EXPECT_THAT(edited<Oven>(R"({"heat":1})", [](Oven& oven) { oven.heat = std::nan(""); }),
              HasSubstr("no NaN"));
  EXPECT_THAT(error_of_reading<Oven>(R"({"heat":"high"})"), StartsWith("wrong_type"));
}
#else
TEST(BoostCodec, EditsAStructAndNamesAMismatch) { GTEST_SKIP() << "Boost.JSON needs Boost 1.75"; }
#endif

TEST(FmtAdapter, PrintsErrorsValuesAndVersions) {
  const syncline::Error error{syncline::Errc::closed, "open it again"};
  EXPECT_EQ(fmt::format("{}|{}|{:>4}", error, error.code, syncline::Value(1.0)),
            "closed: open it again|closed| 1.0");
  const syncline::Dot first{{{1}}, 7};
  const syncline::Dot second{{{2}}, 9};
  EXPECT_EQ(fmt::format("{}", syncline::Version::of({{first.actor, 7}, {second.actor, 9}})),
            "{" + to_string(first) + ", " + to_string(second) + "}");
}

}  // namespace
}  // namespace bakery

// What copies of a document read after concurrent writes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "crdt/document.h"
#include "sim/rng.h"
#include "tests/crdt/writers.h"

namespace syncline {
namespace {

using testing::AnyOf;
using DocumentEdit = std::function<void(Document::Writer<LeafEdit>&)>;

DocumentEdit puts(const std::string& json) {
  return [json](auto& doc) { doc.put(json); };
}

// Both begin with `first`. Ada writes, and Bob writes later, while they are apart.
Document merged_document(const DocumentEdit& first, const DocumentEdit& of_ada, const DocumentEdit& of_bob) {
  Document ada, bob;
  bob.merge(ada.update(a, 1, first).value());
  const Document hers = ada.update(a, 10, of_ada).value(), his = bob.update(b, 20, of_bob).value();
  ada.merge(his), bob.merge(hers);
  EXPECT_EQ(ada.json(), bob.json());
  return ada;
}

std::string merged(const std::string& base, const std::string& of_ada, const std::string& of_bob) {
  return merged_document(puts(base), puts(of_ada), puts(of_bob)).json().value_or("absent");
}

// The document has become `current` since the caller read `base`.
std::string rebased(
    const std::string& base, const std::string& current, const std::string& wanted,
    const DocumentEdit& convert = [](auto&) {}) {
  Document document;
  EXPECT_TRUE(document.update(a, 1, [&](auto& doc) {
    doc.put(base);
    convert(doc);
    doc.put(current);
    doc.put(wanted, base);
  }));
  return document.json().value_or("absent");
}

TEST(DocumentMerge, EditsOfDifferentPlacesBothCount) {
  EXPECT_EQ(merged(R"({"a":1,"b":{"c":1}})", R"({"a":2,"b":{"c":1}})", R"({"a":1,"b":{"d":1}})"),
            R"({"a":2,"b":{"d":1}})");
}

TEST(DocumentMerge, ErasingWinsAgainstAnEditInside) {
  EXPECT_EQ(merged(R"({"a":{"x":1,"y":1}})", "{}", R"({"a":{"x":2,"y":1}})"), "{}");
  EXPECT_EQ(merged(R"([{"x":1,"y":1}])", "[]", R"([{"x":2,"y":1}])"), "[]");
  EXPECT_EQ(merged_document(
                puts(R"({"x":1})"), [](auto& doc) { doc.erase(); }, puts(R"({"x":2})"))
                .json(),
            std::nullopt);
}

TEST(DocumentMerge, NewObjectsMergeButNewArraysDont) {
  EXPECT_EQ(merged("null", R"({"a":1,"l":[1,2]})", R"({"b":1,"l":[1,2]})"), R"({"a":1,"b":1,"l":[1,2]})");
}

TEST(DocumentMerge, ANumberThatIsOnlySpelledOtherwiseIsNoEdit) {
  for (const auto& [stored, read] : std::vector<std::pair<std::string, std::string>>{
           {"20.0", "20"},
           {"20", "20.0"},
           {"10.50", "10.5"},
           {"1E+2", "100"},
           {"-0.0", "0"},
           {"0.1", "0.10000000000000001"},
           {"1.123456789012345678", "1.1234567890123457"},
           {"9007199254740993", "9007199254740992"},
           {"1234567890123456789", "1234567890123456800"},
           {"123456789012345678901234567890", "1.2345678901234568e+29"}}) {
    const auto with = [](const std::string& number, std::string json) {
      while (json.find('#') != std::string::npos) json.replace(json.find('#'), 1, number);
      return json;
    };
    EXPECT_EQ(merged(with(stored, R"({"p":#})"), R"({"p":7})", with(read, R"({"p":#,"q":1})")),
              R"({"p":7,"q":1})");
    const std::string before = R"([#,{"id":#,"n":1},[#,1.5],3])", after = R"([[#,2.5],3,{"id":#,"n":2}])";
    for (const bool has_base : {true, false}) {
      const auto save = [&, read = read](const std::string& json) -> DocumentEdit {
        return [=](auto& doc) {
          has_base ? doc.put(with(read, json), with(read, before)) : doc.put(with(read, json));
        };
      };
      for (const std::string& json : {after, std::string(R"([{"id":#,"n":1},[#,1.5],3])")})
        EXPECT_EQ(merged_document(
                      puts(with(stored, before)), [](auto&) {}, save(json))
                      .json(),
                  with(stored, json));
    }
  }
}

TEST(DocumentMerge, AnExactCallerCanChangeTheLastDigit) {
  const std::string odd = "[9007199254740993]", even = "[9007199254740992]";
  EXPECT_EQ(merged(even, even, odd), odd);
  EXPECT_EQ(rebased(odd, odd, even), even);
  EXPECT_EQ(merged("9007199254740993", "9007199254740993", "9007199254740992"), "9007199254740992");
  const std::string both = "[9007199254740993,9007199254740992,1]";
  EXPECT_EQ(merged(both, both, even), even);
  EXPECT_EQ(merged("[0.10000000000000000001]", "[0.1]", "[0.10000000000000000002]"),
            "[0.10000000000000000002]");
}

TEST(DocumentMerge, AnEditOfARemovedElementNeverLandsOnOneWithAnotherId) {
  for (const std::string name : {"id", "_id", "ID", "uuid", "key", "sku", "@id", "isbn"}) {
    const auto line = [&](char id) { return "{\"" + name + "\":" + id + ",\"z\":0}"; };
    const auto named = [&](auto& doc) { return doc.identified_by(name == "isbn" ? name : ""); };
    const DocumentEdit pays = [](auto& doc) { doc.at("/1/z").set(1); };
    const std::string saved = '[' + line('1') + ',' + line('3') + ']';
    for (const DocumentEdit& replaces :
         {DocumentEdit([&](auto& doc) { named(doc).put(saved); }),
          DocumentEdit([&](auto& doc) { named(doc).at("/1").put(line('3')); })})
      EXPECT_EQ(merged_document(puts('[' + line('1') + ',' + line('2') + ']'), replaces, pays).json(), saved);
  }
}

TEST(DocumentMerge, AnElementThatIsThereTwiceKeepsItsId) {
  const std::string saved = R"([{"id":2,"n":1},{"id":3,"n":2}])";
  EXPECT_EQ(merged(R"([{"id":1,"n":1},{"id":1,"n":2}])", saved, R"([{"id":1,"n":1},{"id":1,"n":2,"z":1}])"),
            saved);
}

TEST(DocumentMerge, AMemberWhoseValuesRepeatIsNoId) {
  EXPECT_EQ(merged(R"([{"key":"C","t":"a"},{"key":"C","t":"b"},{"key":"C","t":"c"}])",
                   R"([{"key":"C","t":"a"},{"key":"C","t":"b"},{"key":"D","t":"c"}])",
                   R"([{"key":"C","t":"a"},{"key":"C","t":"b"},{"key":"C","t":"c","z":1}])"),
            R"([{"key":"C","t":"a"},{"key":"C","t":"b"},{"key":"D","t":"c","z":1}])");
}

TEST(DocumentMerge, APinnedPointerFollowsItsElement) {
  Document list;
  ASSERT_TRUE(list.update(a, 1, puts(R"([{"n":1},{"n":2}])")));
  const std::string second = list.view().at("/1").pinned().value();
  EXPECT_EQ('/' + list.view().arrays().at(0).steps.at(1), second);
  const DocumentEdit ticks = [&](auto& doc) { doc.at(second).merge_existing(R"({"done":true})"); };
  ASSERT_TRUE(list.update(a, 2, [&](auto& doc) { doc.insert(0, "0"), ticks(doc); }));
  EXPECT_EQ(list.json(), R"([0,{"n":1},{"done":true,"n":2}])");
  EXPECT_EQ(list.view().at(second).position(), 2U);
  ASSERT_TRUE(list.update(a, 3, [&](auto& doc) { doc.at(second).erase(); }));
  EXPECT_FALSE(list.update(a, 4, ticks));
  EXPECT_EQ(list.json(), R"([0,{"n":1}])");
  EXPECT_FALSE(Document().update(a, 1, [](auto& doc) { doc.merge_existing("{}"); }));
}

TEST(DocumentMerge, AMovedValueThatOutlivesAnErasureIsItsLatest) {
  const DocumentEdit first = [](auto& doc) { doc.put("[1,2]"), doc.at("/0").set(7); };
  const DocumentEdit erases = [](auto& doc) { doc.at("/0").erase(); };
  EXPECT_EQ(merged_document(first, erases, [](auto& doc) { doc.move(0, 1); }).json(), "[2,7]");
}

TEST(DocumentMerge, AppendsAllStay) {
  EXPECT_THAT(merged("[1]", "[1,2,3]", "[1,4,5]"), AnyOf("[1,2,3,4,5]", "[1,4,5,2,3]"));
  EXPECT_THAT(merged("[[]]", "[[1]]", "[[1,1]]"), "[[1,1,1]]");
}

TEST(DocumentMerge, AnEditFollowsItsElement) {
  EXPECT_EQ(merged(R"([{"id":1},{"id":2}])", R"([{"id":2,"n":1},{"id":1}])", R"([{"id":1,"m":1},{"id":2}])"),
            R"([{"id":2,"n":1},{"id":1,"m":1}])");
  EXPECT_EQ(merged(R"([{"t":"a"},{"t":"b"}])", R"([{"t":"b"}])", R"([{"t":"a"},{"done":true,"t":"b"}])"),
            R"([{"done":true,"t":"b"}])");
}

TEST(DocumentMerge, AnElementThatBothReplaceStaysOne) {
  EXPECT_EQ(merged("[1,2]", R"([{"a":1},2])", "[[3],2]"), "[[3],2]");
  EXPECT_EQ(merged("[0,0,1,0,0]", "[1,0,1,1,0]", "[0,2,1,0,0]"), "[1,2,1,1,0]");
  EXPECT_EQ(merged("[[1.5,2.5]]", "[[1.6,2.5]]", "[[1.5,2.6]]"), "[[1.5,2.6]]");
}

TEST(DocumentMerge, AnUntouchedElementStaysOnceAndInItsPlace) {
  EXPECT_EQ(merged(R"(["blurred","good"])", R"(["good"])", R"(["good","new"])"), R"(["good","new"])");
  EXPECT_EQ(merged(R"(["a","b"])", R"(["a"])", R"(["b","new"])"), R"(["new"])");
  EXPECT_EQ(merged("[1,2,3]", "[1,3]", "[3,2,1]"), "[3,1]");
  EXPECT_THAT(merged("[1,2,3,4,5]", "[2,3,4,5]", "[3,2,1,4,5]"), AnyOf("[3,2,4,5]", "[3,2,1,4,5]"));
  EXPECT_EQ(merged("[20,25,50,10,15]", "[20,25,10,15]", "[20,25,10,15,30]"), "[20,25,10,15,30]");
}

TEST(DocumentMerge, CellsKeepTheirPositions) {
  EXPECT_EQ(merged("[0,0,0,1,2]", "[0,0,0,2,3]", "[0,0,0,1,5]"), "[0,0,0,2,5]");
  EXPECT_EQ(merged("[5,5,1,5,5]", "[5,1,7,5,5]", "[5,5,9,5,5]"), "[5,1,9,5,5]");
  EXPECT_EQ(merged("[true,false]", "[false,true]", "[true,true]"), "[false,true]");
}

TEST(DocumentMerge, AReplacedElementOutlivesAnErasureAndFollowsAMove) {
  EXPECT_EQ(merged(R"(["a","b"])", R"(["a","new"])", R"(["a"])"), R"(["a","new"])");
  EXPECT_EQ(merged(R"(["a","b","c"])", R"(["c","a","b"])", R"(["a","b","new"])"), R"(["new","a","b"])");
}

TEST(DocumentMerge, AnAppendedValueOutlivesTheErasureOfTheElementThatItFollowed) {
  const DocumentEdit corrects = [](auto& doc) { doc.put(R"(["a","b"])"), doc.put(R"(["x","b"])"); };
  EXPECT_EQ(merged_document(corrects, puts(R"(["x"])"), puts(R"(["x","new"])")).json(), R"(["x","new"])");
}

// Each cell holds its column and a number. Three writers replace cells, and meet now and then.
TEST(DocumentMerge, ReplacedElementsKeepTheirOrder) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    sim::Rng rng(seed);
    Document first;
    ASSERT_TRUE(first.update(a, 1, puts(R"(["a10","b10","c10"])")));
    std::array copies{first, first, first};
    for (std::uint64_t now = 11; now < 20; ++now) {
      const auto who = static_cast<std::uint8_t>(rng.below(3));
      Document& copy = copies.at(who);
      if (rng.one_in(3)) copy.merge(copies.at(static_cast<std::size_t>(rng.below(3))));
      std::string json = copy.json().value();
      for (const std::size_t digits : {3U, 9U, 15U})
        if (rng.one_in(2)) json.replace(digits, 2, std::to_string(now));
      ASSERT_TRUE(copy.update(actor(static_cast<std::uint8_t>(who + 4)), now, puts(json)));
    }
    for (const Document& copy : copies) first.merge(copy);
    EXPECT_THAT(first.json().value(), testing::MatchesRegex(R"(."a..","b..","c..".)")) << seed;
  }
}

TEST(DocumentMerge, ANumberThatChangesOftenLeavesNothingBehind) {
  Document sizes;
  const auto bytes_after = [&](int first, int last) {
    for (int number = first; number <= last; ++number)
      EXPECT_TRUE(
          sizes.update(a, static_cast<std::uint64_t>(number), puts("[1," + std::to_string(number) + "]")));
    return sizes.to_bytes().size();
  };
  const std::size_t early = bytes_after(200, 400);
  EXPECT_EQ(bytes_after(401, 600), early);
}

TEST(DocumentMerge, ADeclarationNeverBeatsAWrite) {
  const DocumentEdit first = puts(R"({"notes":"Healthy.","stock":10})");
  const DocumentEdit declares = [](auto& doc) {
    doc.at("/notes").declare_text(), doc.at("/stock").declare_counter();
  };
  const std::string edited = R"({"notes":"Allergic.","stock":7})";
  EXPECT_EQ(merged_document(first, puts(edited), declares).json(), edited);
  const Document declared = merged_document(
      first, [](auto&) {}, declares);
  EXPECT_EQ(declared.view().typed_places().size(), 2U);
}

TEST(DocumentMerge, AnEmptyDefaultNeverBeatsAWriteAndIsNoConflict) {
  const std::string edited = R"({"o":{"notes":"Allergic.","stock":7},"tags":["cat"]})";
  const DocumentEdit defaults = [](auto& doc) {
    doc.put(R"({"o":{"notes":""},"tags":[]})");
    doc.at("/o/notes").declare_text(), doc.at("/o/stock").declare_counter();
  };
  const Document both = merged_document(puts("{}"), puts(edited), defaults);
  EXPECT_EQ(both.json(), edited);
  EXPECT_THAT(both.view().conflicts(), testing::IsEmpty());
}

TEST(DocumentMerge, AnEmptiedTextIsNoDefault) {
  const DocumentEdit empties = [](auto& doc) { doc.put(R"({"n":""})"), doc.at("/n").declare_text(); };
  EXPECT_EQ(merged_document(puts(R"({"n":"old"})"), puts(R"({"n":"new"})"), empties).json(), R"({"n":""})");
}

TEST(DocumentMerge, ADeclarationKeepsTheConflictsOfItsPlace) {
  Document both = merged_document(puts("{}"), puts(R"({"n":"hers"})"), puts(R"({"n":"his"})"));
  ASSERT_TRUE(both.update(a, 30, [](auto& doc) { doc.at("/n").declare_text(); }));
  EXPECT_EQ(both.json(), R"({"n":"his"})");
  EXPECT_THAT(both.view().conflicts(), testing::ElementsAre(DocumentConflict{"/n", R"("hers")", a, {}}));
}

TEST(DocumentMerge, APutSetsACounterWhoseSumHasPassed64Bits) {
  const DocumentEdit adds = [](auto& doc) { doc.counter().add(INT64_MAX - 5); };
  Document both = merged_document(puts("0"), adds, adds);
  ASSERT_EQ(both.json(), std::to_string(INT64_MAX));
  ASSERT_TRUE(both.update(a, 30, puts("0")));
  EXPECT_EQ(both.json(), "0");
}

TEST(DocumentMerge, ATextTakesAllEditsAndACounterTheLaterNumber) {
  const auto first = [](auto& doc) {
    doc.put(R"({"body":"tea","likes":1})");
    doc.at("/body").text(), doc.at("/likes").counter();
  };
  EXPECT_EQ(merged_document(first, puts(R"({"body":"green tea","likes":2})"),
                            puts(R"({"body":"tea time","likes":2})"))
                .json(),
            R"({"body":"green tea time","likes":2})");
}

TEST(DocumentMerge, ConflictsNameTheLosersUntilThePlaceIsWritten) {
  Document both = merged_document(puts("{}"), puts(R"({"a":{"x":1},"l":[1],"same":[1]})"),
                                  puts(R"({"a":2,"l":[2],"same":[1]})"));
  EXPECT_THAT(both.view().conflicts(), testing::ElementsAre(DocumentConflict{"/a", R"({"x":1})", a, {}},
                                                            DocumentConflict{"/l", "[1]", a, {}}));
  ASSERT_TRUE(both.update(a, 30, [](auto& doc) { doc.at("/a").set(2); }));
  EXPECT_THAT(both.view().at("/a").conflicts(), testing::IsEmpty());
  EXPECT_EQ(both.view().conflicts().size(), 1U);
}

TEST(DocumentBase, WhatPeersChangedStays) {
  EXPECT_EQ(rebased(R"({"a":1,"b":1,"c":1})", R"({"a":2,"b":1,"c":1,"d":1})", R"({"a":1,"b":2})"),
            R"({"a":2,"b":2,"d":1})");
  EXPECT_EQ(rebased(R"({"a":{"x":1,"y":1}})", "{}", R"({"a":{"x":2,"y":1}})"), "{}");
}

TEST(DocumentBase, ArraysTakeBothSidesEdits) {
  EXPECT_EQ(rebased("[1]", "[1,2]", "[1,3]"), "[1,2,3]");
  EXPECT_EQ(rebased("[1]", "[1,2]", "[1,2,3]"), "[1,2,3]");
  EXPECT_EQ(rebased("[1,2,3,4,5]", "[0,1,3,4,5]", "[3,1,2,4,5]"), "[3,0,1,4,5]");
  EXPECT_EQ(rebased("[1,2]", "[1,9]", "[1]"), "[1]");  // The 9 is a conflict, as it is offline.
  EXPECT_EQ(rebased("[1,2]", "[9]", "[2]"), "[9]");
  EXPECT_EQ(rebased(R"([{"id":1}])", R"([{"id":2}])", R"([{"id":3}])"), R"([{"id":2},{"id":3}])");
  EXPECT_EQ(rebased(R"({"photos":[]})", R"({"photos":[1]})", R"({"photos":[2]})"), R"({"photos":[1,2]})");
  EXPECT_EQ(rebased("null", "[1]", "[1,2]"), "[1,2]");
  EXPECT_EQ(rebased(R"([{"id":1},{"id":2}])", R"([{"id":2,"n":1}])", R"([{"id":1,"m":1},{"id":2,"m":2}])"),
            R"([{"id":2,"m":2,"n":1}])");
}

// Returns what Bob reads after Ada has saved, and then he, and then he again. All saves have one base.
std::string saved_in_turn(const std::string& base, const std::string& hers, const std::string& his) {
  Document document;
  EXPECT_TRUE(document.update(a, 1, [&](auto& doc) {
    doc.put(base);
    if (base.front() == '"') doc.text();
    doc.save(hers, base);
  }));
  for (const std::uint64_t now : {2U, 3U})
    EXPECT_TRUE(document.update(b, now, [&](auto& doc) { doc.save(his, base); }));
  return document.json().value_or("absent");
}

TEST(DocumentBase, OnlyAnIdOrARepeatMakesEqualAdditionsOne) {
  EXPECT_EQ(saved_in_turn("[50]", "[50,20]", "[50,20]"), "[50,20,20]");
  EXPECT_EQ(saved_in_turn("[]", R"([{"id":1}])", R"([{"id":1}])"), R"([{"id":1}])");
  EXPECT_EQ(saved_in_turn(R"(["a","b"])", R"(["a"])", R"(["a","new"])"), R"(["a","new"])");
  EXPECT_EQ(saved_in_turn(R"("é:")", R"("é:ü")", R"("é:ü")"), R"("é:üü")");
  EXPECT_EQ(rebased(R"(["a","b"])", R"(["a","x"])", R"(["a","x","y"])"), R"(["a","x","y"])");
}

TEST(DocumentBase, EqualReplacementsAndCreationsAreOne) {
  EXPECT_EQ(saved_in_turn(R"("a cat")", R"("a dog")", R"("a dog")"), R"("a dog")");
  EXPECT_EQ(saved_in_turn("{}", R"({"size":[3,4]})", R"({"size":[3,4]})"), R"({"size":[3,4]})");
}

TEST(DocumentBase, TextsTakeBothSidesEdits) {
  const auto text = [](auto& doc) { doc.text(); };
  EXPECT_EQ(rebased(R"("Hello")", R"("Hello world")", R"("Hi")", text), R"("Hi world")");
  EXPECT_EQ(rebased(R"("a:b-c;d")", R"("é a:b-x+c;d")", R"("a:;d e")", text), R"("é a:x+;d e")");
  EXPECT_EQ(rebased(R"("a")", R"("a b")", R"("a b")", text), R"("a b")");
}

TEST(TextBase, WhatAPeerTypedSinceStays) {
  const auto saved = [](std::string_view current, std::string_view field, std::string_view base) {
    Text text = Text().splice(a, 0, 0, current).value();
    const auto done = text.update(a, 1, [&](auto& writer) { writer.assign(field, base); });
    return done ? text.str() : name(done.error().code);
  };
  EXPECT_EQ(saved("Buy oat milk", "Buy milk!", "Buy milk"), "Buy oat milk!");
  EXPECT_EQ(saved("Buy oat milk", "Buy milk", "Buy milk"), "Buy oat milk");
  EXPECT_EQ(saved("minutes of", "The minu", "minu"), "The minutes of");
  EXPECT_EQ(saved("é a:b-x+c;d", "a:;d", "a:b-c;d"), "é a:x+;d");
  EXPECT_EQ(saved("a", "b", "\xff"), "invalid_argument");
}

}  // namespace
}  // namespace syncline

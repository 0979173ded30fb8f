// A save is right, or shows a conflict: one example for each rule. tests/scenarios/ searches all pairs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "crdt/document.h"
#include "sim/rng.h"
#include "tests/crdt/writers.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;
using Saver = Document::Writer<LeafEdit>;
using Saving = std::function<void(Saver&)>;

// Returns each conflict as its pointer and its JSON. The step of an erased element is cut to "@".
std::vector<std::string> listed(const Document& document) {
  std::vector<std::string> all;
  for (DocumentConflict& each : document.view().conflicts()) {
    if (const std::size_t at = each.pointer.find('@'); at != std::string::npos)
      each.pointer.erase(at + 1, 16);
    all.push_back(each.pointer + ' ' + each.json);
  }
  return all;
}

Saving putting(const std::string& json) {
  return [json](Saver& doc) { doc.put(json); };
}

Saving with_text(const std::string& json) {
  return [json](Saver& doc) { doc.put(json), doc.text(); };
}

// The parameter says whether Bob has Ada's change before he writes.
class TwoSaves : public testing::TestWithParam<bool> {
 protected:
  void begin(const Saving& first) {
    ada = Document();
    ASSERT_TRUE(ada.update(c, 5, first));
    base = ada.json().value_or("null");
  }
  void race(const Saving& hers, const Saving& his) {
    Document bob = ada;
    ASSERT_TRUE(ada.update(a, 10, hers));
    if (GetParam()) bob.merge(ada);
    ASSERT_TRUE(bob.update(b, 20, his));
    ada.merge(bob), bob.merge(ada);
    EXPECT_EQ(ada.json(), bob.json());
    EXPECT_EQ(listed(ada), listed(bob));
  }
  void race(const std::string& hers, const std::string& his) { race(saves(hers), saves(his)); }
  Saving saves(const std::string& json) {
    return [this, json](Saver& doc) { is_saved = doc.save(json, base); };
  }
  // Sets what the document reads, which must end all conflicts and change nothing.
  void accept() {
    const std::string json = ada.json().value();
    ASSERT_TRUE(ada.update(a, 30, [&](Saver& doc) { doc.set_json(json); }));
    EXPECT_EQ(ada.json(), json);
    EXPECT_THAT(listed(ada), IsEmpty());
  }

  Document ada;
  std::string base;
  bool is_saved = false;
};

INSTANTIATE_TEST_SUITE_P(Saving, TwoSaves, testing::Bool(),
                         [](const auto& each) { return each.param ? "Online" : "Offline"; });

TEST_P(TwoSaves, AnEditOfAnErasedRecordIsAConflict) {
  begin(putting(R"({"guest":"Ada","nights":1})"));
  race([](Saver& doc) { doc.erase(); }, saves(R"({"guest":"Ada","nights":2})"));
  EXPECT_EQ(is_saved, !GetParam());
  EXPECT_EQ(ada.json(), std::nullopt);
  EXPECT_THAT(listed(ada), ElementsAre("/nights 2"));
  EXPECT_EQ(ada.view().at("/nights").conflicts().size(), 1U);
  EXPECT_THAT(ada.view().at("/guest").conflicts(), IsEmpty());
  ASSERT_TRUE(ada.update(a, 30, [](Saver& doc) { EXPECT_FALSE(doc.erase()); }));
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, AnErasureLeavesTheEditsThatItHasNotSeen) {
  begin(putting(R"({"a":{"l":["x"],"n":1,"o":1},"l":[{"id":1,"n":1}]})"));
  race(R"({"a":{"l":["x","y"],"n":2,"o":1},"l":[{"id":1,"n":3}]})", R"({"l":[]})");
  EXPECT_EQ(ada.json(), R"({"l":[]})");
  EXPECT_THAT(listed(ada), ElementsAre(R"(/a/l/- "y")", "/a/n 2", "/l/@/n 3"));
  accept();
}

TEST_P(TwoSaves, NothingLandsInAReplacedElement) {
  begin(putting(R"([{"done":false,"text":"milk"}])"));
  race(R"([{"done":true,"text":"milk"}])", R"([{"done":false,"text":"soap"}])");
  EXPECT_EQ(ada.json(), R"([{"done":false,"text":"soap"}])");
  EXPECT_THAT(listed(ada), ElementsAre("/0/done true"));
  accept();
}

TEST_P(TwoSaves, APutAtAnElementReplacesItIfItsNameDiffers) {
  begin(putting(R"([{"done":false,"text":"milk"}])"));
  race([](Saver& doc) { doc.at("/0").put(R"({"done":false,"text":"soap"})"); },
       saves(R"([{"done":true,"text":"milk"}])"));
  EXPECT_EQ(ada.json(), R"([{"done":false,"text":"soap"}])");
  EXPECT_THAT(listed(ada), ElementsAre(testing::HasSubstr("true")));
}

TEST_P(TwoSaves, AnElementContinuesByItsNamesOrByTheIdOfItsArray) {
  begin(putting(R"([{"n":1,"t":"milk"},{"n":1,"t":"eggs"}])"));
  race(R"([{"n":1,"t":"eggs"},{"done":true,"n":1,"t":"milk"}])",
       R"([{"n":3,"t":"milk"},{"n":1,"t":"eggs"}])");
  EXPECT_EQ(ada.json(), R"([{"n":1,"t":"eggs"},{"done":true,"n":3,"t":"milk"}])");
  begin(putting(R"({"entries":[{"entryId":1,"n":1,"t":"tea"}]})"));
  race(R"({"entries":[{"entryId":1,"n":1,"t":"jam"}]})", R"({"entries":[{"entryId":1,"n":4,"t":"tea"}]})");
  EXPECT_EQ(ada.json(), R"({"entries":[{"entryId":1,"n":4,"t":"jam"}]})");
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, AnElementThatWasRenamedByItsPointerTakesEdits) {
  begin(putting(R"([{"done":false,"text":"mlik"}])"));
  race([](Saver& doc) { doc.at("/0/text").set("milk"); }, saves(R"([{"done":true,"text":"mlik"}])"));
  EXPECT_EQ(ada.json(), R"([{"done":true,"text":"milk"}])");
}

TEST_P(TwoSaves, AReplacedElementCanStillCount) {
  begin(
      [](Saver& doc) { doc.put(R"([{"text":"tea","votes":1}])"), doc.put(R"([{"text":"jam","votes":1}])"); });
  const Saving votes = [](Saver& doc) { doc.at("/0/votes").counter().add(1); };
  race(votes, votes);
  EXPECT_EQ(ada.json(), R"([{"text":"jam","votes":3}])");
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, OneWritersPairWins) {
  begin(putting("[3,4]"));
  race("[2,4]", "[3,6]");
  EXPECT_EQ(ada.json(), "[3,6]");
  EXPECT_THAT(listed(ada), ElementsAre("/0 2", "/1 4"));
  accept();
}

TEST_P(TwoSaves, AWholeValueNeverMergesAndStaysWhole) {
  begin([](Saver& doc) { doc.with_whole({"/geo"}).put(R"({"geo":{"lat":1.0,"lng":1}})"); });
  race(R"({"geo":{"lat":2,"lng":1}})", R"({"geo":{"lat":1,"lng":2}})");
  EXPECT_EQ(ada.json(), R"({"geo":{"lat":1.0,"lng":2}})");
  EXPECT_THAT(listed(ada), ElementsAre(R"(/geo {"lat":2,"lng":1})"));
  accept();
}

TEST_P(TwoSaves, AWholeValueStaysWholeThroughANull) {
  for (const Saving& clear :
       {putting(R"({"geo":null})"), Saving([](Saver& doc) { doc.at("/geo").set({}); })}) {
    begin([&](Saver& doc) {
      doc.with_whole({"/geo"}).put(R"({"geo":{"lat":0,"lng":0}})"), clear(doc), clear(doc);
      EXPECT_EQ(doc.json(), R"({"geo":null})");
      doc.put(R"({"geo":{"lat":1,"lng":1}})");
    });
    race(R"({"geo":{"lat":2,"lng":1}})", R"({"geo":{"lat":1,"lng":2}})");
    EXPECT_EQ(ada.json(), R"({"geo":{"lat":1,"lng":2}})");
    EXPECT_THAT(listed(ada), ElementsAre(R"(/geo {"lat":2,"lng":1})"));
  }
}

TEST_P(TwoSaves, AWholeValueStaysWholeIfItIsLongOrEmpty) {
  const auto with = [](const std::string& members) {
    return "{" + members + R"(,"z":")" + std::string(17'000, 'z') + "\"}";
  };
  begin([&](Saver& doc) { doc.with_whole({""}).put(with(R"("lat":1,"lng":1)")); });
  race(with(R"("lat":2,"lng":1)"), with(R"("lat":1,"lng":2)"));
  EXPECT_TRUE(ada.json() == with(R"("lat":1,"lng":2)"));
  EXPECT_EQ(listed(ada).size(), 1U);
  begin([](Saver& doc) { doc.with_whole({"/geo"}).put(R"({"geo":{"lat":1}})"); });
  race(R"({"geo":{}})", R"({"geo":{"lat":1,"lng":2}})");
  EXPECT_EQ(ada.json(), R"({"geo":{"lat":1,"lng":2}})");
  EXPECT_THAT(listed(ada), ElementsAre("/geo {}"));
}

TEST_P(TwoSaves, AFormOfAMemberMixesNoWholeValueInSilence) {
  begin([](Saver& doc) { doc.with_whole({"/geo"}).put(R"({"geo":{"lat":1,"lng":1}})"); });
  race(saves(R"({"geo":{"lat":1,"lng":2}})"), [](Saver& doc) { doc.at("/geo/lat").save("3", "1"); });
  EXPECT_THAT(listed(ada), testing::Contains(R"(/geo {"lat":1,"lng":2})"));
  accept();
}

TEST_P(TwoSaves, APointThatGainsOrLacksANumberMixesWithNoOtherInSilence) {
  begin(putting("[13.4,52.5]"));
  race("[13.4,52.9]", "[13.9,52.5,34]");
  EXPECT_THAT(listed(ada), ElementsAre("/0 13.4"));
  begin(putting("[13.4,52.5,null]"));
  race("[13.4,52.9,null]", "[13.9,52.5,null]");
  EXPECT_EQ(ada.json(), "[13.9,52.5,null]");
  EXPECT_THAT(listed(ada), ElementsAre("/0 13.4", "/1 52.9"));
}

TEST_P(TwoSaves, EqualInsertionsWithAnIdAreOneAndOthersBothStay) {
  begin(putting("[]"));
  race(R"([{"id":1,"t":"tea"},{"id":2,"t":"jam"}])", R"([{"id":1,"t":"tea"},{"id":2,"t":"soap"}])");
  EXPECT_EQ(ada.view().size(), 3U);
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, ACardInTwoArraysIsAConflict) {
  begin(putting(R"({"a":[{"id":1}],"b":[],"c":[]})"));
  race(R"({"a":[],"b":[{"id":1}],"c":[]})", R"({"a":[],"b":[],"c":[{"id":1}]})");
  EXPECT_THAT(listed(ada), ElementsAre(R"(/c/0 {"id":1})"));
  accept();
}

TEST_P(TwoSaves, AnAssignmentKeepsTheAdditionsThatItHasNotSeen) {
  const Saving ten = [](Saver& doc) { doc.put("10"), doc.counter(); };
  begin(ten);
  race([](Saver& doc) { doc.counter().add(24); }, saves("8"));
  EXPECT_EQ(ada.json(), "32");
  EXPECT_THAT(listed(ada), IsEmpty());
  begin(ten);
  race("8", "8");
  EXPECT_EQ(ada.json(), "8");
  EXPECT_THAT(listed(ada), ElementsAre(" 8"));
  accept();
  begin(ten);
  race(saves("3"), [](Saver& doc) { doc.counter().reset(); });
  EXPECT_EQ(ada.json(), "0");
}

TEST_P(TwoSaves, SettingTheNumberThatACounterHasIsAnAssignment) {
  begin([](Saver& doc) { doc.put("10"), doc.counter(); });
  race(saves("7"), [](Saver& doc) { doc.set_json("10"); });
  EXPECT_EQ(ada.json(), "10");
  EXPECT_EQ(listed(ada).size(), GetParam() ? 0U : 1U);
}

TEST_P(TwoSaves, AnAssignmentAfterAnAdditionIsNoAddition) {
  begin([](Saver& doc) { doc.put("10"), doc.counter(); });
  race([](Saver& doc) { doc.counter().add(24), doc.put("30"); }, saves("8"));
  EXPECT_EQ(ada.json(), GetParam() ? "8" : "32");  // Online, the addition looks like an earlier assignment.
  EXPECT_THAT(listed(ada), ElementsAre(" 30"));
}

TEST_P(TwoSaves, SeveralAssignmentsAreNoAdditions) {
  begin([](Saver& doc) { doc.put("10"), doc.counter(); });
  race([](Saver& doc) { doc.put("3"), doc.put("5"); }, saves("4"));
  EXPECT_EQ(ada.json(), "4");
  EXPECT_THAT(listed(ada), ElementsAre(" 5"));
  begin(putting("10"));
  race([](Saver& doc) { doc.put("8"), doc.counter().add(-1); }, saves("8"));
  EXPECT_EQ(ada.json(), "8");
  EXPECT_THAT(listed(ada), ElementsAre(" 7"));
}

// One clerk counts on several days, while a till adds and subtracts.
TEST(Saving, ACountKeepsTheAdditionsSinceItsBase) {
  int conflicts = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    sim::Rng rng(seed);
    Document shelf;
    std::uint64_t now = 1;
    ASSERT_TRUE(shelf.update(a, now, [](Saver& doc) { doc.put("10"), doc.counter(); }));
    const auto trade = [&] {
      std::int64_t sum = 0;
      for (auto left = rng.below(3); left > 0; --left) {
        const std::int64_t by = static_cast<std::int64_t>(rng.below(6)) - 2;
        EXPECT_TRUE(shelf.update(a, ++now, [by](Saver& doc) { doc.counter().add(by); }));
        sum += by;
      }
      return sum;
    };
    for (int day = 0; day < 3 && listed(shelf).empty(); ++day) {
      trade();
      const std::string base = shelf.json().value();
      const std::int64_t unseen = trade(), count = std::stoll(base) + (rng.one_in(2) ? 2 : -1);
      ASSERT_TRUE(shelf.update(b, ++now, [&](Saver& doc) { doc.save(std::to_string(count), base); }));
      ASSERT_EQ(shelf.json(), std::to_string(count + unseen)) << seed;
    }
    conflicts += listed(shelf).empty() ? 0 : 1;
  }
  EXPECT_LT(conflicts, 150) << "only a form that opens where the last count began is in doubt";
}

TEST_P(TwoSaves, AnAssignmentIsAConflictAlthoughAdditionsHaveUndoneIt) {
  begin([](Saver& doc) { doc.put("10"), doc.counter(); });
  race([](Saver& doc) { doc.put("12"), doc.counter().add(-2); }, saves("7"));
  EXPECT_EQ(ada.json(), "5");
  EXPECT_THAT(listed(ada), ElementsAre(" 12"));
}

TEST_P(TwoSaves, TheNumberThatANewCounterBeginsWithIsNoAddition) {
  begin(putting("0"));
  race([](Saver& doc) { doc.erase(), doc.put("5"), doc.counter(); }, saves("7"));
  EXPECT_EQ(ada.json(), "7");
  EXPECT_THAT(listed(ada), ElementsAre(" 5"));
}

TEST_P(TwoSaves, AStringThatAPeerHasRewrittenAndMadeATextIsAConflict) {
  begin(putting(R"("pay 100")"));
  race(with_text(R"("pay 150")"), saves(R"("pay 200")"));
  EXPECT_EQ(ada.json(), R"("pay 200")");
  EXPECT_THAT(listed(ada), ElementsAre(R"( "pay 150")"));
}

TEST_P(TwoSaves, AnAssignmentBetweenAdditionsIsNoAddition) {
  begin([](Saver& doc) { doc.put("10"), doc.counter(); });
  race([](Saver& doc) { doc.counter().add(-2), doc.put("6"), doc.counter().add(-1); }, saves("7"));
  EXPECT_THAT(listed(ada), ElementsAre(" 6"));
}

TEST_P(TwoSaves, ElementsContinueAlthoughAllOfThemChange) {
  begin(putting(R"([{"done":false,"name":"tea"},{"done":false,"name":"jam"}])"));
  race(R"([{"done":false,"name":"tea"}])", R"([{"done":true,"name":"tea"},{"done":true,"name":"jam"}])");
  EXPECT_EQ(ada.json(), R"([{"done":true,"name":"tea"}])");
  EXPECT_EQ(listed(ada).size(), 1U);
}

TEST_P(TwoSaves, AGridOfStringsGoesByPosition) {
  begin(putting(R"([["x",""],["",""],["",""]])"));
  race(R"([["",""],["x",""],["",""]])", R"([["x",""],["",""],["","y"]])");
  EXPECT_EQ(ada.json(), R"([["",""],["x",""],["","y"]])");
}

TEST_P(TwoSaves, AnErasedCellThatAPeerHasWrittenIsAConflict) {
  begin(putting("[11,12,13]"));
  race("[13,11,12]", "[11,13]");
  EXPECT_THAT(listed(ada), ElementsAre("/@ 11"));
}

TEST_P(TwoSaves, ANewTextInAnElementMakesItAnotherOne) {
  begin([](Saver& doc) { doc.put(R"([{"done":false,"title":"pay tax"}])"), doc.at("/0/title").text(); });
  race(R"([{"done":false,"title":"walk dog"}])", R"([{"done":true,"title":"pay tax"}])");
  EXPECT_EQ(ada.json(), R"([{"done":false,"title":"walk dog"}])");
  EXPECT_EQ(listed(ada).size(), 1U);
}

TEST_P(TwoSaves, ARenamedElementKeepsItsCounter) {
  const Saving stock = [](Saver& doc) { doc.put(R"([{"n":9,"name":"tea"}])"), doc.at("/0/n").counter(); };
  begin([&](Saver& doc) { stock(doc), doc.put(R"([{"n":9,"name":"chai"}])"); });
  race([](Saver& doc) { doc.at("/0/n").counter().add(1); }, saves(R"([{"n":5,"name":"chai"}])"));
  EXPECT_EQ(ada.json(), R"([{"n":6,"name":"chai"}])");
  begin(stock);
  race(R"([{"n":9,"name":"chai"}])", R"([{"n":9,"name":"mate"}])");
  EXPECT_THAT(ada.json().value(), testing::HasSubstr("mate"));
  EXPECT_TRUE(ada.json()->find("chai") != std::string::npos || !listed(ada).empty());
}

TEST_P(TwoSaves, ADefaultYieldsInSilenceUnlessItWasEdited) {
  const Saving defaults = [](Saver& doc) { doc.put_if_absent(R"({"pins":["help"],"theme":"light"})"); };
  const std::string chosen = R"({"pins":["tea"],"theme":"dark"})";
  begin([](Saver&) {});
  race(putting(chosen), defaults);
  EXPECT_EQ(ada.json(), chosen);
  EXPECT_THAT(listed(ada), IsEmpty());
  begin([](Saver&) {});
  race(putting(chosen), [&](Saver& doc) { defaults(doc), doc.at("/pins").push_back(R"("jam")"); });
  EXPECT_EQ(listed(ada).size(), GetParam() ? 0U : 1U);
}

TEST_P(TwoSaves, AnEditStaysInItsLine) {
  begin(with_text(R"("- [ ] milk\n- [ ] eggs")"));
  race(R"("- [x] milk\n- [ ] eggs")", R"("- [ ] bread\n- [ ] milk\n- [ ] eggs\n- [ ] tea")");
  EXPECT_EQ(ada.json(), R"("- [ ] bread\n- [x] milk\n- [ ] eggs\n- [ ] tea")");
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, ALineThatBothChangeIsAConflict) {
  for (const std::string end : {"", "\\n"}) {
    begin(with_text("\"Order 10 boxes" + end + '"'));
    race("\"Order 20 boxes" + end + '"', "\"Order 30 boxes" + end + '"');
    EXPECT_THAT(listed(ada), UnorderedElementsAre(R"( "Order 20 boxes")", R"( "Order 30 boxes")"));
    accept();
  }
}

TEST_P(TwoSaves, AnEditOfAnErasedLineIsAConflict) {
  for (const bool erases_first : {false, true}) {
    begin(with_text(R"("milk\neggs\ntea\n")"));
    const std::string erased = R"("milk\ntea\n")", edited = R"("milk\n12 eggs\ntea\n")";
    erases_first ? race(erased, edited) : race(edited, erased);
    EXPECT_THAT(listed(ada), ElementsAre(testing::HasSubstr("12 ")));
    accept();
  }
}

TEST_P(TwoSaves, ARewrittenLineThatAPeerErasesIsAConflict) {
  begin(with_text(R"("- milk\n- mint\n- mace\n")"));
  race(R"("- milk\n- malt\n- mace\n")", R"("- milk\n- mace\n")");
  EXPECT_THAT(listed(ada), ElementsAre(R"( "- malt")"));
}

TEST_P(TwoSaves, TheEndOfATextIsALineToo) {
  begin(with_text(R"("")"));
  race(R"("Leave at door")", R"("Ring twice")");
  EXPECT_THAT(listed(ada), UnorderedElementsAre(R"( "Leave at door")", R"( "Ring twice")"));
  begin(with_text(R"("Pay 100")"));
  race(R"("Pay 1000")", R"("")");
  EXPECT_THAT(listed(ada), ElementsAre(R"( "Pay 1000")"));
}

TEST_P(TwoSaves, NothingJoinsTheLineAboveAnErasedLastLineInSilence) {
  const std::string erased = R"("rent 500")";
  for (const std::string other : {R"("rent 500\nbus 30")", R"("rent 500\n20 for food\nbus 3")"}) {
    for (const bool erases_first : {false, true}) {
      begin(with_text(R"("rent 500\nbus 3")"));
      erases_first ? race(erased, other) : race(other, erased);
      EXPECT_TRUE(ada.json()->starts_with(R"("rent 500\n)") || !listed(ada).empty()) << *ada.json();
      accept();
    }
  }
  begin(with_text(R"("rent 500\nbus 3")"));
  race(erased, R"("rent 500\nbus 3\n20 for food")");
  EXPECT_EQ(ada.json(), R"("rent 500\n20 for food")");
  begin(with_text(R"("rent 500\nbus 3\ntea 2")"));
  race(erased, R"("rent 500\n20 for food\nbus 3\ntea 2")");
  if (GetParam()) {
    EXPECT_EQ(ada.json(), R"("rent 500\n20 for food")");
  } else {
    EXPECT_THAT(listed(ada), ElementsAre(R"( "20 for food")"));
  }
  begin(with_text(R"("rent 500\nbus 3")"));
  race(erased, erased);
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, AnEditOfALineMeetsSeveralSavesOfAPeer) {
  begin(with_text(R"("tea\nmilk 2\n")"));
  race([](Saver& doc) { doc.put(R"("tea\n")"), doc.put(R"("tea\nrent 500\n")"); },
       saves(R"("tea\nmilk 3\n")"));
  EXPECT_THAT(listed(ada), ElementsAre(testing::HasSubstr("milk 3")));
  begin(with_text(R"("pay 100")"));
  race([](Saver& doc) { doc.put(R"("pay 200")"), doc.put(R"("pay 200\nok")"); }, saves(R"("pay 150")"));
  EXPECT_THAT(listed(ada), testing::Contains(R"( "pay 150")"));
}

TEST_P(TwoSaves, ALineIsTheSameAfterItHasBecomeTheLastOneOrCeasedToBe) {
  begin(with_text(R"("pay 100")"));
  race([](Saver& doc) { doc.put(R"("pay 100\nok")"), doc.put(R"("pay 200\nok")"); }, saves(R"("pay 150")"));
  EXPECT_THAT(listed(ada), UnorderedElementsAre(R"( "pay 200")", R"( "pay 150")"));
  accept();
  begin(with_text(R"("pay 100\nok")"));
  race([](Saver& doc) { doc.put(R"("pay 100")"), doc.put(R"("pay 200")"); }, saves(R"("pay 150\nok")"));
  EXPECT_THAT(listed(ada), UnorderedElementsAre(R"( "pay 200")", R"( "pay 150")"));
  accept();
}

TEST_P(TwoSaves, EachLineOfALargeSaveCanBeInConflict) {
  const auto stock = [](int first, int count) {
    std::string json = "\"";
    for (int item = 0; item < 1'500; ++item)
      json += "item " + std::to_string(item) + ": " + std::to_string(item % 100 == 0 ? first : count) + "\\n";
    return json + '"';
  };
  begin(with_text(stock(10, 10)));
  race(stock(150, 10), stock(20, 20));
  EXPECT_EQ(listed(ada).size(), 2 * 15U);
}

TEST(Saving, TwoSavesOfOneWriterFromOneBaseAreInConflict) {
  Document note;
  ASSERT_TRUE(note.update(a, 5, with_text(R"("Ring")")));
  const auto save = [&](std::uint64_t now, const char* json) {
    ASSERT_TRUE(note.update(a, now, [&](Saver& doc) { doc.save(json, R"("Ring")"); }));
  };
  save(6, R"("Ring twice")"), save(7, R"("Ring twice")");
  EXPECT_THAT(listed(note), IsEmpty());
  save(8, R"("Ring twice please")");
  EXPECT_THAT(listed(note), UnorderedElementsAre(R"( "Ring twice")", R"( "Ring twice please")"));
  save(9, R"("Ring twice now")");
  EXPECT_EQ(listed(note).size(), 2U);
  ASSERT_TRUE(note.update(a, 10, [](Saver& doc) { doc.set("Ring twice now"); }));
  EXPECT_THAT(listed(note), IsEmpty());
}

TEST(Saving, AFormOfAnElementWritesNothingIntoOneThatHasTakenItsPosition) {
  Document list;
  ASSERT_TRUE(list.update(a, 5, putting(R"([{"n":"tea","q":1},{"n":"jam","q":1}])")));
  const auto before = list.json();
  ASSERT_TRUE(list.update(b, 6, [](Saver& doc) {
    EXPECT_FALSE(doc.at("/0").save(R"({"n":"jam","q":5})", R"({"n":"jam","q":1})"));
  }));
  EXPECT_EQ(list.json(), before);
}

TEST(Saving, ASaveByPositionFailsUnlessItsBaseShowsTheElement) {
  Document list;
  ASSERT_TRUE(list.update(a, 5, putting(R"([{"id":1,"q":1},{"p":3,"q":1}])")));
  const std::string pinned = list.view().at("/0/q").pinned().value();
  ASSERT_TRUE(list.update(a, 6, [](Saver& doc) { doc.insert(0, R"({"p":7,"q":1})"); }));
  EXPECT_FALSE(list.update(b, 7, [](Saver& doc) { doc.at("/0/q").save("40", "1"); }));
  EXPECT_FALSE(
      list.update(b, 7, [](Saver& doc) { doc.at("/0").save(R"({"p":3,"q":4})", R"({"p":3,"q":1})"); }));
  ASSERT_TRUE(list.update(b, 7, [&](Saver& doc) {
    EXPECT_TRUE(doc.at(pinned).save("40", "1"));
    EXPECT_TRUE(doc.at("/1").save(R"({"id":1,"n":2,"q":1})", R"({"id":1,"q":1})"));
    EXPECT_TRUE(doc.at("/2").save(R"({"p":3,"q":4})", R"({"p":3,"q":1})"));
  }));
  EXPECT_EQ(list.json(), R"([{"p":7,"q":1},{"id":1,"n":2,"q":40},{"p":3,"q":4}])");
}

TEST_P(TwoSaves, AMovedOrCopiedRecordKeepsItsCountersAndWholeValues) {
  begin([](Saver& doc) {
    doc.with_whole({"/todo/0/geo"}).put(R"({"done":[],"todo":[{"geo":{"x":1,"y":1},"id":1,"n":10}]})");
    doc.at("/todo/0/n").counter();
    doc.patch(
        R"([{"op":"move","from":"/todo/0","path":"/done/-"},{"op":"copy","from":"/done/0","path":"/p"}])");
  });
  EXPECT_EQ(ada.view().typed_places().size(), 2U);
  const auto with_geo = [this](const char* geo) {
    const std::string old = R"({"x":1,"y":1})";
    return std::string(base).replace(base.rfind(old), old.size(), geo);
  };
  race(with_geo(R"({"x":2,"y":1})"), with_geo(R"({"x":1,"y":3})"));
  EXPECT_THAT(listed(ada), ElementsAre(R"(/p/geo {"x":2,"y":1})"));
}

TEST_P(TwoSaves, NamesCountInsideObjects) {
  const auto feature = [](const std::string& name, const std::string& open) {
    return R"([{"properties":{"name":")" + name + R"(","open":)" + open + R"(},"type":"Feature"}])";
  };
  begin(putting(feature("Cafe", "true")));
  race(feature("Museum", "true"), feature("Cafe", "false"));
  EXPECT_EQ(ada.json(), feature("Museum", "true"));
  EXPECT_EQ(listed(ada).size(), 1U);
}

TEST(Saving, AFormWritesNothingIntoTheSuccessorOfItsRecordOrElement) {
  Document room;
  ASSERT_TRUE(room.update(a, 5, putting(R"({"guest":"Eve","lines":[{"id":2}],"paid":false})")));
  const auto before = room.json();
  ASSERT_TRUE(room.update(b, 6, [](Saver& doc) {
    EXPECT_FALSE(doc.save(R"({"guest":"Ada","paid":true})", R"({"guest":"Ada","paid":false})"));
    EXPECT_FALSE(doc.at("/lines/0").save(R"({"id":1,"n":4})", R"({"id":1})"));
  }));
  EXPECT_EQ(room.json(), before);
  const std::string pointer = room.view().conflicts().at(0).pointer;
  ASSERT_TRUE(room.update(b, 7, [&](Saver& doc) { doc.at(pointer).erase(); }));
  EXPECT_THAT(listed(room), IsEmpty());
}

TEST(Saving, AFormTellsItsRecordFromTheNextByWhatThatBeganWith) {
  const auto is_saved = [](const std::string& old, const Saving& create, const Saving& edit) {
    Document room;
    EXPECT_TRUE(room.update(a, 5, create) && room.update(a, 6, edit));
    bool result = false;
    EXPECT_TRUE(
        room.update(b, 7, [&](Saver& doc) { result = doc.save(R"({"paid":true,)" + old.substr(1), old); }));
    EXPECT_EQ(room.view().at("/paid").exists(), result);
    return result;
  };
  const auto creating = [](const std::string& json) -> Saving {
    return [json](Saver& doc) {
      doc.put(json);
      if (json.starts_with(R"({"text")")) doc.at("/text").declare_text(), doc.at("/z").set(1);
    };
  };
  const Saving nothing = [](Saver&) {};
  for (const auto& [old, next] : std::vector<std::pair<std::string, std::string>>{
           {R"({"guest":"Ada"})", R"({"company":"Acme"})"},
           {R"({"guest":"Ada"})", R"({"guest":null})"},
           {R"({"lines":[{"id":"a"}]})", R"({"lines":[{"id":"b"}]})"},
           {R"({"guests":["Ada"],"n":1})", R"({"guests":["Bob"],"n":1})"},
           {R"({"text":"for Ada"})", R"({"text":"for Bob"})"}}) {
    EXPECT_FALSE(is_saved(old, creating(next), nothing)) << next;
    EXPECT_TRUE(is_saved(old, creating(old), putting(next))) << next;
  }
  EXPECT_FALSE(
      is_saved(R"({"guest":"Ada"})", [](Saver& doc) { doc.put_if_absent(R"({"guest":"Bob"})"); }, nothing));
  EXPECT_FALSE(is_saved(R"({"id":1})", putting("{}"), putting(R"({"id":2})")));
}

TEST(Saving, AFormWritesNothingIntoTheSuccessorOfANestedObject) {
  const std::string base = R"({"address":{"city":"Leeds"},"n":1})";
  Document card;
  ASSERT_TRUE(card.update(a, 5, putting(base)));
  ASSERT_TRUE(card.update(a, 6, putting(R"({"n":1})")));
  ASSERT_TRUE(card.update(a, 7, putting(R"({"address":{"city":"Paris"},"n":1})")));
  ASSERT_TRUE(card.update(b, 8, [&](Saver& doc) {
    EXPECT_FALSE(doc.save(R"({"address":{"city":"Leeds","flat":3},"n":2})", base));
  }));
  EXPECT_EQ(card.json(), R"({"address":{"city":"Paris"},"n":2})");
}

TEST(Saving, ASaveKeepsAPeersConflictThatItsBaseMayPredate) {
  Document ada;
  ASSERT_TRUE(ada.update(c, 5, putting(R"({"s":"old"})")));
  Document bob = ada;
  ASSERT_TRUE(bob.update(b, 6, putting(R"({"s":"Bob"})")));
  ASSERT_TRUE(ada.update(a, 7, putting(R"({"s":"Ada"})")));
  ada.merge(bob);
  ASSERT_TRUE(ada.update(a, 8, [](Saver& doc) { doc.save(R"({"s":"Ada L."})", R"({"s":"Ada"})"); }));
  EXPECT_THAT(listed(ada), ElementsAre(R"(/s "Bob")"));
  ASSERT_TRUE(ada.update(a, 9, putting(R"({"s":"both"})")));
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST(Saving, ALostObjectKeepsTheConflictsOfItsMembers) {
  const std::string base = R"({"s":{"n":1}})";
  Document ada;
  ASSERT_TRUE(ada.update(c, 5, putting(base)));
  Document bob = ada;
  ASSERT_TRUE(bob.update(b, 6, putting(R"({"s":{"n":2}})")));
  ASSERT_TRUE(ada.update(c, 7, putting(R"({"s":{"n":3}})")));
  ada.merge(bob);
  ASSERT_TRUE(ada.update(a, 8, [&](Saver& doc) { doc.save(R"({"s":null})", base); }));
  EXPECT_THAT(listed(ada), ElementsAre(R"(/s {"n":3})", "/s/n 2"));
  ASSERT_TRUE(ada.update(a, 9, [](Saver& doc) { doc.set_json(R"({"s":null})"); }));
  EXPECT_THAT(listed(ada), IsEmpty());
}

TEST_P(TwoSaves, ALostObjectNamesItsLastEditor) {
  begin(putting(R"({"s":{"n":1}})"));
  race(R"({"s":{"n":2}})", R"({"s":null})");
  EXPECT_EQ(ada.view().conflicts().at(0).writer, a);
}

TEST_P(TwoSaves, TwoFirstEditsOfAStringMeetInTheirLine) {
  begin(putting(R"("one\ntwo\n")"));
  const auto converts = [&](const std::string& json) -> Saving {
    return [&, json](Saver& doc) { doc.declare_text(), doc.save(json, base); };
  };
  race(converts(R"("one\nsix\n")"), converts(R"("one\nten\n")"));
  EXPECT_THAT(listed(ada), testing::Contains(testing::HasSubstr("ten")));
}

TEST(Saving, TypingAfterASaveIsNoConflict) {
  Document note;
  ASSERT_TRUE(note.update(a, 5, with_text(R"("milk\neggs\n")")));
  ASSERT_TRUE(note.update(a, 6, putting(R"("oat milk\neggs\n")")));
  ASSERT_TRUE(note.update(b, 7, [](Saver& doc) { doc.text().erase(8, 1); }));
  EXPECT_EQ(note.json(), R"("oat milkeggs\n")");
  EXPECT_THAT(listed(note), IsEmpty());
}

TEST(Saving, AnAnchorInAPlainStringFollowsItsCharacterIntoTheText) {
  Document ada;
  ASSERT_TRUE(ada.update(a, 10, putting(R"("Ring twice")")));
  const Anchor left = ada.view().text().anchor(5), right = ada.view().text().anchor(5, Side::right);
  Document bob = ada;
  ASSERT_TRUE(bob.update(b, 20, [](Saver& doc) { doc.text().insert(0, "Please: "); }));
  EXPECT_EQ(bob.view().text().find(left), 13U);
  ASSERT_TRUE(ada.update(a, 30, [](Saver& doc) { doc.text().insert(5, "me "); }));
  bob.merge(ada);
  EXPECT_EQ(bob.view().text().find(left), 13U);
  EXPECT_EQ(bob.view().text().find(right), 16U);
}

TEST(Saving, TwoPlainZeroesBecomeOneCounter) {
  Document ada, bob;
  for (const auto& [each, writer] : {std::pair(&ada, a), std::pair(&bob, b)}) {
    ASSERT_TRUE(each->update(writer, 10, putting(R"({"votes":0})")));
    ASSERT_TRUE(each->update(writer, 11, [](Saver& doc) { doc.at("/votes").counter().add(1); }));
  }
  ada.merge(bob);
  EXPECT_EQ(ada.json(), R"({"votes":2})");
}

TEST(Saving, ANullIsNoNumberToAddTo) {
  Document stock;
  ASSERT_TRUE(stock.update(a, 5, putting("null")));
  EXPECT_EQ(stock.update(a, 6, [](Saver& doc) { doc.counter().add(-1); }).error().code, Errc::wrong_type);
}

TEST(Saving, ARecordDoesNotGrowWithItsSaves) {
  Document record;
  const auto bytes_after = [&](std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t now = first; now <= last; ++now) {
      EXPECT_TRUE(record.update(a, now, [&](Saver& doc) {
        std::string json = R"({"count":#,"log":[{"at":"#"}],"pair":[#,1],"status":["#"]})";
        while (json.find('#') != std::string::npos) json.replace(json.find('#'), 1, std::to_string(now));
        doc.put(json);
        doc.at("/count").declare_counter();
      }));
    }
    return record.to_bytes().size();
  };
  const std::size_t early = bytes_after(200, 400);
  EXPECT_LE(bytes_after(401, 999), early + 8);
}

// Three writers assign, add, reset and meet. An event counts unless the latest assignment has seen it.
TEST(Saving, ACounterReadsTheLatestAssignmentAndWhatThatHasNotSeen) {
  struct Event {
    bool assigns;
    std::int64_t number;
    std::uint64_t seen;  // A bit for each earlier event.
  };
  for (std::uint64_t seed = 0; seed < 150; ++seed) {
    sim::Rng rng(seed);
    Document first;
    ASSERT_TRUE(first.update(
        c, 5, seed % 2 == 0 ? putting("10") : [](Saver& doc) { doc.put("10"), doc.counter(); }));
    std::vector copies(3, std::pair(first, std::uint64_t{0}));
    std::vector<Event> events;
    while (events.size() < 10) {
      const auto who = static_cast<std::uint8_t>(rng.below(3));
      auto& [copy, seen] = copies.at(who);
      if (const auto& [other, its] = copies.at(static_cast<std::size_t>(rng.below(3))); rng.one_in(2))
        copy.merge(Document(other)), seen |= its;
      const Event event{rng.one_in(2), static_cast<std::int64_t>(rng.below(40)) - 20, seen};
      if (event.assigns && copy.json() == std::to_string(event.number)) continue;
      ASSERT_TRUE(copy.update(actor(static_cast<std::uint8_t>(who + 4)), 10 + events.size(), [&](Saver& doc) {
        doc.counter().add(event.assigns ? 0 : event.number);
        if (event.assigns)
          event.number == 0 ? void(doc.counter().reset()) : doc.put(std::to_string(event.number));
      }));
      seen |= std::uint64_t{1} << events.size();
      events.push_back(event);
    }
    Event latest{true, 10, 0};
    for (const Event& event : events)
      if (event.assigns) latest = event;
    for (std::size_t at = 0; at < events.size(); ++at)
      if (!events[at].assigns && (latest.seen >> at & 1U) == 0) latest.number += events[at].number;
    for (const auto& [copy, seen] : copies) first.merge(copy);
    EXPECT_EQ(first.json(), std::to_string(latest.number)) << seed;
  }
}

}  // namespace
}  // namespace syncline

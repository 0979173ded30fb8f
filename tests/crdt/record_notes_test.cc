// An edit of an erased record stays out of a new record under the same key.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "crdt/document/json_tree.h"
#include "sim/rng.h"
#include "tests/crdt/offline_edit.h"
#include "tests/crdt/writers.h"

namespace syncline {
namespace {

class ReusedKey : public testing::Test {
 protected:
  // The tablet edits Ada's record after the desk has given the key to Eve.
  ReusedKey() {
    write_offline(desk, a, 10, [](const auto& at) { at("").put(R"({"guest":"Ada","tags":[]})"); });
    tablet = desk;
    write_offline(desk, a, 20, [](const auto& at) { at("").erase(); });
    write_offline(desk, a, 30, [](const auto& at) { at("").put(R"({"guest":"Eve","tags":[]})"); });
    write_offline(tablet, b, 40,
                  [](const auto& at) { at("/card").put(R"({"n":1})"), at("/guest").set("Ada L."); });
    meet();
  }
  void meet() { desk.merge(tablet), tablet.merge(desk); }

  LeafMap desk, tablet;
};

TEST_F(ReusedKey, HidesTheEditsOfTheFormerRecord) {
  EXPECT_EQ(read_with_conflicts(desk), R"({"guest":"Eve","tags":[]} /card={"n":1} /guest="Ada L.")");
  document::SourceOf source(desk);
  EXPECT_FALSE(document::Reading(source, {}, "/card/n").exists());
}

TEST_F(ReusedKey, ShowsWhatTheSameWriterWritesAfterwards) {
  for (const std::uint64_t now : {50U, 51U})
    write_offline(tablet, b, now, [&](const auto& at) { at(now == 50 ? "/room" : "/guest").set(7); });
  meet();
  EXPECT_EQ(read_with_conflicts(desk), R"({"guest":7,"room":7,"tags":[]} /card={"n":1})");
}

TEST_F(ReusedKey, LosesThemAndTheirNotesInAPurge) {
  write_offline(desk, a, 50, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(read_with_conflicts(desk), R"({"guest":"Eve","tags":[]})");
  EXPECT_EQ(bytes_of(desk).find("Ada"), std::string::npos);
  const LeafMap purged = desk;
  write_offline(desk, a, 60, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(desk, purged);
}

TEST(Purge, LeavesNoErasedWordInANoteACopyOrADefault) {
  LeafMap ada;
  write_offline(ada, a, 10, [](const auto& at) { at("").put(R"({"t":"pin QQQ"})"); });
  LeafMap bob = ada;
  write_offline(ada, a, 20,
                [](const auto& at) { at("/t").make_text(), at("/t").put(R"("pin")"), at("/d").put("1"); });
  write_offline(bob, b, 30, [](const auto& at) { at("/t").make_text(), at("/d").put_if_absent(R"("Q")"); });
  ada.merge(bob);
  write_offline(ada, a, 40, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(read_with_conflicts(ada), R"({"d":1,"t":"pin"})");
  for (const auto& [leaf, dots] : ada.leaves())
    for (const LiveDot& live : dots) EXPECT_TRUE(live.payload.bytes != "Q" && live.payload.bytes != R"("Q")");
}

TEST(Purge, RemovesTheNoteOfAnEditInAnErasedLine) {
  LeafMap ada;
  write_offline(ada, a, 10, [](const auto& at) { at("").put(R"("pin 4711\nend\n")"), at("").make_text(); });
  LeafMap bob = ada;
  write_offline(ada, a, 20, [](const auto& at) { at("").put(R"("end\n")"); });
  write_offline(bob, b, 30, [](const auto& at) { at("").put(R"("pin 4711!\nend\n")"); });
  ada.merge(bob);
  write_offline(ada, a, 40, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(read_with_conflicts(ada), R"("!end\n")");
}

// Both records have the same empty array, as two concurrent creations must.
TEST(FormerRecord, AnInsertionIntoAnEmptyArrayShowsButIsAConflict) {
  LeafMap desk;
  write_offline(desk, a, 10, [](const auto& at) { at("").put(R"({"tags":[]})"); });
  LeafMap tablet = desk;
  write_offline(desk, a, 20, [](const auto& at) { at("").erase(), at("").put(R"({"tags":[]})"); });
  write_offline(tablet, b, 40, [](const auto& at) { at("/tags").insert({}, "1"); });
  desk.merge(tablet);
  EXPECT_EQ(read_with_conflicts(desk), R"({"tags":[1]} /tags/0=1)");
  write_offline(desk, a, 50, [](const auto& at) { at("/tags").set_json("[1]"); });
  EXPECT_EQ(read_with_conflicts(desk), R"({"tags":[1]})");
}

TEST(Purge, LetsAnErasureOfAnElementCountAndAMoveOutliveIt) {
  LeafMap ada;
  write_offline(ada, a, 10, [](const auto& at) { at("").put("[1,2,3]"), at("/0").set(8), at("/1").set(9); });
  LeafMap bob = ada;
  write_offline(ada, a, 20, [](const auto& at) { at("").purge(), at("").move(1, 2); });
  EXPECT_EQ(read_with_conflicts(ada), "[8,3,9]");
  write_offline(bob, b, 30, [](const auto& at) { at("/0").erase(), at("/0").erase(); });
  ada.merge(bob);
  EXPECT_EQ(read_with_conflicts(ada), "[3,9]");
}

class ReusedMember : public testing::TestWithParam<std::string> {
 protected:
  // The desk gives the member a new object, after it was absent or null.
  ReusedMember() {
    write_offline(desk, a, 10, [](const auto& at) { at("").put(R"({"to":{"city":"Leeds"}})"); });
    tablet = desk;
    write_offline(desk, a, 20, [](const auto& at) { at("").put(GetParam()); });
    erased = desk;
    write_offline(desk, a, 30, [](const auto& at) { at("/to").put(R"({"city":"Paris"})"); });
  }

  LeafMap desk, tablet, erased;
};
INSTANTIATE_TEST_SUITE_P(Erasures, ReusedMember, testing::Values("{}", R"({"to":null})"),
                         [](const auto& each) { return each.index == 0 ? "Absent" : "Null"; });

TEST_P(ReusedMember, HidesTheEditsOfTheFormerObjectButNoOthers) {
  write_offline(tablet, b, 40, [](const auto& at) { at("/to/flat").set(3), at("/paid").set(true); });
  tablet.merge(desk);
  EXPECT_EQ(read_with_conflicts(tablet), R"({"paid":true,"to":{"city":"Paris"}} /to/flat=3)");
  write_offline(tablet, b, 50, [](const auto& at) { at("/to/zip").set(75); });
  EXPECT_EQ(read_with_conflicts(tablet), R"({"paid":true,"to":{"city":"Paris","zip":75}} /to/flat=3)");
  write_offline(tablet, b, 60, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(read_with_conflicts(tablet), R"({"paid":true,"to":{"city":"Paris","zip":75}})");
}

TEST_P(ReusedMember, KeepsASaveThatCameAfterTheErasureOut) {
  tablet.merge(erased);
  write_offline(tablet, b, 40, [](const auto& at) {
    EXPECT_FALSE(at("").save(R"({"to":{"city":"Leeds","flat":3}})", R"({"to":{"city":"Leeds"}})"));
  });
  desk.merge(tablet);
  EXPECT_EQ(read_with_conflicts(desk), R"({"to":{"city":"Paris"}} /to/flat=3)");
}

TEST(FormerObject, AnEditShowsWhileOneOfTheCreationsThatItHasSeenLives) {
  LeafMap ada, bob;
  write_offline(ada, a, 10, [](const auto& at) { at("").put(R"({"n":1})"); });
  write_offline(bob, b, 20, [](const auto& at) { at("").put(R"({"n":2})"); });
  LeafMap eve = bob;
  write_offline(eve, c, 30, [](const auto& at) { at("/n").set(3); });
  eve.merge(ada);
  write_offline(eve, c, 40, [](const auto& at) { at("/n").set(4); });
  write_offline(bob, b, 50, [](const auto& at) { at("").erase(); });
  eve.merge(bob);
  EXPECT_EQ(read_with_conflicts(eve), R"({"n":4})");
}

TEST(FormerObject, LeavesNoNameAfterAPurge) {
  LeafMap desk;
  write_offline(desk, a, 10, [](const auto& at) { at("").put(R"({"Ada":{"seat":1}})"); });
  LeafMap tablet = desk;
  write_offline(desk, a, 20, [](const auto& at) { at("/Ada").erase(); });
  write_offline(tablet, b, 30, [](const auto& at) { at("/Ada/seat").set(2); });
  desk.merge(tablet);
  write_offline(desk, a, 40, [](const auto& at) { at("").purge(); });
  EXPECT_EQ(bytes_of(desk).find("Ada"), std::string::npos);
}

// One writer gives a key or a member to new records. Each edit writes the number of the record that its
// writer sees.
TEST(FormerRecord, NoHistoryShowsItsEditsOrHidesThoseOfThePresentOne) {
  for (std::uint64_t seed = 0; seed < 900; ++seed) {
    sim::Rng rng(seed);
    std::array<LeafMap, 3> copies;
    const std::string place = std::array{"", "/in", "/in/deep"}.at(static_cast<std::size_t>(seed / 300));
    write_offline(copies[0], a, 5, [](const auto& at) { at("").put(R"({"in":{}})"); });
    std::string present;  // The number of the last record.
    std::vector<std::string> its_members;
    for (std::uint64_t now = 10; now < 26; ++now) {
      const auto who = static_cast<std::uint8_t>(now == 10 ? 0 : rng.below(3));
      LeafMap& copy = copies.at(who);
      if (rng.one_in(2)) copy.merge(LeafMap(copies.at(static_cast<std::size_t>(rng.below(3)))));
      document::SourceOf source(copy);
      const auto seen = document::Reading(source, {}, place + "/record").json();
      const std::string member = place + "/m" + std::to_string(now);
      write_offline(copy, actor(static_cast<std::uint8_t>(who + 1)), now, [&](const auto& at) {
        if (who == 0 && (!seen || rng.one_in(2))) {
          present = std::to_string(now), its_members.clear();
          at(place).erase(), at(place).put(R"({"record":)" + present + "}");
        } else if (seen && rng.one_in(8)) {
          at("").purge();
        } else if (seen) {
          at(member).put(*seen);
          if (seen == present) its_members.push_back(member);
        }
      });
    }
    copies[0].merge(copies[1]), copies[0].merge(copies[2]);
    document::SourceOf source(copies[0]);
    const auto record =
        document::JsonTree::parse(document::Reading(source, {}, place).json().value()).value();
    for (const document::JsonNode& member : record.root().children())
      ASSERT_EQ(member.text(), present) << seed;
    ASSERT_EQ(record.root().children().size(), its_members.size() + 1) << seed;
  }
}

}  // namespace
}  // namespace syncline

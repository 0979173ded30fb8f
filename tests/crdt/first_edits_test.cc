// Concurrent edits that each turn one plain value into a counter or a text.
#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <sstream>

#include "crdt/document.h"
#include "crdt/sequence/moved_sequences.h"
#include "sim/rng.h"
#include "tests/crdt/writers.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

class FirstEdit : public testing::Test {
 protected:
  using Doc = Document::Writer<LeafEdit>;

  void begin(const std::string& json) {
    ada = {};
    ASSERT_TRUE(ada.update(c, ++now, [&](Doc& doc) { doc.put(json); }));
    bob = ada;
  }
  void write(Document& copy, const std::function<void(Doc&)>& edit) {
    ASSERT_TRUE(copy.update(&copy == &ada ? a : b, ++now, edit));
  }
  std::string meet() {
    ada.merge(bob), bob.merge(ada);
    EXPECT_EQ(ada.json(), bob.json());
    EXPECT_EQ(ada.json(), Document::from_bytes(ada.to_bytes()).value().json()) << "with a new index";
    return ada.json().value_or("absent");
  }

  Document ada, bob;
  std::uint64_t now = 0;
};

TEST_F(FirstEdit, AdditionsToAPlainNumberAllCount) {
  begin("[10]");
  write(ada, [](Doc& doc) { doc.at("/0").counter().add(-2); });
  write(bob, [](Doc& doc) { doc.at("/0").counter().add(-3); });
  EXPECT_EQ(meet(), "[5]");
  EXPECT_TRUE(ada.view().conflicts().empty());
  write(ada, [](Doc& doc) { doc.put("[9]"); });
  write(bob, [](Doc& doc) { EXPECT_EQ(doc.at("/0").counter().total(), 5); });
  EXPECT_EQ(meet(), "[9]");
  for (Document* each : {&ada, &bob}) write(*each, [](Doc& doc) { doc.at("/0").counter().reset(); });
  EXPECT_EQ(meet(), "[0]");
}

TEST_F(FirstEdit, AResetRemovesTheBaseOfAnUnseenBranch) {
  begin("10");
  write(ada, [](Doc& doc) { doc.counter().reset(); });
  write(bob, [](Doc& doc) { doc.counter().add(3); });
  EXPECT_EQ(meet(), "3");
}

// A share holds its writer's total. So this fails if all counters at an absent place have one id.
TEST_F(FirstEdit, AnErasedAdditionDoesNotReturnWithItsWritersNextOne) {
  begin("{}");
  write(ada, [](Doc& doc) { doc.at("/n").counter().add(100); });
  meet();
  write(bob, [](Doc& doc) { doc.at("/n").erase(), doc.at("/n").counter().add(1); });
  write(ada, [](Doc& doc) { doc.at("/n").counter().add(10); });
  EXPECT_EQ(meet(), R"({"n":1})");
}

TEST_F(FirstEdit, EditsOfAPlainStringAllCountWithTheirFormats) {
  begin(R"("Buy grüne figs")");
  write(ada, [](Doc& doc) { doc.text().splice(0, 3, "Sell"); });
  write(bob, [](Doc& doc) { doc.text().splice(14, 0, "!"), doc.text().mark({10, 14}, "bold", true); });
  EXPECT_EQ(meet(), R"("Sell grüne figs!")");
  ASSERT_EQ(ada.view().text().spans().size(), 1U);
  EXPECT_EQ(ada.view().text().spans().at(0).range, (TextRange{11, 15}));
  write(bob, [](Doc& doc) { doc.text().splice(5, 6, ""); });
  EXPECT_EQ(meet(), R"("Sell figs!")");
  EXPECT_EQ(ada.to_bytes().find("ü"), std::string::npos) << "no copy keeps it";
}

TEST_F(FirstEdit, RandomEditsKeepEachCharacterOnceAndInItsOrder) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    sim::Rng rng(seed);
    std::string live = "ABCDEF";
    begin('"' + live + '"');
    std::array copies{ada, ada, ada};
    std::vector<std::string> seen;
    for (char letter = 'a'; letter < 'm'; ++letter) {
      const auto who = static_cast<std::uint8_t>(rng.below(3));
      Document& copy = copies.at(who);
      if (rng.one_in(2)) copy.merge(copies.at(static_cast<std::size_t>(rng.below(3))));
      std::string text = copy.view().text().str();
      const auto at = static_cast<std::size_t>(rng.below(text.size() + 1));
      const std::string erased = text.substr(at, static_cast<std::size_t>(rng.below(3))), typed(1, letter);
      ASSERT_TRUE(copy.update(actor(static_cast<std::uint8_t>(who + 4)), ++now,
                              [&](Doc& doc) { doc.text().splice(at, erased.size(), typed); }));
      ASSERT_EQ(copy.view().text().str(), text.replace(at, erased.size(), typed));
      seen.push_back(text);
      std::erase_if(live += letter, [&](char each) { return erased.find(each) != std::string::npos; });
    }
    ada = copies[0], bob = copies[1], bob.merge(copies[2]);
    meet();
    const std::string end = ada.view().text().str();
    EXPECT_TRUE(std::is_permutation(end.begin(), end.end(), live.begin(), live.end())) << end << ' ' << live;
    for (std::string text : seen) {
      std::erase_if(text, [&](char each) { return end.find(each) == std::string::npos; });
      EXPECT_TRUE(
          std::is_sorted(text.begin(), text.end(), [&](char x, char y) { return end.find(x) < end.find(y); }))
          << text << ' ' << end;
    }
  }
}

TEST_F(FirstEdit, ACopyOfTheBaseStaysOneUnderAFreshActor) {
  begin(R"("ripe figs")");
  write(ada, [](Doc& doc) { doc.text().splice(0, 4, "dry"); });
  write(bob, [](Doc& doc) { doc.text().splice(9, 0, "!"); });
  sequence::MovedSequences moved;
  for (const auto& [leaf, dots] : ada.state().leaves())
    for (const LiveDot& live : dots)
      if (!sequence::object_of_any_page(leaf).empty())
        moved.see(leaf, {live.dot, 0, live.payload.bytes}, true);
  LeafMap state = bob.state();
  Dot next{actor(7), 1};
  for (const auto& each : std::move(moved).writes(next.actor))
    for (DotRun run{next, {0, each.payload.bytes}, each.count}; run.count > 0; ++next.counter)
      if (const std::string bytes(run.take(1).payload.bytes); !bytes.empty())
        state.apply(each.leaf, next, {}, Payload{0, bytes});
  EXPECT_EQ(Document::View<AloneHome>(AloneHome(state, Place().path())).json(), R"("dry figs!")");
}

// Replicas of all releases must derive the same ids.
TEST_F(FirstEdit, TheLeavesAreThoseOfTheGoldenFile) {
  begin(R"({"body":"tea","stock":10})");
  for (Document* each : {&ada, &bob})
    write(*each, [&](Doc& doc) {
      doc.at("/body").text().splice(each == &ada ? 0 : 3, 0, "*");
      doc.at("/stock").counter().add(-2);
      doc.at("/votes").push_back("1");
    });
  EXPECT_EQ(meet(), R"({"body":"*tea*","stock":6,"votes":[1,1]})");
  std::ostringstream golden;
  golden << std::ifstream(source_path("tests/crdt/golden/first_edits.bin"), std::ios::binary).rdbuf();
  if (ada.to_bytes() == golden.str()) return;
  const std::string path = testing::TempDir() + "first_edits.bin";
  std::ofstream(path, std::ios::binary) << ada.to_bytes();
  ADD_FAILURE() << "the layout has changed: compare with " << path;
}

}  // namespace
}  // namespace syncline

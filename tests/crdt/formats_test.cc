// Formats while their characters are erased, replaced and restored.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "crdt/crdt.h"
#include "tests/crdt/plain_sequences.h"
#include "tests/support/actor.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using TextEditing = Text::Writer<LeafEdit>;
constexpr Expand all_expands[] = {Expand::none, Expand::before, Expand::after, Expand::both};

struct Typist {
  ActorId id;
  Text text{};
  TextHistory history{};

  template <class Fn>
  void write(const Fn& fn) {
    ASSERT_TRUE(text.update(id, 0, fn));
  }
  // Returns each format like "bold=manual".
  std::string formats() const {
    std::string all;
    for (const auto& [range, attribute, value] : text.view().spans())
      all += (all.empty() ? "" : " ") + attribute + '=' +
             text.view().slice(range.begin, range.end - range.begin);
    return all;
  }
  void undo() {
    write([&](TextEditing& edit) { history.undo(edit); });
  }
  void redo() {
    write([&](TextEditing& edit) { history.redo(edit); });
  }
};

Typist typist_with(std::string_view text) {
  Typist ada{actor(1)};
  ada.write([&](TextEditing& edit) { edit.insert(0, text); });
  return ada;
}

TEST(Formatting, AFormatEndsWithItsLastCharacter) {
  for (const Expand expand : all_expands) {
    for (const TextRange range : {TextRange{0, 4}, {5, 8}, {9, 15}, {0, 15}}) {
      Typist ada = typist_with("Read the manual");
      ada.write([&](TextEditing& text) { text.mark(range, "bold", true, expand); });
      ada.write([&](TextEditing& text) { text.erase(range.begin, range.end - range.begin); });
      ada.write([&](TextEditing& text) { text.insert(range.begin, "n"), text.insert(range.begin + 1, "e"); });
      EXPECT_EQ(ada.formats(), "");
    }
  }
}

TEST(Formatting, TwoWritersMayEachEraseAPart) {
  Typist ada = typist_with("ab");
  ada.write([](TextEditing& text) { text.mark({0, 2}, "bold", true); });
  Typist bob{actor(2), ada.text};
  ada.write([](TextEditing& text) { text.erase(0); });
  bob.write([](TextEditing& text) { text.erase(1); });
  ada.text.merge(bob.text);
  ada.write([](TextEditing& text) { text.insert(0, "new"); });
  EXPECT_EQ(ada.formats(), "");
}

// Removing only the marks without characters isn't enough.
TEST(Formatting, AFormatThatIsHiddenEverywhereElseDoesNotComeBack) {
  Typist ada = typist_with("ab");
  ada.write([](TextEditing& text) { text.mark({0, 2}, "bold", true), text.unmark({0, 1}, "bold"); });
  ada.write([](TextEditing& text) { text.erase(1), text.insert(1, "c"), text.insert(2, "d"); });
  EXPECT_EQ(ada.formats(), "");
}

// That would fail if the erasure removed the mark.
TEST(Formatting, WhatAnotherTypesIntoErasedTextKeepsItsFormat) {
  Typist ada = typist_with("ab");
  ada.write([](TextEditing& text) { text.mark({0, 2}, "bold", true); });
  Typist bob{actor(2), ada.text};
  ada.write([](TextEditing& text) { text.erase(0, 2); });
  bob.write([](TextEditing& text) { text.insert(1, "X"); });
  ada.text.merge(bob.text);
  EXPECT_EQ(ada.formats(), "bold=X");
}

TEST(Formatting, AWriterFollowsTheMarksOfOthers) {
  Typist ada = typist_with("ab");
  Typist bob{actor(2), ada.text};
  bob.write([](TextEditing& text) { text.mark({0, 2}, "bold", true); });
  ada.text.merge(bob.text);
  ada.write([](TextEditing& text) { text.splice(0, 2, "new"); });
  EXPECT_EQ(ada.formats(), "");
}

TEST(Formatting, UndoRestoresThemWithTheirCharacters) {
  for (const TextRange erased : {TextRange{9, 15}, {0, 15}, {7, 10}, {14, 15}}) {
    Typist ada = typist_with("Read the manual");
    ada.write([](TextEditing& text) {
      text.mark({9, 15}, "link", "url", Expand::none), text.mark({0, 4}, "bold", true);
    });
    ada.write(
        [&](TextEditing& text) { ada.history.splice(text, erased.begin, erased.end - erased.begin, ""); });
    ada.undo();
    ada.write([](TextEditing& text) { text.insert(15, "!"), text.insert(10, "-"), text.insert(4, "y"); });
    EXPECT_EQ(ada.formats(), "bold=Ready link=m-anual");
  }
}

TEST(Formatting, RestoredCharactersTakeWhatAnotherFormattedAcrossThem) {
  Typist ada = typist_with("a b c");
  Typist bob{actor(2), ada.text};
  ada.write([&](TextEditing& text) { ada.history.splice(text, 2, 1, ""); });
  bob.write([](TextEditing& text) { text.mark({0, 5}, "bold", true); });
  ada.text.merge(bob.text);
  ada.undo();
  EXPECT_EQ(ada.formats(), "bold=a b c");
}

TEST(Formatting, UndoOfAFormatLeavesWhatOthersFormattedSince) {
  Typist ada = typist_with("abcd");
  ada.write([&](TextEditing& text) { ada.history.mark(text, {0, 4}, "colour", "red"); });
  Typist bob{actor(2), ada.text};
  bob.write([](TextEditing& text) { text.mark({1, 2}, "colour", "blue"), text.insert(4, "e"); });
  ada.text.merge(bob.text);
  ada.undo();
  EXPECT_EQ(ada.formats(), "colour=b");
  ada.redo();
  EXPECT_EQ(ada.formats(), "colour=a colour=b colour=cde");
}

TEST(Formatting, UndoAndRedoAloneGiveEachEarlierState) {
  for (std::size_t seed = 0; seed < scaled(2'000); ++seed) {
    Random random(seed);
    Typist ada = typist_with("abcd");
    ada.write([&](TextEditing& text) {
      const auto state = [&] { return std::pair(text.str(), text.spans()); };
      std::vector states{state()};
      std::size_t now = 0;
      for (int step = 0; step < 40; ++step) {
        const std::size_t kind = random.below(8);
        const std::size_t at = random.below(text.size() + 1);
        const std::size_t count = random.below(text.size() - at + 1);
        const TextFormat format{{at, at + count},
                                random.chance(1, 4) ? "link" : "size",
                                random.chance(1, 4) ? Value() : Value(step),
                                all_expands[random.below(4)]};
        if (kind < 2) {
          ada.history.splice(text, at, count, count == 0 || kind == 0 ? "xy" : "");
        } else if (kind < 4) {
          if (count == 0 || (format.value.is_null() && text.formats(format.range, format.attribute).empty()))
            continue;
          ada.history.mark(text, format.range, format.attribute, format.value, format.expand);
        } else if (kind < 7) {
          ASSERT_EQ(ada.history.undo(text).has_value(), now > 0) << "seed " << seed;
          now -= now > 0 ? 1 : 0;
        } else if (ada.history.redo(text)) {
          ++now;
        }
        ada.history.end_step();
        if (kind < 4) states.resize(++now), states.push_back(state());
        ASSERT_EQ(state(), states.at(now)) << "seed " << seed;
      }
    });
    ASSERT_FALSE(HasFailure());
  }
}

// Inserts one character. No other may change its format, and the new one may only have that of a neighbour.
void insert_and_check(TextEditing& text, std::size_t at) {
  const Formats before = formats_of(text.spans());
  text.insert(at, "x");
  Formats others;
  for (const auto& [place, value] : formats_of(text.spans())) {
    const auto& [attribute, position] = place;
    if (position != at) {
      others[{attribute, position > at ? position - 1 : position}] = value;
      continue;
    }
    const auto left = before.find({attribute, at - 1});
    const auto right = before.find({attribute, at});
    EXPECT_TRUE((left != before.end() && left->second == value) ||
                (right != before.end() && right->second == value));
  }
  EXPECT_EQ(others, before);
}

// Tries every insertion, erasure, format and merge of two writers. Returns the number of histories.
std::size_t search_formats(const std::vector<Typist>& all, unsigned steps) {
  std::size_t histories = 1;
  for (std::size_t who = 0; steps > 0 && who < all.size() && !testing::Test::HasFailure(); ++who) {
    const auto then = [&](const auto& write) {
      std::vector<Typist> next = all;
      next[who].write(write);
      histories += search_formats(next, steps - 1);
    };
    const std::size_t size = all[who].text.size();
    for (std::size_t at = 0; at <= size; ++at) {
      then([&](TextEditing& text) { insert_and_check(text, at); });
      if (steps == 1) continue;  // Only insertions are checked.
      for (std::size_t end = at + 1; end <= size; ++end) {
        then([&](TextEditing& text) { text.erase(at, end - at); });
        for (const Expand expand : {Expand::none, Expand::after, Expand::both})
          then([&](TextEditing& text) { text.mark({at, end}, "by", steps, expand); });
      }
    }
    if (steps == 1 || all[0].text == all[1].text) continue;
    std::vector<Typist> next = all;
    next[who].text.merge(all[1 - who].text);
    histories += search_formats(next, steps - 1);
  }
  return histories;
}

TEST(Formatting, InNoShortHistoryANewCharacterGetsAFormatThatItsNeighboursLack) {
  Typist ada = typist_with("ab");
  ada.write([](TextEditing& text) { text.mark({0, 2}, "by", "ada"); });
  EXPECT_GT(search_formats({ada, {actor(2), ada.text}}, depth(3, 4, 5)), 5'000U);
}

// Also compares the index of marks, which follows all changes, with the marks that readers read.
TEST(Formatting, InNoLongHistoryANewCharacterGetsAFormatThatItsNeighboursLack) {
  for (std::size_t seed = 0; seed < scaled(500); ++seed) {
    Random random(seed);
    std::vector<Typist> all{{actor(1)}, {actor(2)}, {actor(3)}};
    for (int step = 0; step < 150; ++step) {
      Typist& typist = all[random.below(all.size())];
      if (random.chance(1, 3)) typist.text.merge(all[random.below(all.size())].text);
      typist.write([&](TextEditing& text) {
        const std::size_t at = random.below(text.size() + 1);
        const std::size_t count = random.below(text.size() - at + 1);
        const std::size_t kind = random.below(8);
        if (kind < 4) insert_and_check(text, at);
        if (kind == 4) text.erase(at, std::min<std::size_t>(count, 3));
        if (kind > 4)
          text.mark({at, at + count}, "by", kind == 5 ? Value() : step, all_expands[random.below(4)]);
        std::vector<TextSpan> indexed;
        for (const TextFormat& each : text.formats({0, text.size()}))
          indexed.push_back({each.range, each.attribute, each.value});
        EXPECT_EQ(indexed, text.spans());
      });
      ASSERT_FALSE(HasFailure()) << "seed " << seed;
    }
  }
}

TEST(Formatting, AnchorsKeepTheOrderOfTheirErasedCharacters) {
  for (std::size_t seed = 0; seed < scaled(500); ++seed) {
    Random random(seed);
    Typist ada{actor(1)};
    Typist bob{actor(2)};
    for (int step = 0; step < 20; ++step) {
      Typist& typist = random.chance(1, 2) ? ada : bob;
      typist.write([&](TextEditing& text) { text.insert(random.below(text.size() + 1), "xy"); });
      if (random.chance(1, 2)) ada.text.merge(bob.text), bob.text.merge(ada.text);
    }
    std::vector<Anchor> anchors;
    for (std::size_t at = 0; at <= ada.text.size(); ++at)
      for (const Side side : {Side::left, Side::right}) anchors.push_back(ada.text.view().anchor(at, side));
    while (ada.text.size() > seed % 8)
      ada.write([&](TextEditing& text) { text.erase(random.below(text.size())); });
    const sequence::Order& order = ada.text.state().index(leaf_prefix({}, Type::text)).order;
    for (std::size_t a = 0; a < anchors.size(); ++a)
      for (std::size_t b = 0; b < anchors.size(); ++b)
        ASSERT_EQ(order.precedes(anchors[a], anchors[b]), a < b) << "seed " << seed;
  }
}

}  // namespace
}  // namespace syncline

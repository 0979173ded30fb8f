// Texts that differ in many places still get small edits.
#include "crdt/sequence/difference.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "crdt/sequence/graphemes.h"
#include "crdt/sequence/utf8.h"

namespace syncline::sequence {
namespace {

template <class Line>
std::string text_of_lines(int count, Line line) {
  std::string text;
  for (int i = 0; i < count; ++i) text += line(std::to_string(i));
  return text;
}

// Checks the edits between two ASCII texts, and returns how many characters they erase.
std::size_t erased_between(std::string from, const std::string& to) {
  std::size_t erased = 0;
  for (const TextEdit& edit : edits_between(from, to)) {
    from.replace(edit.at, edit.erased, edit.inserted);
    erased += edit.erased;
  }
  EXPECT_EQ(from, to);
  return erased;
}

// Returns the words whose bits are set, with spaces between them.
std::string sentence_of(const std::vector<std::string>& words, unsigned bits) {
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i)
    if ((bits >> i & 1U) != 0) text += (text.empty() ? "" : " ") + words[i];
  return text;
}

// An edit in such a word would mix with a peer's erasure of it.
TEST(Difference, NoEditTouchesAWordThatBothTextsHave) {
  const std::vector<std::string> words = {"Open", "150", "100", "10", "300", "Oven", "a"};
  for (unsigned old_bits = 0; old_bits < 1U << words.size(); ++old_bits) {
    for (unsigned new_bits = 0; new_bits < 1U << words.size(); ++new_bits) {
      const std::string from = sentence_of(words, old_bits), to = sentence_of(words, new_bits);
      std::string kept = from;  // With a mark for each inserted character.
      for (const TextEdit& edit : edits_between(from, to))
        kept.replace(edit.at, edit.erased, edit.inserted.size(), '?');
      for (std::size_t i = 0; i < words.size(); ++i) {
        if (((old_bits & new_bits) >> i & 1U) == 0) continue;
        const std::size_t at = (" " + to + " ").find(" " + words[i] + " ");
        ASSERT_EQ(kept.substr(at, words[i].size()), words[i]) << from << " -> " << to;
      }
    }
  }
}

TEST(Difference, ASeedKeepsTheEditsOfItsFirstRelease) {
  EXPECT_THAT(edits_of_seed("pay 100", "pay 150 100"), testing::ElementsAre(TextEdit{5, 0, "50 1"}));
  EXPECT_THAT(edits_between("pay 100", "pay 150 100"), testing::ElementsAre(TextEdit{4, 0, "150 "}));
}

TEST(LargeDifference, ANewIndentationErasesNothing) {
  EXPECT_EQ(erased_between(text_of_lines(2'000, [](const auto& n) { return "  step " + n + ";\n"; }),
                           text_of_lines(2'000, [](const auto& n) { return "    step " + n + ";\n"; })),
            0U);
}

TEST(LargeDifference, NewLineEndingsEraseNothing) {
  EXPECT_EQ(erased_between(text_of_lines(2'000, [](const auto&) { return "again\n"; }),
                           text_of_lines(2'000, [](const auto&) { return "again\r\n"; })),
            0U);
}

TEST(LargeDifference, ARenamedWordErasesOnlyThatWord) {
  EXPECT_EQ(
      erased_between(text_of_lines(2'000, [](const auto& n) { return "x = " + n + ";\n"; }),
                     "// New.\n" + text_of_lines(2'000, [](const auto& n) { return "y = " + n + ";\n"; })),
      2'000U);
  EXPECT_EQ(erased_between(text_of_lines(2'000, [](const auto&) { return "call x now\n"; }),
                           text_of_lines(2'000, [](const auto&) { return "call y now\n"; })),
            2'000U);
}

TEST(LargeDifference, NewLineBreaksEraseOnlySpaces) {
  EXPECT_EQ(erased_between(text_of_lines(2'000, [](const auto& n) { return "word" + n + " "; }),
                           text_of_lines(2'000, [](const auto& n) { return "word" + n + "\n"; })),
            2'000U);
}

TEST(LargeDifference, TooManyEditsBecomeOne) {
  const auto count = [](int lines) {
    return edits_between(text_of_lines(lines, [](const auto& n) { return n + "\n"; }),
                         text_of_lines(lines, [](const auto& n) { return " " + n + "\n"; }))
        .size();
  };
  EXPECT_EQ(count(20'000), 20'000U);
  EXPECT_EQ(count(20'001), 1U);
}

TEST(LargeDifference, EditsTurnAnyTextIntoAnyOther) {
  std::mt19937 rng(1);
  for (const unsigned words : {3U, 40U, 3'000U, 100'000U}) {
    const auto draw = [&](const auto&) { return std::to_string(rng() % words) + " \n\t;"[rng() % 4]; };
    const std::string from = text_of_lines(2'000, draw), to = text_of_lines(1'500, draw);
    EXPECT_GT(erased_between(from, to), 0U);
  }
}

TEST(VisibleCharacters, AreReplacedAsAWhole) {
  const std::pair<std::string, std::string> changes[] = {{"🇩🇪", "🇩🇰"},
                                                         {"🇩🇪", "🇧🇪"},
                                                         {"👍🏽", "👍🏿"},
                                                         {"👍", "👍🏽"},
                                                         {"👩‍🚀", "👩‍🚒"},
                                                         {"👩‍🚀", "👨‍🚀"},
                                                         {"e\u0301", "e"},
                                                         {"\r\n", "\n"},
                                                         {"❤️", "❤"},
                                                         {"e\u0301", "a\u0301"},
                                                         {"\u1100\u1161", "\u1100\u1162"}};
  for (const auto& [from, to] : changes) {
    EXPECT_THAT(edits_between("a " + from + " b", "a " + to + " b"),
                testing::ElementsAre(TextEdit{2, measure(from).characters, to}));
  }
}

TEST(VisibleCharacters, ARowOfFlagsIsReadInPairs) {
  EXPECT_THAT(edits_between("🇩🇪🇪🇸", "🇩🇪🇪🇪🇪🇸"), testing::ElementsAre(TextEdit{2, 0, "🇪🇪"}));
}

TEST(VisibleCharacters, NoEditSplitsOne) {
  std::mt19937 rng(1);
  constexpr const char* pieces[] = {"a", " ", "\r\n", "🇩", "🇪", "👩", "🏽", "\u200d", "\u0301", "字"};
  const auto is_boundary = [](std::string_view text, std::size_t at) {
    std::size_t next = 0;
    while (next < at) next += grapheme_size(text.substr(next));
    return next == at;
  };
  for (int run = 0; run < 2'000; ++run) {
    const auto draw = [&](const auto&) { return pieces[rng() % std::size(pieces)]; };
    const std::string from = text_of_lines(run == 0 ? 3'000 : run % 9, draw);
    const std::string to = text_of_lines(run == 0 ? 3'000 : run % 7, draw);
    std::string text = from;
    for (const auto& [at, erased, inserted] : edits_between(from, to)) {
      const std::size_t begin = units_size(text, at);
      const std::size_t end = units_size(text, at + erased);
      const std::size_t old_end = from.size() - (text.size() - end);
      ASSERT_TRUE(is_boundary(from, old_end - (end - begin)) && is_boundary(from, old_end)) << from << to;
      ASSERT_TRUE(is_boundary(to, begin) && is_boundary(to, begin + inserted.size())) << from << to;
      text.replace(begin, end - begin, inserted);
    }
    ASSERT_EQ(text, to);
  }
}

TEST(LongestRising, LeavesOutAsFewNumbersAsPossible) {
  EXPECT_THAT(longest_rising(std::vector<std::size_t>{7, 1, 2, 9, 3, 0}), testing::ElementsAre(1, 2, 4));
  EXPECT_THAT(longest_rising({}), testing::IsEmpty());
}

}  // namespace
}  // namespace syncline::sequence

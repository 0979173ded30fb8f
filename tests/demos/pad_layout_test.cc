#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "demos/pad/layout.h"
#include "demos/pad/screen.h"

namespace pad {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Returns the rows, each with a bar behind it. The end of a line is a space.
std::string rows_of(std::string_view text, std::size_t columns) {
  const Layout layout(text, columns);
  std::string rows;
  for (std::size_t row = 0; row < layout.rows(); ++row, rows += '|')
    for (const Cell& cell : layout.row(row)) rows += layout.glyph(cell);
  return rows;
}

TEST(PadLayout, LongLinesWrapAndEachEndHasRoomForTheCursor) {
  EXPECT_EQ(rows_of("", 3), " |");
  EXPECT_EQ(rows_of("abcd\n\nefg", 3), "abc|d | |efg| |");
}

TEST(PadLayout, WideCharacterIsNeverSplit) {
  EXPECT_EQ(rows_of("a漢字🙂", 4), "a漢|字🙂| |");
  EXPECT_EQ(rows_of("漢字", 1), "漢|字| |");
}

TEST(PadLayout, CombiningMarkSharesTheCellOfItsLetter) {
  EXPECT_EQ(rows_of("ae\u0301b\n\u0301", 2), "ae\u0301|b |◌\u0301 |");
  const Layout layout("ae\u0301b", 80);
  EXPECT_EQ(layout.cell_of(2).begin, 1U);
  EXPECT_EQ(layout.cell_of(3).column, 2U);
}

TEST(PadLayout, CellTakesOnlyAFewMarks) {
  std::string text = "e";
  for (int i = 0; i < 100; ++i) text += "\u0301";
  EXPECT_EQ(Layout(text, 80).cell_of(0).end, Layout::cell_characters_max);
}

TEST(PadLayout, TabEndsAtTheNextStopOrAtTheEdge) { EXPECT_EQ(rows_of("a\tb\tc", 6), "a   b |c |"); }

TEST(PadLayout, NearestCellIsInsideTheText) {
  const Layout layout("漢字\nab", 80);
  EXPECT_EQ(layout.cell_at(0, 3).begin, 1U);
  EXPECT_EQ(layout.cell_at(0, 50).begin, 2U);
  EXPECT_EQ(layout.cell_at(9, 1).begin, 4U);
  EXPECT_EQ(layout.cell_of(99).begin, 5U);
}

TEST(PadScreen, ControlCharactersOfPeersNeverReachTheTerminal) {
  const std::string bytes =
      Screen().draw({"\033[2J\r\xc2\x9b\xe2\x80\xae.", 0, {{"\033]0;\xff\a", 99}}}, "\033c", {});
  EXPECT_THAT(bytes, HasSubstr("␛[2J␍��."));
  EXPECT_THAT(bytes, HasSubstr("␛]0;�␇"));
  EXPECT_THAT(bytes, HasSubstr("␛c"));
}

TEST(PadScreen, ScrollsOnlyAsFarAsTheCursorNeeds) {
  Screen screen;
  const auto draw = [&](std::size_t cursor) { return screen.draw({"one\ntwo\nsix", cursor}, "", {3, 80}); };
  EXPECT_THAT(draw(0), Not(HasSubstr("six")));
  EXPECT_THAT(draw(8), HasSubstr("six"));
  EXPECT_THAT(draw(4), HasSubstr("six"));
  EXPECT_THAT(draw(3), HasSubstr("one"));
}

}  // namespace
}  // namespace pad

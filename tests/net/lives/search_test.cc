// The search of whole lives, and its parts.
#include "tests/net/lives/search.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "tests/net/lives/author.h"
#include "tests/net/lives/shrink.h"
#include "tests/support/scale.h"

namespace syncline::lives {
namespace {

TEST(Story, ReadsItsOwnText) {
  const Story story = parse_story("set links secret  # A comment; no step.\nstart a lasting;; wait 5s\n");
  EXPECT_EQ(text_of(story), "set links secret; start a lasting; wait 5s");
  EXPECT_EQ(parse_story(text_of(make_story(7))), make_story(7));
}

TEST(Story, WithAnUnknownStepFails) {
  EXPECT_TRUE(play_apart(parse_story("start a lasting; explode a")).has("story/throws"));
}

TEST(Story, ShrinksToTheStepsThatMatter) {
  const auto kills_after_write = [](const Story& story) {
    const auto write = std::ranges::find(story, "write", &Step::verb);
    return std::ranges::find(write, story.end(), "kill", &Step::verb) != story.end();
  };
  const Story story = parse_story("start a lasting; kill a; start c device; write c; wait 3s; kill c; calm");
  EXPECT_EQ(text_of(shrink(story, kills_after_write)), "write a; kill a");
}

TEST(Lives, HalfOfThemSetNoOption) {
  int plain = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Story story = make_story(seed);
    if (setting(story, "options", "own") != "defaults") continue;
    ++plain;
    EXPECT_EQ(std::ranges::count(story, "option", &Step::verb), 0) << seed;
    EXPECT_EQ(setting(story, "bootstrap", "unset"), "unset") << seed;
  }
  EXPECT_EQ(plain, 50);
}

TEST(Lives, KeepEachPromise) {
  const std::string failures =
      search({.first_seed = 1, .lives = scaled(160)}) + search({.first_seed = 100'000, .lives = scaled(40)});
  EXPECT_TRUE(failures.empty()) << failures;
}

TEST(Lives, OneSeedGivesOneLife) {
  for (const std::uint64_t seed : {1U, 2U}) {
    const std::uint64_t trace = play_apart(make_story(seed)).trace;
    EXPECT_EQ(play_apart(make_story(seed)).trace, trace);
    EXPECT_NE(play_apart(make_story(seed + 2)).trace, trace);
  }
}

}  // namespace
}  // namespace syncline::lives

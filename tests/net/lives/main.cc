// Runs the tests, or one of the commands in `usage`.
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <cctype>
#include <cstdio>
#include <string>
#include <vector>

#include "tests/net/lives/author.h"
#include "tests/net/lives/search.h"
#include "tests/net/lives/shrink.h"

namespace syncline::lives {
namespace {

constexpr const char* usage = R"(usage: lives_test [OPTIONS OF GOOGLETEST]
       lives_test search FIRST_SEED LIVES [SHRINKS [CHECK]]   prints the failures, as short stories
       lives_test list FIRST_SEED LIVES                       prints the trace and the failed checks of each
       lives_test stories FIRST_SEED LIVES                    prints the story of each
       lives_test play SEED|STORY                             prints the steps and all logs
       lives_test shrink SEED|STORY CHECK                     prints a short story that fails the check
)";

Story story_of(const std::string& word) {
  return std::isdigit(static_cast<unsigned char>(word[0])) != 0 ? make_story(std::stoull(word))
                                                                : parse_story(word);
}

int run_search(const std::vector<std::string>& words) {
  SearchOptions options{std::stoull(words[1]), std::stoul(words[2])};
  if (words.size() > 3) options.shrinks_max = std::stoul(words[3]);
  if (words.size() > 4) options.only = words[4];
  const std::string report = search(options);
  fmt::print("{}", report.empty() ? words[2] + " lives pass\n" : report);
  return report.empty() ? 0 : 1;
}

int run_list(std::uint64_t first, std::uint64_t lives) {
  for (std::uint64_t seed = first; seed < first + lives; ++seed) {
    const Verdict verdict = play_apart(make_story(seed));
    fmt::print("{} {:016x}", seed, verdict.trace);
    for (const Violation& each : verdict.violations) fmt::print(" {}", each.check);
    fmt::print("\n");
    std::fflush(stdout);
  }
  return 0;
}

int run_stories(std::uint64_t first, std::uint64_t lives) {
  for (std::uint64_t seed = first; seed < first + lives; ++seed)
    fmt::print("{}\n", text_of(make_story(seed)));
  return 0;
}

int run_play(const Story& story) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // The life may crash.
  fmt::print("{}\n", text_of(story));
  const Verdict verdict = play_apart(story, {.prints_log = true});
  for (const Violation& each : verdict.violations) fmt::print("{} fails {}\n", each.check, each.detail);
  return verdict.violations.empty() ? 0 : 1;
}

int run_shrink(const Story& story, const std::string& check) {
  const auto fails = [&](const Story& each) { return play_apart(each, {.stop_at = check}).has(check); };
  const bool has_failed = fails(story);
  fmt::print("{}\n", has_failed ? text_of(shrink(story, fails)) : "this story passes the check");
  return has_failed ? 0 : 1;
}

int run_command(const std::vector<std::string>& words) {
  if (words[0] == "search" && words.size() >= 3) return run_search(words);
  if (words[0] == "list" && words.size() == 3) return run_list(std::stoull(words[1]), std::stoull(words[2]));
  if (words[0] == "stories" && words.size() == 3)
    return run_stories(std::stoull(words[1]), std::stoull(words[2]));
  if (words[0] == "play" && words.size() == 2) return run_play(story_of(words[1]));
  if (words[0] == "shrink" && words.size() == 3) return run_shrink(story_of(words[1]), words[2]);
  std::fputs(usage, stderr);
  return 2;
}

}  // namespace
}  // namespace syncline::lives

int main(int argc, char** argv) {
  // All fibers share one thread, so SQLite's locks and statistics would only cost time.
  sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
  sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  testing::InitGoogleTest(&argc, argv);
  return argc > 1 ? syncline::lives::run_command({argv + 1, argv + argc}) : RUN_ALL_TESTS();
}

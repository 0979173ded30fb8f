#include "tests/net/lives/search.h"

#include <fmt/core.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <map>
#include <vector>

#include "tests/net/lives/author.h"
#include "tests/net/lives/shrink.h"
#include "tests/net/virtual/world.h"
#include "tests/support/folder.h"

namespace syncline::lives {
namespace {

// OpenSSL and SQLite set up much at their first use. Children inherit that.
void warm_up() {
  const Folder folder(virt::place_for_files());
  play(
      parse_story("set links certificates; start a lasting; start b device; settle; write b; stop b; stop a"),
      folder / "", {});
}

[[noreturn]] void play_as_child(const Story& story, const Folder& folder, const PlayOptions& options) {
  constexpr rlimit processor_seconds{60, 61};
  ::setrlimit(RLIMIT_CPU, &processor_seconds);
  Verdict verdict;
  try {
    verdict = play(story, folder / "", options);
  } catch (const std::exception& error) {
    verdict.violations.push_back({"story/throws", error.what()});
  }
  std::ofstream file(folder / "verdict");
  file << verdict.trace << '\n';
  for (const Violation& each : verdict.violations) file << each.check << ' ' << each.detail << '\n';
  file.close();
  std::fflush(stdout);
  std::_Exit(0);
}

struct Failure {
  std::uint64_t seed;
  Story story;
};

std::string report_on(const std::string& check, std::vector<Failure> failures, std::size_t shrinks_max) {
  std::string report = fmt::format("{} fails in {} lives, first with the seed {}\n", check, failures.size(),
                                   failures.front().seed);
  std::ranges::stable_sort(failures, {}, [](const Failure& each) { return each.story.size(); });
  failures.resize(std::min(failures.size(), shrinks_max));
  std::map<std::string, std::string> seeds;  // By the shrunk stories.
  for (const Failure& each : failures) {
    const auto fails = [&](const Story& story) { return play_apart(story, {.stop_at = check}).has(check); };
    seeds[text_of(shrink(each.story, fails))] += fmt::format(" {}", each.seed);
  }
  for (const auto& [story, its_seeds] : seeds) {
    report += fmt::format("  seed{}: {}\n", its_seeds, story);
    for (const Violation& each : play_apart(parse_story(story)).violations)
      if (each.check == check) report += fmt::format("    {}\n", each.detail);
  }
  return report;
}

}  // namespace

Verdict play_apart(const Story& story, const PlayOptions& options) {
  [[maybe_unused]] static const bool is_warm = (warm_up(), true);
  const Folder folder(virt::place_for_files());
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) play_as_child(story, folder, options);
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child) std::abort();
  Verdict verdict;
  if (status != 0) return {{{"process/ends", fmt::format("the life has ended with the status {}", status)}}};
  std::ifstream file(folder / "verdict");
  file >> verdict.trace;
  for (Violation each; std::getline(file >> each.check >> std::ws, each.detail);)
    verdict.violations.push_back(each);
  return verdict;
}

std::string search(const SearchOptions& options) {
  std::map<std::string, std::vector<Failure>> failures;  // By their checks.
  for (std::uint64_t seed = options.first_seed; seed < options.first_seed + options.lives; ++seed) {
    const Story story = make_story(seed);
    for (const Violation& each : play_apart(story).violations)
      if (each.check.starts_with(options.only)) failures[each.check].push_back({seed, story});
  }
  std::string report;
  for (const auto& [check, all] : failures) report += report_on(check, all, options.shrinks_max);
  return report;
}

}  // namespace syncline::lives
